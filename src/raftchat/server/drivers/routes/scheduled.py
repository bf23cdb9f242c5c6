"""`/me/scheduled` and `/me/reminders`: what the cluster posts for an account later."""

from __future__ import annotations

from itertools import islice
from typing import Annotated, Any
from urllib.parse import urlencode

import orjson
from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.present_names import present_content
from raftchat.chat.errors import Refused
from raftchat.chat.schedule.commands import NOW
from raftchat.chat.schedule.rows import Item
from raftchat.chat.schedule.schedule import described
from raftchat.chat.text import room_key
from raftchat.config import Config
from raftchat.languages.catalog import Catalog, load_catalog
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions import posting, scheduling
from raftchat.server.core.actions.new_post import parse_post
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_object, read_shape
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import Problem, refused_name
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape, given, parse, schema_of
from raftchat.server.core.http.times import FUTURE, FutureTime
from raftchat.server.core.services.room_addresses import find_room_meant
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.scheduled import LATE_MAX_HOURS, reason_of
from raftchat.server.drivers.post_warnings import post_warnings
from raftchat.server.drivers.routes.message_schemas import posted_schemas, served_schemas
from raftchat.server.drivers.routes.new_message import text_shape
from raftchat.server.drivers.routes.reminder_times import REPEAT, NewReminder, RepeatShape, read_reminder, read_when
from raftchat.server.drivers.routes.request import own_session, own_time_ms, query_of, settle_read

_PAGE_MAX = 100
_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507)
_ID = api.path("id", api.ID)
_CREATED = api.answer(api.shape({"ID": api.ID}), "Committed", status=201)
_RoomName = Annotated[str, Rule(schema=api.room_shape, code="room_{}")]


class Destination(Shape):
    room_name: _RoomName
    at: FutureTime


class ScheduledChange(Shape):
    message: str | UnsetType = UNSET
    at: Annotated[str | UnsetType | None, Rule(f"{FUTURE} null: now.")] = UNSET
    room_name: Annotated[_RoomName | UnsetType, Rule("In another room, the message is no reply any more.")] = UNSET
    repeat: Annotated[dict[str, Any] | UnsetType | None, REPEAT, Rule("In place of `At`. null: only once more.")] = (
        UNSET
    )


async def _room(services: Services, session: Session, name: str) -> bytes:
    try:
        return await find_room_meant(services, session, room_key(name, services.config))
    except Refused as refused:
        raise refused_name(refused) from None


def id_in(request: Request) -> int:
    if (id := whole_number(request.path_params["id"])) is None:
        raise Problem("invalid_path", "The ID must be a whole number.")
    return id


def _shown(services: Services, item: Item, words: Catalog) -> dict[str, Any]:
    state = services.replica.state
    shown = described(item, present_content(state, item))
    return shown | {"ErrorDetail": reason_of(state, item, words)} if item.failure else shown


@api.Route(
    "POST /me/scheduled",
    "scheduleMessage",
    "Send a message later",
    call=None,
    answers=_CREATED,
    errors=_ERRORS,
    description=(
        "It is checked like a post now, and again at its time. Then it is posted once, with this `ID` as its"
        " `Scheduled`. Its files are kept until then. If it cannot be posted, it stays listed with an `Error`, and a"
        f" direct message tells you. That includes a time that is over {LATE_MAX_HOURS} hours ago when the cluster is"
        " back, or that lies before a restore."
    ),
    parameters=lambda config: [key_parameter(config)],
    body=api.json_body("NewScheduled"),
)
async def _schedule(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    key = idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
    body = await read_object(request, services.config)
    where = parse(Destination, body, services.config)
    room = await _room(services, session, where.room_name)
    at_ms = await own_time_ms(services, session, "At", where.at)
    del body["RoomName"], body["At"]
    new = parse_post(services, session, room, body)
    await posting.settle(services, writer, room, new)
    id = await scheduling.schedule_message(services, writer, room, new, at_ms, key)
    rows = services.replica.state.schedule.rows
    warnings = post_warnings(session, new, has_preview=not rows.get(id) or bool(rows.content(id).link_preview))
    return json_response(services, {"ID": id}, status=201, headers=warnings)


@api.Route(
    "POST /me/reminders",
    "addReminder",
    "Be reminded of a note",
    call=None,
    answers=_CREATED,
    errors=_ERRORS,
    description="At its time, the note comes as a direct message. Until then it is listed in `/me/scheduled`.",
    parameters=lambda config: [key_parameter(config)],
    body=api.json_body(NewReminder),
)
async def _remind(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    key = idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
    text, when = await read_reminder(services, session, request)
    id = await scheduling.remind_of_note(services, writer, text, when, key)
    return json_response(services, {"ID": id}, status=201)


@api.Route(
    "GET /me/scheduled",
    "getScheduled",
    "The account's scheduled messages and reminders",
    answers=api.answer(api.array("Scheduled"), "In order of `ID`", headers=api.INDEX_HEADER | api.LINK_HEADER),
    errors=(400, 401, 503),
    parameters=[
        api.limit(_PAGE_MAX, _PAGE_MAX),
        api.query("after", api.INDEX, "Only those with a higher ID."),
        api.flag("failed", "`true`: only those with an `Error`."),
        api.query("language", {"type": "string"}, "The language of `ErrorDetail`, such as `de`. Else English."),
        *api.CONSISTENCY,
    ],
)
async def _list(services: Services, request: Request) -> Response:
    session, query = own_session(request), query_of(services, request)
    limit, after = query.limit(_PAGE_MAX, _PAGE_MAX), query.position("after") or 0
    await settle_read(services, request)
    words = await load_catalog(language := query.text("language") or "")
    require_current(services, session)
    own = services.replica.state.schedule.rows.of_account(session.account.id, after)
    if failed := query.flag("failed", strict=True):
        own = (item for item in own if item.failure)
    found = list(islice((item for item in own if scheduling.may_see(session.rooms, item)), limit + 1))
    headers = []
    if len(found) > limit:
        following = {"after": found[limit - 1].id, "limit": limit} | ({"consistency": "local"} if query.local() else {})
        following |= {"failed": "true"} if failed else {}
        following |= {"language": language} if language else {}
        headers.append((b"link", f'</me/scheduled?{urlencode(following)}>; rel="next"'.encode()))
    return json_response(
        services, orjson.dumps([_shown(services, item, words) for item in found[:limit]]), headers=headers
    )


@api.Route(
    "PATCH /me/scheduled/{id}",
    "changeScheduled",
    "Change a scheduled message or a reminder",
    call=api.Call(takes_address=True, only="javascript"),
    answers=api.COMMITTED,
    errors=(*_ERRORS, 404),
    description=(
        "Fields that are left out keep their values. A message that has failed is tried again, and a repeating reminder"
        " goes on. Of such a reminder, `At` moves only the next time."
    ),
    parameters=[_ID],
    body=api.json_body(ScheduledChange),
)
async def _change(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    id, new = id_in(request), await read_shape(request, services.config, ScheduledChange)
    room = None if new.room_name is UNSET else await _room(services, session, new.room_name)
    when: scheduling.When | None
    if isinstance(new.at, str) or isinstance(new.repeat, dict):
        when = await read_when(services, session, new.at, new.repeat)
    else:
        when = None if new.at is UNSET else scheduling.When(NOW)
    await scheduling.change(services, writer, id, when, given(new.message), room, once=new.repeat is None)
    return no_content(services)


@api.Route(
    "DELETE /me/scheduled/{id}",
    "deleteScheduled",
    "Delete a scheduled message or a reminder",
    call=api.Call(is_repeatable=False),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 429, 503, 507),
    description="After 204 it will not be posted.",
    parameters=[_ID],
)
async def _cancel(services: Services, request: Request) -> Response:
    own_session(request)
    await scheduling.cancel(services, admit(services, caller_of(request.scope)), id_in(request))
    return no_content(services)


@api.schemas
def _schemas(config: Config) -> Json:
    text = {"type": "string"}
    destination = schema_of(config, Destination)["properties"]
    return {
        "NewScheduled": api.shape(
            {"Message": text_shape(config), **destination},
            User={"description": "As of `NewMessage`."},
            RequireThread={"description": "As of `NewMessage`."},
            **posted_schemas(),
        ),
        "Scheduled": api.shape(
            {"ID": api.ID, "Kind": {"enum": ["message", "reminder"]}, "At": api.TIME, "Message": text},
            RoomName=text | {"description": "Where the message goes, or where the saved message is."},
            SavedID=api.ID | {"description": "The saved message that it reminds of."},
            ForRoom={"type": "boolean", "description": "It is a reminder that is posted to `RoomName`."},
            Repeat=api.ref(RepeatShape),
            ReplyTo=api.ID | {"description": "The message that it will answer."},
            ThreadOnly={"type": "boolean"},
            Confirm={"type": "boolean"},
            Files=api.array("File"),
            **{name: served_schemas()[name] for name in ("LinkPreview", "Layout", "Fallback", "Source")},
            Error=text | {"description": "The code of why it was not posted."},
            ErrorDetail=text | {"description": "Why it was not posted, in words."},
        ),
    }
