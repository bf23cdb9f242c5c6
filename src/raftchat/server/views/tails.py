"""Keeps the *tail* of a room: for each of its newest messages, who wrote it and whom it mentions.

A tail belongs to no account, so everybody who counts in a room shares one reading of the log. It is read at the
positions that the room's postings give, only as far back as somebody asks, and never while posts are applied. It is a
cache: any tail can be dropped at any time.
"""

from __future__ import annotations

import logging
from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from functools import lru_cache
from itertools import islice
from random import randrange
from typing import Any

import orjson
from xxhash import xxh3_64_intdigest

from raftchat.chat.conversation.mentions import EVERYBODY
from raftchat.chat.rooms.room import Room
from raftchat.server.services.applying.applied import Slice, Stage
from raftchat.server.services.applying.replica import Replica
from raftchat.server.views._tally import EVERYONE, SKIPPED

log = logging.getLogger(__name__)

ROWS_MAX = 2_000_000
"""Of all tails of a worker. A row takes 16 bytes."""
_EMPTY_TAIL_ROWS = 64
"""What a tail takes besides its rows."""
_STEP_POSTS, _STEP_BYTES, _STEP_CHANGES = 1024, 512 * 1024, 64
"""Each takes up to about a millisecond."""
_SPARE_POSTS = 64
"""Not every post counts, and the next account skips others."""
_UNKNOWN = 2
"""In place of an author: the message is damaged, and unread for everybody."""


@lru_cache(maxsize=8192)
def name_hash(name: str) -> int:
    """A name as rows have it, and as `LogReader.authors` gives it."""
    return xxh3_64_intdigest(name.encode())


def _row_of(fields: dict[str, Any] | None) -> tuple[int, Sequence[int]]:
    """The author of a message and whom it mentions. None: it was deleted.

    This is the one place that decides what a message with members counts for.
    """
    if fields is None or "ThreadOnly" in fields:
        return SKIPPED, ()
    names = fields.get("Mentions", ())
    mentioned = [name_hash(name) for name in names]
    if names and any(group in names for group in EVERYBODY):
        mentioned.append(EVERYONE)
    return name_hash(fields["User"]), mentioned


class Tail:
    """All posts of a room from `floor` to `last_id`, in columns that ascend by ID."""

    __slots__ = ("authors", "changed", "depth", "floor", "ids", "last_id", "mention_ids", "mentioned", "room")

    def __init__(self, room: Room, floor: int, last_id: int, ids: array[int], authors: array[int]) -> None:
        self.room, self.floor, self.last_id = room, floor, last_id
        self.ids, self.authors = ids, authors
        self.mention_ids, self.mentioned = array("Q"), array("Q")
        """One row for each name that a message mentions."""
        self.changed: set[int] = set()
        """IDs of the messages that were edited or deleted, and whose rows do not show that yet."""
        self.depth = _STEP_POSTS
        """The most posts that somebody needed. New posts push out what lies far beyond."""

    @property
    def size(self) -> int:
        """In rows."""
        return _EMPTY_TAIL_ROWS + len(self.ids) + len(self.mention_ids)

    def put(self, message_id: int, author: int, mentioned: Sequence[int]) -> None:
        at = bisect_left(self.ids, message_id)
        if at < len(self.ids) and self.ids[at] == message_id:
            self.authors[at] = author
            rows = slice(bisect_left(self.mention_ids, message_id), bisect_right(self.mention_ids, message_id))
            self.mention_ids[rows] = array("Q", [message_id] * len(mentioned))
            self.mentioned[rows] = array("Q", mentioned)

    def prepend(self, older: Tail) -> None:
        assert older.last_id + 1 == self.floor
        self.floor = older.floor
        self.ids, self.authors = older.ids + self.ids, older.authors + self.authors
        self.mention_ids, self.mentioned = older.mention_ids + self.mention_ids, older.mentioned + self.mentioned
        self.changed |= older.changed
        self.depth = max(self.depth, len(self.ids))

    def append(self, newer: Tail) -> None:
        assert self.last_id + 1 == newer.floor
        self.last_id = newer.last_id
        self.ids += newer.ids
        self.authors += newer.authors
        self.mention_ids += newer.mention_ids
        self.mentioned += newer.mentioned
        self.changed |= newer.changed
        if len(self.ids) > 2 * self.depth:
            self.ids, self.authors = self.ids[-self.depth :], self.authors[-self.depth :]
            self.floor = self.ids[0]
            first = bisect_left(self.mention_ids, self.floor)
            self.mention_ids, self.mentioned = self.mention_ids[first:], self.mentioned[first:]
            self.changed = {number for number in self.changed if number >= self.floor}


class Tails:
    """A worker's tails. Each call does one short step, and raises the log's read errors."""

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._by_key: dict[bytes, Tail] = {}
        self.rows = 0
        replica.subscribe(self._note_changes, Stage.FIRST)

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
                tail.put(number, *_row_of(self._replica.stored_fields(key, number)))
            except Exception as error:
                _log_damage(number, error)
                tail.put(number, _UNKNOWN, ())
        if not tail.changed:
            tail.changed = set()  # A set never shrinks.
        self._resized(key, tail, size)

    def _read(self, key: bytes, room: Room, floor: int, last_id: int, posts: int) -> Tail:
        floor, ids, authors, others = self._replica.reader.authors(key, last_id + 1, posts, floor, _STEP_BYTES)
        tail = Tail(room, floor, last_id, ids, authors)
        at = 0
        for number, value in others:
            try:
                if value is None:
                    raise ValueError("its record is damaged")
                author, mentioned = _row_of(orjson.loads(b"{%b}" % value))
            except (ValueError, TypeError, KeyError, AttributeError) as error:
                _log_damage(number, error)
                author, mentioned = _UNKNOWN, ()
            at = bisect_left(tail.ids, number, at)
            tail.authors[at] = author
            for name in mentioned:
                tail.mention_ids.append(number)
                tail.mentioned.append(name)
        tail.changed.update(self._replica.state.changes.ids_in(key, tail.floor, last_id))
        return tail

    def _note_changes(self, applied: Slice) -> None:
        for entry in applied.edits:
            key, number = self._replica.state.changes.message_of(entry)
            tail = self._by_key.get(key)
            if tail is not None and tail.floor <= number <= tail.last_id:
                tail.changed.add(number)

    def _resized(self, key: bytes, tail: Tail, old_size: int) -> None:
        if self._by_key.get(key) is tail:  # A count may go on with a tail that was dropped.
            self.rows += tail.size - old_size
            while self.rows > ROWS_MAX:
                # Not the oldest: lists go through their rooms in one order, and would find none of them again.
                self._drop(next(islice(self._by_key, randrange(len(self._by_key)), None)))

    def _drop(self, key: bytes) -> None:
        if (tail := self._by_key.pop(key, None)) is not None:
            self.rows -= tail.size


def _log_damage(message_id: int, error: Exception) -> None:
    log.error("Message %d cannot be read, and counts as unread: %s", message_id, error)
