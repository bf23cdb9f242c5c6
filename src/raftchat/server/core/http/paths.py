"""Removes redundant slashes from request paths, and restores a proxy's path prefix in response headers."""

from __future__ import annotations

import re
from collections.abc import Callable

from starlette.types import Message, Scope, Send

from raftchat.server.core.http.security import Headers

ROOM_PREFIX = b"/rooms/"
_PREFIX = re.compile(rb"(?:/(?!\.{1,2}(?:/|$))[\w.~!$&'()*+=:@%-]+)+", re.ASCII)
"""A path prefix that stays on this host and cannot end a header or the URL in it."""
_PREFIX_MAX_BYTES = 1024


def is_room(path: bytes) -> bool:
    """Whether a raw path is `/rooms/{room}`. The name may be empty."""
    return path.startswith(ROOM_PREFIX) and b"/" not in path[len(ROOM_PREFIX) :]


def without_extra_slashes(
    method: str, path: bytes, takes: Callable[[str, bytes], bool], tolerates_slashes: Callable[[bytes], bool]
) -> bytes:
    """The path without redundant slashes, where removing them is safe.

    An empty segment may be a name that was left out by mistake. If a route has a name there, the path stays unchanged
    and is refused. DELETE only loses leading slashes. `takes(method, path)`: whether such a route exists.
    `tolerates_slashes(path)`: whether the route may have several spellings. Proxies block the others by exact path.
    """
    plain = b"/" + path.lstrip(b"/")
    parts = plain[1:].split(b"/")
    if plain != b"/" and b"" in parts and method != "DELETE":
        if takes(method, b"/" + b"/".join([part or b"x" for part in parts])):
            return path
        plain = b"/" + b"/".join(filter(None, parts))
    return plain if tolerates_slashes(plain) else path


def proxy_prefix(headers: Headers) -> bytes:
    """The path prefix that proxies removed, from `X-Forwarded-Prefix`. Several values are joined, the outermost first.
    Empty if there is none or it is invalid."""
    given = b",".join([value for name, value in headers if name == b"x-forwarded-prefix"])
    parts = [part.strip().strip(b"/") for part in given.split(b",")]
    prefix = b"".join([b"/" + part for part in parts if part])
    return prefix if len(prefix) <= _PREFIX_MAX_BYTES and _PREFIX.fullmatch(prefix) else b""


def with_adjusted_links(scope: Scope, send: Send) -> Send:
    """Wrap `send` to adjust `Link` and `Location` to the proxy's prefix and the request's trailing slashes."""
    prefix = proxy_prefix(scope["headers"])
    raw_path: bytes = scope["raw_path"]
    up = b"../" * (len(raw_path) - len(raw_path.rstrip(b"/")))
    if not prefix and not up:
        return send

    def adjusted(name: bytes, value: bytes) -> bytes:
        if name == b"link":
            return value.replace(b"</", b"<%b/" % prefix)  # There is no < in a URL.
        if name == b"location":
            return prefix + value if value.startswith(b"/") else up + value
        return value

    async def send_adjusted(message: Message) -> None:
        if message["type"] == "http.response.start":
            message = {**message, "headers": [(name, adjusted(name, value)) for name, value in message["headers"]]}
        await send(message)

    return send_adjusted
