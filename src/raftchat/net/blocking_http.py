"""One HTTP request over a connected socket, for commands. It follows no redirect and uses no proxy.

It uses httpcore2, the transport of httpx2. httpx2 itself takes no socket, such as an admin socket after its handshake,
and importing it would lengthen a command's start by a quarter.
"""

from __future__ import annotations

import contextlib
import errno
import socket
import ssl
import sys
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import urlsplit

import httpcore2


class Response(NamedTuple):
    status: int
    reason: str
    headers: dict[str, str]
    """The response's headers, by their names in lower case."""
    body: bytes


def unverified_context() -> ssl.SSLContext:
    """Return a TLS context that accepts any certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


def connect(url: str, timeout_s: float, tls: ssl.SSLContext | None = None, *, address: str = "") -> socket.socket:
    """Connect to the host of `url`, or to `address` in its place. Raises OSError, or ValueError for a malformed URL."""
    parts = urlsplit(url)
    is_tls = parts.scheme == "https"
    port = parts.port or (443 if is_tls else 80)
    try:
        stream = httpcore2.SyncBackend().connect_tcp(address or str(parts.hostname), port, timeout_s)
    except (httpcore2.ConnectError, httpcore2.ConnectTimeout) as error:
        raise error.args[0] from None
    sock: socket.socket = stream.get_extra_info("socket")
    if not is_tls:
        return sock
    from raftchat.net.dialling import client_context  # It imports asyncio, which would delay every command.

    with sock:  # Wrapping takes its descriptor over.
        return (tls or client_context()).wrap_socket(sock, server_hostname=parts.hostname)


def request(
    sock: socket.socket,
    method: str,
    url: str,
    headers: Mapping[str, str] | None = None,
    body: bytes | None = None,
    *,
    size_max_bytes: int = sys.maxsize,
) -> Response:
    """Send the request, read the response, and close `sock`. Raises OSError, or ValueError for a malformed URL."""
    with sock:
        parts = urlsplit(url)
        path = parts.path + f"?{parts.query}" * bool(parts.query)
        host = str(parts.hostname).encode("idna")
        target = httpcore2.URL(scheme=parts.scheme, host=host, port=parts.port, target=path.encode("ascii"))
        head = [("Connection", "close"), *(headers or {}).items()]
        connection = httpcore2.HTTP11Connection(target.origin, _Stream(sock))
        try:
            with connection.stream(method, target, headers=head, content=body) as response:
                content = bytearray()
                for piece in response.iter_stream():
                    content += piece
                    if len(content) >= size_max_bytes:
                        break
        except httpcore2.ProtocolError as error:
            # Without an error of the parser, the server has closed the connection instead of answering.
            raise OSError(errno.EPROTO if error.__cause__ else errno.ECONNRESET, str(error)) from None
    names = {name.decode().lower(): value.decode("latin-1") for name, value in response.headers}
    return Response(response.status, response.extensions["reason_phrase"].decode("latin-1"), names, bytes(content))


class _Stream(httpcore2.NetworkStream):
    """Gives httpcore2 a connected socket, which keeps its own timeout and raises its own errors."""

    def __init__(self, sock: socket.socket) -> None:
        self._sock = sock

    def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return self._sock.recv(max_bytes)

    def write(self, buffer: bytes, timeout: float | None = None) -> None:
        # The node may refuse a request and close before its body is sent. The refusal can still be read.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            self._sock.sendall(buffer)

    def close(self) -> None:
        self._sock.close()
