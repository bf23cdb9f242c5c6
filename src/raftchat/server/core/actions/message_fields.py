"""How a post gets the values of its members (fields).

`conversation_members` sets them from the body and the state; `prepare_members` does if that has to wait. Programs may
post back what they were served, so members that do not apply are left out. Only those that restrict are refused.
"""

from __future__ import annotations

from collections.abc import Container
from types import MappingProxyType
from typing import Any, NamedTuple

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots import layout
from raftchat.chat.conversation.mentions import EVERYBODY, fitting, may_mention, mentions_in
from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import Members
from raftchat.chat.state import ChatState
from raftchat.chat.team.groups import Group
from raftchat.chat.text import check_text
from raftchat.server.core.actions.link_previews import names_preview, preview_members
from raftchat.server.core.actions.read_access import message_not_found, thread_of
from raftchat.server.core.actions.thread_followers import Following
from raftchat.server.core.files.storing import named_files, names_files
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.unknown_names import RESTRICTIONS, dropped_restriction, is_set, unknown_member
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services

_WITHOUT_PARENT = "To post in the room instead, leave out what names the thread."

RESTRICTING = ("ReplyTo", "ThreadOnly", "RequireThread", "KeepUnread")
"""The fields of a post that must not be lost to a typo."""
_POSTED = ("Message", "User", *RESTRICTING, "Files", "LinkPreview", "Layout", "Fallback")
_POSTED_SET = frozenset(_POSTED)
_ELSEWHERE = RESTRICTIONS | {
    *("room", "roomname", "channel", "to", "recipient", "recipients", "visibility", "hidden", "confidential"),
    *("at", "until", "expiresin", "expiresat", "ttl"),
    *("thread", "threadid", "threadts", "parent", "parentid", "rootid", "replyid", "replytomessageid"),
}
"""The names by which a writer means other readers, another place or another time than the post would get."""


class Draft(NamedTuple):
    """The content of a message, as a driver has made it."""

    text: Any
    mentioning: str | None = None
    """As for `conversation_members`."""
    members: Members = MappingProxyType({})


class ParentGone(Problem):
    """Refuses a reply, unless it repeats one that was posted while its parent was there (`posting.first_answer`)."""

    value = b""
    """The post without its thread, as idempotency keys compare it. It must never be proposed."""

    def __init__(self, room: bytes, parent: int) -> None:
        super().__init__("message_not_found", f"{message_not_found(room, parent).detail} {_WITHOUT_PARENT}")
        self.room = room


def require_text(services: Services, text: str) -> None:
    """Raises Problem unless it could be the text of a message."""
    try:
        check_text(text, services.config)
    except Refused as refused:
        raise refused_body(refused) from None


def refuse_dropped_restriction(room: bytes, body: Any) -> None:
    """Raises Problem `body_unknown_member` if a post has an unknown field that restricts."""
    if type(body) is not dict or body.keys() <= _POSTED_SET:
        return
    # A served reply has `Thread` too, and naming the post's own room changes nothing.
    own_names = room.decode(), f"#{room.decode()}"
    known = {*_POSTED, *(["Thread"] if body.get("ReplyTo") else ())}
    given = {name: value for name, value in body.items() if value not in own_names}
    if (written := dropped_restriction(given, known, _ELSEWHERE, RESTRICTING)) is not None:
        raise unknown_member(written, _POSTED)


def has_layout(body: dict[str, Any]) -> bool:
    return type(body.get("Layout")) is list and bool(body["Layout"])


async def layout_members(services: Services, session: Session | None, body: dict[str, Any]) -> dict[str, Any]:
    """`Layout` and `Fallback` of a bot's message. Raises Problem."""
    if session is None or not session.account.is_bot or not has_layout(body):
        return {}
    try:
        checked = layout.checked_layout(body["Layout"])
    except Refused as refused:
        raise refused_body(refused) from None
    return {"Layout": checked, "Fallback": body.get("Fallback") is True}


def has_awaited_members(body: dict[str, Any]) -> bool:
    """Whether the body has members that only `prepare_members` can resolve."""
    return names_files(body) or has_layout(body) or names_preview(body)


def needs_preparing(body: Any) -> bool:
    """Whether this decoded body refers to something that may just have been made through another node.

    Then the worker must catch up with the leader and call `prepare_members`.
    """
    if type(body) is not dict:
        return False
    if "ReplyTo" in body or body.get("ThreadOnly") or has_awaited_members(body):
        return True
    return type(text := body.get("Message")) is str and may_mention(text)


async def prepare_members(
    services: Services, session: Session | None, room: bytes, body: dict[str, Any]
) -> dict[str, Any]:
    """Wait for the files. Returns the members that result from it. Raises Problem."""
    members = await layout_members(services, session, body)
    if names_files(body):
        members["Files"] = await named_files(services, session, room, body["Files"])
    if names_preview(body):
        members |= await preview_members(services, session, room, body, members.get("Files", []))
    return members


def conversation_members(
    services: Services, session: Session | None, room: bytes, body: dict[str, Any], mentioning: str | None = None
) -> dict[str, Any]:
    """Return the members of a reply, and `Mentions`. Raises Problem.

    `mentioning`: of a Slack payload, its `Converted.mentions`. They count in place of the text.
    """
    state = services.replica.state
    members: dict[str, Any] = {}
    if type(parent := body.get("ReplyTo")) is int and (root := thread_of(services, room, parent)):
        if root < state.rooms[room].floor and state.conversation.replies(room, parent):
            root = parent  # Before feature level 3, a reply to an expired thread began a new one. That one goes on.
        members = {"ReplyTo": parent, "Thread": root}
        if is_set(body.get("ThreadOnly")):
            members["ThreadOnly"] = True
        if _keeps_unread(state, session, room, body):
            members["KeepUnread"] = True
        with reading():
            Following.of(services).begin_to_reply(room, root)
    elif type(parent) is int and parent:
        raise ParentGone(room, parent)
    elif is_set(parent) or is_set(body.get("ThreadOnly")) or (parent is not None and body.get("RequireThread") is True):
        # An empty `ReplyTo` is what typed languages send for none.
        raise Problem("message_not_found", f"A reply needs a message's ID in ReplyTo, as a number. {_WITHOUT_PARENT}")
    text = body.get("Message") if mentioning is None else mentioning
    # A longer text is about to be refused.
    if type(text) is str and "@" in text and len(text) <= services.config.message_size_max_bytes:
        people = services.visibility.people(session)
        members["Mentions"] = mentions_of(state, room, text, quotes_too=mentioning is not None, only=people)
    return members


def _keeps_unread(state: ChatState, session: Session | None, room: bytes, body: dict[str, Any]) -> bool:
    """Whether a reply gets `KeepUnread`. A program's does by default: it is no sign that the thread was seen."""
    if type(wish := body.get("KeepUnread")) is bool:
        return wish
    # Only a reply that stays in its thread moves the mark, and a restricted room can make it stay. A scheduled
    # message, whose session has no ID, never moves it.
    may_mark = body.get("ThreadOnly") is True or room in state.room_settings.restricted
    return may_mark and session is not None and session.kind is SessionKind.API and session.id > 0


def mentions_of(
    state: ChatState, room: bytes, text: str, *, quotes_too: bool = False, only: Container[int] | None = None
) -> list[str]:
    """The `Mentions` of a text in this room. A group stands for its people.

    `only`: the accounts that an external writer sees. Then other names and groups are plain text.
    """
    accounts, groups = state.accounts, state.groups
    readers: set[str] = set(EVERYBODY)
    named_groups: dict[str, Group] = {}

    def name_of(typed: str) -> str | None:
        if (account := accounts.resolve(typed)) is not None and (only is None or account.id in only):
            if state.may_read(account.id, room):
                readers.add(account.name)
            return account.name
        if groups and only is None and (group := groups.resolve(typed)) is not None:
            named_groups[group.name] = group
            return group.name
        return None

    def begins_name(typed: str) -> bool:
        return accounts.begins_name(typed) or groups.begins_name(typed)

    found = mentions_in(text, name_of, begins_name if groups else accounts.begins_name, quotes_too=quotes_too)
    names = [name for name in found if name in readers]
    if not named_groups:
        return names
    return _with_people(state, room, names, [named_groups[name] for name in found if name in named_groups])


def _with_people(state: ChatState, room: bytes, names: list[str], groups: list[Group]) -> list[str]:
    people = map(state.accounts.by_id.__getitem__, dict.fromkeys(id for group in groups for id in group.accounts))
    return fitting([*names, *(each.name for each in people if not each.disabled and state.may_read(each.id, room))])
