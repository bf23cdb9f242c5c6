"""Reclaims the disk space of removed messages by dropping and rewriting sealed segments.

Both of the two newest snapshots must stay usable. So a record may go only if the older snapshot covers it and does not
refer to it. The same holds for the old text of changed messages. Later removals wait for two more seals. An idle node
would wait for ever, so segments are also sealed early.

`compaction.py` chooses the segments, `old_text.py` finds old text, and `recent_segments.py` protects recent entries.
`sweep.py` gives all else that was removed its deadline.
"""

from __future__ import annotations

import logging
from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf

from raftchat._log import CorruptLog
from raftchat.chat.commands import KIND_TRIM, Command
from raftchat.chat.snapshot_references import SnapshotReferences
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir.segment_files import INDEX_MAX
from raftchat.maintenance import compaction
from raftchat.maintenance.compaction import Drop, Rewrite, Sealed
from raftchat.maintenance.interfaces import (
    Clock,
    Counters,
    Files,
    LogOwner,
    LogView,
    Segment,
    StoredSnapshot,
    Unreadable,
)
from raftchat.maintenance.old_text import OldTextFinder
from raftchat.maintenance.recent_segments import RecentSegments
from raftchat.maintenance.repairs import Repairs
from raftchat.maintenance.retry_tracker import RetryTracker
from raftchat.maintenance.sweep import Sweep

log = logging.getLogger(__name__)

Name = tuple[int, int]

EMPTY_TRIM = Command(KIND_TRIM, b"", b"[]")
"""An entry without effect, which makes an empty segment sealable."""
SEAL_GAIN_DIVISOR = 4
"""Sealing early is worthwhile once the segment size divided by this can be reclaimed."""


@dataclass(slots=True)
class _Activity:
    posted_bytes: int = 0
    removed_bytes: int = 0
    erasing: int = 0
    """Commands that may have removed text which takes no space worth counting, such as a topic."""


class Reclaim:
    def __init__(
        self,
        config: Config,
        files: Files,
        owner: LogOwner,
        clock: Clock,
        retries: RetryTracker,
        counters: Counters,
        sweep: Sweep,
        repairs: Repairs,
    ) -> None:
        self._repairs = repairs
        self._repair_waits = False
        """A repair needs newer snapshots."""
        self._config = config
        self._files = files
        self._owner = owner
        self._clock = clock
        self._retries = retries
        self._counters = counters
        self._counted: SnapshotReferences | None = None
        """The references from which `_live` was computed."""
        self._live: dict[Name, tuple[int, int]] = {}
        """Segment → (live bytes, bytes on disk)."""
        self._newest = _Activity()
        """Activity since the newest snapshot."""
        self._older = _Activity()
        """Activity between the two newest snapshots."""
        self._taken = _Activity()
        """The part of `_newest` that the pending snapshot covers."""
        self._compared = False
        """Whether the first two snapshots were checked for removals between them."""
        self._full = False
        """The disk is full, so reclaiming is never delayed."""
        self._scarce = False
        """Space is short here or on a member, so recent segments are not kept for catch-up."""
        self._lacking = False
        """A member waits for a snapshot that fits on its disk."""
        self._overdue = False
        self._sealed = False
        """A segment was sealed for a snapshot that is not written yet."""
        self._single = False
        """There is only one snapshot. If it became corrupt, the state before the log's first entry would be lost."""
        self._snapshot_bytes = 0
        """Size of the last snapshot taken."""
        self._old_text = OldTextFinder(files, clock.pause)
        self._recent = RecentSegments(config.delete_grace_ms, files, clock, retries)
        self._sweep = sweep
        self._recent_ms = inf
        """When the next recent segment may be compacted, or the next one is to be swept."""
        self._idle_inputs: tuple[Sequence[Segment], int, int, int, bool, bool] | None = None
        """The inputs of the last search that found no work. It is repeated when they change, or at `_recent_ms`."""
        self._compact_ms = inf
        """When there may next be something to compact."""
        self._rolled_ms = clock.monotonic_ms()
        self._snapshot_ms: float | None = None
        """When the newest snapshot was taken, or the log began. None: not looked up yet."""
        self._active_sequence = 0
        self.wants_snapshot = False
        """A segment is sealed, or about to be, for the sake of a snapshot."""

    # Events from `Maintenance`

    def applied(self, posted_bytes: int, removed_bytes: int, erasing: int) -> None:
        """Text that must be erased counts towards `removed_bytes`."""
        self._newest.posted_bytes += posted_bytes
        self._newest.removed_bytes += removed_bytes
        self._newest.erasing += erasing

    def taken(self, snapshot_bytes: int) -> None:
        """A snapshot of the applied state is pending. It replaces any earlier pending one."""
        self._snapshot_bytes = snapshot_bytes
        self._snapshot_ms = self._clock.monotonic_ms()
        self._taken = replace(self._newest)
        self.wants_snapshot = False

    def written(self) -> None:
        """The snapshot that was taken last is durable."""
        self._sealed = False
        self._older, self._newest = (
            self._taken,
            _Activity(
                self._newest.posted_bytes - self._taken.posted_bytes,
                self._newest.removed_bytes - self._taken.removed_bytes,
                self._newest.erasing - self._taken.erasing,
            ),
        )
        self._taken = _Activity()

    # One round

    def round(
        self,
        view: LogView,
        state: ChatState,
        snapshots: Sequence[StoredSnapshot],
        unreadable: set[Name],
        indexed: set[Name],
        *,
        full: bool = False,
        scarce: bool = False,
        overdue: bool = False,
    ) -> None:
        """`snapshots`: the two newest durable ones, ascending, with their references. `full`: the disk is full.
        `scarce`: this disk or a member's is full or nearly full. `overdue`: see `Tables.is_overdue`."""
        self._overdue = overdue
        self._full, self._scarce, self._lacking = full, scarce, view.lacking
        if view.segments[-1].sequence != self._active_sequence:
            self._active_sequence, self._rolled_ms = view.segments[-1].sequence, self._clock.monotonic_ms()
        self._compact_ms = self._recent_ms = inf
        self._single = len(snapshots) == 1
        self._repair_waits = (snapshots[-2].index if len(snapshots) >= 2 else 0) < self._repairs.snapshot_index
        if self._snapshot_ms is None and state.applied_index:
            self._snapshot_ms = self._clock.monotonic_ms() - self._age_ms(snapshots)
        if len(snapshots) >= 2 and self._retries.may_try("reclaim"):
            newest, older = snapshots[-1], snapshots[-2]
            assert newest.kept is not None
            assert older.kept is not None
            with self._retries.reading_table("reclaim"):
                if not self._compared:
                    self._compared = True
                    if any(newest.kept.floors.get(key) != floor for key, floor in older.kept.floors.items()) or (
                        newest.kept.changes.any_between(older.index + 1, newest.index)
                    ):
                        # The amount is unknown. An extra snapshot is better than a gigabyte that is never reclaimed.
                        self._older.removed_bytes += self._worth_bytes
                    elif older.kept.oldest_table not in (None, newest.kept.oldest_table) or (
                        older.kept.count_between(1, older.index) != newest.kept.count_between(1, older.index)
                    ):
                        self._older.erasing += 1
                    else:
                        between = [one for one in view.segments[:-1] if older.index < one.last_index <= newest.index]
                        self._older.erasing += self._sweep.may_erase_in([one for one in between if not one.revision])
                if self._replace_damaged(view, older.index, older.kept):
                    self._compact_ms = self._clock.monotonic_ms()  # The view is out of date.
                else:
                    self._compact(view, older.index, older.kept, unreadable, indexed)
        self._seal(view)

    def _age_ms(self, snapshots: Sequence[StoredSnapshot]) -> int:
        """The age of the newest snapshot, or of the log, at the start. So restarts do not put off the next seal."""
        try:
            time_ms = snapshots[-1].time_ms if snapshots else self._files.time_ms(1)
        except Unreadable:
            return 0
        return max(0, self._clock.wall_ms() - time_ms)

    def _replace_damaged(self, view: LogView, index: int, kept: SnapshotReferences) -> bool:
        """Carry out an order that the older snapshot allows. False: there is none. A failed one is given again."""
        rewrites = self._repairs.rewrites
        path = next((path for path, order in list(rewrites.items()) if order.snapshot_index <= index), None)
        if path is None:
            return False
        try:
            if any(segment.path == path for segment in view.segments):
                self._rewrite([rewrites[path].source], kept, set())
        finally:
            self._files.discard(rewrites.pop(path).source)
        return True

    def _compact(
        self,
        view: LogView,
        index: int,
        kept: SnapshotReferences,
        unreadable: set[Name],
        indexed: set[Name],
    ) -> None:
        if not self._retries.may_try("compaction"):
            return
        found = view.segments, index, len(indexed), len(unreadable), self._full, self._scarce
        before = self._idle_inputs
        if before is not None and before[0] is view.segments and before[1:] == found[1:]:
            self._recent_ms = self._waiting_ms
            if self._clock.monotonic_ms() < self._recent_ms:
                return
        self._idle_inputs = None
        covered = [segment for segment in view.segments[:-1] if segment.last_index <= index]
        segments = self._recent.compactable(covered, unreadable, scarce=self._scarce)
        self._count(segments, kept, indexed, unreadable)
        readable = [segment for segment in segments if (segment.sequence, segment.revision) in self._live]
        with self._retries.attempt("compaction", unreadable, readable):
            self._old_text.check(readable, kept.changes, index)
        unknown = None, 0
        sealed = [Sealed(one, *self._live.get((one.sequence, one.revision), unknown)) for one in segments]
        config = self._config
        plan = compaction.plan(sealed, config.segment_size_bytes, config.compaction_live_max_percent, full=self._full)
        if plan is None and not self._full:
            names = [(segment.sequence, segment.revision) for segment in segments]
            due = [
                at for at, one in enumerate(sealed) if one.live_bytes is not None and self._old_text.is_due(names[at])
            ]
            self._sweep.check(view.segments, {name: live_bytes for name, (live_bytes, _) in self._live.items()})
            first = due[0] if due else self._sweep.next(segments)
            plan = None if first is None else Rewrite(first, first + 1)
        self._recent_ms = self._waiting_ms if plan is None else self._recent.due_ms
        match plan:
            case None:
                if self._retries.may_try("compaction"):
                    self._idle_inputs = found
                return
            case Drop(number):
                self._drop(segments[:number])
            case Rewrite(start, stop):
                wait_ms = compaction.turn_wait_ms(
                    self._clock.wall_ms(), config.compaction_turn_ms, view.place, view.members
                )
                if wait_ms and not (self._full or self._lacking):
                    self._compact_ms = self._clock.monotonic_ms() + wait_ms
                    return
                self._rewrite(segments[start:stop], kept, unreadable)
        self._compact_ms = self._clock.monotonic_ms()

    @property
    def _waiting_ms(self) -> float:
        """When time alone brings new work. Nothing is swept on a full disk."""
        return min(self._recent.due_ms, inf if self._full else self._sweep.due_ms)

    def _count(
        self, segments: Sequence[Segment], kept: SnapshotReferences, indexed: set[Name], unreadable: set[Name]
    ) -> None:
        before, self._counted = self._counted, kept
        if before is not None and kept is not before:
            try:
                self._forget(segments, before, kept)
            except CorruptLog:
                self._live = {}  # The damage may be in a file that only the replaced snapshot had.
                raise
        known = {(segment.sequence, segment.revision) for segment in segments} & indexed - unreadable
        self._live = {name: live for name, live in self._live.items() if name in known}
        for segment in segments:
            name = (segment.sequence, segment.revision)
            if name in known and name not in self._live:
                with self._retries.attempt("compaction", unreadable, [segment]):
                    edits = kept.texts_between(segment.base_index, segment.last_index)
                    live_bytes = self._files.live_bytes(segment, kept.floors, edits)
                    self._live[name] = live_bytes, self._files.used_bytes(segment)
                self._clock.pause()

    def _forget(self, segments: Sequence[Segment], before: SnapshotReferences, kept: SnapshotReferences) -> None:
        """Invalidate the live sizes of segments that lost texts, or lie between a room's old and new floor. For a
        removed room, that range has no end. New rooms do not affect the segments already counted."""
        bases = [segment.base_index for segment in segments]
        begin, end = [0] * (len(segments) + 1), [0] * (len(segments) + 1)
        for key, floor in before.floors.items():
            new_floor = kept.floors.get(key, INDEX_MAX)
            if new_floor > floor:
                begin[max(0, bisect_right(bases, floor) - 1)] += 1
                end[bisect_left(bases, new_floor)] += 1
        open_ranges = 0
        for at, segment in enumerate(segments):
            open_ranges += begin[at] - end[at]
            bounds = segment.base_index, segment.last_index
            if open_ranges or kept.count_between(*bounds) != before.count_between(*bounds):
                self._live.pop((segment.sequence, segment.revision), None)

    def _drop(self, segments: Sequence[Segment]) -> None:
        with self._retries.attempt("compaction"):
            self._owner.drop_prefix(segments[-1].last_index + 1)
            size_bytes = sum(map(self._files.used_bytes, segments))
            self._counters.reclaimed_bytes += size_bytes
            log.info(
                "Dropped the oldest segments: they held no live messages",
                extra={"segments": len(segments), "last_index": segments[-1].last_index, "size_bytes": size_bytes},
            )

    def _rewrite(self, segments: Sequence[Segment], kept: SnapshotReferences, unreadable: set[Name]) -> None:
        first_index, last_index = segments[0].base_index, segments[-1].last_index
        blanked = kept.changes.ids_between(first_index, last_index)
        edits = kept.texts_between(first_index, last_index)
        began_ms = self._clock.monotonic_ms()
        with self._retries.attempt("compaction", unreadable, segments):
            compacted = self._files.compact(segments, kept.floors, blanked, edits)
            try:
                self._owner.install(compacted)
            except BaseException:
                self._files.discard(compacted)
                raise
            size_bytes = sum(map(self._files.used_bytes, segments))
            self._counters.compactions += 1
            self._counters.reclaimed_bytes += size_bytes - compacted.size_bytes
            log.info(
                "Compacted segments",
                extra={
                    "segments": len(segments),
                    "first_index": segments[0].base_index,
                    "last_index": segments[-1].last_index,
                    "size_bytes": size_bytes,
                    "new_size_bytes": compacted.size_bytes,
                    "took_ms": round(self._clock.monotonic_ms() - began_ms),
                },
            )

    # Sealing early

    def _seal(self, view: LogView) -> None:
        if self._clock.monotonic_ms() < self._seal_due_ms() or not self._retries.may_try("roll"):
            return
        self._rolled_ms = self._clock.monotonic_ms()
        waited, self.wants_snapshot = self.wants_snapshot, True
        with self._retries.attempt("roll"):
            if view.commit_index >= view.segments[-1].base_index:
                self._owner.roll()
                self._sealed = True
                if self._repair_waits:
                    self._compact_ms = self._rolled_ms  # The next round takes the snapshot.
            elif view.leads or self._full or waited:
                # An empty segment cannot be sealed. The entry also reaches the followers' segments. A follower that
                # sealed later than the leader may need another entry, and proposes it itself.
                self._owner.propose([EMPTY_TRIM])

    @property
    def _worth_bytes(self) -> int:
        """The gain that justifies sealing early, which costs two snapshots that stay for the grace period."""
        return max(2 * self._snapshot_bytes, self._config.segment_size_bytes // SEAL_GAIN_DIVISOR)

    def _seal_due_ms(self) -> float:
        """When to seal early. Soon if much was removed since the older snapshot, or if there is no older one, as
        after a transfer. Eventually if anything was removed."""
        removed = self._newest.removed_bytes + self._older.removed_bytes
        posted = self._newest.posted_bytes + self._older.posted_bytes
        urgent = self._full or self._repair_waits or (self._lacking and removed >= self._worth_bytes)
        if (self._single or self._overdue) and not urgent:
            return self._rolled_ms + self._config.roll_interval_ms
        if not removed and not self._repair_waits:
            # That frees no space, so it must not use up what a full disk has left.
            erases = (self._newest.erasing or self._older.erasing) and not self._full
            return self._erasing_due_ms() if erases else inf
        if urgent:
            # One seal at a time: each uses some of the little space left.
            return inf if self._sealed else self._rolled_ms + self._config.full_disk_retry_ms
        if removed >= max(self._worth_bytes, posted * self._config.compaction_live_max_percent // 100):
            return self._rolled_ms + self._config.roll_interval_ms
        return self._erasing_due_ms()

    def _erasing_due_ms(self) -> float:
        """One grace period after the last snapshot. Seals do not count: a large snapshot does not follow each."""
        earliest_ms = self._rolled_ms + self._config.roll_interval_ms
        # With `wants_snapshot`, the grace period has already been waited for. Only an entry to seal is missing.
        if self.wants_snapshot or self._snapshot_ms is None:
            return earliest_ms
        return max(earliest_ms, self._snapshot_ms + self._config.delete_grace_ms)

    @property
    def reclaimable_bytes(self) -> int:
        """Size of removed data that may still be on disk. 0: none; 1: work is pending, but its gain is unknown."""
        return max(self._newest.removed_bytes + self._older.removed_bytes, int(self._compact_ms < inf))

    @property
    def due_ms(self) -> float:
        """When the next round is due even without a commit; inf: never. `RetryTracker` schedules retries."""
        return min(self._compact_ms, self._recent_ms, self._seal_due_ms() if self._retries.may_try("roll") else inf)
