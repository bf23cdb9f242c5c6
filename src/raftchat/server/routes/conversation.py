"""Reactions and pins. Replies are posts (`message_fields.py`), and threads are pages (`history.py`)."""

from __future__ import annotations

from urllib.parse import unquote_to_bytes

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.account_commands import bind_to_session
from raftchat.chat.accounts import Session
from raftchat.chat.commands import Command
from raftchat.chat.conversation.commands import LEVEL, is_emoji, parse_toggle, pin, react
from raftchat.chat.conversation.store import PINS_MAX
from raftchat.chat.hooks.emoji_names import usual_form
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.access.commits import outcome_of
from raftchat.server.access.identity import require_current, session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import require_room
from raftchat.server.http import api
from raftchat.server.http.problems import Problem, failed_change, refused_command, unreadable
from raftchat.server.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.routes.message_fields import find_message
from raftchat.server.routes.request import own_session, query_of, room_of
from raftchat.server.services.services import Services

_EMOJI = api.path(
    "emoji",
    {"type": "string", "examples": ["👍"]},
    "One emoji, percent-encoded UTF-8. Skin tones, flags and joined sequences count as one.",
)
_ERRORS = (400, 401, 403, 409, 422, 429, 503, 507)
_PUT_RULES = "For every account that may write in the room. Repeating it changes nothing. It counts for `--post-rate`."
_DELETE_RULES = f"{_PUT_RULES} 204 also if there is no such message."


@api.Route(
    "PUT /rooms/{room}/messages/{id}/reactions/{emoji}",
    "putReaction",
    "React to a message",
    answers=api.COMMITTED,
    errors=(*_ERRORS, 404),
    description=_PUT_RULES,
    parameters=[MESSAGE_ID, _EMOJI],
)
@api.Route(
    "DELETE /rooms/{room}/messages/{id}/reactions/{emoji}",
    "deleteReaction",
    "Take a reaction back",
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=_DELETE_RULES,
    parameters=[MESSAGE_ID, _EMOJI],
)
async def _react(services: Services, request: Request) -> Response:
    session, key, message_id = _admit(services, request)
    emoji = unquote_to_bytes(request.path_params["emoji"].encode("latin-1")).decode(errors="replace")
    if not is_emoji(emoji):
        raise Problem("emoji_invalid", "A reaction is one emoji: the character itself, not its name.")
    emoji = usual_form(emoji)
    return await _toggle(services, session, react(key, message_id, session.account.id, emoji, request.method == "PUT"))


@api.Route(
    "PUT /rooms/{room}/pins/{id}",
    "putPin",
    "Pin a message",
    answers=api.COMMITTED,
    errors=(*_ERRORS, 404),
    description=_PUT_RULES,
    parameters=[MESSAGE_ID],
)
@api.Route(
    "DELETE /rooms/{room}/pins/{id}",
    "deletePin",
    "Unpin a message",
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=_DELETE_RULES,
    parameters=[MESSAGE_ID],
)
async def _pin(services: Services, request: Request) -> Response:
    session, key, message_id = _admit(services, request)
    return await _toggle(services, session, pin(key, message_id, session.account.id, request.method == "PUT"))


@api.Route(
    "GET /rooms/{room}/pins",
    "getPins",
    "The pinned messages of a room, oldest first",
    answers=api.answer({"type": "array", "items": api.ref("Message")}, f"At most {PINS_MAX}"),
    errors=(400, 401, 403, 422, 503),
    parameters=api.CONSISTENCY,
)
async def _get_pins(services: Services, request: Request) -> Response:
    session = session_of(request.scope)
    query = query_of(services, request)
    key = room_of(services, request)
    require_room(session, key)
    await services.wait_readable(query.local(), query.min_index())
    require_current(services, session)
    ids = services.replica.state.conversation.pins(key) if services.visibility.sees(session, key) else ()
    try:
        return json_response(services, services.replica.messages(key, ids))
    except Exception as error:
        raise unreadable() from error


def _admit(services: Services, request: Request) -> tuple[Session, bytes, int]:
    """The session, the room's key and the message's ID. Raises Problem."""
    session = own_session(request)
    services.post_limit.check(request.scope.get("client"), session)
    return session, *message_in_path(services, request)


async def _toggle(services: Services, session: Session, command: Command) -> Response:
    key, toggle = command.key, parse_toggle(command.kind, command.value)
    await services.wait_current()
    await services.require_level(LEVEL)
    require_current(services, session)
    refusal = None
    if not services.visibility.sees(session, key) or find_message(services, key, toggle.id) is None:
        refusal = "message_not_found"
    elif not services.replica.state.conversation.is_done(key, toggle):
        refusal = await _commit(services, bind_to_session(command, session.account.id, session.id))
    if refusal is not None and (toggle.on or refusal != "message_not_found"):
        raise refused_command(refusal)
    return no_content(services)


async def _commit(services: Services, command: Command) -> str | None:
    """Why the command had no effect, if so. Reactions are frequent, so they share batches with posts."""
    refusal = None

    def read_refusal(posted: Posted) -> None:
        nonlocal refusal
        refusal = services.replica.state.refusal(posted.id)

    outcome = await outcome_of(services.link.propose, services.pack(*command), read_refusal)
    if isinstance(outcome, Failure):
        raise failed_change(outcome)
    return refusal
