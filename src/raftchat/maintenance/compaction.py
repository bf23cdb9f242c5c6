"""Chooses the sealed segments to drop or rewrite next, and staggers that work across members. Pure functions.

The choice follows a tiered log-structured merge tree. A mostly dead segment is rewritten together with its smaller
neighbours. So each byte is rewritten a logarithmic number of times, and small files do not pile up.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple, Protocol

SMALL_FILES_MIN = 4
"""This many adjacent small segments are merged even if they hold no dead records."""
FULL_LIVE_MAX_PERCENT = 90
"""On a full disk, a smaller gain justifies a rewrite, because posts wait for the space."""
HEADER_MAX_BYTES = 256
"""A file of at most this size cannot shrink."""
SPAN_MAX_ENTRIES = 2**32
"""The largest index range of a compacted segment (docs/dev/log-format.md, "Compacted segment")."""
TURNS = 3
"""Time slots per cycle. With five members, two share a slot, which still leaves a majority undisturbed."""


def turn_wait_ms(wall_ms: int, turn_ms: int, place: int, members: int) -> int:
    """Time until the member at `place` (from 0) may start compacting; 0: now.

    Members take turns by the wall clock, so that a majority's disks stay undisturbed. Work starts only in the first
    half of a turn. There is no coordination: skewed clocks or long work only lose the staggering.
    """
    assert 0 <= place < members
    turns = min(TURNS, members)
    if turns == 1:
        return 0
    into_ms = (wall_ms - place % turns * turn_ms) % (turns * turn_ms)
    return 0 if 2 * into_ms < turn_ms else turns * turn_ms - into_ms


class Segment(Protocol):
    @property
    def base_index(self) -> int: ...
    @property
    def last_index(self) -> int: ...


class Sealed(NamedTuple):
    segment: Segment
    live_bytes: int | None
    """Size of its live records. None: unknown, or the segment must not be touched."""
    used_bytes: int
    """Disk usage. Less than the file size if the segment was sealed early."""


class Drop(NamedTuple):
    """Drop this many of the oldest segments: they hold no live records."""

    segments: int


class Rewrite(NamedTuple):
    """Merge the segments `[start, stop)` into one."""

    start: int
    stop: int


def plan(
    sealed: Sequence[Sealed], segment_size_bytes: int, live_max_percent: int, *, full: bool = False
) -> Drop | Rewrite | None:
    """The next step for a log's oldest segments, which a snapshot covers. None: nothing is worthwhile.

    Dead segments at the start are dropped. Otherwise the first worthwhile segment is rewritten. On a `full` disk, the
    one with the least live data is rewritten alone.
    """
    dead = 0
    while dead < len(sealed) and sealed[dead].live_bytes == 0:
        dead += 1
    if dead:
        return Drop(dead)
    if full:
        live_max_percent = max(live_max_percent, FULL_LIVE_MAX_PERCENT)
        worth_it = [at for at, one in enumerate(sealed) if _is_mostly_dead(one, live_max_percent)]
        if worth_it:
            least = min(worth_it, key=lambda at: sealed[at].live_bytes or 0)
            return Rewrite(least, least + 1)
        return _merge_small(sealed, segment_size_bytes)
    for at, one in enumerate(sealed):
        if _is_mostly_dead(one, live_max_percent):
            return _with_neighbours(sealed, at, segment_size_bytes, live_max_percent)
    return _merge_small(sealed, segment_size_bytes)


def _is_mostly_dead(one: Sealed, live_max_percent: int) -> bool:
    if one.live_bytes is None:
        return False
    return one.live_bytes * 100 < (one.used_bytes - HEADER_MAX_BYTES) * live_max_percent


def _with_neighbours(sealed: Sequence[Sealed], at: int, segment_size_bytes: int, live_max_percent: int) -> Rewrite:
    start, stop = at, at + 1
    live_bytes = sealed[at].live_bytes or 0
    while stop < len(sealed) and (
        _fits(sealed[stop], live_bytes, segment_size_bytes)
        and _spans(sealed[start], sealed[stop])
        and (_is_mostly_dead(sealed[stop], live_max_percent) or _is_small(sealed[stop], live_bytes))
    ):
        live_bytes += sealed[stop].live_bytes or 0
        stop += 1
    while (
        start > 0
        and _fits(sealed[start - 1], live_bytes, segment_size_bytes)
        and _spans(sealed[start - 1], sealed[stop - 1])
        and _is_small(sealed[start - 1], live_bytes)
    ):
        start -= 1
        live_bytes += sealed[start].live_bytes or 0
    return Rewrite(start, stop)


def _fits(one: Sealed, live_bytes: int, segment_size_bytes: int) -> bool:
    return one.live_bytes is not None and live_bytes + one.live_bytes <= segment_size_bytes


def _spans(first: Sealed, last: Sealed) -> bool:
    """Whether one segment can cover this index range: its postings have 32 bits."""
    return last.segment.last_index - first.segment.base_index < SPAN_MAX_ENTRIES


def _is_small(one: Sealed, live_bytes: int) -> bool:
    """Taking it along at most doubles the work."""
    return one.live_bytes is not None and one.used_bytes <= max(live_bytes, HEADER_MAX_BYTES)


def _merge_small(sealed: Sequence[Sealed], segment_size_bytes: int) -> Rewrite | None:
    """Neighbours that fit into one file, none at the ends larger than all others together."""
    start = 0
    while start < len(sealed):
        stop, total = start, 0
        while (
            stop < len(sealed)
            and _may_join(sealed[stop], total, segment_size_bytes)
            and _spans(sealed[start], sealed[stop])
        ):
            total += sealed[stop].used_bytes
            stop += 1
        first, last = start, stop
        while last - first >= SMALL_FILES_MIN:
            ends = sealed[first].used_bytes, sealed[last - 1].used_bytes
            if 2 * max(ends) <= max(total, 2 * HEADER_MAX_BYTES):
                return Rewrite(first, last)
            total -= max(ends)
            first, last = (first + 1, last) if ends[0] >= ends[1] else (first, last - 1)
        start = max(stop, start + 1)
    return None


def _may_join(one: Sealed, total: int, segment_size_bytes: int) -> bool:
    if one.live_bytes is None or one.used_bytes > segment_size_bytes // SMALL_FILES_MIN:
        return False
    return total + one.used_bytes <= segment_size_bytes
