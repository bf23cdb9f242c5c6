"""Cursor pagination over a room's ascending message IDs.

IDs have gaps (other rooms' messages), and a cursor need not be an ID of the room. A page is defined by order alone, so
it stays correct while messages are posted and removed.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import NamedTuple

from raftchat.chat.messages.message_edits import Changes
from raftchat.chat.messages.sparse_ranges import Source, SparseRanges
from raftchat.chat.rooms.room import Room

_STEP_MIN, _STEP_MAX = 100, 10_000
"""IDs fetched per lookup when deleted messages must be skipped. It grows while most are deleted."""


class Undeleted:
    """A source without the messages that were deleted."""

    def __init__(
        self,
        source: Source,
        changes: Changes,
        sparse: SparseRanges | None = None,
        kept_among: Callable[[Sequence[int]], list[int]] | None = None,
    ) -> None:
        """`sparse`: what earlier pages have found in the one room that is asked for.

        `kept_among(ids)`: those of these deleted messages that stay.
        """
        self._kept_among = kept_among
        self._source = source
        self._changes = changes
        self._sparse = sparse or SparseRanges()
        self.is_deleted = changes.is_deleted

    def _shown_among(self, key: bytes, ids: Sequence[int]) -> list[int]:
        live = self._changes.undeleted_among(key, ids)
        if self._kept_among is None or len(live) == len(ids):
            return live
        return sorted(live + self._kept_among(sorted(set(ids).difference(live))))

    def below(self, key: bytes, index: int, limit: int, floor: int) -> Sequence[int]:
        found: list[int] = []
        step = max(limit, _STEP_MIN)
        while len(found) < limit and index > floor:
            ids, reached = self._sparse.below(self._source, key, index, step, floor)
            found[:0] = live = self._shown_among(key, ids)
            is_thin = self._sparse.note(reached, index - 1, live, len(ids) - len(live))
            index, step = reached, min(2 * step, _STEP_MAX) if is_thin else max(limit, _STEP_MIN)
        return found[-limit:]

    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]:
        found: list[int] = []
        step = max(limit, _STEP_MIN)
        while len(found) < limit and index < last_index:
            ids, reached = self._sparse.above(self._source, key, index, step, last_index)
            found += (live := self._shown_among(key, ids))
            is_thin = self._sparse.note(index + 1, reached, live, len(ids) - len(live))
            index, step = reached, min(2 * step, _STEP_MAX) if is_thin else max(limit, _STEP_MIN)
        return found[:limit]


class Page(NamedTuple):
    ids: Sequence[int]
    """Ascending."""
    older: int | None
    """Cursor: `before` this ID there is more. None: nothing older."""
    newer: int | None
    """Cursor: `after` this ID there is more. None: nothing newer."""


def select(
    source: Source,
    room: Room,
    key: bytes,
    last_index: int,
    how: str,
    cursor: int,
    limit: int,
    *,
    may_lack_ends: bool = False,
) -> Page:
    """One page of a room, as of entry `last_index`. Raises the log's read errors.

    `how` is `newest`, `before`, `after` or `around`. The ID `cursor` need not exist. `around` centres the page on it,
    and returns fewer than `limit` only if the room has no more. `may_lack_ends`: the room's first and last ID are only
    bounds of what the source has.
    """
    assert room.last_id <= last_index
    end = last_index + 1

    def older(index: int, limit: int = limit) -> Sequence[int]:
        return source.below(key, min(index, end), limit, room.floor)

    def newer(index: int, limit: int = limit) -> Sequence[int]:
        return source.above(key, max(min(index, last_index), room.floor - 1), limit, last_index)

    def is_deleted(number: int) -> bool:
        return may_lack_ends or (isinstance(source, Undeleted) and source.is_deleted(number))

    if not room.count:
        return Page((), None, None)
    ids: Sequence[int] = ()
    if how == "newest":
        ids = older(end)
    elif how == "before":
        if cursor > room.first_id:
            ids = older(cursor)
        if not ids:
            return Page((), None, max(0, cursor - 1) if newer(cursor - 1, 1) else None)
    elif how == "after":
        if cursor < room.last_id:
            ids = newer(cursor)
        if not ids:
            return Page((), cursor + 1 if older(cursor + 1, 1) else None, None)
    else:
        assert how == "around", how
        left, right = older(cursor), newer(min(cursor, end) - 1)
        used = min(len(left), max(limit // 2, limit - len(right)))
        ids = [*left[len(left) - used :], *right[: limit - used]]
    if not ids:
        # All are deleted, or the log has already dropped messages whose removal this state has yet to apply.
        return Page(ids, None, None)
    first, last = ids[0], ids[-1]
    ended = len(ids) < limit
    has_older = first > room.first_id and (how == "after" or not ended)
    has_newer = last < room.last_id and how != "newest" and (how == "before" or not ended)
    # If the room's first or last message is deleted, probe for one message beyond the page. Finding the new end would
    # scan all deleted messages there, for every page.
    if has_older and is_deleted(room.first_id):
        has_older = bool(older(first, 1))
    if has_newer and is_deleted(room.last_id):
        has_newer = bool(newer(last, 1))
    return Page(ids, first if has_older else None, last if has_newer else None)


def part(page: Page, start: int, stop: int) -> Page:
    """The page of `ids[start:stop]`, which must not be empty."""
    ids = page.ids[start:stop]
    return Page(ids, ids[0] if start else page.older, ids[-1] if stop < len(page.ids) else page.newer)
