"""uvicorn as a worker runs it: on inherited sockets, with our protocol classes and our signals."""

from __future__ import annotations

import asyncio
import contextlib
import signal
import socket
import ssl
import threading
from collections.abc import Callable, Iterator
from functools import partial

import uvicorn

from raftchat.ipc.child import REMOVED_SIGNAL
from raftchat.server.app import App
from raftchat.server.core.access.caller import SocketClient
from raftchat.server.core.http.rate_limits import Connections
from raftchat.server.core.http.trusted_proxies import TrustedProxies
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.fast_path._fast_reads import resolve_reads
from raftchat.server.drivers.fast_path.http_protocol import HttpProtocol
from raftchat.server.drivers.fast_path.posts import fast_posts
from raftchat.server.drivers.fast_path.request_head_cache import RequestHeadCache
from raftchat.server.drivers.fast_path.selection import Selection
from raftchat.server.drivers.websocket.protocol import SocketProtocol, socket_protocol

_ACCEPTS_PER_ITERATION = 32
"""libuv accepts one connection for each descriptor in an iteration of the loop, so each socket is watched through this
many. With one, thousands who return at once wait in the kernel's queue until they give up, and are then answered in
vain."""
_LAST_ACCEPTS_S = 0.001
"""uvicorn learns of a connection one iteration of the loop after it was accepted."""


class HttpServer(uvicorn.Server):
    """Exits with code 0 when asked to stop. uvicorn's own server would re-raise the signal."""

    def __init__(
        self, services: Services, app: App, on_started: Callable[[], None], tls: ssl.SSLContext | None
    ) -> None:
        super().__init__(_settings(services, app))
        self._on_started = on_started
        self._tls = tls
        self._stop_requested = asyncio.Event()
        self._handshake_timeout_s = services.config.tls_handshake_timeout_ms / 1000
        self._closable: list[asyncio.Server] = []

    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        """Like uvicorn's startup on existing sockets, but with our TLS handshake timeout instead of one minute."""
        assert sockets is not None
        self.servers = await self._listen(sockets, self._tls)
        self.started = True
        self._on_started()

    async def open_port(self, sockets: list[socket.socket], tls: ssl.SSLContext) -> None:
        """Also serve these sockets of one port, until `close_port`."""
        self._closable = await self._listen([] if self.should_exit else sockets, tls)

    def close_port(self, port: int) -> None:
        """Refuse new connections there, and end the open ones as a shutdown does."""
        for server in self._closable:
            server.close()
        self._closable = []
        for connection in list(self.server_state.connections):
            if isinstance(connection, HttpProtocol | SocketProtocol) and (connection.server or ("", 0))[1] == port:
                connection.shutdown()

    async def serve_admin(self, sock: socket.socket, client: SocketClient) -> None:
        """Serve a connection that the admin socket has admitted."""
        if self.should_exit:
            sock.close()
            return
        protocol = self._protocol_factory()()
        # Links in answers must have the scheme of the node's port.
        protocol.admitted = client, "http" if self._tls is None else "https"
        await asyncio.get_running_loop().connect_accepted_socket(lambda: protocol, sock)

    def _protocol_factory(self) -> Callable[[], HttpProtocol]:
        loop, config = asyncio.get_running_loop(), self.config
        assert isinstance(config.http, type)
        assert issubclass(config.http, HttpProtocol)
        return partial(config.http, config=config, server_state=self.server_state, app_state={}, _loop=loop)

    async def _listen(self, sockets: list[socket.socket], tls: ssl.SSLContext | None) -> list[asyncio.Server]:
        loop, config, protocol = asyncio.get_running_loop(), self.config, self._protocol_factory()
        return [
            await loop.create_server(
                protocol,
                sock=sock.dup() if number else sock,
                ssl=tls,
                backlog=config.backlog,
                ssl_handshake_timeout=None if tls is None else self._handshake_timeout_s,
            )
            for sock in sockets
            for number in range(_ACCEPTS_PER_ITERATION)
        ]

    async def main_loop(self) -> None:
        """Ends as soon as `stop` is called. uvicorn looks only ten times a second."""
        waits = [asyncio.create_task(super().main_loop()), asyncio.create_task(self._stop_requested.wait())]
        try:
            ended, _ = await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in waits:
                task.cancel()
        for task in ended:
            task.result()

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """uvicorn's gives the clients a tenth of a second, even if there are none."""
        for server in (*self.servers, *self._closable):
            server.close()
        for sock in sockets or ():
            sock.close()
        await asyncio.sleep(_LAST_ACCEPTS_S)
        if self.server_state.connections or self.server_state.tasks:
            await super().shutdown(sockets)

    @contextlib.contextmanager
    def capture_signals(self) -> Iterator[None]:
        if threading.current_thread() is not threading.main_thread():
            yield  # Only the main thread can handle signals. Other callers use `stop`.
            return
        loop = asyncio.get_running_loop()
        for number in (signal.SIGTERM, signal.SIGINT):
            loop.add_signal_handler(number, self.stop)
        loop.add_signal_handler(REMOVED_SIGNAL, self.stop_for_good)
        try:
            yield
        finally:
            for number in (signal.SIGTERM, signal.SIGINT, REMOVED_SIGNAL):
                loop.remove_signal_handler(number)

    def stop(self) -> None:
        self.should_exit = True
        self._stop_requested.set()

    def stop_for_good(self) -> None:
        sockets = self.config.ws
        assert isinstance(sockets, type)
        assert issubclass(sockets, SocketProtocol)
        sockets.may_restart = False
        self.stop()


def _settings(services: Services, app: App) -> uvicorn.Config:
    """Also connects the fast path to the pending posts, so that it answers committed batches."""
    config = services.config
    connections = Connections(config)
    proxies = TrustedProxies(config.trusted_proxies)
    head_cache = RequestHeadCache(config)
    fast = fast_posts(services, head_cache)
    services.link.pending.resolve_posts = fast.resolve_posts
    services.link.read_rounds.resolve_reads = resolve_reads
    return uvicorn.Config(
        app,
        http=type(
            "HttpProtocol",
            (HttpProtocol,),
            {
                "limits": config,
                "select_cycle": staticmethod(Selection(services, proxies, app.router).select_cycle),
                "head_cache": head_cache,
                "fast_posts": fast,
                "addresses": connections,
                "proxies": proxies,
                "slow_clients": services.slow_clients,
            },
        ),
        ws=socket_protocol(config, connections),
        ws_max_size=config.socket_frame_max_bytes,
        ws_ping_interval=config.socket_ping_interval_ms / 1000,
        ws_ping_timeout=config.socket_ping_timeout_ms / 1000,
        ws_per_message_deflate=False,
        workers=1,  # Without this and the next argument, uvicorn reads the environment.
        forwarded_allow_ips=[],
        lifespan="off",
        interface="asgi3",
        log_config=None,
        access_log=False,
        proxy_headers=False,
        server_header=False,
        timeout_graceful_shutdown=max(1, config.shutdown_timeout_ms // 1000),
    )
