"""Tells a stream that resumes whether messages that it has not seen may have been removed."""

from __future__ import annotations

from collections.abc import Container, Iterable
from typing import TYPE_CHECKING, Any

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
from raftchat.chat.part import Part, on

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class Gaps(Part):
    member = "RemovedBelow"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, RoomRemoved, Restored, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.removed_below = 0
        """Every removed message has an ID below this. Live messages may too."""
        self.rooms_removed_below = 0
        """The same bound for messages whose whole room was removed."""

    def may_lack(
        self, state: ChatState, rooms: Iterable[bytes] | None, index: int, hides: Container[bytes] = ()
    ) -> bool:
        """Whether messages above `index` may have been removed from `rooms` (keys; None: all). Rooms in `hides` are
        treated as if they never existed.

        False is certain. True is not: a room's floor may be above `index` although no removed message was.
        """
        if rooms is None or self.removed_below <= index + 1:
            return self.removed_below > index + 1
        for key in rooms:
            room = None if key in hides else state.room(key)
            if room is not None and room.floor <= index + 1:
                continue
            if self.rooms_removed_below > index + 1 or (room is not None and room.trimmed_time_ms):
                return True
        return False

    @on(MessagesRemoved)
    def _raise_bounds(self, state: ChatState, removed: MessagesRemoved) -> None:
        self.removed_below = max(self.removed_below, removed.last_id + 1)
        if removed.below is None:
            self.rooms_removed_below = max(self.rooms_removed_below, removed.last_id + 1)

    def to_json(self) -> list[int]:
        return [self.removed_below, self.rooms_removed_below]

    def load(self, value: Any, state: ChatState) -> None:
        self.removed_below, self.rooms_removed_below = value
        if any(type(number) is not int or number < 0 for number in value):
            raise ValueError("not a chat state: an index or a time is no number")
