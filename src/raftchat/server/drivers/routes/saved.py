"""Saved messages: an account's own list of messages to come back to."""

from __future__ import annotations

from itertools import islice
from typing import Annotated
from urllib.parse import urlencode

import orjson
from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.messages.saved import save
from raftchat.common.units import rfc3339
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.read_access import find_room, reach_message
from raftchat.server.core.actions.scheduling import remind_of_saved, require_reminders
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.http.times import FUTURE
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import addressed_room_of, own_session, own_time_ms, query_of

_ERRORS = (400, 401, 403, 409, 422, 429, 503, 507)


class Saving(Shape):
    remind_at: Annotated[
        str | UnsetType | None, Rule(f"Then a direct message reminds you of it. {FUTURE} null removes the reminder.")
    ] = UNSET


@api.Route(
    "PUT /me/saved/{room}/{id}",
    "putSaved",
    "Save a message for later",
    call=api.Call("save(room, message_id: id)", takes_address=True),
    answers=api.COMMITTED,
    errors=(*_ERRORS, 404, 408, 413, 415),
    description=(
        "It stays on the list until it is removed, or the account may no longer read it. Repeating it changes nothing."
        " It counts for `--post-rate`. The body is optional."
    ),
    parameters=[MESSAGE_ID],
    body=api.json_body(Saving) | {"required": False},
)
@api.Route(
    "DELETE /me/saved/{room}/{id}",
    "deleteSaved",
    "Remove a message from the saved list",
    call=api.Call("unsave(room, message_id: id)", takes_address=True),
    answers=api.COMMITTED,
    errors=_ERRORS,
    description="204 also if it was not saved.",
    parameters=[MESSAGE_ID],
)
async def _save(services: Services, request: Request) -> Response:
    session, on = own_session(request), request.method == "PUT"
    writer = admit(services, caller_of(request.scope))
    room, message_id = message_in_path(services, request)
    remind_ms = await _remind_ms(services, request, session) if on else UNSET
    if on:
        await reach_message(services, writer, room, message_id)
    else:
        await find_room(services, writer, room)
    if on != services.replica.state.saved.has(session.account.id, room, message_id):
        await commit_account_change(services, session, save(room, message_id, session.account.id, on=on))
    if remind_ms is not UNSET:
        await remind_of_saved(services, writer, room, message_id, remind_ms)
    return no_content(services)


async def _remind_ms(services: Services, request: Request, session: Session) -> int | UnsetType | None:
    if not isinstance(text := (await read_shape(request, services.config, Saving, is_optional=True)).remind_at, str):
        return text
    require_reminders(services)
    if (at_ms := await own_time_ms(services, session, "RemindAt", text)) <= services.replica.due_time_ms:
        raise Problem("time_in_past")
    return at_ms


@api.Route(
    "GET /me/saved",
    "getSaved",
    "The account's saved messages",
    answers=api.answer(
        api.array("Found"),
        "Newest first",
        headers=api.INDEX_HEADER | api.LINK_HEADER,
    ),
    errors=(400, 401, 503),
    description="The format is that of `/search`, with empty `Marks`.",
    parameters=lambda config: [
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Only messages with a lower ID."),
        *api.CONSISTENCY,
    ],
)
async def _get_saved(services: Services, request: Request) -> Response:
    session, query, replica = own_session(request), query_of(services, request), services.replica
    limit = query.limit(services.config.search_limit_default, services.config.search_limit_max)
    before = query.position("before")
    await services.wait_readable(query.local(), query.min_index())
    require_current(services, session)
    saved = replica.state.saved.below(session.account.id, INDEX_MAX if before is None else before)
    # One more tells whether there is another page.
    found = list(islice(((id, room) for id, room in saved if services.visibility.sees(session, room)), limit + 1))
    with reading():
        rows = [
            {"RoomName": room.decode(), "Post": orjson.Fragment(replica.messages(room, [id])[1:-1]), "Marks": []}
            for id, room in found[:limit]
        ]
    for row, (id, room) in zip(rows, found, strict=False):
        if reminder := replica.state.schedule.rows.reminder_of(session.account.id, room, id):
            row["RemindAt"] = rfc3339(reminder.at_ms).decode()
    headers = []
    if len(found) > limit:
        following = {"before": found[limit - 1][0], "limit": limit} | (
            {"consistency": "local"} if query.local() else {}
        )
        headers.append((b"link", f'</me/saved?{urlencode(following)}>; rel="next"'.encode()))
    return json_response(services, orjson.dumps(rows), headers=headers)


@api.Route(
    "GET /me/saved/{room}",
    "getSavedIn",
    "Which messages of a room the account has saved",
    call=api.Call(takes_address=True),
    answers=api.answer({"type": "array", "items": api.ID}, "Their IDs, ascending"),
    errors=(400, 401, 403, 422, 503),
    parameters=api.CONSISTENCY,
)
async def _get_saved_in(services: Services, request: Request) -> Response:
    session, room = own_session(request), addressed_room_of(services, request)
    found = await find_room(services, caller_of(request.scope), room, query_of(services, request))
    ids = [] if found is None else services.replica.state.saved.in_room(session.account.id, room)
    return json_response(services, orjson.dumps(ids))
