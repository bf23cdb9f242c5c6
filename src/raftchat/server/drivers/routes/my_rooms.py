"""`/me/rooms`: the rooms as the client's account has them, with their unread messages.

Does not know how records are stored (`chat/rooms/my_rooms.py`) or how marks share entries (`node/read_marks.py`).
"""

from __future__ import annotations

from typing import Annotated, Literal
from urllib.parse import quote, urlencode

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.rooms.record_rows import NOTIFY
from raftchat.chat.rooms.sections import NAME_MAX_CHARACTERS
from raftchat.config import Config
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.read_marks import change_record, room_not_found
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import Rule, Shape, given, schema_of
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.rooms import my_room_json, my_rooms_page
from raftchat.server.core.views.unread import EXAMINED_MAX, UNREAD_MAX
from raftchat.server.drivers.routes.request import addressed_room_of, client_of, own_session, query_of, room_of
from raftchat.server.drivers.routes.rooms import details_shape, page_parameters
from raftchat.server.drivers.routes.sections import move_room


class MyRoomChange(Shape):
    joined: Annotated[bool | UnsetType, Rule("Members of a private room have always joined it.")] = UNSET
    starred: bool | UnsetType = UNSET
    notify: Annotated[
        str | UnsetType,
        Rule(
            "Which messages cause a notification. A room that is set to `Notify` of `/me/settings` follows that.",
            sent_as=Literal[NOTIFY],
            code="notify_invalid",
        ),
    ] = UNSET
    read_id: Annotated[
        Annotated[int, Meta(ge=0, le=INDEX_MAX)] | UnsetType,
        Rule(
            "Messages up to this ID are read. Initially, messages older than the account count as read.",
            code="read_id_invalid",
        ),
    ] = UNSET
    section: Annotated[
        str | UnsetType,
        Rule(
            f"The name of the account's section that has the room, of at most {NAME_MAX_CHARACTERS} characters. A new"
            " name creates a section, and an empty one takes the room out. Sockets hear of it with `sections=true`."
        ),
    ] = UNSET


@api.Route(
    "GET /me/rooms",
    "getMyRooms",
    "All rooms that the account may see, with its settings for each",
    answers=api.answer(
        {"type": "array", "items": api.ref("MyRoom")}, "In order of name", headers=api.INDEX_HEADER | api.LINK_HEADER
    ),
    errors=(400, 401, 409, 503),
    description=(
        "The answer has one *record* for each room, which also has the unread counts.\n\n"
        "Until the account first changes a record, it counts as having joined all rooms. From then on, it has joined"
        " the rooms that existed at that moment, and joins a newer room by choice, by writing in it, or by being"
        " mentioned there by name. `@here` and `@all` reach only those who have joined. Leaving a room also leaves its"
        " threads. An account that started in the team's default rooms has joined only those at first.\n\n"
        f"The counts cover a room's newest {EXAMINED_MAX:,} messages. Each record is at least as new as"
        " `X-Raft-Index`. A token that is limited to rooms gets only those."
    ),
    parameters=lambda config: [*page_parameters(config), *api.CONSISTENCY],
)
async def _get_my_rooms(services: Services, request: Request) -> Response:
    session = own_session(request)
    query = query_of(services, request)
    limit = query.limit(services.config.rooms_limit_default, services.config.rooms_limit_max)
    after, prefix = query.text("after", strict=True), query.text("prefix") or ""
    await services.wait_readable(query.local(), query.min_index())
    records, last, index = await my_rooms_page(services, session, client_of(request), limit, after, prefix)
    headers: Headers = []
    if last is not None:
        following = {"after": last, "limit": str(limit)} | ({"prefix": prefix} if prefix else {})
        if query.local():
            following["consistency"] = "local"
        headers.append((b"link", f'</me/rooms?{urlencode(following, quote_via=quote)}>; rel="next"'.encode()))
    response = json_response(services, records, headers=headers)
    # A stream that starts at this index misses no change of any record.
    response.headers["x-raft-index"] = str(index)
    return response


@api.Route(
    "PUT /me/rooms/{room}",
    "putMyRoom",
    "Join, leave, star or mute a room, move it to a section, or mark it as read",
    call=api.Call(takes_address=True, only="python"),
    answers=api.answer(api.ref("MyRoom"), "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "Fields that are left out keep their values. A `ReadID` above the room's `LastID` means `LastID`. Requests"
        " with only a `ReadID` share one log entry per second and node, so they may wait that long; the others count"
        " for `--post-rate`. A record ends with its room, its account, or the membership in a private room. Their"
        " number has no limit."
    ),
    parameters=[api.flag("back", "`true`: accept a `ReadID` below the stored one, which marks messages as unread.")],
    body=api.json_body(MyRoomChange),
    is_frequent=True,
)
async def _put_my_room(services: Services, request: Request) -> Response:
    session = own_session(request)
    key = addressed_room_of(services, request)
    if services.visibility.is_hidden(session, key):
        key = room_of(services, request)  # The refusal names the room, and must not tell that it exists.
    require_room(session, key)
    back = query_of(services, request).flag("back", strict=True)
    change = await read_shape(request, services.config, MyRoomChange)
    mark = Mark(
        session.account.id,
        session.id,
        key.decode(),
        joined=given(change.joined),
        starred=given(change.starred),
        notify=given(change.notify),
        read_id=given(change.read_id),
        back=back,
    )
    if not mark.only_reads or change.section is not UNSET:
        services.post_limit.check(request.scope.get("client"), session)
    if change.section is not UNSET:
        # This comes first, so that a refusal of it leaves the rest unchanged.
        await move_room(services, session, key, change.section)
    left = None
    if mark.joined is False and session.account.is_external:
        # They cannot see a public room once they have left it.
        await services.wait_current()
        left = await my_room_json(services, session, key, TimeSlices(services.clock_s))
    await change_record(services, session, key, mark)
    shown = await my_room_json(services, session, key, TimeSlices(services.clock_s)) or (
        left and left | {"Joined": False}
    )
    require_current(services, session)
    if shown is None:
        raise room_not_found(key)
    return json_response(services, shown)


@api.schemas
def _schemas(config: Config) -> Json:
    chosen = schema_of(config, MyRoomChange)["properties"]
    count = {"type": "integer", "minimum": 0, "maximum": UNREAD_MAX}
    derived = {
        "Unread": count
        | {
            "description": "Messages of others above `ReadID`, up to `LastID`, without replies that are `ThreadOnly`"
            f" or were read in their thread. At most {UNREAD_MAX}."
        },
        "Mentions": count
        | {
            "description": "Those above `DoneID` that mention the account or, if it has joined, a group or its keyword."
        },
        "Direct": {"type": ["array", "null"], "items": {"type": "string"}},
    }
    shape = details_shape(config, chosen | derived)
    shape["required"].remove("Section")
    return {"MyRoom": shape}
