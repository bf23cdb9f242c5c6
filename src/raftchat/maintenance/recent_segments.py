"""Delays the compaction of recent segments, so that members that were offline can catch up from entries.

Entries in or before a compacted segment cannot be replicated. A member that needs one must fetch all files.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import inf

from raftchat.maintenance.interfaces import Clock, Files, Segment
from raftchat.maintenance.retry_tracker import RetryTracker


class RecentSegments:
    def __init__(self, grace_ms: int, files: Files, clock: Clock, retries: RetryTracker) -> None:
        self._grace_ms = grace_ms
        self._files = files
        self._clock = clock
        self._retries = retries
        self._until_ms: dict[tuple[int, int], float] = {}
        self.due_ms = inf
        """When the next segment's protection ends; inf: none is protected."""

    def compactable(
        self, segments: Sequence[Segment], unreadable: set[tuple[int, int]], *, scarce: bool
    ) -> Sequence[Segment]:
        """The sealed segments (oldest first) that may be compacted. If disk space is `scarce`, all may."""
        now_ms, seen = self._clock.monotonic_ms(), self._until_ms
        self._until_ms, self.due_ms = {}, inf
        stop = 0 if scarce else len(segments)
        while stop and not segments[stop - 1].revision:
            segment = segments[stop - 1]
            name = (segment.sequence, segment.revision)
            until_ms = seen[name] if name in seen else self._protected_until_ms(segment, unreadable, now_ms)
            self._until_ms[name] = until_ms
            if until_ms <= now_ms:
                break
            self.due_ms = until_ms
            stop -= 1
        return segments if scarce else segments[:stop]

    def _protected_until_ms(self, segment: Segment, unreadable: set[tuple[int, int]], now_ms: float) -> float:
        """When the segment's protection ends: one grace period after its last entry.

        A member that lacks one of its entries stopped before that. The time is in the log, so it survives restarts and
        copies. Leader and node clocks are compared only once, so skew protects for at most one grace period from now.
        """
        age_ms = 0
        with self._retries.attempt("compaction", unreadable, [segment]):
            age_ms = self._clock.wall_ms() - self._files.time_ms(segment.last_index)
        self._clock.pause()
        return now_ms + min(max(0, self._grace_ms - age_ms), self._grace_ms)
