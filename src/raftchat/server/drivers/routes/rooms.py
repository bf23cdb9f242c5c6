"""Rooms: their list (`GET /rooms`), the short URL of one (`GET /{room}`), and its removal (`DELETE /rooms/{room}`).

Does not know messages (`history.py`, `new_message.py`).
"""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import quote, urlencode

from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from raftchat.chat import commands
from raftchat.chat.retention.retention import Plan, RoomLoss
from raftchat.chat.rooms.room import Room
from raftchat.config import Config
from raftchat.server.core.access.administration import room_manager, settled_administrator
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of, require_current, session_of
from raftchat.server.core.access.respond import api_headers, json_response, respond, text_headers
from raftchat.server.core.access.rights import require_all_rooms, require_room
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import schema_of
from raftchat.server.core.services.room_addresses import may_be_new_title, room_called
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.retention import dry_run_json
from raftchat.server.core.views.rooms import NEW_DAYS, page_of_rooms, room_json
from raftchat.server.drivers.routes.request import client_of, query_of
from raftchat.server.drivers.routes.retention import DRY_RUN, DRY_RUN_ANSWER
from raftchat.server.drivers.routes.room_settings import RoomSettingsChange

_REDIRECT = {
    "description": "The room exists; the query is kept",
    "headers": {**api.INDEX_HEADER, "Location": {"schema": {"type": "string"}, "description": "`/rooms/{room}`"}},
}


def details_shape(config: Config, more: Json) -> Json:
    """The schema of `room_json`, with `more` members."""
    return api.shape(
        {
            "Name": api.room_shape(config),
            "Messages": {
                "type": "integer",
                "minimum": 0,
                "description": "How many it has. 0: none yet, or retention removed them.",
            },
            "Bytes": {"type": "integer", "description": "The size of its messages in the log, headers included."},
            "FirstID": {
                "type": "integer",
                "minimum": 0,
                "description": "The ID of its oldest message. 0: it has none.",
            },
            "LastID": api.ID | {"minimum": 0, "description": "The ID of its last post. 0: it never had one."},
            "LastPostedAt": (api.TIME | {"description": "For a room without posts: when it was created."}),
            **more,
        },
        **{
            name: schema | {"description": f"{schema['description']} Left out at its default, unless that is `true`."}
            for name, schema in schema_of(config, RoomSettingsChange)["properties"].items()
        },
        Aliases={
            "type": "array",
            "items": {"type": "string"},
            "description": "The present and former titles that work like `Name`, oldest first. Left out if there are"
            " none, or you may not read the room.",
        },
        External={"type": "boolean", "description": "`true` if an external person may read the room."},
        Retention=api.ref("RoomLimits"),
        Notes={"type": "boolean", "description": "`true` for the direct room of one person."},
        New={
            "type": "boolean",
            "description": f"In your own list, `true` for {NEW_DAYS} days after somebody else began the room, unless"
            " you joined or left it.",
        },
        DoneID={
            "type": "integer",
            "description": "In your own list, the mark of `PUT /me/rooms/{room}/done`, while it is above `ReadID`.",
        },
        Invited={
            "type": "boolean",
            "description": "In your own list, `true` if you have joined the room only by an unread message.",
        },
        Closed={
            "type": "boolean",
            "description": "In your own list, `true` for a direct room from your `Joined: false` to its next message.",
        },
        Topic={"type": "string", "description": "Left out if the room has no topic, or you may not read it."},
        OpenTasks={"type": "integer", "description": "Left out if no task is open, or you may not read the room."},
        NoteVersion={"type": "integer", "description": "Left out if the room has no note, or you may not read it."},
        LinesVersion={"type": "integer", "description": "Left out if the room has no lines, or you may not read it."},
        Direct={"type": ["array", "null"], "items": {"type": "string"}, "description": "The people of a direct room."},
        Private={"type": "boolean", "description": "`true` for a private room."},
        Role={"enum": ["owner", "member", None], "description": "Your role in a private room. null: none."},
    )


def page_parameters(config: Config) -> list[Json]:
    return [
        api.limit(config.rooms_limit_default, config.rooms_limit_max),
        api.query("after", {"type": "string"}, "Only names greater than this."),
        api.query("prefix", {"type": "string"}, "Only names that begin with this."),
    ]


@api.Route(
    "GET /rooms",
    "getRooms",
    "The rooms in order of name",
    answers=api.answer(
        {
            "oneOf": [
                # In this order, because generated clients take any array for one of strings.
                api.array("Room") | {"minItems": 1},
                {"type": "array", "items": {"type": "string"}},
            ]
        },
        "Rooms",
        headers=api.INDEX_HEADER | api.LINK_HEADER,
    ),
    errors=(400, 401, 403, 503),
    description=(
        "Names are in order of code points. A room whose messages retention removed remains until `EmptyRoomAge`,"
        " with `Messages` 0, `FirstID` 0 and the old `LastID` and `LastPostedAt`."
    ),
    parameters=lambda config: [
        *page_parameters(config),
        api.flag("details", "`true`: objects instead of names."),
        api.flag(
            "all",
            "`true`, for administrators: also private rooms that they are not in.",
        ),
        *api.CONSISTENCY,
    ],
    extra_slashes=True,
)
async def _get_rooms(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    limit = query.limit(services.config.rooms_limit_default, services.config.rooms_limit_max)
    session = session_of(request.scope)
    require_all_rooms(session)
    after, prefix, details = query.text("after", strict=True), query.text("prefix") or "", query.flag("details")
    everything = query.flag("all")
    if everything:
        await settled_administrator(services, caller_of(request.scope), query)
    else:
        await services.wait_readable(query.local(), query.min_index())
    if details and not everything:
        rooms, more, shown, index = await _detailed_page(services, request, limit, after, prefix)
    else:
        # Names are cheap, and an administrator must get in during an overload.
        rooms, more = page_of_rooms(services, session, limit, after, prefix, everything=everything)
        shown = [room_json(services, session, room) if details else room.name for room in rooms]
        index = services.replica.applied_index
    headers: Headers = []
    if more:
        following = {"after": rooms[-1].name, "limit": str(limit)}
        if prefix:
            following["prefix"] = prefix
        if details:
            following["details"] = "true"
        if everything:
            following["all"] = "true"
        if query.local():
            following["consistency"] = "local"
        headers.append((b"link", f'</rooms?{urlencode(following, quote_via=quote)}>; rel="next"'.encode()))
    response = json_response(services, shown, headers=headers)
    # A stream that starts at this index misses no message.
    response.headers["x-raft-index"] = str(index)
    return response


async def _detailed_page(
    services: Services, request: Request, limit: int, after: str | None, prefix: str
) -> tuple[Sequence[Room], bool, list[Json | str], int]:
    """`page_of_rooms`, each room as it is shown, and the index at which they were read. Raises as `ReadQueue.run`."""
    session, state = session_of(request.scope), services.replica.state
    shown: dict[bytes, Json] = {}

    async def read(_: TimeSlices) -> tuple[Sequence[Room], bool, int]:
        rooms, more = page_of_rooms(services, session, limit, after, prefix)
        shown.update((room.key, room_json(services, session, room)) for room in rooms)
        return rooms, more, state.applied_index

    rooms, more, index = await services.lists.run(client_of(request), read)
    if state.applied_index != index:
        shown = {key: room for key, room in shown.items() if services.visibility.sees(session, key)}
    return rooms, more, list(shown.values()), index


@api.Route(
    "GET /{room}",
    "findRoom",
    "Redirect from a room's short URL",
    answers={"307": _REDIRECT},
    errors=(400, 401, 403, 404, 422, 503),
    description="Paths of other routes (`/rooms`, `/raft`, `/ws`, …) have priority.",
    parameters=api.CONSISTENCY,
    extra_slashes=True,
)
async def _find_room(services: Services, request: Request) -> Response:
    return await find_by_short_url(services, request, request.path_params["room"].encode("latin-1"))


async def find_by_short_url(services: Services, request: Request, segment: bytes) -> Response:
    session = session_of(request.scope)
    key = room_called(services, session, services.room_of_segment(segment))
    require_room(session, key)
    if not services.visibility.sees(session, key):
        # This worker may be behind. Only the absence of a room needs confirming.
        query = query_of(services, request)
        await services.wait_readable(query.local(), query.min_index())
    if not services.visibility.sees(session, key):
        raise Problem("room_not_found", f"There is no room {key.decode()!r}.")
    return redirect_to_room(services, request, segment)


def redirect_to_room(services: Services, request: Request, segment: bytes) -> Response:
    """The answer to `GET /{room}`. `segment`: the room's raw name in the path."""
    query_string = request.scope["query_string"]
    # Relative, so that it also works behind a proxy that adds a path prefix.
    location = b"rooms/" + segment + (b"?" + query_string if query_string else b"")
    headers = text_headers(api_headers(services)) | {"Location": location.decode("latin-1")}
    return Response(status_code=307, headers=headers)


@api.Route(
    "DELETE /rooms/{room}",
    "removeRoom",
    "Remove a room and all its messages",
    call=api.Call("delete_room(room)"),
    answers=DRY_RUN_ANSWER | api.COMMITTED,
    errors=(400, 401, 403, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Owners may remove their private room, too. The room's policy goes as well. 204 also if"
        " there is no such room. A later room of this name has higher IDs. WebSockets that watch it stay"
        " open. The name of a private room stays private: posts are refused until somebody creates the room again, or"
        " an administrator makes it public."
    ),
    parameters=[DRY_RUN],
    extra_slashes=True,
)
async def _remove_room(services: Services, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
    """`segment`: the raw path segment that names the room.

    Answers 204 even if there is no such room, so that a repeated request ends like the first. Raises Problem.
    """
    name, session = services.room_of_segment(segment), session_of(scope)
    if may_be_new_title(services, session, name):
        await services.wait_current()
    key = room_called(services, session, name)
    manager = await room_manager(services, caller_of(scope), key, erases=True)
    if Query(scope["query_string"], services.config).flag("dry_run", strict=True):
        await services.wait_current()
        shown = await dry_run_json(services, manager.session, _losses(services, key))
        await room_manager(services, caller_of(scope), key, erases=True)  # The right may have ended meanwhile.
        require_current(services, manager.session)
        await json_response(services, shown)(scope, receive, send)
        return
    if not _exists(services, key):
        # This worker may be behind. A linearizable read confirms that there is no such room, without a log entry.
        await services.wait_current()
    if _exists(services, key):
        await manager.audit(services, "remove room", key.decode())
        await commit_change(services, commands.remove_room(key), principal=manager.principal())
    await respond(send, 204, api_headers(services), b"")


def _losses(services: Services, key: bytes) -> Plan:
    room = services.replica.state.room(key)
    if room is None:
        return Plan()
    return Plan(rooms=[RoomLoss(key, room.count, room.bytes, removed=True, below=room.last_id + 1)])


def _exists(services: Services, key: bytes) -> bool:
    state = services.replica.state
    has_members = key in state.access.rooms and not state.access.is_vacant(key)
    is_set_up = key in state.policies.rooms or key in state.room_settings.of or key in state.trash.rooms
    is_public = key in state.my_rooms.created or key in state.expired_rooms.keys
    return state.room(key) is not None or is_set_up or is_public or has_members


@api.schemas
def _schemas(config: Config) -> Json:
    return {"Room": details_shape(config, {})}
