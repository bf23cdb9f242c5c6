"""Scheduled messages and reminders as rows of the state's table. Knows no rules."""

from __future__ import annotations

from collections.abc import Iterator
from math import inf
from typing import Any, NamedTuple

from raftchat.chat.keyspaces import Space
from raftchat.chat.schedule.commands import Content
from raftchat.chat.values import decode, encode
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

_CHUNK_BYTES = 255
"""What one field of a row holds."""
_OLD_FIELDS = 8
"""The number of fields of an `Item` below feature level 5. A row stores the others only if one is set."""


class Item(NamedTuple):
    """A scheduled message or a reminder, without its content."""

    id: int
    """Index of the entry that added it."""
    account: int
    at_ms: int
    key: bytes
    """Of the room that the message is for, or that has the saved message. Empty for a note."""
    saved_id: int = 0
    changed_at: int = 0
    """Index of the entry with its writer's last change or its last repetition, if there is one."""
    failure: bytes = b""
    """The error code of a message that could not be posted."""
    is_told: int = 0
    """Its writer has the notice of that failure."""
    for_room: int = 0
    """Whether it is a reminder for its room, which is posted like a message."""
    repeats: int = 0
    next_ms: int = 0
    """The occurrence after this one, or 0 until the leader has planned it."""
    counted_ms: int = 0
    """The clock reading from which the next occurrence was computed, or 0 if a person chose that time."""
    stopped_by: int = 0
    """The account that caused the failure `stopped`."""

    @property
    def is_reminder(self) -> bool:
        """Whether it is a reminder to oneself, which comes as a direct message."""
        return self.saved_id > 0 or not self.key

    @property
    def due_ms(self) -> float:
        """When the leader has to post the message, the reminder, or the notice of the failure."""
        return inf if self.is_told else 0 if self.failure else self.at_ms


_FAILURE = Item._fields.index("failure")
"""The position of `failure` in a stored row. The next field is `is_told`."""


class Rows:
    def __init__(self, table: Table) -> None:
        self._items = Keyspace(table, Space.SCHEDULED)
        self._contents = Keyspace(table, Space.SCHEDULED_CONTENT)
        self._queue = Keyspace(table, Space.SCHEDULED_BY_TIME)
        self._of_account = Keyspace(table, Space.SCHEDULED_BY_ACCOUNT)
        self._in_room = Keyspace(table, Space.SCHEDULED_IN_ROOM)
        self._for_room = Keyspace(table, Space.ROOM_REMINDERS)
        self._by_clock = Keyspace(table, Space.REPEATING_BY_CLOCK)

    def get(self, id: int) -> Item | None:
        row = self._items.get(id)
        return None if row is None else Item(id, *row)

    def content(self, id: int) -> Content:
        """Raises ValueError if rows are missing, as in a damaged table."""
        rows = list(self._contents.scan(id))
        if rows and rows[-1][0] != len(rows) - 1:
            raise ValueError(f"the content of scheduled item {id} has a gap")
        return decode(Content, b"".join(chunk for _, chunk in rows))

    def _each(self, rows: Iterator[tuple[int, ...]]) -> Iterator[Item]:
        """`rows` end with an ID."""
        return filter(None, (self.get(row[-1]) for row in rows))

    @property
    def next_ms(self) -> float:
        """The lowest `due_ms`."""
        return float(next(self._queue.scan(), (inf,))[0])

    @property
    def next_time_ms(self) -> float:
        """The same without the notices of failures, which have no time."""
        return float(next(self._queue.scan(start=(1,)), (inf,))[0])

    def due(self, time_ms: int) -> Iterator[Item]:
        """In order of time, and then of ID."""
        return self._each(self._queue.scan(stop=(time_ms + 1,)))

    def of_account(self, account: int, after: int = 0) -> Iterator[Item]:
        """In order of ID."""
        return self._each(self._of_account.scan(account, start=(after + 1,)))

    def messages_for(self, key: bytes) -> Iterator[Item]:
        return self._each(self._in_room.scan(key, 0))

    def reminders_for(self, key: bytes) -> list[Item]:
        """The room's reminders that have not failed, in order of ID."""
        return list(self._each(self._for_room.scan(key)))

    def counted_after(self, time_ms: int) -> Iterator[Item]:
        """The repeating reminders whose next occurrence was computed from a clock reading after `time_ms`."""
        return self._each(self._by_clock.scan(start=(time_ms + 1,)))

    def reminder_of(self, account: int, key: bytes, saved_id: int) -> Item | None:
        return next(self._each(self._in_room.scan(key, saved_id, account)), None)

    def reminders_of(self, key: bytes, saved_id: int) -> list[Item]:
        """Everybody's reminders of a saved message."""
        return list(self._each(self._in_room.scan(key, saved_id)))

    def fail(self, item: Item, code: bytes, is_told: int) -> None:
        """Store an item's failure. A room may fail thousands at once, so only the rows that change are written."""
        id = item.id
        self._put_item((*item[:_FAILURE], code, is_told, *item[_FAILURE + 2 :]))
        if item.for_room:
            self._for_room.remove(item.key, id)
        if not item.is_told:
            self._queue.remove(0 if item.failure else item.at_ms, id)
        if not is_told:
            self._queue.put((0, id))

    def _put_item(self, fields: tuple[Any, ...]) -> None:
        self._items.put(fields[:1], fields[1:] if any(fields[_OLD_FIELDS:]) else fields[1:_OLD_FIELDS])

    def put(self, item: Item) -> None:
        self._put_item(item)
        if item.for_room and not item.failure:
            self._for_room.put((item.key, item.id))
        if item.repeats:
            self._by_clock.put((item.counted_ms, item.id))
        self._of_account.put((item.account, item.id))
        if item.key:
            self._in_room.put((item.key, item.saved_id, item.account, item.id))
        if not item.is_told:
            self._queue.put((int(item.due_ms), item.id))

    def remove(self, item: Item) -> None:
        """Its content stays."""
        self._items.remove(item.id)
        if item.for_room and not item.failure:
            self._for_room.remove(item.key, item.id)
        if item.repeats:
            self._by_clock.remove(item.counted_ms, item.id)
        self._of_account.remove(item.account, item.id)
        self._in_room.remove(item.key, item.saved_id, item.account, item.id)
        if not item.is_told:
            queued = int(item.due_ms), item.id
            if next(self._queue.scan(), None) == queued:
                # One range, or the timer's look at the first row would step over all that were ever sent.
                self._queue.cut(stop=(queued[0], item.id + 1))
            else:
                self._queue.remove(*queued)

    def put_content(self, id: int, content: Content | None) -> None:
        self._contents.cut(id)
        encoded = b"" if content is None else encode(content)
        for number, start in enumerate(range(0, len(encoded), _CHUNK_BYTES)):
            self._contents.put((id, number), (encoded[start : start + _CHUNK_BYTES],))
