"""The list of a room's files."""

from __future__ import annotations

from itertools import islice
from urllib.parse import quote, urlencode

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.read_access import find_room
from raftchat.server.core.http import api
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import addressed_room_of, query_of


@api.Route(
    "GET /rooms/{room}/files",
    "getRoomFiles",
    "The messages of a room that have files",
    answers=api.answer(
        {"type": "array", "items": api.ref("Message")}, "Newest first", headers=api.INDEX_HEADER | api.LINK_HEADER
    ),
    errors=(400, 401, 403, 422, 503),
    description="Replies are included. Messages whose files `MaxFileBytes` has removed are left out.",
    parameters=lambda config: [
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Only messages with a lower ID."),
        *api.CONSISTENCY,
    ],
)
async def _get_room_files(services: Services, request: Request) -> Response:
    query, room, replica = query_of(services, request), addressed_room_of(services, request), services.replica
    limit = query.limit(services.config.search_limit_default, services.config.search_limit_max)
    before = query.position("before")
    ids: list[int] = []
    if await find_room(services, caller_of(request.scope), room, query) is not None:
        stop, floor = INDEX_MAX if before is None else before, replica.state.dead.below(room)
        with_files = replica.state.files.references.messages_below(room, stop, floor)
        ids += islice(with_files, limit + 1)  # One more tells whether there is another page.
    with reading():
        messages = [replica.messages(room, [message_id])[1:-1] for message_id in ids[:limit]]
    headers = []
    if len(ids) > limit:
        following = {"before": ids[limit - 1], "limit": limit} | ({"consistency": "local"} if query.local() else {})
        link = f'</rooms/{quote(room, safe="")}/files?{urlencode(following)}>; rel="next"'
        headers.append((b"link", link.encode()))
    return json_response(services, b"[%b]" % b",".join(filter(None, messages)), headers=headers)
