"""Remembers the stretches of a room in which most messages are deleted, so that later pages need not walk them.

A deletion is final and no post gets an old ID. So what is remembered never lacks a live message, and needs no update.
"""

from __future__ import annotations

from array import array
from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from typing import Protocol

_DELETED_MIN, _DELETED_PER_LIVE = 50, 3
_NUMBERS_MAX = 20_000
"""Of one room. Beyond it, all is forgotten."""


class Source(Protocol):
    """The part of `_log.LogReader` that is needed: IDs of a room's posts, ascending."""

    def below(self, key: bytes, index: int, limit: int, floor: int) -> Sequence[int]:
        """The last `limit` with floor ≤ ID < index."""

    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]:
        """The first `limit` with index < ID ≤ last_index."""


class SparseRanges:
    """Of one room name. Its lookups end at the border of a stretch, and also return how far they came."""

    def __init__(self) -> None:
        self._borders: list[int] = []
        """Ascending. Each stretch has two: its first ID, and the one after its last."""
        self._ids = array("Q")
        """Of the messages in the stretches that were live."""

    def below(self, source: Source, key: bytes, index: int, limit: int, floor: int) -> tuple[Sequence[int], int]:
        """Like `Source.below`, without some deleted messages. Also the ID from which on no live one is missing."""
        at = bisect_left(self._borders, index)
        floor = max(floor, self._borders[at - 1] if at else 0)
        if at % 2:
            stop = bisect_left(self._ids, index)
            ids: Sequence[int] = self._ids[max(bisect_left(self._ids, floor), stop - limit) : stop]
        else:
            ids = source.below(key, index, limit, floor)
        return ids, ids[0] if len(ids) == limit else floor

    def above(self, source: Source, key: bytes, index: int, limit: int, last_index: int) -> tuple[Sequence[int], int]:
        """Like `Source.above`, without some deleted messages. Also the ID up to which no live one is missing."""
        at = bisect_right(self._borders, index + 1)
        if at < len(self._borders):
            last_index = min(last_index, self._borders[at] - 1)
        if at % 2:
            start = bisect_right(self._ids, index)
            ids: Sequence[int] = self._ids[start : min(bisect_right(self._ids, last_index), start + limit)]
        else:
            ids = source.above(key, index, limit, last_index)
        return ids, ids[-1] if len(ids) == limit else last_index

    def note(self, first_id: int, last_id: int, live: Sequence[int], deleted: int) -> bool:
        """Take all live messages of a range, and the number of the others. Returns whether they are worth keeping."""
        if deleted < max(_DELETED_MIN, _DELETED_PER_LIVE * len(live)):
            return False
        borders, ids = self._borders, self._ids
        if len(borders) + len(ids) > _NUMBERS_MAX:
            del borders[:], ids[:]
        ids[bisect_left(ids, first_id) : bisect_right(ids, last_id)] = array("Q", live)
        start, stop = bisect_left(borders, first_id), bisect_right(borders, last_id + 1)
        borders[start:stop] = [first_id] * (start % 2 == 0) + [last_id + 1] * (stop % 2 == 0)
        return True
