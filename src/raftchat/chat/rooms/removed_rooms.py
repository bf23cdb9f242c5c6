"""Remembers for a day which messages were removed with their room, so that sending one again posts it anew.

Excludes messages that were deleted, or removed by retention, before. Idempotency keys last as long (`keys.py`).
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    OF_EVERY_PART,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, on
from raftchat.chat.rooms.room import Room
from raftchat.chat.rooms.rooms import Discarding

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

REMEMBERED_MS = 24 * 3_600_000
NUMBERS_MAX = 100_000
"""Limit on rooms plus their deleted messages. Beyond it, the oldest rooms are forgotten early."""


class _Removal(NamedTuple):
    """A room as it was when it was removed."""

    floor: int
    last_id: int
    time_ms: int
    deleted: tuple[int, ...]
    """IDs of the messages that were already deleted."""


class RemovedRooms(Part):
    member = "RemovedRooms"
    # Older versions ignore the member.
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[bytes, list[_Removal]] = {}
        """By key, the oldest first."""
        self._order: deque[bytes] = deque()
        """Their keys, in the order in which they were removed."""
        self._numbers = 0

    def __len__(self) -> int:
        return len(self._order)

    @on(Discarding)
    def _remember(self, state: ChatState, discarding: Discarding) -> None:
        key, room = discarding
        self.add(key, room, state.changes.deleted_ids(key), state.applied_time_ms)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for removals in self._of.values():
            removals[:] = [each._replace(time_ms=back.past(each.time_ms)) for each in removals]

    def add(self, key: bytes, room: Room, deleted: Sequence[int], time_ms: int) -> None:
        """Record the removal of a room. `time_ms`: log time."""
        if room.count > len(deleted):
            self._add(key, _Removal(room.floor, room.last_id, time_ms, tuple(deleted)))
        self._expire(time_ms)

    def add_refused(self, post: Entry) -> None:
        """Record a refused post to a nonexistent room as removed, so that its retry is not answered as a success."""
        self._add(post.key, _Removal(post.index, post.index, post.time_ms, ()))
        self._expire(post.time_ms)

    def _expire(self, time_ms: int) -> None:
        while self._order and (
            self._numbers > NUMBERS_MAX or self._of[self._order[0]][0].time_ms + REMEMBERED_MS < time_ms
        ):
            self._forget_first()

    def _add(self, key: bytes, removal: _Removal) -> None:
        self._of.setdefault(key, []).append(removal)
        self._order.append(key)
        self._numbers += 1 + len(removal.deleted)

    def _forget_first(self) -> None:
        key = self._order.popleft()
        removal = self._of[key].pop(0)
        if not self._of[key]:
            del self._of[key]
        self._numbers -= 1 + len(removal.deleted)

    def had(self, key: bytes, message_id: int) -> bool:
        """Whether that message was there until its room was removed."""
        return any(
            removal.floor <= message_id <= removal.last_id and message_id not in removal.deleted
            for removal in self._of.get(key, ())
        )

    def to_json(self) -> Iterator[tuple[object, ...]]:
        """For each removal, in order: the room's name and the fields of `_Removal`."""
        rest = {key: iter(removals) for key, removals in self._of.items()}
        for key in self._order:
            yield key.decode(), *next(rest[key])

    def load(self, value: Any, state: ChatState) -> None:
        for name, floor, last_id, time_ms, deleted in value:
            if any(type(number) is not int for number in (floor, last_id, time_ms, *deleted)):
                raise ValueError("not a chat state: a removed room has a non-integer field")
            self._add(name.encode(), _Removal(floor, last_id, time_ms, tuple(deleted)))
