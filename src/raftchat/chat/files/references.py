"""Which live messages show which files, as rows of the state's table: by room, by file, and by age.

Bytes that are shown several times count once, in a room and in the cluster.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator
from itertools import groupby, islice
from operator import itemgetter
from typing import Any

import msgspec

from raftchat.chat.events import Budget
from raftchat.chat.keyspaces import Space
from raftchat.chat.long_json import in_order
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

LINK_POSITION = 200
"""The position of a link preview's picture, after all files of its message. Lists of files leave it out."""

_AFTER_ALL_IDS = 2**64 - 1
_first = itemgetter(0)
_REMOVAL_ROWS = 6
"""What it costs to remove one reference, in changed rows."""

_Listener = Callable[[str], None]


def _ignore(*_: object) -> None:
    pass


class References:
    def __init__(
        self,
        table: Table,
        on_change: _Listener = _ignore,
        on_release: _Listener = _ignore,
        on_drop: Callable[[int, bytes], None] = _ignore,
    ) -> None:
        """`on_change(digest)`: a file got its first reference, or lost its last one. `on_release`: only the latter.

        `on_drop(message_id, digest as bytes)`: a message no longer shows a file.
        """
        self.files = 0
        self.size_bytes = 0
        self._count = 0
        self._on_change = on_change
        self._on_release = on_release
        self._on_drop = on_drop
        self._in_room = Keyspace(table, Space.FILES_IN_ROOM)
        self._uses = Keyspace(table, Space.USES_OF_FILE)
        self._by_age = Keyspace(table, Space.MESSAGES_WITH_FILES)
        self._rooms = Keyspace(table, Space.FILE_TOTALS_OF_ROOM)

    def __len__(self) -> int:
        return self._count

    def __contains__(self, digest: str) -> bool:
        return any(self._uses.scan(bytes.fromhex(digest)))

    def digests(self, after: str = "") -> Iterator[str]:
        """Every file once, ascending."""
        rows = self._uses.scan(start=(bytes.fromhex(after),) if after else ())
        return (digest for raw, _ in groupby(rows, _first) if (digest := raw.hex()) != after)

    def messages(self) -> Iterator[tuple[int, bytes]]:
        """ID and room key of each message with files."""
        return ((message_id, key) for message_id, key in self._by_age.scan())

    def newest_messages(self, below: int) -> Iterator[tuple[int, bytes]]:
        """Yield the ID and room key of each message with files below an ID, the newest first."""
        return ((message_id, key) for message_id, key in self._by_age.scan(stop=(below,), reverse=True))

    def by_room(self) -> Iterator[tuple[bytes, Iterable[tuple[Any, ...]]]]:
        """Each room's key, in order, with its rows of message ID, position, digest and size."""
        return ((key, self._in_room.scan(key)) for key in in_order([row[0] for row in self._rooms.scan()]))

    def rooms_of(self, digest: str) -> Iterator[bytes]:
        """Skips each room's further rows: a bot may show one file very often."""
        raw = bytes.fromhex(digest)
        row = next(self._uses.scan(raw), None)
        while row is not None:
            yield row[0]
            row = next(self._uses.scan(raw, start=(row[0], _AFTER_ALL_IDS)), None)

    def messages_of(self, key: bytes, digest: str, floor: int = 0) -> Iterator[int]:
        """The messages from `floor` on that show a file in one of its `rooms_of`, the newest first."""
        return map(_first, self._uses.scan(bytes.fromhex(digest), key, start=(floor,), reverse=True))

    def messages_below(self, key: bytes, before: int, floor: int = 0) -> Iterator[int]:
        """The room's messages with files and floor ≤ ID < before, the newest first. Reads little more than is taken."""
        rows = self._in_room.scan(key, start=(floor,), stop=(before,), reverse=True)
        return map(_first, groupby((row for row in rows if row[1] != LINK_POSITION), _first))

    def size_of(self, digest: str) -> int | None:
        """Return the size of a file in bytes, or None if no message shows it."""
        raw = bytes.fromhex(digest)
        use = next(self._uses.scan(raw), None)
        return None if use is None else next((row[2] for row in self._in_room.scan(*use) if row[1] == raw), None)

    def shows(self, key: bytes, message_id: int, digest: str) -> bool:
        return digest in self.digests_of(key, message_id)

    def digests_of(self, key: bytes, message_id: int) -> list[str]:
        """Return the files that a message shows, with the picture of its link."""
        return [raw.hex() for _, raw, _ in self._in_room.scan(key, message_id)]

    def bytes_in(self, key: bytes) -> int:
        return self._totals(key)[1]

    def _totals(self, key: bytes) -> tuple[int, int]:
        """A room's references, and the size of its files."""
        count, size_bytes = self._rooms.get(key) or (0, 0)
        return count, size_bytes

    def add(self, key: bytes, message_id: int, digest: str, size_bytes: int, *, is_of_link: bool = False) -> None:
        """A message shows each file at most once."""
        raw, (count, room_bytes) = bytes.fromhex(digest), self._totals(key)
        if is_new := not any(self._uses.scan(raw)):
            self._count_file(raw, size_bytes, 1)
        if is_new or not any(self._uses.scan(raw, key)):
            room_bytes += size_bytes
        self._count += 1
        self._rooms.put((key,), (count + 1, room_bytes))
        position = LINK_POSITION if is_of_link else self._in_room.count(key, message_id)
        self._in_room.put((key, message_id, position), (raw, size_bytes))
        self._uses.put((raw, key, message_id))
        self._by_age.put((message_id, key))

    def forget(self, key: bytes, below: int, budget: Budget) -> None:
        """Drop the references of a room's oldest messages below an ID, until the budget is spent."""
        if budget:
            rows = islice(self._in_room.scan(key, stop=(below,)), budget.rows // _REMOVAL_ROWS + 1)
            if ids := [row[0] for row in rows]:
                budget.spend(_REMOVAL_ROWS * self._remove(key, 0, ids[-1] + 1))

    def copy(self, key: bytes, message_id: int, target: bytes, copy: int) -> None:
        """Give another message the references of this one."""
        for position, raw, size_bytes in list(self._in_room.scan(key, message_id)):
            self.add(target, copy, raw.hex(), size_bytes, is_of_link=position == LINK_POSITION)

    def forget_message(self, key: bytes, message_id: int) -> None:
        if self._by_age.get(message_id, key) is not None:
            self._remove(key, message_id, message_id + 1)

    def forget_link_picture(self, key: bytes, message_id: int) -> None:
        """Drop a message's reference to the picture of its link, and keep those to its files."""
        if self._in_room.get(key, message_id, LINK_POSITION) is not None:
            *files, _ = self._in_room.scan(key, message_id)
            self._remove(key, message_id, message_id + 1, staying=[raw for _, raw, _ in files])
            for _, raw, size_bytes in files:
                self.add(key, message_id, raw.hex(), size_bytes)

    def limit_room(self, key: bytes, max_bytes: int, budget: Budget) -> None:
        """Drop the references of the room's oldest messages until its files fit, or the budget is spent."""
        while budget and self.bytes_in(key) > max_bytes:
            budget.spend(2 * _REMOVAL_ROWS * self._remove(key, 0, next(self._in_room.scan(key))[0] + 1))

    def limit_all(self, max_bytes: int, budget: Budget) -> None:
        """Drop the references of the oldest messages until all files fit, or the budget is spent."""
        while budget and self.size_bytes > max_bytes and (oldest := next(self._by_age.scan(), None)):
            message_id, key = oldest
            # One range, or the next scan would step over each removed row. First, as a cut of no rows does nothing.
            self._by_age.cut(stop=(message_id + 1,))
            budget.spend(2 * _REMOVAL_ROWS * self._remove(key, 0, message_id + 1))

    def _remove(self, key: bytes, start: int, stop: int, staying: Container[bytes] = ()) -> int:
        """Returns the number of references. `staying`: the files that the caller adds again at once."""
        before, room_bytes = self._totals(key)
        count = before
        for message_id, position, raw, size_bytes in self._in_room.scan(key, start=(start,), stop=(stop,)):
            count -= 1
            if position in (0, LINK_POSITION):
                self._by_age.remove(message_id, key)
            self._uses.remove(raw, key, message_id)
            if raw not in staying:
                self._on_drop(message_id, raw)
            # A scan steps over removed rows. They gather at the beginning of a room, and fill removed rooms.
            if not any(self._uses.scan(raw, key, reverse=True)):
                room_bytes -= size_bytes
                if not any(self._uses.scan(raw, reverse=True)):
                    self._count_file(raw, size_bytes, -1)
                    if raw not in staying:
                        self._on_release(raw.hex())
        if count == before:
            return 0
        self._count -= before - count
        self._in_room.cut(key, start=(start,), stop=(stop,))
        if count:
            self._rooms.put((key,), (count, room_bytes))
        else:
            self._rooms.remove(key)
        return before - count

    def _count_file(self, raw: bytes, size_bytes: int, step: int) -> None:
        """`step`: 1 for a file's first reference, -1 for its last one."""
        self.files += step
        self.size_bytes += step * size_bytes
        self._on_change(raw.hex())

    # Snapshots

    def summary(self) -> tuple[int, int, int]:
        return self._count, self.files, self.size_bytes

    def load_summary(self, value: Any) -> None:
        """Raises ValueError on malformed input."""
        self._count, self.files, self.size_bytes = msgspec.convert(value, tuple[int, int, int])
        if not 0 <= self.files <= self._count:
            raise ValueError("not a chat state: the counts of its files do not fit")
