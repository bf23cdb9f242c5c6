"""The *lines* of rooms: who came to read a private room or left it, and what was moved or merged.

A line is no message. The entry that causes it writes it as a row when it is applied, so no request can leave it out,
and nothing removes it but the end of its room. It holds account IDs and no text. Each reader gets only the names that
they may know (`server/core/views/lines.py`).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import IntEnum
from typing import TYPE_CHECKING, NamedTuple

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, RoomRemoved
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.migrations import rules
from raftchat.chat.part import TablePart, on
from raftchat.chat.salvage import SalvageSource
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class LineKind(IntEnum):
    """The values are stored. The API and exports have the names, in lower case."""

    ENTERED = 1
    """`by` became a member by their own act."""
    ADDED = 2
    LEFT = 3
    REMOVED = 4
    INVITED = 5
    """The people came by an invite that `by` has made."""
    MADE_PRIVATE = 6
    MADE_PUBLIC = 7
    RESTORED = 8
    """From the trash."""
    MOVED = 9
    """`count` messages were moved to `target`, where the first is `message`."""
    MERGED = 10
    """The room was merged into `target`."""


class Line(NamedTuple):
    id: int
    """Its place among the room's messages: the index of its entry, or the ID of the message that it stands for."""
    kind: LineKind
    time_ms: int
    by: int
    """The account that did it, which may be deleted by now. 0: none did."""
    as_admin: bool = False
    """`by` had the right only as an administrator."""
    target: bytes = b""
    """The key of another room. Empty if that room was removed since."""
    message: int = 0
    count: int = 0


class LineWritten(NamedTuple):
    """An event: a room has a new line, or one of its lines has changed."""

    key: bytes
    id: int


class Lines(TablePart):
    spaces = range(106, 109)
    # A deleted account's ID names nobody. Its lines stay, or deleting an account would hide that it has read a room.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not RoomRemoved)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self._lines = Keyspace(table, Space.LINE)
        """Room key, ID, kind → time, by, as an administrator, target, its `since`, message, count."""
        self._people = Keyspace(table, Space.PEOPLE_OF_LINE)
        """Room key, ID, kind, account."""
        self._rooms = Keyspace(table, Space.LINES_OF_ROOM)
        """Room key → the entry that last changed its lines, and `since`: the first entry that made it a target.
        By `since`, a line tells its target from a later room of the same name."""

    def __bool__(self) -> bool:
        return any(self._rooms.scan())

    def add(
        self,
        state: ChatState,
        key: bytes,
        entry: Entry,
        kind: LineKind,
        by: int,
        people: Iterable[int] = (),
        *,
        as_admin: bool = False,
        target: bytes = b"",
        message: int = 0,
        count: int = 0,
        at: int = 0,
    ) -> None:
        """Write a line while `entry` is applied. `at`: its ID, if that is not the entry's index.

        A line of the same ID and kind is replaced, but keeps its people. So a job can count on in one line.
        """
        if rules.LINES.holds(state):
            line = Line(at or entry.index, kind, entry.time_ms, by, as_admin, target, message, count)
            self._write(key, line, people, entry.index)

    def _write(self, key: bytes, line: Line, people: Iterable[int], entry_index: int) -> None:
        id, kind, time_ms, by, as_admin, target, message, count = line
        since = 0
        if target:
            changed, since = self._of_room(target)
            self._rooms.put((target,), (changed, since := since or entry_index))
        self._lines.put((key, id, kind), (time_ms, by, as_admin, target, since, message, count))
        for account in people:
            self._people.put((key, id, kind, account))
        self._rooms.put((key,), (entry_index, self._of_room(key)[1]))
        self._journal.note(LineWritten(key, id))

    def _of_room(self, key: bytes) -> tuple[int, int]:
        changed, since = self._rooms.get(key) or (0, 0)
        return changed, since

    def last_change(self, key: bytes) -> int:
        """The entry that last wrote a line of the room, or 0."""
        return self._of_room(key)[0]

    def within(self, key: bytes, ids: range, *, reverse: bool = False) -> Iterator[Line]:
        """Yield the room's lines whose IDs are among `ids`, oldest first."""
        rows = self._lines.scan(key, start=(ids.start,), stop=(ids.stop,), reverse=reverse)
        for id, kind, time_ms, by, as_admin, target, since, message, count in rows:
            is_there = since and self._of_room(target)[1] == since
            leads_to = (target, message) if is_there else (b"", 0)
            yield Line(id, LineKind(kind), time_ms, by, bool(as_admin), *leads_to, count)

    def people(self, key: bytes, line: Line) -> list[int]:
        """The accounts that the line is about, besides `by`. Some may be deleted by now."""
        return [account for (account,) in self._people.scan(key, line.id, line.kind)]

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        if self._rooms.remove(removed.key):
            self._lines.cut(removed.key)
            self._people.cut(removed.key)

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        for key, *value in source.rows(Space.LINES_OF_ROOM):
            self._rooms.put((key,), tuple(value))
        for key, id, kind, *value in source.rows(Space.LINE):
            self._lines.put((key, id, kind), tuple(value))
            changed, since = self._of_room(key)
            self._rooms.put((key,), (max(changed, id), since))
        for row in source.rows(Space.PEOPLE_OF_LINE):
            if self._lines.get(*row[:3]):
                self._people.put(row)
        return "perhaps some lines that say who entered a private room, or what was moved"
