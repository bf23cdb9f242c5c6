"""The members (fields) of a message in the API: their OpenAPI schemas, and how a post gets their values.

A new member of `chat.message.MEMBERS` needs an entry in `served_schemas`, and in `posted_schemas` if clients send it.
`conversation_members` sets it from the body and the state; `prepare_members` does if that has to wait.

REST and WebSockets share this. Programs may post back what they were served, so members that do not apply are left
out, not refused.
"""

from __future__ import annotations

from typing import Any

from raftchat.chat.accounts import Session
from raftchat.chat.conversation.mentions import EVERYBODY, MENTIONS_MAX, may_mention, mentions_in
from raftchat.chat.conversation.store import LATE_REPLIES_LEVEL
from raftchat.chat.message import MEMBERS_LEVEL
from raftchat.chat.state import ChatState
from raftchat.server.access.identity import require_current
from raftchat.server.access.rights import require_room, require_visible
from raftchat.server.files.shapes import GIVEN_FILES
from raftchat.server.files.storing import named_files, names_files
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.problems import Problem, unreadable
from raftchat.server.services.services import Services

_LEVEL_WAIT_MS = 300
"""A new cluster reaches its level within this time. During an upgrade the post goes without members, as it used to."""


def posted_schemas() -> dict[str, Json]:
    """The schemas of the members that a client may post."""
    return {
        "ReplyTo": {"description": "The ID of the message that this answers. Left out unless it is in this room."},
        "Files": GIVEN_FILES,
    }


def served_schemas() -> dict[str, Json]:
    """The schemas of all `MEMBERS`, as they are served."""
    mentions = (
        "`here`, `all`, and the accounts that could read the room, if the text has them after `@`, in any case, outside"
        f" code, links, quotes and paths. `@channel` and `@everyone` are `all`. The first {MENTIONS_MAX} `@` count."
    )
    return {
        "EditedAt": api.TIME | {"description": "Only of a message that was edited: the time of the last edit."},
        "ReplyTo": api.ID | {"description": "The message that this answers. It may be gone by now."},
        "Thread": api.ID | {"description": "Of a reply: the first message of its thread. It may be gone by now."},
        "Mentions": {"type": "array", "items": {"type": "string"}, "description": mentions},
        "Hook": api.shape({"ID": api.ID | {"minimum": 0}}, Icon={"type": "string"}, IconURL={"type": "string"})
        | {"description": "An incoming hook posted the message. `Icon` is an emoji. `ID` is 0 after an import."},
        "Guest": {
            "type": "boolean",
            "description": "It was posted without a login, in a team that had an administrator. `User` proves nothing.",
        },
        "Files": {"type": "array", "items": api.ref("File"), "description": "They stay listed after `MaxFileBytes`."},
    }


def needs_preparing(body: Any) -> bool:
    """Whether this decoded body refers to something that may just have been made through another node.

    Then the worker must catch up with the leader and call `prepare_members`.
    """
    if type(body) is not dict:
        return False
    return "ReplyTo" in body or names_files(body) or (type(text := body.get("Message")) is str and may_mention(text))


async def prepare_members(
    services: Services, key: bytes, body: dict[str, Any], session: Session | None
) -> dict[str, Any]:
    """Do all that a post must wait for. Returns the members that result from it. Raises Problem."""
    require_room(session, key)
    require_visible(services, session, key)
    members: dict[str, Any] = {}
    if not services.replica.level_overdue:
        try:
            await services.require_level(MEMBERS_LEVEL, _LEVEL_WAIT_MS)
        except Problem:
            services.replica.level_overdue = True
    if names_files(body):
        members["Files"] = await named_files(services, session, key, body["Files"])
    require_current(services, session)
    return members


def conversation_members(
    services: Services, key: bytes, body: dict[str, Any], *, by_hook: bool = False
) -> dict[str, Any]:
    """`ReplyTo`, `Thread` and `Mentions` of a post to the room `key`. Raises Problem `unreadable`."""
    state = services.replica.state
    members: dict[str, Any] = {}
    if state.level < MEMBERS_LEVEL:
        return members
    if type(parent := body.get("ReplyTo")) is int and (fields := find_message(services, key, parent)) is not None:
        root = fields.get("Thread", parent)
        if root < state.rooms[key].floor and (
            state.level < LATE_REPLIES_LEVEL or state.conversation.replies(key, parent)
        ):
            root = parent  # Below that level, a reply to an expired thread begins a new one. That one goes on.
        members = {"ReplyTo": parent, "Thread": root}
    # A longer text is about to be refused.
    if type(text := body.get("Message")) is str and "@" in text and len(text) <= services.config.message_size_max_bytes:
        members["Mentions"] = _mentions(state, key, text, by_hook)
    return members


def _mentions(state: ChatState, key: bytes, text: str, by_hook: bool) -> list[str]:
    """The `Mentions` of a text in the room `key`."""
    readers: set[str] = set(EVERYBODY)

    def name_of(typed: str) -> str | None:
        account = state.accounts.resolve(typed)
        if account is None:
            return None
        if state.may_read(account.id, key):
            readers.add(account.name)
        return account.name

    found = mentions_in(text, name_of, state.accounts.begins_name, quotes_too=by_hook)
    return [name for name in found if name in readers]


def find_message(services: Services, key: bytes, message_id: int) -> dict[str, Any] | None:
    """`Replica.stored_fields`. Raises Problem `unreadable`."""
    try:
        return services.replica.stored_fields(key, message_id)
    except Exception as error:
        raise unreadable() from error
