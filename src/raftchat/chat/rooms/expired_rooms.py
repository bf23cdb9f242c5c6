"""The names of the public rooms that retention has taken off the list. Posts may bring these rooms back.

In a closed team a post creates no room. Without these names, a program that seldom posts would lose its room.

The limit below is not a setting: nodes with different values would diverge.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on
from raftchat.chat.rooms.rooms import RoomAppeared, RoomExpired

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

NAMES_MAX = 10_000
"""Beyond it, the oldest names are forgotten."""
FIRST_ROOM = b"general"
"""The web client and the manual begin there, so no team has to create it."""


def is_awaited(state: ChatState, key: bytes) -> bool:
    """Whether retention has removed the room, or a hook or a scheduled message was accepted for it."""
    if key in state.expired_rooms.keys or state.hooks.of_room(key):
        return True
    return any(not (item.failure or item.is_reminder) for item in state.schedule.rows.messages_for(key))


def is_missing_in_closed_team(state: ChatState, key: bytes) -> bool:
    """Whether a session's post may begin this room only if it `is_awaited`."""
    return state.team.closed and rules.EXPIRED_ROOMS.holds(state) and key != FIRST_ROOM and not state.is_listed(key)


class ExpiredRooms(Part):
    member = "ExpiredRooms"
    # An export has no hooks or tokens that could miss these rooms.
    unaffected_by = (AccountDeleted, MessageDeleted, MessagesRemoved, Restored, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.keys: dict[bytes, None] = {}
        """Oldest first."""

    def __bool__(self) -> bool:
        return bool(self.keys)

    @on(RoomExpired)
    def _note_expiry(self, state: ChatState, expired: RoomExpired) -> None:
        if rules.EXPIRED_ROOMS.holds(state):
            self.remember(expired.key)

    def remember(self, key: bytes) -> None:
        self.keys[key] = None
        if len(self.keys) > NAMES_MAX:
            del self.keys[next(iter(self.keys))]

    @on(RoomAppeared)
    def _forget_revived(self, state: ChatState, appeared: RoomAppeared) -> None:
        self.keys.pop(appeared.key, None)

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        if not removed.by_retention:
            self.keys.pop(removed.key, None)

    @on(ReadersChanged)
    def _forget_private(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self.keys.pop(changed.key, None)

    def to_json(self) -> list[str]:
        return [key.decode() for key in self.keys]

    def load(self, value: Any, state: ChatState) -> None:
        self.keys = dict.fromkeys(map(str.encode, msgspec.convert(value, list[str])))
