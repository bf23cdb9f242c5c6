"""The last edit or deletion of each message, as rows: by message, by room, and by the entry that made it."""

from __future__ import annotations

from array import array
from collections.abc import Container, Iterator, Sequence
from itertools import islice
from typing import Any, NamedTuple

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.keyspaces import Space
from raftchat.chat.messages._changes import flat_rows
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

_LOOK_AHEAD_ROWS = 1_000


class Change(NamedTuple):
    """The change in effect for a message."""

    key: bytes
    """Of the room."""
    entry: int
    """Index of the entry that made it."""
    deleted: bool


class ChangeRows:
    """All ranges include both ends, and all lists are ascending. Dead rows are left out, unless a method says so."""

    def __init__(self, table: Table, dead: DeadRows) -> None:
        self._dead = dead
        self._of_message = Keyspace(table, Space.CHANGE_OF_MESSAGE)
        self._in_room = Keyspace(table, Space.CHANGES_IN_ROOM)
        self._by_entry = Keyspace(table, Space.CHANGE_BY_ENTRY)

    # By message

    def of(self, message_id: int) -> Change | None:
        row = self._of_message.get(message_id)
        return None if row is None or self._dead.has(row[0], message_id) else Change(row[0], row[1], bool(row[2]))

    def rows_of(self, ids: Sequence[int]) -> dict[int, tuple[Any, ...]]:
        """Like `of` for many ascending IDs, as plain tuples and with dead rows. That takes no Python for each."""
        return self._of_message.get_many((), ids)

    def version_of(self, message_id: int) -> int:
        """Return the entry that has given the message its present form: its last change, or else its post."""
        return change.entry if (change := self.of(message_id)) else message_id

    def is_deleted(self, message_id: int) -> bool:
        row = self._of_message.get(message_id)
        return row is not None and bool(row[2]) and not self._dead.has(row[0], message_id)

    def is_void(self, message_id: int) -> bool:
        """Whether it is a post that its room refused."""
        return self.message_changed_by(message_id) == message_id

    def all(self) -> Iterator[tuple[int, Change]]:
        return ((number, Change(key, entry, bool(gone))) for number, key, entry, gone in self._messages((), ()))

    def ids_between(self, first_id: int, last_id: int) -> list[int]:
        """Which messages of a range of IDs were changed."""
        return [row[0] for row in self._messages((first_id,), (last_id + 1,))]

    def _messages(self, start: tuple[int, ...], stop: tuple[int, ...]) -> Iterator[tuple[Any, ...]]:
        rows, dead = self._of_message.scan(start=start, stop=stop), self._dead
        return (row for row in rows if not dead.has(row[1], row[0])) if dead.messages else rows

    # By room

    def among(self, key: bytes, ids: Sequence[int]) -> dict[int, Change]:
        """The changes of these messages of a room, whose IDs are ascending."""
        return {number: Change(key, entry, bool(gone)) for number, (entry, gone) in self.rows_among(key, ids).items()}

    def rows_among(self, key: bytes, ids: Sequence[int]) -> dict[int, tuple[Any, ...]]:
        """Like `among`, as entry and whether it deletes. That takes no Python for each."""
        return self._in_room.get_many((key,), ids)

    def flat_between(self, key: bytes, first_id: int, last_id: int) -> array[int]:
        """Three numbers for each changed message of a room in a range: ID, entry, and whether it is deleted."""
        return flat_rows(self._in_room, key, max(first_id, self._dead.below(key)), last_id)

    def undeleted_among(self, key: bytes, ids: Sequence[int]) -> list[int]:
        return self._in_room.unflagged((key,), ids)

    def of_room(self, key: bytes) -> Iterator[tuple[int, Change]]:
        rows = self._in_room.scan(key, start=(self._dead.below(key),))
        return ((number, Change(key, entry, bool(gone))) for number, entry, gone in rows)

    def deleted_between(self, key: bytes, first_id: int, last_id: int) -> array[int]:
        """Which of a room's messages in a range of IDs are deleted. That takes no Python for each."""
        return self._in_room.flagged(key, start=(max(first_id, self._dead.below(key)),), stop=(last_id + 1,))

    # By entry

    def message_changed_by(self, entry: int) -> int | None:
        """The ID of the message whose last change this entry is."""
        row = self._by_entry.get(entry)
        return None if row is None or self._dead.has(row[1], row[0]) else int(row[0])

    def message_of(self, entry: int) -> tuple[bytes, int]:
        """The room's key and the ID of the message that one of the entries of `between` changed."""
        row = self._by_entry.get(entry)
        assert row is not None, entry
        return row[1], row[0]

    def between(self, first_index: int, last_index: int) -> list[int]:
        """The entries of a range that are the last change of a message."""
        return [row[0] for row in self._entries(first_index, last_index)]

    def _entries(self, first_index: int, last_index: int) -> Iterator[tuple[Any, ...]]:
        rows, dead = self._by_entry.scan(start=(first_index,), stop=(last_index + 1,)), self._dead
        return (row for row in rows if not dead.has(row[2], row[1])) if dead.messages else rows

    def count_between(self, first_index: int, last_index: int) -> int:
        """With dead rows."""
        return self._by_entry.count(start=(first_index,), stop=(last_index + 1,))

    def any_between(self, first_index: int, last_index: int) -> bool:
        """With dead rows."""
        return any(self._by_entry.scan(start=(first_index,), stop=(last_index + 1,)))

    def edits_between(self, first_index: int, last_index: int) -> list[int]:
        """The entries of a range that hold the current text of a message."""
        return [row[0] for row in self._entries(first_index, last_index) if not row[3]]

    def messages_changed_between(self, first_index: int, last_index: int) -> Iterator[int]:
        """The IDs of the messages of `between`, in its order."""
        return (row[1] for row in self._entries(first_index, last_index))

    def next_after(self, index: int, keys: Container[bytes] | None) -> int | None:
        """Return the first entry after `index` that is a message's last change, or None. Dead rows count too.

        `keys`: the rooms to search; None: all. After `_LOOK_AHEAD_ROWS` rows without a match, return the entry reached.
        """
        rows = islice(self._by_entry.scan(start=(index + 1,)), _LOOK_AHEAD_ROWS)
        for seen, (entry, _, key, _) in enumerate(rows, 1):
            if keys is None or key in keys or seen == _LOOK_AHEAD_ROWS:
                return int(entry)
        return None

    # Changing

    def _put(self, message_id: int, change: Change, before: Change | None) -> None:
        key, entry, deleted = change
        if before is not None:
            self._by_entry.remove(before.entry)
        self._of_message.put((message_id,), (key, entry, deleted))
        self._in_room.put((key, message_id), (entry, deleted))
        self._by_entry.put((entry,), (message_id, key, deleted))

    def _remove(self, message_id: int, change: Change) -> None:
        self._of_message.remove(message_id)
        self._in_room.remove(change.key, message_id)
        self._by_entry.remove(change.entry)
