"""Who has not confirmed a message or voted in a poll. Confirmations and votes are reactions (`conversation.py`)."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.conversation.nudges import PAUSE_MIN_MS, PER_DAY_MAX
from raftchat.common.units import rfc3339
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.missing import list_missing, remind_missing
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import own_session, query_of

_RIGHT = "For the message's author, the room's owners and administrators."


class MissingPeople(Shape):
    asked: Annotated[int, Rule("How many people are asked.")]
    missing: Annotated[list[str], Rule("The accounts among them that have not answered, in order of name.")]
    reminded_at: Annotated[api.Time | UnsetType, Rule("Only while it is too early to remind them again.")] = UNSET


class Reminded(Shape):
    count: Annotated[int, Rule("How many are missing, apart from you. Whoever answers meanwhile is left out.")]


@api.Route(
    "GET /rooms/{room}/messages/{id}/missing",
    "getMissing",
    "Who has not confirmed a message, or not voted in a poll",
    call=api.Call("missing(room, message_id: id)", takes_address=True),
    answers=api.answer(MissingPeople, "As it is now"),
    errors=(400, 401, 403, 404, 409, 422, 503),
    description=f"{_RIGHT} The people who are in the room now are asked, also those who joined after the message. Bots,"
    " disabled accounts and the author are not.",
    parameters=[MESSAGE_ID, *api.CONSISTENCY],
)
async def _get_missing(services: Services, request: Request) -> Response:
    own_session(request)
    query, (room, message_id) = query_of(services, request), message_in_path(services, request)
    answer = MissingPeople(*await list_missing(services, caller_of(request.scope), room, message_id, query))
    last = services.replica.state.nudges.latest.get(message_id)
    if last is not None and last.bars_another(services.replica.log_time_ms):
        answer.reminded_at = rfc3339(last.time_ms).decode()
    return json_response(services, answer)


@api.Route(
    "POST /rooms/{room}/messages/{id}/missing/remind",
    "remindMissing",
    "Remind those who have not confirmed a message, or not voted in a poll",
    call=api.Call("remind_missing(room, message_id: id) -> Count", takes_address=True, is_repeatable=True),
    answers=api.answer(Reminded, "Committed. The reminders follow within seconds", status=202),
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=f"{_RIGHT} Each gets one direct message in their language, whose `Reminder` leads to the message."
    f" That is possible once in {PAUSE_MIN_MS // 60_000} minutes for a message (409 `reminded_recently`), and"
    f" {PER_DAY_MAX} times in 24 hours for an account (409 `reminded_too_often`). So a repeated request reminds"
    " nobody twice.",
    parameters=[MESSAGE_ID],
)
async def _remind_missing(services: Services, request: Request) -> Response:
    own_session(request)
    writer, (room, message_id) = admit(services, caller_of(request.scope)), message_in_path(services, request)
    return json_response(services, Reminded(await remind_missing(services, writer, room, message_id)), 202)
