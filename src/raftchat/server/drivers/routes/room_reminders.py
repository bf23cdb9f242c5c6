"""`/rooms/{room}/reminders`: reminders that are posted to a room, in the name of whoever set them."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.present_names import present_content
from raftchat.chat.schedule.commands import Stop
from raftchat.chat.schedule.rows import Item
from raftchat.chat.state import ChatState
from raftchat.common.units import rfc3339
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import refuse_external
from raftchat.server.core.actions import posting, scheduling
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.reminder_times import NewReminder, RepeatShape, read_reminder
from raftchat.server.drivers.routes.request import addressed_room_of, destination_of, own_session, query_of
from raftchat.server.drivers.routes.scheduled import id_in


class RoomReminder(Shape):
    id: int
    user: Annotated[str, Rule("Who set it.")]
    at: Annotated[api.Time, Rule("When it comes next.")]
    message: str
    repeat: RepeatShape | UnsetType = UNSET


def _shown(state: ChatState, item: Item) -> RoomReminder:
    content, user = present_content(state, item), state.accounts.by_id[item.account].name
    repeat = msgspec.convert(msgspec.to_builtins(content.repeat), RepeatShape) if content.repeat else UNSET
    return RoomReminder(item.id, user, rfc3339(item.at_ms).decode(), content.message, repeat)


@api.Route(
    "POST /rooms/{room}/reminders",
    "addRoomReminder",
    "Remind a room",
    call=None,
    answers=api.answer(api.shape({"ID": api.ID}), "Committed", status=201),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For accounts. It is posted in your name, below a line that calls it a reminder, and is listed in"
        " `/me/scheduled`. It needs your right to post there, now and each time. Otherwise it stops with an `Error`,"
        " and a direct message tells you."
    ),
    parameters=lambda config: [key_parameter(config)],
    body=api.json_body(NewReminder),
)
async def _add(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    key = idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
    room, (text, when) = await destination_of(services, request), await read_reminder(services, session, request)
    id = await scheduling.remind_room(services, writer, room, text, when, key)
    return json_response(services, {"ID": id}, status=201)


@api.Route(
    "GET /rooms/{room}/reminders",
    "getRoomReminders",
    "The reminders that a room will get",
    call=api.Call("room_reminders(room) -> list", takes_address=True),
    answers=api.answer(api.array(RoomReminder), "In order of `ID`"),
    errors=(400, 401, 403, 404, 422, 503),
    description=(
        "For accounts that may read the room, except external people. A reminder is left out while whoever set it may"
        " not post there."
    ),
    parameters=api.CONSISTENCY,
)
async def _list(services: Services, request: Request) -> Response:
    session, room = own_session(request), addressed_room_of(services, request)
    await reach_room(services, caller_of(request.scope), room, query_of(services, request))
    refuse_external(session)
    state = services.replica.state
    coming = (item for item in state.schedule.rows.reminders_for(room) if scheduling.will_come(services, item))
    return json_response(services, [_shown(state, item) for item in coming])


@api.Route(
    "DELETE /rooms/{room}/reminders/{id}",
    "stopRoomReminder",
    "Stop a room's reminder",
    call=api.Call(takes_address=True, is_repeatable=False),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=(
        "For accounts that may post in the room, except external people. Whoever set it is told who stopped it, and"
        " keeps it with the `Error` `stopped`. Your own is deleted."
    ),
    parameters=[api.path("id", api.ID)],
)
async def _stop(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    room, id = addressed_room_of(services, request), id_in(request)
    await reach_room(services, writer, room)
    refuse_external(session)
    item = next((each for each in services.replica.state.schedule.rows.reminders_for(room) if each.id == id), None)
    if item is None:
        raise Problem("scheduled_not_found", "This room has no such reminder. It may be sent or stopped already.")
    if item.account == session.account.id:
        await scheduling.cancel(services, writer, id)
    else:
        posting.require_may_post(services, session, room, 0)
        await commit_account_change(services, session, Stop(session.account.id, id).command(room))
    return no_content(services)
