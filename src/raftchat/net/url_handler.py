"""Makes urllib connect by the rules of `net/dialling.py`, or use a node's admin socket, for commands."""

from __future__ import annotations

import contextlib
import socket
import ssl
from functools import partial
from http.client import HTTPConnection, HTTPResponse, HTTPSConnection
from typing import Any, cast
from urllib.request import AbstractHTTPHandler, HTTPHandler, HTTPSHandler, Request

from raftchat.net.dialling import client_context, create_connection


class UrlHandler(HTTPHandler, HTTPSHandler):
    def __init__(self, context: ssl.SSLContext | None = None) -> None:
        AbstractHTTPHandler.__init__(self)
        self._tls = context

    def http_open(self, req: Request) -> HTTPResponse:
        return self.do_open(partial(_racing, HTTPConnection), req)

    def https_open(self, req: Request) -> HTTPResponse:
        return self.do_open(partial(_racing, HTTPSConnection), req, context=self._tls or client_context())


def _racing(kind: type[HTTPConnection], *arguments: Any, **named: Any) -> HTTPConnection:
    connection: Any = kind(*arguments, **named)
    # Private, but an override of `connect` would have to repeat its tunnels and TLS.
    connection._create_connection = lambda to, timeout_s, _: create_connection(to[0], to[1], timeout_s)
    return cast(HTTPConnection, connection)


class _UnixConnection(HTTPConnection):
    def send(self, data: Any) -> None:
        # The node may refuse a request and close before its body is sent. The refusal can still be read.
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):
            super().send(data)


class SocketHandler(HTTPHandler, HTTPSHandler):
    """Makes urllib send one request over a connected Unix socket, without TLS."""

    def __init__(self, sock: socket.socket) -> None:
        AbstractHTTPHandler.__init__(self)
        self._sock = sock

    def http_open(self, req: Request) -> HTTPResponse:
        return self.do_open(self._connection, req)

    https_open = http_open

    def _connection(self, *arguments: Any, **named: Any) -> HTTPConnection:
        connection = _UnixConnection(*arguments, **named)
        connection.sock = self._sock
        return connection
