"""Decides when to release the ballast (`datadir/ballast.py`) and when to recreate it. Posts wait in between.

The released space pays for reclaiming more: removal entries, two seals, two snapshots and rewritten segments. If nodes
share a disk, one may fill the space that another released, which delays the other by some seconds.
"""

from __future__ import annotations

import contextlib
import logging
from math import inf

from raftchat.config import Config
from raftchat.datadir.ballast import SPENT_BYTES
from raftchat.maintenance.interfaces import Clock, Files, LogOwner, LogView
from raftchat.maintenance.retry_tracker import RetryTracker

log = logging.getLogger(__name__)


class Ballast:
    def __init__(self, config: Config, files: Files, owner: LogOwner, clock: Clock, retries: RetryTracker) -> None:
        self._config = config
        self._files = files
        self._owner = owner
        self._clock = clock
        self._retries = retries
        self._size_bytes = files.ballast_bytes()
        self._posts_paused = False
        self._check_ms = clock.monotonic_ms()
        self._is_whole = False
        self.lacks_space = False
        """At the last attempt, the disk had no space for the whole ballast besides more urgent needs."""
        self.is_filling = False
        """The disk has less than two segments of free space, not counting the ballast."""

    def round(self, view: LogView, *, reclaimable_bytes: int, snapshot_bytes: int) -> None:
        """`reclaimable_bytes`: see `Reclaim.reclaimable_bytes`. `snapshot_bytes`: the size of the last snapshot."""
        self._update_posts_paused()
        may_spend = self._size_bytes > SPENT_BYTES and self._retries.may_try("spend")
        frees_space = reclaimable_bytes > 0
        # On an idle node, no post detects the full disk. Reclaiming less than a segment is not worth it: sealing would
        # cost the rest of the active one.
        frees_segment = reclaimable_bytes >= self._config.segment_size_bytes and self._retries.waits_for_space
        is_full = view.full and (frees_space or view.stuck)
        if may_spend and (is_full or (frees_segment and self._has_no_space())):
            self._spend()
            return
        now_ms, was_whole = self._clock.monotonic_ms(), self._is_whole
        self._is_whole = self._size_bytes >= self._wanted_bytes(view, snapshot_bytes)
        self.lacks_space &= not self._is_whole
        if was_whole and not self._is_whole:
            self._check_ms = now_ms  # The first segment is full, or snapshots have grown.
        if now_ms < self._check_ms or not self._retries.may_try("ballast"):
            return
        waited = self._posts_paused
        with self._retries.attempt("ballast"):
            self._refill(view, frees_space, snapshot_bytes)
        retry_ms = self._config.full_disk_retry_ms if waited or self.is_filling else self._config.store_retry_ms
        # A complete ballast is checked only in rounds that run anyway: an idle node fills no disk.
        self._check_ms = now_ms + retry_ms

    def _has_no_space(self) -> bool:
        """Ask the disk: a task that failed for lack of space may simply not have been retried yet."""
        with contextlib.suppress(OSError):
            return self._files.free_bytes() < self._config.segment_size_bytes
        return False

    @property
    def due_ms(self) -> float:
        """When the next check is due; inf: no timer is needed."""
        return self._check_ms if not self._is_whole and self._retries.may_try("ballast") else inf

    def _wanted_bytes(self, view: LogView, snapshot_bytes: int) -> int:
        if self._size_bytes == 0 and (self._config.ballast_segments == 0 or len(view.segments) == 1):
            return 0  # Nothing could be reclaimed yet.
        segment_bytes = self._config.segment_size_bytes
        # Two copies of a snapshot exist briefly, beside a segment rewritten to at most half its size.
        return (self._config.ballast_segments + 2 * snapshot_bytes // segment_bytes) * segment_bytes

    def _refill(self, view: LogView, frees_space: bool, snapshot_bytes: int) -> None:
        """Measure ballast and free space, and allocate any missing ballast. Raises OSError."""
        self._size_bytes = self._files.ballast_bytes()  # Somebody may have deleted it.
        self._update_posts_paused()
        segment_bytes = self._config.segment_size_bytes
        beside_bytes = 2 * segment_bytes  # Posts come first.
        self.is_filling = self._files.free_bytes() < beside_bytes
        wanted_bytes = self._wanted_bytes(view, snapshot_bytes)
        self._is_whole = self._size_bytes >= wanted_bytes
        self.lacks_space = not self._is_whole
        if self._is_whole:
            return
        if self._posts_paused:
            # While posts wait, reclaiming has priority. Posts need not wait for the ballast's last few bytes.
            beside_bytes = segment_bytes if frees_space else 0
            wanted_bytes -= segment_bytes // 8
        if self._files.make_ballast(wanted_bytes, beside_bytes):
            self.lacks_space = self._posts_paused  # Then the last few bytes are missing.
            self._size_bytes = wanted_bytes
            self._update_posts_paused()

    def _spend(self) -> None:
        size_bytes, self._size_bytes = self._size_bytes, SPENT_BYTES
        self._update_posts_paused()  # First, or posts would take the released space.
        with self._retries.attempt("spend") as tried:
            self._files.spend_ballast()
        if not tried.done:
            # Undo, or posts would wait for ever. The next round checks whether the ballast exists.
            self._size_bytes, self._check_ms = size_bytes, self._clock.monotonic_ms()
            self._update_posts_paused()
            return
        log.warning(
            "The disk is full: released the ballast to reclaim space. Posts wait until the ballast fits again",
            extra={"size_bytes": size_bytes},
        )
        self._is_whole = False
        self._check_ms = self._clock.monotonic_ms() + self._config.full_disk_retry_ms
        self._retries.space_freed()

    def _update_posts_paused(self) -> None:
        pause_posts = self._size_bytes == SPENT_BYTES
        if pause_posts != self._posts_paused:
            self._posts_paused = pause_posts
            self._owner.pause_posts(pause_posts)
