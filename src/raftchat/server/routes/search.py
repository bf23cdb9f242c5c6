"""Finding messages: `GET /search`, `GET /me/mentions`, and a room's message at a time.

Knows pages and rights. Does not know the query language or the index (`search/`).
"""

from __future__ import annotations

import contextlib
from collections.abc import Generator
from datetime import datetime
from functools import partial
from urllib.parse import quote, urlencode

import orjson
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.pages import Undeleted
from raftchat.config import Config
from raftchat.search import query as language
from raftchat.search.find import Found, Search, index_at
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import Headers, json_response
from raftchat.server.access.rights import require_room
from raftchat.server.http.description import (
    ID,
    INDEX,
    INDEX_HEADER,
    LINK_HEADER,
    ROOM,
    TIME,
    Described,
    Json,
    answer,
    consistency,
    limit,
    operation,
    query,
    ref,
    room_shape,
    shape,
)
from raftchat.server.http.problems import Problem
from raftchat.server.http.query import INDEX_MAX, Query, whole_number
from raftchat.server.routes.own_account import own_session
from raftchat.server.routes.rooms import redirect_to_room
from raftchat.server.services.search import reading
from raftchat.server.services.services import Services

_UTC_OFFSET_MAX_MINUTES = 24 * 60


def routes(services: Services) -> list[Route]:
    finder = _Finder(services)
    return [
        Route("/search", finder.search),
        Route("/me/mentions", finder.mentions),
        Route("/rooms/{room}/at", finder.message_at),
    ]


def described(config: Config) -> Described:
    results = answer({"type": "array", "items": ref("Found")}, "Newest first", headers=INDEX_HEADER | LINK_HEADER)
    paging = [
        limit(config.search_limit_default, config.search_limit_max),
        query("before", INDEX, "Only messages with a lower ID."),
        *consistency(),
    ]
    mentions = operation(
        "getMyMentions",
        "Messages of others that mention the account, `@here` or `@all`",
        results,
        (400, 401, 503),
        description="The same as a search for `mentions:me`.",
        parameters=paging,
    )
    at = operation(
        "getMessageAt",
        "The ID of a room's first message at or after a time",
        answer(shape({"ID": ID | {"type": ["integer", "null"]}}), "For `around`"),
        (400, 401, 403, 422, 503),
        description="If all messages are older, that of the last one. null: the room has no messages.",
        parameters=[query("time", TIME, "With its offset from UTC.") | {"required": True}, *consistency()],
    )
    marks = {
        "type": "array",
        "items": {"type": "array", "items": {"type": "integer"}, "minItems": 2, "maxItems": 2},
        "maxItems": language.MARKS_MAX,
        "description": "Start and exclusive end of each matched part of the text, in code points.",
    }
    return Described(
        {
            "/search": {"get": _search(config, results, paging)},
            "/me/mentions": {"get": mentions},
            "/rooms/{room}/at": {"parameters": [ROOM], "get": at},
        },
        {"Found": shape({"RoomName": room_shape(config), "Post": ref("Message"), "Marks": marks})},
    )


def _search(config: Config, results: Json, paging: list[Json]) -> Json:
    words = query(
        "q",
        {"type": "string", "minLength": 1, "maxLength": language.QUERY_MAX_CHARACTERS},
        f'At most {language.PARTS_MAX} of: a word, `"a phrase"`, `begin*`, `from:zoe`, `from:me`, `in:general`,'
        " `in:@zoe` (the direct room with her), `mentions:zoe`, `mentions:me`, `has:file`, `has:link`, `thread:ID`;"
        " each of these with `-` in front; `on:2026-12-01`, and `before:` and `after:`, which exclude that day."
        " All must hold, but of several `from:` or `in:` only one.",
    )
    offset = {"type": "integer", "minimum": -_UTC_OFFSET_MAX_MINUTES, "maximum": _UTC_OFFSET_MAX_MINUTES, "default": 0}
    return operation(
        "search",
        "Search the messages of all rooms that the client may read",
        results | {"307": {"description": "There is no `q`, and a room is called `search`"}},
        (400, 401, 503),
        description=(
            "Searches texts as they are now, and the names and descriptions of files. Case, accents, width and"
            " punctuation do not matter. Chinese, Japanese, Korean and Thai are found inside a sentence. After"
            f" {config.search_time_max_ms / 1000:g} s a page ends early, perhaps empty, with a `Link` to the rest."
        ),
        parameters=[
            words | {"required": True},
            query("utc_offset", offset, "For dates: minutes east of UTC."),
            *paging,
        ],
    )


class _Finder:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def search(self, request: Request) -> Response:
        services, session = self._services, session_of(request.scope)
        given = Query(request.scope["query_string"], services.config)
        text, offset = given.text("q", strict=True), _utc_offset(given)
        await services.settle(given.local(), given.min_index())
        if text is None and services.visibility.sees(session, b"search"):
            return redirect_to_room(services, request, b"search")
        try:
            wanted = language.parse(text or "", services.replica.state, session.account if session else None, offset)
        except language.BadQuery as error:
            raise Problem("invalid_search", str(error)) from None
        return await self._answer(request, given, wanted, "/search")

    async def mentions(self, request: Request) -> Response:
        session = own_session(request)
        given = Query(request.scope["query_string"], self._services.config)
        await self._services.settle(given.local(), given.min_index())
        return await self._answer(request, given, language.mentions_of(session.account), "/me/mentions")

    async def _answer(self, request: Request, given: Query, wanted: language.Query, path: str) -> Response:
        services, config, replica = self._services, self._services.config, self._services.replica
        most, before = given.limit(config.search_limit_default, config.search_limit_max), given.position("before")
        sees, index = partial(services.visibility.sees, session_of(request.scope)), replica.applied_index
        with services.search.admitted(), reading():
            # One more tells whether there is another page.
            below = INDEX_MAX if before is None else before
            search = Search(replica.reader, replica.state, wanted, sees, before=below, limit=most + 1)
            page = _Page(services, search, wanted, most)
            await services.search.run(page.steps())
        headers: Headers = []
        if page.next_before is not None:
            kept = {name: value for name in ("q", "utc_offset", "consistency") if (value := given.text(name))}
            following = urlencode({**kept, "before": page.next_before, "limit": most}, quote_via=quote)
            headers.append((b"link", f'<{path}?{following}>; rel="next"'.encode()))
        response = json_response(services, page.body, headers=headers)
        response.headers["x-raft-index"] = str(index)
        return response

    async def message_at(self, request: Request) -> Response:
        services, session = self._services, session_of(request.scope)
        key = services.room_of_segment(request.path_params["room"].encode("latin-1"))
        require_room(session, key)
        given = Query(request.scope["query_string"], services.config)
        time_ms = _time_ms(given)
        await services.settle(given.local(), given.min_index())
        reader, state = services.replica.reader, services.replica.state
        room = state.room(key)
        if room is None or not services.visibility.sees(session, key):
            return json_response(services, {"ID": None})
        with reading():
            index = max(room.floor, index_at(reader, state.applied_index, time_ms))
            live = Undeleted(reader, state.changes)
            ids = live.above(key, index - 1, 1, state.applied_index) or live.below(key, index, 1, room.floor)
        return json_response(services, {"ID": ids[0] if ids else None})


class _Page:
    """One page of results. It is complete after its last step."""

    def __init__(self, services: Services, search: Search, wanted: language.Query, most: int) -> None:
        self._services = services
        self._search = search
        self._wanted = wanted
        self._most = most
        self.body = b""
        self.next_before: int | None = None

    def steps(self) -> Generator[None, None, None]:
        services, search = self._services, self._search
        until_s = services.clock_s() + services.config.search_time_max_ms / 1000
        with contextlib.closing(search.steps()) as steps:
            for _ in steps:
                if search.has_advanced and services.clock_s() >= until_s:
                    break
                yield
        found = search.found()
        self.next_before = found[self._most - 1].id if len(found) > self._most else search.resume_before
        changes, rows = services.replica.state.changes.of, []
        for one in found[: self._most]:
            if search.is_current(one):
                rows.append((one, changes.get(one.id), self._row(one)))
                yield
        # Messages and rights may have changed between the steps.
        self.body = b"[%b]" % b",".join(
            row if changes.get(one.id) is change else self._row(one)
            for one, change, row in rows
            if search.is_current(one)
        )

    def _row(self, found: Found) -> bytes:
        (post,) = orjson.loads(self._services.replica.messages(found.key, [found.id]))
        marks = language.marks(post["Message"], self._wanted.clauses)
        return orjson.dumps({"RoomName": found.key.decode(), "Post": post, "Marks": marks})


def _utc_offset(given: Query) -> int:
    text = given.text("utc_offset") or "0"
    minutes = whole_number(text.removeprefix("-"))
    if minutes is None or minutes > _UTC_OFFSET_MAX_MINUTES:
        raise Problem("invalid_query", "utc_offset must be whole minutes east of UTC, such as 60 or -300.")
    return -minutes if text.startswith("-") else minutes


def _time_ms(given: Query) -> int:
    with contextlib.suppress(ValueError):
        # A plus sign that was not percent-encoded arrives as a space.
        time = datetime.fromisoformat((given.text("time") or "").upper().replace(" ", "+"))
        if time.tzinfo is not None:
            return round(time.timestamp() * 1000)
    raise Problem("invalid_query", "time must be a time with its offset from UTC, such as 2026-12-01T00:00:00Z.")
