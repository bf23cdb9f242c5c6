"""One POST from this node to a receiver whose address an administrator has allowed.

The name is resolved once, and the connection goes to the very address that was checked. Redirects are not followed.
Unless the caller asks for a refusal's reason, the answer's body is not read, so nobody who names a receiver learns what
an internal service says.
"""

from __future__ import annotations

import asyncio
import os
import re
import socket
import ssl
import threading
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cache
from http.client import responses
from typing import NamedTuple

import h11

from raftchat import __version__
from raftchat.chat.addresses import Target, may_connect
from raftchat.retry_after import retry_after_s

TIMEOUT_S = 15
"""For everything from resolving the name to the head of the answer."""
_CONNECT_TIMEOUT_S = 5
"""For each address of the name."""
_IDLE_S = 5
_ANSWER_SIZE_MAX_BYTES = 65536
_REASON_TIMEOUT_S = 1
_REASON_SIZE_BYTES = 4096
_REASON_MAX = 200
"""Characters."""
_TOKEN = re.compile(r"[\w%+=:-]{12,}")
_TLS_IS_LOADED = threading.Event()

Headers = list[tuple[str, str]]


class Answer(NamedTuple):
    status: int
    """0: there was none."""
    error: str
    """For people. Empty if the receiver took the message."""
    retry_after_s: float = 0
    headers: Mapping[str, str] = {}
    """By their names in lower case."""


class _Connection(NamedTuple):
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    http: h11.Connection


class Pool:
    """Connections that wait a moment for the next request. A TLS handshake costs several times as much as a push."""

    def __init__(self) -> None:
        self._idle: dict[str, list[tuple[_Connection, str, asyncio.TimerHandle]]] = {}
        """By origin: each with its address, and the timer that closes it."""

    def take(self, target: Target, allowed: Sequence[str]) -> _Connection | None:
        while idle := self._idle.get(target.origin):
            connection, address, timer = idle.pop()
            timer.cancel()
            if not (connection.reader.at_eof() or connection.writer.is_closing()) and may_connect(
                allowed, target, address
            ):
                return connection
            connection.writer.transport.abort()
        return None

    def keep(self, target: Target, connection: _Connection) -> bool:
        """False if it cannot be used again, such as when the rest of its answer has not arrived."""
        http, peer = connection.http, connection.writer.get_extra_info("peername")
        with suppress(h11.RemoteProtocolError):
            while isinstance(http.next_event(), h11.Data):
                pass
        if peer is None or (http.our_state, http.their_state) != (h11.DONE, h11.DONE) or http.trailing_data[0]:
            return False
        http.start_next_cycle()
        timer = asyncio.get_running_loop().call_later(_IDLE_S, self._close_oldest, target.origin)
        self._idle.setdefault(target.origin, []).append((connection, peer[0], timer))
        return True

    def _close_oldest(self, origin: str) -> None:
        connection, _, timer = self._idle[origin].pop(0)
        timer.cancel()
        connection.writer.transport.abort()

    def close(self) -> None:
        for origin, idle in self._idle.items():
            while idle:
                self._close_oldest(origin)


async def post(
    target: Target,
    allowed: Sequence[str],
    headers: Headers,
    body: bytes,
    *,
    reads_reason: bool = False,
    pool: Pool | None = None,
) -> Answer:
    """`reads_reason`: the error of a refusal quotes the beginning of its body. `pool`: keeps the connection."""

    async def ask(connection: _Connection) -> Answer:
        is_kept = False
        try:
            closing = [("Connection", "close")] if pool is None else []
            answer = _answer_of(await _exchange(connection, target, [*closing, *headers], body))
            if reads_reason and answer.error and (reason := await _reason(connection, target)):
                return answer._replace(error=f"{answer.error} It said: {reason}")
            is_kept = pool is not None and not answer.error and pool.keep(target, connection)
            return answer
        finally:
            if not is_kept:
                connection.writer.transport.abort()

    try:
        async with asyncio.timeout(TIMEOUT_S):
            if pool is not None and (idle := pool.take(target, allowed)) is not None:
                with suppress(ConnectionError, h11.RemoteProtocolError):  # The server may just have closed it.
                    return await ask(idle)
            found = await resolve(target)
            addresses = [address for address in found if may_connect(allowed, target, address)]
            if not addresses:
                return Answer(0, f"The name leads to {found[0]}. An administrator has to allow this internal address.")
            return await ask(_Connection(*await connect(target, addresses), h11.Connection(h11.CLIENT)))
    except TimeoutError:
        return Answer(0, "The receiver did not answer in time.")
    except (socket.gaierror, UnicodeError):
        return Answer(0, "The receiver's name cannot be resolved.")
    except ssl.SSLCertVerificationError as error:
        return Answer(0, f"The receiver's certificate is not accepted: {error.verify_message[:100].rstrip('.')}.")
    except ssl.SSLError:
        return Answer(0, "The TLS handshake failed. Does the receiver speak HTTPS?")
    except OSError as error:
        return Answer(0, f"The connection failed: {os.strerror(error.errno) if error.errno else 'it was closed'}.")
    except h11.RemoteProtocolError:
        return Answer(0, "The receiver sent no HTTP answer.")


async def resolve(target: Target) -> list[str]:
    found = await asyncio.get_running_loop().getaddrinfo(target.host, target.port, type=socket.SOCK_STREAM)
    return list(dict.fromkeys(str(address[0]) for *_, address in found))


@cache
def _tls() -> ssl.SSLContext:
    return ssl.create_default_context()


async def connect(target: Target, addresses: list[str]) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    tls = None
    if target.scheme == "https":
        # Reading the system's authorities would hold up the worker's other clients. Later, a thread only costs time.
        tls = _tls() if _TLS_IS_LOADED.is_set() else await asyncio.to_thread(_tls)
        _TLS_IS_LOADED.set()
    errors = []
    for address in addresses:
        try:
            async with asyncio.timeout(_CONNECT_TIMEOUT_S):
                name = target.host if tls else None
                return await asyncio.open_connection(address, target.port, ssl=tls, server_hostname=name)
        except ssl.SSLError:
            raise
        except OSError as error:
            errors.append(error)
    raise errors[0]


async def _exchange(connection: _Connection, target: Target, headers: Headers, body: bytes) -> h11.Response:
    reader, writer, http = connection
    head = [
        ("Host", target.authority),
        ("User-Agent", f"raft-chat/{__version__}"),
        # Services that trust loopback clients, as our nodes do, must see that this request is made for somebody else.
        ("Via", "1.1 raft-chat"),
        ("Content-Length", str(len(body))),
        *headers,
    ]
    events = (h11.Request(method="POST", target=target.path, headers=head), h11.Data(body), h11.EndOfMessage())
    writer.write(b"".join(http.send(event) or b"" for event in events))
    left_bytes = _ANSWER_SIZE_MAX_BYTES
    while not isinstance(event := http.next_event(), h11.Response):
        if event is h11.NEED_DATA:
            # At the limit this reads nothing, which h11 takes for a closed connection.
            data = await reader.read(left_bytes)
            left_bytes -= len(data)
            http.receive_data(data)
        elif not isinstance(event, h11.InformationalResponse):
            raise h11.RemoteProtocolError("no answer")
    return event


async def _reason(connection: _Connection, target: Target) -> str:
    """One printable line. It may be logged, so it must not repeat the secret in the receiver's URL."""
    (reader, _, http), data = connection, b""
    with suppress(OSError, h11.RemoteProtocolError):
        async with asyncio.timeout(_REASON_TIMEOUT_S):
            while len(data) < _REASON_SIZE_BYTES and not isinstance(event := http.next_event(), h11.EndOfMessage):
                if isinstance(event, h11.Data):
                    data += event.data
                elif event is h11.NEED_DATA:
                    http.receive_data(await reader.read(_REASON_SIZE_BYTES))
                else:
                    break
    text = "".join(char if char.isprintable() else " " for char in data[:_REASON_SIZE_BYTES].decode(errors="replace"))
    text = _TOKEN.sub(lambda token: "…" if token[0][:12] in target.path else token[0], text)
    return " ".join(text.split())[:_REASON_MAX]


def _answer_of(response: h11.Response) -> Answer:
    status = response.status_code
    headers = {name.decode(): value.decode("latin-1") for name, value in response.headers}
    if status // 100 == 2:
        return Answer(status, "", headers=headers)
    error = f"The receiver answered {status} {responses.get(status, '')}".rstrip() + "."
    if status // 100 == 3:
        error += " Redirects are not followed."
    return Answer(status, error, retry_after_s(headers.get("retry-after"), headers.get("date")), headers)
