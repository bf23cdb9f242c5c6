"""What matters only now and is never in the log: who is online, who types, and which device notifies."""

from __future__ import annotations

from functools import partial

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.config import Config
from raftchat.ipc.frames import SIGNAL_LEVEL
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import require_all_rooms, require_room, seen_or_settled
from raftchat.server.http.body import read_object
from raftchat.server.http.description import ID, INDEX_HEADER, ROOM, Described, answer, json_body, operation, ref, shape
from raftchat.server.http.problems import Problem, no_leader
from raftchat.server.routes.own_account import own_session
from raftchat.server.services.services import Services
from raftchat.server.services.social.notifications import REMEMBERED_MAX
from raftchat.server.services.social.presence import EXPIRY_S, INTERVAL_S


def routes(services: Services) -> list[Route]:
    return [
        Route("/me/presence", partial(_online, services)),
        Route("/me/notifications", partial(_claim, services), methods=["POST"]),
        Route("/rooms/{room}/typing", partial(_typing, services), methods=["POST"]),
    ]


def described(config: Config) -> Described:
    online = operation(
        "getPresence",
        "Who is online",
        answer({"type": "array", "items": ref("Person")}, "In order of name"),
        (401, 403, 409, 503),
        description=(
            "For every account. An account is online while it has a WebSocket with `presence=true` on any node, and"
            f" at least {INTERVAL_S} s longer; up to {EXPIRY_S} s more if that node fails."
        ),
    )
    typing = operation(
        "postTyping",
        "Tell the readers of a room that you are typing",
        {"204": {"description": "Taken", "headers": INDEX_HEADER}},
        (400, 401, 403, 409, 422, 503),
        description=f"For accounts. Ignored within {INTERVAL_S} s of the last time, and if you see no such room.",
    )
    claim = operation(
        "claimNotification",
        "Ask whether this device should notify of a message",
        answer(ref("Notification"), "Decided"),
        (400, 401, 403, 408, 409, 413, 415, 422, 503),
        description=(
            "`Show` is true for the account's first request on any node, unless the message is read, gone or not for"
            f" this account. Running nodes remember the last {REMEMBERED_MAX:,} of these. During an election, two"
            " requests may both be the first."
        ),
        body=json_body("NotificationClaim"),
    )
    return Described(
        {
            "/me/presence": {"get": online},
            "/me/notifications": {"post": claim},
            "/rooms/{room}/typing": {"parameters": [ROOM], "post": typing},
        },
        {
            "NotificationClaim": shape({"RoomName": {"type": "string"}, "ID": ID}),
            "Notification": shape({"Show": {"type": "boolean"}}),
        },
    )


async def _online(services: Services, request: Request) -> Response:
    require_all_rooms(own_session(request))
    await services.require_level(SIGNAL_LEVEL)
    return json_response(services, [{"User": name} for name in sorted(services.social.presence.online.values())])


async def _typing(services: Services, request: Request) -> Response:
    session = own_session(request)
    key = services.room_of_segment(request.path_params["room"].encode("latin-1"))
    require_room(session, key)
    await services.require_level(SIGNAL_LEVEL)
    await seen_or_settled(services, session, key)
    services.social.typing.types(session, key)
    return no_content(services)


async def _claim(services: Services, request: Request) -> Response:
    session, body = own_session(request), await read_object(request, services.config)
    name, message_id = body.get("RoomName"), body.get("ID")
    if type(name) is not str or type(message_id) is not int or message_id < 1:
        raise Problem("notification_invalid", "RoomName and ID must name a message.", kind="invalid_body")
    key = name.encode()
    require_room(session, key)
    await services.settle(local=False, min_index=0)
    await services.require_level(SIGNAL_LEVEL)
    state, account = services.replica.state, session.account.id
    room = state.room(key) if services.visibility.sees(session, key) else None
    is_unread = (
        room is not None
        and max(room.floor - 1, state.my_rooms.record(account, key).read_id) < message_id <= room.last_id
        and message_id in services.replica.reader.below(key, message_id + 1, 1, room.floor)
        and not state.changes.is_deleted(message_id)
    )
    try:
        show = is_unread and await services.social.notifications.claim(account, message_id)
    except TimeoutError:
        raise no_leader() from None
    return json_response(services, {"Show": show})
