"""What stands between a browser and a node.

A reverse proxy as people put one before a node: it speaks HTTPS, says so, takes a prefix off paths, and hands on
everything else, WebSockets included, one request for each connection. And a network that forgets connections.
"""

from __future__ import annotations

import asyncio
import contextlib
import ssl
import threading
from collections.abc import Awaitable, Callable, Iterator
from urllib.parse import urlsplit

from tests.support.certificates import Certificate

PREFIX = "/chat"


Handler = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[None]]


def address_of(url: str) -> tuple[str, int]:
    parts = urlsplit(url)
    return str(parts.hostname), int(parts.port or 0)


class _Proxy:
    def __init__(self, node_url: str) -> None:
        self._node = address_of(node_url)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            head = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1")
            method, path, rest = head.split(" ", 2)
            if not path.startswith(f"{PREFIX}/"):
                writer.write(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            else:
                lines = rest.split("\r\n")
                lines.insert(1, "X-Forwarded-Proto: https")
                if not any(line.lower() == "upgrade: websocket" for line in lines):
                    lines = [line for line in lines if not line.lower().startswith("connection:")]
                    lines.insert(1, "Connection: close")
                there, node = await asyncio.open_connection(*self._node)
                rest = "\r\n".join(lines)
                node.write(f"{method} {path.removeprefix(PREFIX)} {rest}".encode("latin-1"))
                back = asyncio.create_task(self._pipe(there, writer))
                await self._pipe(reader, node)
                await back
        writer.close()

    @staticmethod
    async def _pipe(source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError):
            while data := await source.read(65536):
                sink.write(data)
                await sink.drain()
        sink.close()


class Network:
    """`forget()`: WebSockets that are open lead nowhere from now on, and neither end is told."""

    def __init__(self, node_url: str) -> None:
        self.url = ""
        self._node = address_of(node_url)
        self._forgotten = 0

    def forget(self) -> None:
        self._forgotten += 1

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            head = await reader.readuntil(b"\r\n\r\n")
            there, node = await asyncio.open_connection(*self._node)
            node.write(head)
            began = self._forgotten if b"upgrade: websocket" in head.lower() else None
            await asyncio.gather(self._pipe(reader, node, began), self._pipe(there, writer, began))

    async def _pipe(self, source: asyncio.StreamReader, sink: asyncio.StreamWriter, began: int | None) -> None:
        with contextlib.suppress(OSError):
            while data := await source.read(65536):
                if began in (None, self._forgotten):
                    sink.write(data)
                    await sink.drain()
        if began in (None, self._forgotten):
            sink.close()


@contextlib.contextmanager
def network(node_url: str, host: str = "127.0.0.1", port: int = 0) -> Iterator[Network]:
    """Between the node and whoever uses the network's URL."""
    between = Network(node_url)
    with served(between.serve, host=host, port=port) as bound:
        between.url = f"http://[{host}]:{bound}/" if ":" in host else f"http://{host}:{bound}/"
        yield between


@contextlib.contextmanager
def https_proxy(node_url: str, certificate: Certificate) -> Iterator[str]:
    """Its URL, prefix included."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate.cert, certificate.key)
    context.set_alpn_protocols(["http/1.1"])
    with served(_Proxy(node_url).serve, context) as port:
        yield f"https://localhost:{port}{PREFIX}/"


@contextlib.contextmanager
def served(
    handler: Handler, context: ssl.SSLContext | None = None, host: str = "127.0.0.1", port: int = 0
) -> Iterator[int]:
    """Its port. In a thread of its own, as Playwright has a loop in this one."""
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()

    writers: list[asyncio.StreamWriter] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writers.append(writer)
        await handler(reader, writer)

    async def start() -> asyncio.Server:
        return await asyncio.start_server(serve, host, port, ssl=context)

    async def stop(server: asyncio.Server) -> None:
        server.close()
        for writer in writers:
            writer.transport.abort()
        left = asyncio.all_tasks(loop) - {asyncio.current_task(loop)}
        for task in left:
            task.cancel()
        await asyncio.gather(*left, return_exceptions=True)

    server = asyncio.run_coroutine_threadsafe(start(), loop).result()
    yield server.sockets[0].getsockname()[1]
    asyncio.run_coroutine_threadsafe(stop(server), loop).result()
    loop.call_soon_threadsafe(loop.stop)
    thread.join()
