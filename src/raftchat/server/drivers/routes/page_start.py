"""The responses that the web client needs when it starts, in few round trips.

`GET /me/start` has those for its first screen (`web/state/prefetched.js`), and `GET /me/pages` those for the rooms in
its cache (`web/state/cache-refresh.js`). Each comes from an ordinary GET with the client's headers, which passes
through the whole application. So these routes check no rights themselves, and change nothing. They are no part of the
API.

Putting the first data into the HTML would save a round trip. But the server does not see the room in the address's
fragment, and service workers keep the HTML.
"""

from __future__ import annotations

import asyncio
import zlib
from dataclasses import dataclass, field
from urllib.parse import quote

import orjson
import xxhash
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import ASGIApp, Message, Scope

from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.static import accepts_gzip

_PAGE = 60  # as in web/state/history.js
_READ_BY_THE_PAGE = (b"etag", b"link", b"retry-after", b"x-raft-index")
ROOMS_MAX = 40  # as in web/state/room-cache.js


@dataclass
class _Part:
    key: str
    """The request's path and query, relative to the web client's URL. In `/me/pages`, the room's name."""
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
        return await self._respond(request, parts)

    @api.Route("GET /me/pages", access=api.Access.STATELESS)
    async def get_pages(self, request: Request) -> Response:
        """Serve the newest messages of several rooms to the web client, without those that it has."""
        query = query_of(self._services, request)
        rooms, known = dict.fromkeys(query.all("room")), {each.encode() for each in query.all("known")}
        if len(rooms) > ROOMS_MAX:
            raise Problem("invalid_query", f"At most {ROOMS_MAX} rooms can be read at once.")
        parts: list[_Part] = []
        is_current = False
        for room in rooms:
            # The page asks again for the rooms that are left out.
            if sum(len(part.body) for part in parts) >= self._services.config.page_size_max_bytes:
                break
            # One linearizable read makes this worker current for all later ones.
            part = await self._get(request.scope, _page_address(room, None, is_local=is_current))
            part.key, is_current = room, is_current or part.status == 200
            parts.append(_fingerprinted(part, known))
            if part.status >= 500:
                break
            await asyncio.sleep(0)
        return await self._respond(request, parts)

    async def _respond(self, request: Request, parts: list[_Part]) -> Response:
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


def _page_address(room: str, around: int | None, *, is_local: bool = True) -> str:
    name = quote(room, safe="!'()*")  # like encodeURIComponent
    cursor, consistency = f"&around={around}" if around else "", "&consistency=local" if is_local else ""
    return f"rooms/{name}?limit={_PAGE}{cursor}{consistency}&placeholders=true"


def _fingerprinted(page: _Part, known: set[bytes]) -> _Part:
    """Give a room's page an `etag`. If the client knows that, the page becomes a 304 without messages."""
    if page.status != 200:
        return page
    # The name keeps equal pages of two rooms apart, of which the client may have only one.
    has_older = b"link" in dict(page.headers)
    etag = xxhash.xxh3_64_hexdigest(orjson.dumps([page.key, has_older]) + page.body).encode()
    headers = [*page.headers, (b"etag", etag)]
    return _Part(page.key, 304, headers, b"null") if etag in known else _Part(page.key, 200, headers, page.body)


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
    """Return `{key: {status, headers, body}}` as JSON, in which each body is a piece of its own."""
    pieces: list[bytes] = []
    for part in parts:
        headers = {name.decode(): value.decode() for name, value in part.headers if name in _READ_BY_THE_PAGE}
        head = b"}," if pieces else b"{", orjson.dumps(part.key), part.status, orjson.dumps(headers)
        pieces += b'%b%b:{"status":%d,"headers":%b,"body":' % head, part.body
    return [*pieces, b"}}" if pieces else b"{}"]


def _gzip_separately(pieces: list[bytes]) -> list[bytes]:
    """Compress into one stream, whose size does not tell whether a text in one piece also occurs in another."""
    gzip = zlib.compressobj(wbits=16 + zlib.MAX_WBITS)
    return [*(gzip.compress(piece) + gzip.flush(zlib.Z_FULL_FLUSH) for piece in pieces), gzip.flush()]
