"""Reactions and pins. Replies are posts (`post_members.py`), and threads are pages (`messages.py`)."""

from __future__ import annotations

from urllib.parse import unquote_to_bytes

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.account_commands import bind_to_session
from raftchat.chat.accounts import Session
from raftchat.chat.commands import Command
from raftchat.chat.conversation.commands import LEVEL, is_emoji, parse_toggle, pin, react
from raftchat.chat.conversation.store import PINS_MAX
from raftchat.chat.hooks.emoji_names import usual_form
from raftchat.config import Config
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.access.commits import outcome_of
from raftchat.server.access.identity import require_current, session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.access.rights import login_required, require_room
from raftchat.server.http.description import ROOM, Described, Json, answer, committed, consistency, operation, ref
from raftchat.server.http.problems import Problem, failed_change, unreadable, void_change
from raftchat.server.http.query import Query
from raftchat.server.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.routes.post_members import find_message
from raftchat.server.services.services import Services

_REACTION = "/rooms/{room}/messages/{id}/reactions/{emoji}"
_PINS = "/rooms/{room}/pins"
_PIN = "/rooms/{room}/pins/{id}"


def routes(services: Services) -> list[Route]:
    handlers = _Handlers(services)
    return [
        Route(_REACTION, handlers.react, methods=["PUT", "DELETE"]),
        Route(_PIN, handlers.pin, methods=["PUT", "DELETE"]),
        Route(_PINS, handlers.pins),
    ]


def described(config: Config) -> Described:
    emoji = {
        "name": "emoji",
        "in": "path",
        "required": True,
        "schema": {"type": "string", "examples": ["👍"]},
        "description": "One emoji, percent-encoded UTF-8. Skin tones, flags and joined sequences count as one.",
    }
    pins = operation(
        "getPins",
        "The pinned messages of a room, oldest first",
        answer({"type": "array", "items": ref("Message")}, f"At most {PINS_MAX}"),
        (400, 401, 403, 422, 503),
        parameters=consistency(),
    )
    reaction = _put_and_delete("Reaction", "React to a message", "Take a reaction back")
    pinning = _put_and_delete("Pin", "Pin a message", "Unpin a message")
    paths = {
        _REACTION: {"parameters": [ROOM, MESSAGE_ID, emoji], **reaction},
        _PIN: {"parameters": [ROOM, MESSAGE_ID], **pinning},
        _PINS: {"parameters": [ROOM], "get": pins},
    }
    return Described(paths, {})


def _put_and_delete(noun: str, put: str, delete: str) -> Json:
    problems = (400, 401, 403, 409, 422, 429, 503, 507)
    rules = "For every account that may write in the room. Repeating it changes nothing. It counts for `--post-rate`."
    gone = f"{rules} 204 also if there is no such message."
    return {
        "put": operation(f"put{noun}", put, committed(), (*problems, 404), description=rules),
        "delete": operation(f"delete{noun}", delete, committed(), problems, description=gone),
    }


class _Handlers:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def react(self, request: Request) -> Response:
        session, key, message_id = self._begin(request)
        emoji = unquote_to_bytes(request.path_params["emoji"].encode("latin-1")).decode(errors="replace")
        if not is_emoji(emoji):
            raise Problem("emoji_invalid", "A reaction is one emoji: the character itself, not its name.")
        emoji = usual_form(emoji)
        return await self._toggle(session, react(key, message_id, session.account.id, emoji, request.method == "PUT"))

    async def pin(self, request: Request) -> Response:
        session, key, message_id = self._begin(request)
        return await self._toggle(session, pin(key, message_id, session.account.id, request.method == "PUT"))

    async def pins(self, request: Request) -> Response:
        services, session = self._services, session_of(request.scope)
        query = Query(request.scope["query_string"], services.config)
        key = services.room_of_segment(request.path_params["room"].encode("latin-1"))
        require_room(session, key)
        await services.settle(query.local(), query.min_index())
        require_current(services, session)
        ids = services.replica.state.conversation.pins(key) if services.visibility.sees(session, key) else ()
        try:
            return json_response(services, services.replica.messages(key, ids))
        except Exception as error:
            raise unreadable() from error

    def _begin(self, request: Request) -> tuple[Session, bytes, int]:
        """The session, the room's key and the message's ID. Raises Problem."""
        session = session_of(request.scope)
        if session is None:
            raise login_required()
        self._services.post_limit.check(request.scope.get("client"), session)
        return session, *message_in_path(self._services, request)

    async def _toggle(self, session: Session, command: Command) -> Response:
        services, key, toggle = self._services, command.key, parse_toggle(command.kind, command.value)
        await services.settle(local=False, min_index=0)
        await services.require_level(LEVEL)
        require_current(services, session)
        refusal = None
        if not services.visibility.sees(session, key) or find_message(services, key, toggle.id) is None:
            refusal = "message_not_found"
        elif not services.replica.state.conversation.is_done(key, toggle):
            refusal = await self._commit(bind_to_session(command, session.account.id, session.id))
        if refusal is not None and (toggle.on or refusal != "message_not_found"):
            raise void_change(refusal)
        return no_content(services)

    async def _commit(self, command: Command) -> str | None:
        """Why the command had no effect, if so. Reactions are frequent, so they share batches with posts."""
        services, refusal = self._services, None

        def read_refusal(posted: Posted) -> None:
            nonlocal refusal
            refusal = services.replica.state.accounts.refusal(posted.id)

        outcome = await outcome_of(services.link.propose, services.pack(*command), read_refusal)
        if isinstance(outcome, Failure):
            raise failed_change(outcome)
        return refusal
