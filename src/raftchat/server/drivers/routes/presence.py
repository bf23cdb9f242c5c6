"""What matters only now and is never in the log: who is online, who types, and which device notifies."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_room, settle_if_refused
from raftchat.server.core.actions.notification_claims import fields_of, is_due
from raftchat.server.core.actions.read_access import find_room
from raftchat.server.core.feeds.presence import EXPIRY_S, INTERVAL_S, PresenceFeed
from raftchat.server.core.feeds.typing import TypingFeed
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem, no_leader
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.claims import REMEMBERED_MAX, Claims
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import account_session, addressed_room_of, own_session


class NotificationClaim(Shape):
    room_name: Annotated[str, Rule(code="notification_invalid")]
    id: Annotated[api.Id, Rule(code="notification_invalid")]
    if_meant: Annotated[
        bool,
        Rule("`true`: only if a push would be sent for the message, given the account's settings and quiet hours."),
    ] = False


class Notification(Shape):
    show: bool


@api.Route(
    "GET /me/presence",
    "getPresence",
    "Who is online",
    call=api.Call("online()", only="javascript"),
    answers=api.answer({"type": "array", "items": api.ref("Person")}, "In order of name"),
    errors=(401, 403, 409, 503),
    description=(
        "For every account. An account is online while it has a WebSocket with `presence=true` on any node, and"
        f" at least {INTERVAL_S} s longer; up to {EXPIRY_S} s more if that node fails."
    ),
)
async def _get_presence(services: Services, request: Request) -> Response:
    session = account_session(request)
    names = PresenceFeed.of(services).online_among(services.visibility.people(session))
    return json_response(services, [{"User": name} for name in sorted(names)])


@api.Route(
    "POST /rooms/{room}/typing",
    "postTyping",
    "Tell the readers of a room that you are typing",
    call=api.Call("typing(room)", takes_address=True, is_repeatable=True, only="python"),
    answers={"204": {"description": "Taken", "headers": api.INDEX_HEADER}},
    errors=(400, 401, 403, 409, 422, 503),
    description=(
        f"For accounts. The request is ignored within {INTERVAL_S} s of your last one, and if you cannot see such a"
        " room."
    ),
)
async def _post_typing(services: Services, request: Request) -> Response:
    session = own_session(request)
    key = addressed_room_of(services, request)
    require_room(session, key)
    await settle_if_refused(services, session, key)
    TypingFeed.of(services).types(session, key)
    return no_content(services)


@api.Route(
    "POST /me/notifications",
    "claimNotification",
    "Ask whether this device should notify of a message",
    call=api.Call(
        "claim_notification(room, message_id: ID) -> Show", takes_address=True, is_repeatable=True, only="python"
    ),
    answers=api.answer(Notification, "Decided"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503),
    description=(
        "`Show` is true for the account's first request on any node, unless the message is read, gone or not for"
        f" this account. Running nodes remember the last {REMEMBERED_MAX:,} of these. During an election, two"
        " requests may both be the first."
    ),
    body=api.json_body(NotificationClaim),
)
async def _claim_notification(services: Services, request: Request) -> Response:
    session, claim = own_session(request), await read_shape(request, services.config, NotificationClaim)
    key, message_id = claim.room_name.encode(), claim.id
    room = await find_room(services, caller_of(request.scope), key)
    fields = None if room is None else fields_of(services, key, message_id)
    show = is_due(services, session, key, message_id, fields, services.time_ms() if claim.if_meant else None)
    try:
        show = show and all(await Claims.of(services).claim([(session.account.id, message_id)]))
    except TimeoutError:
        if not services.link.leader.ready:
            raise no_leader() from None
        raise Problem("overloaded", "The leader was too busy to decide this in time.") from None
    return json_response(services, Notification(show))
