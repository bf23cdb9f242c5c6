"""Reads a request body as bytes or as a JSON object, and checks its size before buffering it."""

from __future__ import annotations

from enum import Enum, auto
from typing import Any

from starlette.requests import Request
from starlette.types import Receive, Scope

from raftchat.config import Config
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import Shape, parse

IS_UPLOAD = "raftchat.is_upload"
"""Key in the scope, set by a route: the body may take any time, as long as it keeps arriving."""
TRANSPORT = "raftchat.transport"
"""Key in the scope: the connection, for a response that may have to be broken off."""
CHECK_MEMBERS = "raftchat.check_members"
"""Key in the scope of a write: awaited with the request and its decoded body, it refuses unknown members."""
MAIL_TYPE = "message/rfc822"
_UPLOAD_TYPES = (b"multipart/", MAIL_TYPE.encode())
_UPLOAD_PATHS = frozenset((b"files", b"me/avatar", b"team/logo"))
_UPLOAD_PREFIXES = (b"/slack/upload/", b"/team/emoji/")
_CODED_BY = frozenset((b"content-encoding", b"transfer-encoding"))
_CODINGS = frozenset((b"br", b"compress", b"deflate", b"gzip", b"x-compress", b"x-gzip", b"zstd"))
"""Other values are ignored: many programs put a charset into Content-Encoding by mistake."""


class ClientGone(Exception):
    """The client disconnected before its request was complete, or while it waited."""


class ClientState(Enum):
    WAITING = auto()
    HALF_CLOSED = auto()
    """It sends no more. TCP does not tell whether it has gone, or still waits for the answer."""
    GONE = auto()


def client_state(scope: Scope) -> ClientState:
    transport = scope[TRANSPORT]
    if transport.is_closing():
        return ClientState.GONE
    return ClientState.HALF_CLOSED if transport.get_protocol().is_half_closed else ClientState.WAITING


async def read_body(scope: Scope, receive: Receive, size_max_bytes: int) -> bytes:
    """The whole body. Raises Problem `body_encoded`, `body_too_large`, ClientGone."""
    for name, value in scope["headers"]:
        if name == b"content-length":
            declared_bytes = whole_number(value.strip())
            if declared_bytes is None or declared_bytes > size_max_bytes:
                raise _too_large(scope, size_max_bytes)
        elif name in _CODED_BY:
            require_unencoded(scope, name, value)
    parts: list[bytes] = []
    size_bytes = 0
    more = True
    while more:
        message = await receive()
        if message["type"] == "http.disconnect":
            raise ClientGone
        parts.append(message["body"])
        size_bytes += len(parts[-1])
        if size_bytes > size_max_bytes:
            raise _too_large(scope, size_max_bytes)
        more = message["more_body"]
    return b"".join(parts)


def has_body(scope: Scope) -> bool:
    return any(
        name == b"transfer-encoding" or (name == b"content-length" and value != b"0")
        for name, value in scope["headers"]
    )


def carries_files(url: bytes, headers: Headers) -> bool:
    """Whether a request is an upload, by its head alone: it may have been refused before any route saw it."""
    has_type = any(name == b"content-type" and value.lower().startswith(_UPLOAD_TYPES) for name, value in headers)
    return has_type or url.partition(b"?")[0].strip(b"/") in _UPLOAD_PATHS or url.startswith(_UPLOAD_PREFIXES)


def require_unencoded(scope: Scope, name: bytes, value: bytes) -> None:
    """Raises Problem `body_encoded` if this header says that the body is compressed."""
    if name in _CODED_BY and not _CODINGS.isdisjoint(value.lower().replace(b" ", b"").split(b",")):
        raise Problem(
            "body_encoded",
            f"The body is encoded ({value[:40].decode('latin-1')}); send it as it is, without {name.decode()}.",
            headers=[(b"accept-encoding", b"identity"), *closing_headers(scope)],
        )


async def read_shape[S: Shape](request: Request, config: Config, shape: type[S], *, is_optional: bool = False) -> S:
    """The body as this shape, whatever its Content-Type says. Raises Problem, ClientGone."""
    return parse(shape, await read_object(request, config, is_optional=is_optional), config)


async def read_object(request: Request, config: Config, *, is_optional: bool = False) -> dict[str, Any]:
    """For a handler that has other checks to make before it calls `parse`. Raises Problem, ClientGone.

    `is_optional`: an empty body counts as an empty object.
    """
    body = await read_body(request.scope, request.receive, config.body_size_max_bytes)
    value = {} if is_optional and not body.strip() else json_of(body)
    if type(value) is not dict:
        raise Problem("body_wrong_type", "The body must be a JSON object.", kind="invalid_body")
    await request.scope[CHECK_MEMBERS](request, value)
    return value


def _too_large(scope: Scope, size_max_bytes: int) -> Problem:
    return Problem(
        "body_too_large",
        "The body is larger than {max_bytes} bytes.",
        headers=closing_headers(scope),
        max_bytes=size_max_bytes,
    )


def closing_headers(scope: Scope) -> Headers:
    # A client that waits for "100 Continue" may or may not send the body after a refusal (RFC 9110 section 10.1.1):
    # only closing makes clear where the next request begins. Other bodies are read and dropped by the protocol.
    return [(b"connection", b"close")] if any(name == b"expect" for name, _ in scope["headers"]) else []
