"""Keeps *room tails*: for each of a room's newest messages, who wrote it and whom it mentions.

A tail belongs to no account, so everybody who counts in a room shares one reading of the log. It is read from the
segments' author indexes or records, only as far back as somebody asks, and never while posts are applied. It is a
cache: any tail can be dropped at any time.

Author indexes exist because a quiet room's last 1,000 messages lie all over the log, so that reading them is bound by
page faults. Tails that were saved to disk would be outdated by an edit, a new account or a restore.
"""

from __future__ import annotations

import logging
from array import array
from bisect import bisect_left
from collections.abc import Iterable
from itertools import islice
from random import randrange
from typing import Any

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.chat.events import AccountRenamed
from raftchat.chat.rooms.room import Room
from raftchat.log.authors import EVERYONE, NAME_BITS, SKIPPED, STRANGER, Names
from raftchat.search.keywords import KeywordIndex
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.views.keyword_hits import KeywordHits

log = logging.getLogger(__name__)

ROWS_MAX = 4_000_000
"""Of all tails of a worker. A row takes 8 bytes."""
_EMPTY_TAIL_ROWS = 80
"""What a tail takes besides its rows."""
_STEP_POSTS, _STEP_BYTES, _STEP_CHANGES = 1024, 512 * 1024, 64
"""Each takes up to about a millisecond."""
_SPARE_POSTS = 64
"""Not every post counts, and the next account skips others."""
_ADMISSION = 8
"""A full cache keeps one in so many new tails. Lists go through their rooms in one order, so a tail that displaces
another only moves the miss."""
_NOBODY = (1 << NAME_BITS) - 1
"""No row has this number."""
_EVERYBODY = frozenset(name.encode() for name in EVERYBODY)


def _below(rows: array[int], message_id: int) -> int:
    """How many rows have a lower ID."""
    return bisect_left(rows, message_id << NAME_BITS)


class Tail:
    """All posts of a room from `floor` to `last_id`, as ascending rows (`log/authors.pxd`)."""

    __slots__ = ("authors", "changed", "depth", "floor", "hits", "last_id", "mentions", "room")

    def __init__(self, room: Room, floor: int, last_id: int, authors: array[int], mentions: array[int]) -> None:
        self.room, self.floor, self.last_id = room, floor, last_id
        self.authors = authors
        self.mentions = mentions
        """One row for each account that a message mentions."""
        self.changed: set[int] = set()
        """IDs of the messages whose rows have to be read again."""
        self.hits: KeywordHits | None = None
        self.depth = max(_STEP_POSTS, len(authors))
        """The most posts that somebody needed. New posts push out what lies far beyond."""

    @property
    def size(self) -> int:
        """In rows."""
        return _EMPTY_TAIL_ROWS + len(self.authors) + len(self.mentions) + (self.hits.size if self.hits else 0)

    def named(self, name: int, after: int) -> list[int]:
        """Return the IDs above `after` that mention this name itself, and not just everyone."""
        rows = self.mentions[_below(self.mentions, after + 1) :]
        return [row >> NAME_BITS for row in rows if row % (1 << NAME_BITS) == name]

    def put(self, message_id: int, author: int, mentioned: Iterable[int]) -> None:
        at, row = _below(self.authors, message_id), message_id << NAME_BITS
        if at < _below(self.authors, message_id + 1):
            self.authors[at] = row | author
            rows = slice(_below(self.mentions, message_id), _below(self.mentions, message_id + 1))
            self.mentions[rows] = array("Q", sorted(row | name for name in mentioned))

    def prepend(self, older: Tail) -> None:
        assert older.last_id + 1 == self.floor
        self.floor = older.floor
        self.authors, self.mentions = older.authors + self.authors, older.mentions + self.mentions
        self.changed |= older.changed
        self.depth = max(self.depth, len(self.authors))

    def append(self, newer: Tail) -> None:
        assert self.last_id + 1 == newer.floor
        self.last_id = newer.last_id
        self.authors += newer.authors
        self.mentions += newer.mentions
        self.changed |= newer.changed
        if len(self.authors) > self.depth * 5 // 4:
            self.authors = self.authors[-self.depth :]
            self.floor = self.authors[0] >> NAME_BITS
            self.mentions = self.mentions[_below(self.mentions, self.floor) :]
            self.changed = {number for number in self.changed if number >= self.floor}
            if self.hits:
                self.hits.drop_below(self.floor)


class Tails:
    """A worker's tails. Each call does one short step, and raises the log's read errors."""

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._by_key: dict[bytes, Tail] = {}
        self.rows = 0
        self._names = Names(_EVERYBODY)
        """The names of accounts. A message under another name concerns no account, not even a later one."""
        self._last_account = 0
        replica.subscribe(self._note_changes, Stage.FIRST, recover=self._drop_all)
        replica.on_bad_authors = self._drop_all

    def number_of(self, account: Account) -> int:
        """Its name as rows have it."""
        names = self._names if account.id <= self._last_account else self._current_names()
        return _NOBODY if (number := names.number(account.name.encode())) == STRANGER else number

    def _current_names(self) -> Names:
        for account in reversed(self._replica.state.accounts.newer_than(self._last_account)):
            self._names.add(account.name.encode())
            self._last_account = account.id
        return self._names

    def current(self, key: bytes, room: Room) -> Tail | None:
        """The room's tail, if it has the last message and all changes. Reads nothing."""
        tail = self._by_key.get(key)
        return tail if tail and tail.room is room and tail.last_id == room.last_id and not tail.changed else None

    def newest(self, key: bytes, room: Room, floor: int) -> Tail:
        """A tail that ends at the room's last message. If there is none to continue, it begins at `floor` or above."""
        tail = self._by_key.get(key)
        if tail is not None and tail.room is room:
            if tail.last_id == room.last_id:
                return tail
            newer = self._read(key, room, max(room.floor, tail.last_id + 1), room.last_id, _STEP_POSTS)
            if newer.floor == tail.last_id + 1:
                size = tail.size
                tail.append(newer)
                self._resized(key, tail, size)
                return tail
        else:
            newer = self._read(key, room, floor, room.last_id, _STEP_POSTS)
        self._drop(key)
        self._by_key[key] = newer
        self._resized(key, newer, 0)
        return newer

    def deepen(self, key: bytes, tail: Tail, floor: int, wanted: int) -> None:
        """Add about `wanted` older posts, down to `floor` at most."""
        size, posts = tail.size, min(_STEP_POSTS, wanted + _SPARE_POSTS)
        tail.prepend(self._read(key, tail.room, floor, tail.floor - 1, posts))
        self._resized(key, tail, size)

    def revise(self, key: bytes, tail: Tail) -> None:
        """Bring some of the changed messages up to date."""
        size = tail.size
        for _ in range(min(_STEP_CHANGES, len(tail.changed))):
            number = tail.changed.pop()
            try:
                tail.put(number, *self._row_of(self._replica.stored_fields(key, number)))
            except Exception as error:
                _log_damage(number, error)
                tail.put(number, STRANGER, ())
        if not tail.changed:
            tail.changed = set()  # A set never shrinks.
        self._resized(key, tail, size)

    def search(self, key: bytes, tail: Tail, index: KeywordIndex, floor: int, last_id: int) -> None:
        """Search some more messages of a range for keywords."""
        size = tail.size
        if tail.hits is None:
            tail.hits = KeywordHits(last_id)
        tail.hits.extend(self._replica, index, key, floor, last_id)
        self._resized(key, tail, size)

    def _row_of(self, fields: dict[str, Any] | None) -> tuple[int, list[int]]:
        """The author of a message and whom it mentions, as `LogReader.authors` has them. None: it was deleted."""
        if fields is None or "ThreadOnly" in fields or "Moved" in fields:
            return SKIPPED, []
        number_of, names = self._current_names().number, [name.encode() for name in fields.get("Mentions", ())]
        mentioned = [number for number in map(number_of, names) if number != STRANGER]
        return number_of(fields["User"].encode()), mentioned + [EVERYONE] * (not _EVERYBODY.isdisjoint(names))

    def _read(self, key: bytes, room: Room, floor: int, last_id: int, posts: int) -> Tail:
        reader, changes = self._replica.reader, self._replica.state.changes
        changed = changes.flat_between if changes.in_room(key) else None
        floor, authors, mentions, others = reader.authors(
            key, last_id + 1, posts, floor, _STEP_BYTES, changed, self._current_names()
        )
        tail = Tail(room, floor, last_id, authors, mentions)
        tail.changed.update(others)
        moves = self._replica.state.moves
        for copy in moves.rows.copies_between(key, floor, last_id) if key in moves.targets else ():
            tail.put(copy, SKIPPED, ())  # `MoveRows` tracks for whom a copy is unread.
        return tail

    def _note_changes(self, applied: Slice) -> None:
        for renamed in applied.events(AccountRenamed):
            if (account := self._replica.state.accounts.by_id.get(renamed.account)) is not None:
                self._names.add(account.name.encode())
                self._drop_all()
        for entry in applied.edits:
            key, number = self._replica.state.changes.message_of(entry)
            tail = self._by_key.get(key)
            if tail is not None and tail.floor <= number <= tail.last_id:
                tail.changed.add(number)
                if tail.hits:
                    tail.hits.changed.add(number)

    def _resized(self, key: bytes, tail: Tail, old_size: int) -> None:
        if self._by_key.get(key) is tail:  # A count may go on with a tail that was dropped.
            self.rows += tail.size - old_size
            if self.rows > ROWS_MAX and randrange(_ADMISSION):
                self._drop(key)
            while self.rows > ROWS_MAX:
                self._drop(next(islice(self._by_key, randrange(len(self._by_key)), None)))

    def _drop_all(self) -> None:
        for key in list(self._by_key):
            self._drop(key)

    def _drop(self, key: bytes) -> None:
        if (tail := self._by_key.pop(key, None)) is not None:
            self.rows -= tail.size


def _log_damage(message_id: int, error: Exception) -> None:
    log.error("Message %d cannot be read, and counts as unread: %s", message_id, error)
