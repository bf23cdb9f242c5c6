"""The one rule for what is meant for a person. The inbox, its number, the page's notifications and pushes all ask it.

It reads the state as it is now: muting a room, losing it or leaving a thread also takes back what came before.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import TYPE_CHECKING, Any, Protocol

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.attention.thread_rows import NO_PLACE
from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.chat.rooms.record_rows import BY_DEFAULT, ONLY_MENTIONS, Record

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

Fields = Mapping[str, Any]
"""A live message as it is stored, after its last edit."""


class Reason(StrEnum):
    DIRECT = "direct"
    MENTION = "mention"
    KEYWORD = "keyword"
    REPLY = "reply"
    ROOM = "room"
    """The account wants to hear of every message of the room. That rings, but would flood the inbox."""


class Keywords(Protocol):
    def matches(self, account: int, message_id: int, text: str) -> bool:
        """Whether a message has one of the account's keywords."""


def reason_for(
    state: ChatState, keywords: Keywords, account: Account, key: bytes, message_id: int, fields: Fields
) -> Reason | None:
    """Why a message is meant for the account; None if it is not."""
    if message_id < account.id or (fields["User"] == account.name and not is_note_to_self(state, key, fields)):
        return None
    if "Urgent" in fields and state.urgent.is_for(state, account.id, message_id):  # Also in a muted room.
        return Reason.DIRECT if key in state.directs.people else Reason.MENTION
    record = state.my_rooms.record(account.id, key)
    notify = notify_in(state, account.id, key, record)
    if not _may_hear(state, account, key, notify):
        return None
    place = state.threads.place(account.id, key, fields["Thread"]) if "Thread" in fields else NO_PLACE
    is_joined = record.joined or key in state.access.rooms
    # A reply that stays in its thread reaches those who follow that. Whoever it mentions by name does.
    if "ThreadOnly" not in fields or place.follows(message_id):
        if notify == "nothing":
            return Reason.MENTION if account.name in fields.get("Mentions", ()) else None
        if key in state.directs.people:
            return Reason.DIRECT
        mentions = fields.get("Mentions", ())
        if account.name in mentions or (is_joined and any(group in mentions for group in EVERYBODY)):
            return Reason.MENTION
        if is_joined and keywords.matches(account.id, message_id, fields["Message"]):
            return Reason.KEYWORD
        if place.follows(message_id):
            return Reason.REPLY
    return Reason.ROOM if notify == "all" and is_joined else None


def is_note_to_self(state: ChatState, key: bytes, fields: Fields) -> bool:
    """Whether a message was scheduled into its writer's notes. It is the only own message that arrives unread."""
    return "Scheduled" in fields and "ThreadOnly" not in fields and state.directs.is_notes(key)


def notify_in(state: ChatState, account: int, key: bytes, record: Record) -> str:
    """Return `all`, `mentions` or `nothing`: the account's choice for a room, or else its default."""
    if record.notify == BY_DEFAULT:
        return _default_in(state, account, key)
    return "mentions" if record.notify == ONLY_MENTIONS else record.notify


def notify_to_store(state: ChatState, account: int, key: bytes, chosen: str) -> str:
    """Return a choice for a room as its record keeps it. A room that is set to the default follows that again."""
    if chosen == _default_in(state, account, key):
        return BY_DEFAULT
    return ONLY_MENTIONS if chosen == "mentions" else chosen


def _default_in(state: ChatState, account: int, key: bytes) -> str:
    return "mentions" if key in state.directs.people else state.person_settings.of(account).notify


def is_muted(state: ChatState, account: int, key: bytes) -> bool:
    return notify_in(state, account, key, state.my_rooms.record(account, key)) == "nothing"


def hears_keywords(state: ChatState, account: int, key: bytes) -> bool:
    """Whether `reason_for` can be `KEYWORD` in a room that the account may read."""
    if not state.person_settings.of(account).keywords or key in state.directs.people:
        return False
    return has_joined(state, account, key) and not is_muted(state, account, key)


def has_joined(state: ChatState, account: int, key: bytes) -> bool:
    """Whether `@here` and `@all` reach the account in a room that it may read."""
    return key in state.access.rooms or state.my_rooms.record(account, key).joined


def may_hear(state: ChatState, account: Account, key: bytes) -> bool:
    """Whether anything of this room, except an urgent message, can be meant for the account."""
    return _may_hear(state, account, key, notify_in(state, account.id, key, state.my_rooms.record(account.id, key)))


def _may_hear(state: ChatState, account: Account, key: bytes, notify: str) -> bool:
    is_wanted = notify != "nothing" or state.person_settings.of(account.id).name_in_muted
    return is_wanted and not account.disabled and state.may_read(account.id, key)


def room_read_id(state: ChatState, account: int, key: bytes) -> int:
    """The ID up to which the account has read what a room shows."""
    return state.read_before.in_room(account, key, state.my_rooms.record(account, key).read_id)


def room_done_id(state: ChatState, account: int, key: bytes) -> int:
    """The ID up to which the account has read what a room shows, or marked it as done in the inbox."""
    return max(room_read_id(state, account, key), state.done_marks.of(account, key))


def thread_read_id(state: ChatState, account: int, key: bytes, root: int) -> int:
    """The ID up to which the account has read the replies of a thread, also those that its room does not show."""
    return state.read_before.in_thread(account, key, root, state.threads.place(account, key, root).read_id)


def is_read(state: ChatState, account: int, key: bytes, message_id: int, fields: Fields) -> bool:
    """Whether the account has seen a message, in its room, its thread or the inbox."""
    if "ThreadOnly" in fields:
        if "Moved" in fields and state.threads.place(account, key, fields.get("Thread", 0)) is NO_PLACE:
            return True  # A moved reply counts as read for those who take no part in its thread.
        return message_id <= thread_read_id(state, account, key, fields.get("Thread", 0))
    if "Moved" in fields and not state.moves.rows.is_unread(account, key, message_id):
        return True
    seen_in_thread = "Thread" in fields and message_id <= state.threads.place(account, key, fields["Thread"]).read_id
    return seen_in_thread or message_id <= room_done_id(state, account, key)


def is_quiet(state: ChatState, account: int, time_ms: int) -> bool:
    """Whether nothing may ring for the account at that time."""
    return state.quiet.of(account).covers(time_ms, state.profiles.of(account).time_zone)


def should_ring(
    state: ChatState, keywords: Keywords, account: Account, key: bytes, message_id: int, fields: Fields, time_ms: int
) -> Reason | None:
    """Why a notification of this message is right at that time; None if it is not. Urgent rings are apart from it."""
    if "Moved" in fields:
        return None
    reason = reason_for(state, keywords, account, key, message_id, fields)
    if reason is None or is_read(state, account.id, key, message_id, fields) or is_quiet(state, account.id, time_ms):
        return None
    return None if state.urgent.rings_instead(state, account.id, message_id, time_ms) else reason
