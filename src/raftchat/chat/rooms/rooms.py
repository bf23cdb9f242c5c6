"""The rooms that have been posted to, with their numbers. Applies posts, trims (kind 17) and removals (kind 18).

Posts arrive as runs, grouped by kind and key, so Python code runs once per room and batch. Plain messages cost nothing:
a room's messages are those from its floor on, and the log finds them.
"""

from __future__ import annotations

import bisect
from collections.abc import Container, Iterable, Mapping, Sequence
from itertools import filterfalse
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.commands import KIND_POST, KIND_REMOVE_ROOM, KIND_TRIM, RoomTrim, parse_remove, parse_trims
from raftchat.chat.entries import Entry, Run
from raftchat.chat.errors import BadCommand, blame_entry
from raftchat.chat.events import OF_EVERY_PART, MessagesRemoved, RoomRemoved, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import elements
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms._posts import count_posts
from raftchat.chat.rooms.room import Room

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class RoomAppeared(NamedTuple):
    """An event: a room got its first message."""

    key: bytes
    entry_index: int


class RoomExpired(NamedTuple):
    """An event: retention took a public room off the list."""

    key: bytes


class RichPost(NamedTuple):
    """An event for each post with `MEMBERS` (`message.py`) other than `Mentions`, `Bot` and `Guest`, in order.

    A reply causes this event only if it has a field outside `_OF_PLAIN_REPLY` (`chat/apply.py`). The room's counters
    may already include later posts.
    """

    entry: Entry
    members: Mapping[str, Any]


class Replied(NamedTuple):
    """An event for the replies among consecutive posts. The rooms' counters may already include later posts."""

    replies: Sequence[tuple[bytes, int, int, Mapping[str, Any]]]
    """For each reply, oldest first: the room's key, the thread's ID, the reply's ID, and its unvalidated fields."""


class Discarding(NamedTuple):
    """An event: a room's messages are about to be removed, although retention would have kept them."""

    key: bytes
    room: Room


class Expiring(NamedTuple):
    """An event: retention is about to remove a room's messages below this ID."""

    key: bytes
    below: int


class RoomEmptied(NamedTuple):
    """An event: retention is about to remove what is left of a room's messages, and perhaps the room."""

    key: bytes
    last_time_ms: int


class PublicRoomRemoved(NamedTuple):
    """An event for the journal. Of a private room, `AccessChanged` tells."""

    key: bytes


class MessagesExpired(NamedTuple):
    """An event for the journal: retention removed a room's messages up to this ID."""

    key: bytes
    last_id: int


class Rooms(Part, dict[bytes, Room]):
    """By key, in arbitrary order. A dict, because every request looks a room up; only this class changes it."""

    member = "Rooms"
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.message_count = 0
        self.size_bytes = 0
        """Of all messages' records in the log."""
        self.empty: set[bytes] = set()
        """Keys of the rooms whose messages have all been removed."""
        self._keys: list[bytes] = []
        """Sorted. UTF-8 byte order equals code point order."""

    def floors(self) -> dict[bytes, int]:
        """For each room the lowest index that a message of it can have."""
        return {key: room.floor for key, room in self.items()}

    def shared_key(self, name: str) -> bytes:
        """A name's key, as the object that is kept here if there is one. Other parts then need no memory for it."""
        at = bisect.bisect_left(self._keys, key := name.encode())
        return self._keys[at] if self._keys[at : at + 1] == [key] else key

    def keys_without(self, left_out: Container[bytes]) -> list[bytes]:
        """Sorted."""
        return list(filterfalse(left_out.__contains__, self._keys))

    def after(
        self, limit: int, after: str | None = None, prefix: str = "", among: Sequence[bytes] | None = None
    ) -> tuple[list[Room], bool]:
        """At most `limit` rooms in order of name (by code point), and whether more follow.

        `after`: only names greater than this one, which need not exist. `prefix`: only names that start with it.
        `among`: only these rooms, from `keys_without`.
        """
        prefix_key, keys = _key(prefix), self._keys if among is None else among
        start = bisect.bisect_left(keys, prefix_key)
        if after is not None:
            start = max(start, bisect.bisect_right(keys, _key(after)))
        keys = keys[start : start + limit + 1]
        if prefix_key and keys and not keys[-1].startswith(prefix_key):
            # Names with the same prefix are adjacent, so cut at the first name without it.
            keys = keys[: bisect.bisect_left(keys, True, key=lambda key: not key.startswith(prefix_key))]
        more = len(keys) > limit
        return [self[key] for key in keys[:limit]], more

    # Posts

    def post(self, state: ChatState, runs: Sequence[Run]) -> None:
        """`runs`: of posts. Raises BadCommand before anything was changed, and EntryFailed."""
        names: dict[bytes, str] = {}
        for run in runs:
            if run.key not in self:
                try:
                    names[run.key] = run.key.decode()
                except UnicodeDecodeError:
                    raise BadCommand(KIND_POST, run.indexes[0], "the room's name is not UTF-8") from None
        for run in runs:
            try:
                room = self.get(run.key)
                if room is None:
                    room = Room(names[run.key], run.indexes[0])
                    room.key = run.key
                    self[run.key] = room
                    state.tell(RoomAppeared(run.key, run.indexes[0]))
                count_posts(self, room, run)
            except Exception as error:
                blame_entry(KIND_POST, run.indexes[0], error)
        if names:
            self._add_sorted_keys(names)

    def _add_sorted_keys(self, keys: Iterable[bytes]) -> None:
        keys = list(keys)
        if len(keys) * 100 < len(self._keys):
            # Sorting would visit all rooms although few are new.
            for key in keys:
                bisect.insort(self._keys, key)
        elif keys:
            self._keys.extend(keys)
            self._keys.sort()

    # Removing messages and rooms

    @command(KIND_TRIM, posts_matter=True)
    def _apply_trims(self, state: ChatState, entry: Entry) -> None:
        trims = parse_trims(entry.key, entry.value)
        if any(trim.floor > entry.index for trim in trims):
            raise ValueError("a trim of messages that are not posted yet")
        for trim in trims:
            self._trim(state, trim, entry.time_ms)

    def _trim(self, state: ChatState, trim: RoomTrim, time_ms: int) -> None:
        """Has no effect if the room no longer matches the plan. The leader will plan again.

        A trim that empties the room applies only if nothing was posted since, as the new first ID would be unknown.
        """
        room = self.get(trim.key)
        if room is None or room.floor != trim.from_floor:
            return
        if trim.first_id:
            fits = trim.messages < room.count and trim.bytes < room.bytes and trim.first_id <= room.last_id
        else:
            fits = trim.messages == room.count and trim.bytes == room.bytes and trim.floor > room.last_id
        if not fits:
            return
        state.tell(Expiring(trim.key, trim.floor))
        room.floor = trim.floor
        room.first_id = trim.first_id
        room.count -= trim.messages
        room.bytes -= trim.bytes
        room.trimmed_time_ms = time_ms
        if not room.count:
            self.empty.add(trim.key)
        self.message_count -= trim.messages
        state.usage.note_removed(trim.messages)
        self.size_bytes -= trim.bytes
        last_id = trim.first_id - 1 if trim.first_id else room.last_id
        self._journal.note(MessagesExpired(trim.key, last_id))
        state.tell(MessagesRemoved(trim.key, trim.floor, last_id))

    @command(KIND_REMOVE_ROOM, posts_matter=True)
    def _apply_removal(self, state: ChatState, entry: Entry) -> None:
        key, if_last_id = entry.key, parse_remove(entry.key, entry.value)
        if if_last_id is None:
            state.signs.note_loss(state, key, entry, by=0)
            self.remove(state, key)
            return
        if key in self and self[key].last_id == if_last_id:
            self._journal.note(MessagesExpired(key, if_last_id))
            state.tell(Expiring(key, if_last_id + 1))
            state.tell(RoomEmptied(key, self[key].last_time_ms))
            self._remove_messages(state, key)
            if not state.is_listed(key):
                state.tell(RoomExpired(key))
        if leaves_trash := state.trash.would_be_unlisted(state, key):
            state.trash.audit_removal(state, entry, "remove room from trash by retention", {})
        if leaves_trash or not state.is_listed(key):
            state.tell(RoomRemoved(key, by_retention=True))

    def remove(self, state: ChatState, key: bytes) -> None:
        """Remove a room with all that belongs to it."""
        if key not in state.access.rooms:
            self._journal.note(PublicRoomRemoved(key))
        self.discard_messages(state, key)
        state.tell(RoomRemoved(key, by_retention=False))

    def discard_messages(self, state: ChatState, key: bytes) -> None:
        if key in self:
            state.tell(Discarding(key, self[key]))
            self._remove_messages(state, key)

    def _remove_messages(self, state: ChatState, key: bytes) -> None:
        room = self.pop(key)
        del self._keys[bisect.bisect_left(self._keys, key)]
        self.empty.discard(key)
        self.message_count -= room.count
        state.usage.note_removed(room.count)
        self.size_bytes -= room.bytes
        state.tell(MessagesRemoved(key, None, room.last_id))

    # Snapshots: they always have this member.

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for room in self.values():
            room.last_time_ms, room.trimmed_time_ms = back.past(room.last_time_ms), back.past(room.trimmed_time_ms)

    def members(self) -> dict[str, Any]:
        rows = (
            (r.name, r.floor, r.first_id, r.last_id, r.count, r.bytes, r.last_time_ms, r.trimmed_time_ms)
            for r in map(self.__getitem__, self._keys)
        )
        return {self.member: rows}

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        for name, floor, *numbers in elements(document, self.member):
            room = Room(name, floor)
            self[key := room.key] = room
            room.first_id, room.last_id, room.count, room.bytes, room.last_time_ms, room.trimmed_time_ms = numbers
            if room.count and floor <= room.first_id <= room.last_id <= state.applied_index and room.bytes > 0:
                self.message_count += room.count
                self.size_bytes += room.bytes
            elif not room.count and not room.first_id and not room.bytes and 0 < room.last_id < floor:
                self.empty.add(key)
            else:
                raise ValueError(f"not a chat state: the numbers of room {name!r} do not fit")
            self._keys.append(key)
        if self._keys != sorted(self):
            raise ValueError("not a chat state: its rooms are not in order")


def _key(text: str) -> bytes:
    # A client's query may contain surrogates, unlike a valid name.
    return text.encode("utf-8", "surrogatepass")
