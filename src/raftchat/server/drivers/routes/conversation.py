"""Reactions and pins. Replies are posts (`new_message.py`), and threads are pages (`history.py`)."""

from __future__ import annotations

from urllib.parse import unquote_to_bytes

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.conversation.store import PINS_MAX
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.reacting import pin, react
from raftchat.server.core.actions.read_access import find_room
from raftchat.server.core.actions.writers import Writer, admit
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import unreadable
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import addressed_room_of, own_session, query_of

_EMOJI = api.path(
    "emoji",
    {"type": "string", "examples": ["👍"]},
    "One emoji, percent-encoded UTF-8. Skin tones, flags and joined sequences count as one. One of the team's is"
    " `:name:`.",
)
_ERRORS = (400, 401, 403, 409, 422, 429, 503, 507)
_PUT_RULES = "For every account that may write in the room. Repeating it changes nothing. It counts for `--post-rate`."
_DELETE_RULES = f"{_PUT_RULES} 204 also if there is no such message."


@api.Route(
    "PUT /rooms/{room}/messages/{id}/reactions/{emoji}",
    "putReaction",
    "React to a message",
    call=None,
    answers=api.COMMITTED,
    errors=(*_ERRORS, 404),
    description=_PUT_RULES,
    parameters=[MESSAGE_ID, _EMOJI],
    is_frequent=True,
)
@api.Route(
    "DELETE /rooms/{room}/messages/{id}/reactions/{emoji}",
    "deleteReaction",
    "Take a reaction back",
    call=None,
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=_DELETE_RULES,
    parameters=[MESSAGE_ID, _EMOJI],
    is_frequent=True,
)
async def _react(services: Services, request: Request) -> Response:
    writer = _admit(services, request)
    room, message_id = message_in_path(services, request)
    emoji = unquote_to_bytes(request.path_params["emoji"].encode("latin-1")).decode(errors="replace")
    await react(services, writer, room, message_id, emoji, on=request.method == "PUT", is_exact=False)
    return no_content(services)


@api.Route(
    "PUT /rooms/{room}/pins/{id}",
    "putPin",
    "Pin a message",
    call=None,
    answers=api.COMMITTED,
    errors=(*_ERRORS, 404),
    description=_PUT_RULES,
    parameters=[MESSAGE_ID],
)
@api.Route(
    "DELETE /rooms/{room}/pins/{id}",
    "deletePin",
    "Unpin a message",
    call=api.Call("unpin(room, message_id: id)", takes_address=True),
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=_DELETE_RULES,
    parameters=[MESSAGE_ID],
)
async def _pin(services: Services, request: Request) -> Response:
    writer = _admit(services, request)
    room, message_id = message_in_path(services, request)
    await pin(services, writer, room, message_id, on=request.method == "PUT")
    return no_content(services)


@api.Route(
    "GET /rooms/{room}/pins",
    "getPins",
    "The pinned messages of a room, oldest first",
    call=api.Call(takes_address=True, only="python"),
    answers=api.answer({"type": "array", "items": api.ref("Message")}, f"At most {PINS_MAX}"),
    errors=(400, 401, 403, 422, 503),
    parameters=api.CONSISTENCY,
)
async def _get_pins(services: Services, request: Request) -> Response:
    query, room = query_of(services, request), addressed_room_of(services, request)
    found = await find_room(services, caller_of(request.scope), room, query)
    ids = () if found is None else services.replica.state.conversation.pins(room)
    try:
        return json_response(services, services.replica.messages(room, ids))
    except Exception as error:
        raise unreadable() from error


def _admit(services: Services, request: Request) -> Writer:
    # A guest is refused before it uses up its address's rate. An operator has no special right here.
    return admit(services, Caller(own_session(request), request.scope.get("client")))
