"""`GET /me/start`: the responses that the web client needs for its first screen, in one round trip.

Each comes from an ordinary GET with the client's headers, which passes through the whole application. So this route
checks no rights itself, and changes nothing. It is no part of the API: the page uses a response only for exactly its
address, and requests whatever it does not find here (`web/state/prefetched.js`).
"""

from __future__ import annotations

import asyncio
import zlib
from dataclasses import dataclass, field
from urllib.parse import quote

import orjson
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import ASGIApp, Message, Scope

from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.static import accepts_gzip

_PAGE = 60  # as in web/state/history.js
_READ_BY_THE_PAGE = (b"link", b"retry-after", b"x-raft-index")


@dataclass
class _Part:
    address: str
    """The request's path and query, relative to the web client's URL."""
    status: int = 0
    headers: Headers = field(default_factory=list)
    body: bytes = b""


class PageStart:
    def __init__(self, services: Services, application: ASGIApp) -> None:
        self._services = services
        self._application = application

    @api.Route("GET /me/start", access=api.Access.STATELESS)
    async def get(self, request: Request) -> Response:
        """Serve the web client's first reads together."""
        query = query_of(self._services, request)
        parts = await self._read(request.scope, query.text("room"), query.position("around"))
        headers = [header for part in parts for header in part.headers if header[0] == b"set-cookie"]
        pieces = _json_pieces(parts)
        # Another site of the same domain could repeat the request, and learn from compressed sizes (BREACH).
        if accepts_gzip(request) and request.headers.get("sec-fetch-site", "same-origin") == "same-origin":
            headers.append((b"content-encoding", b"gzip"))
            pieces = await asyncio.to_thread(_gzip_separately, pieces)
        return json_response(self._services, b"".join(pieces), headers=headers)

    async def _read(self, scope: Scope, room: str | None, around: int | None) -> list[_Part]:
        me = await self._get(scope, "me")
        is_account = me.status == 200
        if not is_account and orjson.loads(me.body)["code"] != "login_required":
            return [me]
        rooms = await self._get(scope, ("me/rooms?" if is_account else "rooms?details=true&") + "consistency=local")
        if room is None:
            return [me, rooms]
        page = await self._get(scope, _page_address(room, around))
        if is_account and not around and (first_unread := _first_unread_before(page, room, rooms)):
            return [me, rooms, page, await self._get(scope, _page_address(room, first_unread))]
        return [me, rooms, page]

    async def _get(self, scope: Scope, address: str) -> _Part:
        part = _Part(address)

        async def receive() -> Message:
            return {"type": "http.request", "body": b"", "more_body": False}

        async def send(message: Message) -> None:
            if message["type"] == "http.response.start":
                part.status, part.headers = message["status"], message["headers"]
            else:
                part.body += message["body"]

        path, _, query = f"/{address}".partition("?")
        target = {"method": "GET", "path": path, "raw_path": path.encode(), "query_string": query.encode()}
        headers = [header for header in scope["headers"] if header[0] != b"accept-encoding"]
        await self._application({**scope, **target, "headers": headers}, receive, send)
        return part


def _page_address(room: str, around: int | None) -> str:
    name = quote(room, safe="!'()*")  # like encodeURIComponent
    return f"rooms/{name}?limit={_PAGE}{f'&around={around}' if around else ''}&consistency=local&placeholders=true"


def _first_unread_before(page: _Part, room: str, rooms: _Part) -> int | None:
    """Return the ID after the room's read mark, if the unread messages may begin before its newest page."""
    if rooms.status != 200 or b"link" not in dict(page.headers):
        return None
    record = next((each for each in orjson.loads(rooms.body) if each["Name"] == room), None)
    if record is None or not record["Unread"]:
        return None
    read_id: int = record["ReadID"]
    shown = (message["ID"] for message in orjson.loads(page.body) if not message.get("ThreadOnly"))
    return read_id + 1 if next(shown, 0) > read_id else None


def _json_pieces(parts: list[_Part]) -> list[bytes]:
    """Return `{address: {status, headers, body}}` as JSON, in which each body is a piece of its own."""
    pieces: list[bytes] = []
    for part in parts:
        headers = {name.decode(): value.decode() for name, value in part.headers if name in _READ_BY_THE_PAGE}
        head = b"}," if pieces else b"{", orjson.dumps(part.address), part.status, orjson.dumps(headers)
        pieces += b'%b%b:{"status":%d,"headers":%b,"body":' % head, part.body
    return [*pieces, b"}}"]


def _gzip_separately(pieces: list[bytes]) -> list[bytes]:
    """Compress into one stream, whose size does not tell whether a text in one piece also occurs in another."""
    gzip = zlib.compressobj(wbits=16 + zlib.MAX_WBITS)
    return [*(gzip.compress(piece) + gzip.flush(zlib.Z_FULL_FLUSH) for piece in pieces), gzip.flush()]
