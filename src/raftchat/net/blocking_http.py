"""One HTTP request over a connected socket, for commands. It follows no redirect and uses no proxy.

It uses h11, the parser of httpx2. httpx2 itself takes no socket, such as an admin socket after its handshake, and
importing it or its transport would lengthen a command's start by a third.
"""

from __future__ import annotations

import contextlib
import errno
import socket
import ssl
import sys
from collections.abc import Mapping
from typing import NamedTuple
from urllib.parse import SplitResult, urlsplit

import h11

_READ_BYTES = 64 * 1024
_HEAD_MAX_BYTES = 100 * 1024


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
    sock = socket.create_connection((address or str(parts.hostname), port), timeout_s)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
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
        target = (parts.path + f"?{parts.query}" * bool(parts.query)).encode("ascii")
        head = [("Host", _host_header(parts)), ("Connection", "close"), *(headers or {}).items()]
        head += [] if body is None else [("Content-Length", str(len(body)))]
        connection = h11.Connection(h11.CLIENT, _HEAD_MAX_BYTES)
        try:
            data = connection.send(h11.Request(method=method, target=target, headers=head))
            # The node may refuse a request and close before its body is sent. The refusal can still be read.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                sock.sendall(data + (body or b""))
            return _response(sock, connection, size_max_bytes)
        except h11.ProtocolError as error:
            raise OSError(errno.EPROTO, str(error)) from None


def _host_header(parts: SplitResult) -> str:
    host = str(parts.hostname).encode("idna").decode()
    is_default = parts.port in (None, 443 if parts.scheme == "https" else 80)
    return (f"[{host}]" if ":" in host else host) + f":{parts.port}" * (not is_default)


def _response(sock: socket.socket, connection: h11.Connection, size_max_bytes: int) -> Response:
    head, content = None, bytearray()
    while len(content) < size_max_bytes and not isinstance(event := connection.next_event(), h11.EndOfMessage):
        if event is h11.NEED_DATA:
            if not (data := sock.recv(_READ_BYTES)) and head is None:
                raise OSError(errno.ECONNRESET, "Server disconnected without sending a response.")
            connection.receive_data(data)
        elif isinstance(event, h11.Response):
            head = event
        elif isinstance(event, h11.Data):
            content += event.data
    assert head is not None
    names = {name.decode(): value.decode("latin-1") for name, value in head.headers}
    return Response(head.status_code, head.reason.decode("latin-1"), names, bytes(content))
