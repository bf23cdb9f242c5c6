"""`/rooms/{room}/lines` and `/me/lines`: who came to read a private room, and who had a way into one's account."""

from __future__ import annotations

from collections.abc import Iterator

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.lines import Line
from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.query import INDEX_MAX, Query
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.lines import LINE, line_json, own_lines
from raftchat.server.drivers.routes.request import own_session, query_of, room_of

_LIMIT_DEFAULT, _LIMIT_MAX = 100, 500
_ANSWER = api.answer({"type": "array", "items": api.ref("Line")}, "Newest first", headers=api.INDEX_HEADER)
_PAGING = [
    api.limit(_LIMIT_DEFAULT, _LIMIT_MAX),
    api.query(
        "before", api.INDEX, "Only lines with a lower ID. An answer has all those of its last ID, even beyond `limit`."
    ),
    *api.CONSISTENCY,
]


@api.Route(
    "GET /rooms/{room}/lines",
    "getLines",
    "Who entered or left a private room, and what was moved or merged",
    call=api.Call("lines(room)", takes_address=True),
    answers=_ANSWER,
    errors=(400, 401, 403, 404, 422, 503),
    description=(
        "A private or direct room gets a line whenever somebody can newly read it: as a member, by an outgoing hook, or"
        " by a token, password or reset link of a member's account. Lines are no messages. They last as long as their"
        " room, and nobody can delete one."
    ),
    parameters=_PAGING,
)
async def _get_lines(services: Services, request: Request) -> Response:
    query, key, caller = query_of(services, request), room_of(services, request), caller_of(request.scope)
    ids = _ids(query)
    await reach_room(services, caller, key, query)
    lines = ((key, line) for line in services.replica.state.lines.within(key, ids, reverse=True))
    return _page(services, caller.session, query, lines)


@api.Route(
    "GET /me/lines",
    "getMyLines",
    "Who has had a way into one's own account, or has entered one's private rooms as an administrator",
    call=api.Call("own_lines()"),
    answers=_ANSWER,
    errors=(400, 401, 403, 503),
    description="They last as long as the account, and cannot be deleted or marked as read.",
    parameters=_PAGING,
)
async def _get_own_lines(services: Services, request: Request) -> Response:
    query, session = query_of(services, request), own_session(request)
    require_all_rooms(session)
    ids = _ids(query)
    await services.wait_readable(query.local(), query.min_index())
    require_current(services, session)
    return _page(services, session, query, own_lines(services, session, ids))


def _ids(query: Query) -> range:
    before = query.position("before")
    return range(INDEX_MAX if before is None else before)


def _page(services: Services, session: Session | None, query: Query, lines: Iterator[tuple[bytes, Line]]) -> Response:
    limit = query.limit(_LIMIT_DEFAULT, _LIMIT_MAX)
    shown: list[Json] = []
    for key, line in lines:
        if len(shown) >= limit and line.id != shown[-1]["ID"]:
            break
        shown.append(line_json(services, session, key, line))
    return json_response(services, shown)


@api.schemas
def _schemas(config: Config) -> Json:
    return {"Line": LINE}
