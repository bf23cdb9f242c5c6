"""`/rooms/{room}/note`: reads and edits the one text that a room's writers keep together."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.rooms.notes import NOTE_MAX_BYTES
from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.notes import edit_note
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.notes import NOTE, note_json
from raftchat.server.drivers.routes.request import own_session, query_of, room_of

_SIZE = {"maxLength": NOTE_MAX_BYTES}


class NoteChange(Shape):
    text: Annotated[
        str, Rule(f"The new Markdown, at most {NOTE_MAX_BYTES:,} bytes of UTF-8. Empty: no note.", schema=_SIZE)
    ]
    base: Annotated[
        str | UnsetType,
        Rule("The `Text` that you read and then changed. What others have changed since is kept.", schema=_SIZE),
    ] = UNSET
    overwrite: Annotated[bool, Rule("`true`, in place of `Base`: replace the note, whatever it says now.")] = False


@api.Route(
    "GET /rooms/{room}/note",
    "getNote",
    "The note of a room",
    call=api.Call("note(room)", takes_address=True),
    answers=api.answer(api.ref("Note"), "The note"),
    errors=(400, 401, 403, 404, 422, 503),
    parameters=api.CONSISTENCY,
)
async def _get_note(services: Services, request: Request) -> Response:
    query, key = query_of(services, request), room_of(services, request)
    await reach_room(services, caller_of(request.scope), key, query)
    return json_response(services, note_json(services.replica.state, key))


@api.Route(
    "PUT /rooms/{room}/note",
    "putNote",
    "Write, change or remove the note of a room",
    call=api.Call("set_note(room, text)", takes_address=True),
    answers=api.answer(api.ref("Note"), "The note as it is now, with the changes of others"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For every account that may begin a message there. Changes to different lines are merged, and lines that two"
        " people add at one place are both kept. If both changed the same line, nothing is saved (409 `note_conflict`)."
        " A change that the note already has is not made again, so a request can be repeated.\n\n"
        "A note notifies nobody, and earlier versions are not kept. It outlasts retention, and ends with its room."
    ),
    body=api.json_body(NoteChange),
)
async def _put_note(services: Services, request: Request) -> Response:
    session = own_session(request)
    key = room_of(services, request)
    require_room(session, key)
    writer = admit(services, caller_of(request.scope))
    change = await read_shape(request, services.config, NoteChange)
    if change.overwrite == (change.base is not UNSET):
        detail = 'Give either Base, the text that you changed ("" for a new note), or "Overwrite":true.'
        raise Problem("base_invalid" if change.overwrite else "base_missing", detail, kind="invalid_body")
    await edit_note(services, writer, key, change.text, given(change.base))
    return json_response(services, note_json(services.replica.state, key))


@api.schemas
def _schemas(config: Config) -> Json:
    return {"Note": NOTE}
