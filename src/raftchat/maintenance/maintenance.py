"""The maintenance round: applies committed entries, writes snapshots and indexes, and deletes retired files.

Nothing relies on a file before it is durable, so a failed step is logged once and retried later. All I/O goes through
`interfaces.py`. `reclaim.py` frees disk space, and `retention.py` removes messages. See docs/dev/decisions.md.
"""

from __future__ import annotations

import logging
import math
from collections.abc import Callable, Sequence
from typing import Any

from raftchat.chat.apply import advance
from raftchat.chat.commands import KIND_MEMBERSHIP, KIND_POST
from raftchat.chat.principals import is_of_copy
from raftchat.chat.snapshot_references import SnapshotReferences, references_of
from raftchat.config import Config
from raftchat.datadir.segment_files import INDEX_MAX
from raftchat.datadir.snapshot import SegmentName, Snapshot
from raftchat.datadir.table_files import names_of
from raftchat.maintenance.ballast import Ballast
from raftchat.maintenance.feature_level import FeatureLevel
from raftchat.maintenance.interfaces import (
    Clock,
    Counters,
    Files,
    InitialState,
    LogOwner,
    LogView,
    Reader,
    Segment,
    StoredSnapshot,
)
from raftchat.maintenance.orphans import Orphans
from raftchat.maintenance.reclaim import Reclaim
from raftchat.maintenance.repairs import Repairs
from raftchat.maintenance.retention import Retention
from raftchat.maintenance.retry_tracker import RetryTracker
from raftchat.maintenance.sweep import Sweep, may_erase
from raftchat.maintenance.tables import Tables
from raftchat.maintenance.trusted_time import TrustedTime
from raftchat.maintenance.vacuum import Vacuuming

log = logging.getLogger(__name__)

_INDEX_CHECK_MS = 1000

SLICE_ENTRIES = 4096
PROGRESS_INTERVAL_MS = 5_000


class Maintenance:
    """`round()` may be called at any time, by one thread."""

    def __init__(
        self,
        config: Config,
        identity: tuple[str, int],
        start: InitialState,
        reader: Reader,
        files: Files,
        owner: LogOwner,
        clock: Clock,
        keys: Callable[[int], Sequence[memoryview]] = lambda last_index: (),
        setup_code: str = "",
    ) -> None:
        """`identity`: cluster id and epoch, for the snapshots. This object takes ownership of `reader`.
        `keys(last_index)`: the idempotency keys for a snapshot at that index.
        `setup_code`: random; the cluster adopts it if this node raises the feature level."""
        self.state = start.state
        self.counters = Counters(applied_index=start.state.applied_index, live_bytes=start.state.rooms.size_bytes)
        self._identity = identity
        self._reader = reader
        self._source = _RecordingSource(reader)
        self._files = files
        self._owner = owner
        self._clock = clock
        self._keys = keys
        self._grace_ms = config.delete_grace_ms
        self._membership = start.membership
        self._snapshots = start.snapshots
        self._retries = RetryTracker(config.store_retry_ms, clock.monotonic_ms, self.counters)
        self.repairs = Repairs()
        self._filled = self._obsolete = 0
        """The counts of `repairs` that were acted on."""
        sweep = Sweep(config, start, reader, files.faults, clock)
        self._reclaim = Reclaim(config, files, owner, clock, self._retries, self.counters, sweep, self.repairs)
        self._tables = Tables(config, files, clock, self._retries, self.counters)
        self.time = TrustedTime(config, clock, start.log_time_ms)
        self._corrected_index: int | None = None
        """`TimeCorrections.last_index` at the last round."""
        self._orphans = Orphans(config, self.time, owner, clock)
        self._vacuuming = Vacuuming(config, owner, clock)
        self._ballast = Ballast(config, files, owner, clock, self._retries)
        self._feature_level = FeatureLevel(config, owner, clock, setup_code)
        self._retention = Retention(config, self.time, reader, files, owner, clock, self.counters)
        self._pending: tuple[Snapshot, SnapshotReferences] | None = None
        """Taken, and not written yet."""
        self._pending_tables: list[str] = []
        """The paths of its table's files."""
        self._snapshot_bytes = 0
        """Size of state and keys in the last snapshot taken."""
        self._first_index = 0
        self._followed: Sequence[Segment] = ()
        """The last view's segments. The list is a new object whenever the layout changes."""
        self._all_indexed: Sequence[Segment] = ()
        """The last list in which every sealed segment was indexed or unreadable."""
        self._segments: set[tuple[int, int]] = set()
        self._indexed: set[tuple[int, int]] = set()
        self._distrusted: set[int] = set()
        """Sequences of the segments whose index was reported corrupt."""
        self._unreadable: set[tuple[int, int]] = set()
        """(sequence, revision) of the segments with a corrupt record. They are left untouched until a repair."""
        now_ms = clock.monotonic_ms()
        self._surplus: dict[str, float] = dict.fromkeys(start.surplus, now_ms + self._grace_ms)
        """Obsolete snapshots: path → when to delete it."""
        self._prepared_sequence = 0
        """The last active segment whose successor was preallocated."""
        self._retired: dict[str, float] = {}
        self._again_ms = math.inf
        """When the next round is due on a full disk, where each step enables the next."""
        self._was_scarce = False
        self._checks_expire_ms = 0.0
        self._full_retry_ms = config.full_disk_retry_ms
        self._unlink_ms = -math.inf
        """Earliest time of the next unlink."""
        self._unlink_rate_max_bytes_per_s = config.unlink_rate_max_bytes_per_s
        self._interval_ms = config.store_interval_ms
        if self._snapshots:
            self.counters.snapshot_index = self._snapshots[-1].index

    def distrust(self, sequence: int) -> None:
        """Have a segment's index rebuilt, even if it looks intact from here. May be called in any thread."""
        self._distrusted.add(sequence)

    def round(self) -> None:
        """Errors from reading or applying a committed entry propagate. Maintenance cannot continue after one."""
        began_ms = self._clock.monotonic_ms()
        obsolete = self.repairs.obsolete  # Before the view, which must show the replacement.
        view = self._owner.view()
        # First, so that a new segment does not take what is left of ballast released to start on a full disk.
        reclaimable_bytes = max(self._reclaim.reclaimable_bytes, self._tables.reclaimable_bytes)
        self._ballast.round(view, reclaimable_bytes=reclaimable_bytes, snapshot_bytes=self._snapshot_bytes)
        self._prepare(view)
        self._follow(view.segments)
        if self._filled != self.repairs.filled:
            self._filled, self._all_indexed = self.repairs.filled, ()
            self._unreadable.clear()
        # Index before applying, so that the reader need not track each post in memory.
        self._index(view)
        self._apply(view)
        self._write_snapshot()
        full = view.full or self._retries.waits_for_space
        self._again_ms = began_ms + self._full_retry_ms if view.full else math.inf
        scarce = full or self._ballast.is_filling
        if scarce and not self._was_scarce:
            log.warning("The disk is full, or nearly: obsolete files are deleted without waiting for --delete-grace")
        if obsolete != self._obsolete:
            log.warning("Obsolete files are deleted at once, as one is damaged: repeat any copy that is under way")
        if scarce or obsolete != self._obsolete:
            self._end_grace(view)
        self._was_scarce, self._obsolete = scarce, obsolete
        self._remove(view)
        self._drop_incoming(INDEX_MAX if full else view.commit_index)
        self._feature_level.round(view, self.state)
        self.counters.level = self.state.level
        self._follow_time_correction()
        self._expire_checks()
        crowded = not scarce and self._tables.is_crowded(self.state)
        self._retention.round(view, self.state, crowded=crowded and not self.state.dead)
        self._vacuuming.round(view, self.state, crowded=crowded, full=view.full)
        with self._retries.reading_table("orphans"):
            self._orphans.round(view, self.state)
        self._tables.round(self.state.table, scarce=scarce)
        self._reclaim.applied(0, self._tables.take_freed_bytes(), self._tables.take_request())
        scarce |= self._ballast.lacks_space
        self._reclaim.round(
            view,
            self.state,
            self._usable_snapshots(),
            self._unreadable,
            self._indexed,
            full=full,
            scarce=scarce or view.lacking,
            overdue=self._tables.is_overdue(self.state),
        )
        self._retries.forget(began_ms)
        self.counters.stuck = self._retries.stuck or self._vacuuming.stuck
        self.counters.vacuum_backlog = len(self.state.dead)

    def _follow_time_correction(self) -> None:
        before, self._corrected_index = self._corrected_index, self.state.time_corrections.last_index
        if before not in (None, self._corrected_index):
            self.time.restart(self.state.applied_time_ms)

    @property
    def pause_ms(self) -> float:
        """The least time until the next round. The vacuum makes one small step in each, so it gets more of them."""
        if not self.state.applied_index:
            return 0  # A new cluster serves only once a round has raised its feature level.
        return self._interval_ms / (4 if self._vacuuming.has_proposed else 1)

    @property
    def due_ms(self) -> float:
        """When the next round is due even without a commit; inf: never."""
        dues = [
            self._feature_level.due_ms,
            self._retention.due_ms,
            self._vacuuming.due_ms,
            self._orphans.due_ms,
            self._reclaim.due_ms,
            self._tables.due_ms,
            self._retries.due_ms,
            self._ballast.due_ms,
            self._again_ms,
        ]
        if self._retries.may_try("unlink"):
            dues += self._surplus.values()
            if self._retired:
                dues.append(max(min(self._retired.values()), self._unlink_ms))
        return min(dues)

    # Segments

    def _prepare(self, view: LogView) -> None:
        """Preallocate the next segment, so that the event loop need not create it."""
        active = view.segments[-1]
        if (
            active.sequence != self._prepared_sequence
            and view.active_used_bytes * 2 > active.size_bytes
            and self._retries.may_try("prepare")
        ):
            with self._retries.attempt("prepare"):
                self._owner.prepare()
                self._prepared_sequence = active.sequence

    def _follow(self, segments: Sequence[Segment]) -> None:
        if segments is self._followed:
            return
        names = {(segment.sequence, segment.revision) for segment in segments}
        if names == self._segments:
            self._followed = segments
            return
        gone: list[object] = []
        for segment in segments:
            if (segment.sequence, segment.revision) not in self._segments:
                gone += self._reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        if segments[0].base_index > self._first_index:
            self._first_index = segments[0].base_index
            gone += self._reader.drop_prefix(self._first_index)
        self._followed, self._segments = segments, names
        self._indexed &= names
        self._unreadable &= names
        while gone:
            # Unmap one at a time: unmapping blocks memory allocation in all threads, including the event loop.
            gone.pop()
            self._clock.pause()

    # State and snapshots

    def _apply(self, view: LogView) -> None:
        """Apply up to the commit index. If a snapshot is due, take it at the end of the newest sealed segment."""
        seals = [segment for segment in view.segments[:-1] if segment.last_index <= view.commit_index]
        newest = self._snapshots[-1].index if self._snapshots else 0
        if seals and max(newest, self.state.applied_index - 1) < seals[-1].last_index and self._is_due(seals, newest):
            self._advance(seals[-1].last_index)
            self._take(seals)
        self._advance(view.commit_index)

    def _is_due(self, seals: Sequence[Segment], newest: int) -> bool:
        """A snapshot larger than the log's growth since the last one waits: it would cost more I/O than the log."""
        grown_bytes = sum(self._files.used_bytes(segment) for segment in seals if segment.last_index > newest)
        return grown_bytes >= self._snapshot_bytes or self._reclaim.wants_snapshot

    def _advance(self, last_index: int) -> None:
        state = self.state
        while state.applied_index < last_index:
            stop = min(last_index, state.applied_index + SLICE_ENTRIES)
            first_index, before = state.applied_index + 1, state.rooms.size_bytes
            had_dead_rows, removed_texts = bool(state.dead), state.files.texts.removals
            self._source.begin()
            advance(state, self._source, state.applied_index + 1, stop)
            if self._source.memberships:
                (entry,) = self._reader.entries(self._source.memberships[-1], self._source.memberships[-1])
                self._membership = entry.value
            changed = state.changes.count_between(first_index, stop)
            removed_bytes = before + self._source.post_bytes - state.rooms.size_bytes + changed
            if removed_bytes or had_dead_rows:
                self._tables.note_removal()
            # `MaxFileBytes` removes the text of a file by a post or a policy, which otherwise erase nothing.
            erasing = self._source.erasing + state.files.texts.removals - removed_texts
            self._reclaim.applied(self._source.post_bytes, removed_bytes, erasing)
            self.counters.applied_index, self.counters.live_bytes = state.applied_index, state.rooms.size_bytes
            self._clock.pause()

    def _take(self, seals: Sequence[Segment]) -> None:
        state, index = self.state, seals[-1].last_index
        assert state.applied_index == index
        pending = self._pending[0].index if self._pending else 0
        if pending == index:
            return
        (entry,) = self._reader.entries(index, index)
        segments = tuple(
            SegmentName(s.sequence, s.base_index, s.revision, s.last_index, s.segment_id, s.size_bytes) for s in seals
        )
        cluster_id, epoch = self._identity
        self._tables.flush(state)
        snapshot = Snapshot(
            index,
            entry.term,
            entry.time_ms,
            cluster_id,
            epoch,
            self._membership,
            segments,
            state.encode(whole=False),
            self._keys(index),
            names_of(state.table.runs),
        )
        self._pending_tables = [run.path for run in state.table.runs]
        self._pending = snapshot, references_of(state)
        self._snapshot_bytes = len(snapshot.state) + sum(map(len, snapshot.keys))
        self._reclaim.taken(self._snapshot_bytes)

    def _write_snapshot(self) -> None:
        if self._pending is None or not self._retries.may_try("snapshot"):
            return
        snapshot, references = self._pending
        with self._retries.attempt("snapshot"):
            path = self._files.write_snapshot(snapshot)
            self._pending, self._pending_tables = None, []
            self._reclaim.written()
            taken = StoredSnapshot(
                snapshot.index, snapshot.term, snapshot.time_ms, snapshot.membership, path, references
            )
            self._snapshots.append(taken)
            self._owner.snapshot_taken(taken)
            self.counters.snapshots += 1
            self.counters.snapshot_index = snapshot.index
            log.info(
                "Snapshot",
                extra={
                    "index": snapshot.index,
                    "path": path,
                    "rooms": len(references.floors),
                    "messages": self.state.rooms.message_count,
                },
            )

    def _expire_checks(self) -> None:
        """Retention removes messages by what the indexes say. Rounds can follow each other at once."""
        if (now_ms := self._clock.monotonic_ms()) >= self._checks_expire_ms:
            self._checks_expire_ms = now_ms + _INDEX_CHECK_MS
            self._reader.expire_checks()

    def _usable_snapshots(self) -> list[StoredSnapshot]:
        """The two newest snapshots, ascending, with their references loaded. Schedules older ones for deletion."""
        while len(self._snapshots) > 2:
            self._surplus[self._snapshots.pop(0).path] = self._clock.monotonic_ms() + self._grace_ms
        for taken in list(self._snapshots):
            if taken.kept is None:
                try:
                    taken.kept = self._files.kept(taken.path)
                except Exception as error:
                    # It was only the fallback for an unreadable newest snapshot.
                    log.warning(
                        "A snapshot cannot be read and is no longer used: %s", error, extra={"path": taken.path}
                    )
                    self._snapshots.remove(taken)
        return self._snapshots

    # Indexes

    def _index(self, view: LogView) -> None:
        missing, waiting = [], False
        self._distrusted.update(self._reader.bad_indexes())
        if view.segments is self._all_indexed and not self._distrusted:
            return
        for segment in view.segments[:-1]:
            name = (segment.sequence, segment.revision)
            corrupt = segment.sequence in self._distrusted
            if corrupt and name in self._indexed:
                log.warning("The index of a segment is corrupt: rebuilding it", extra={"path": segment.path})
                self._indexed.discard(name)
            if name in self._indexed or name in self._unreadable:
                continue
            waiting = True
            if segment.last_index <= view.commit_index:
                if not corrupt and self._files.has_index(segment) and self._reader.use_index(segment.sequence):
                    self._indexed.add(name)
                    self._owner.indexed(segment.sequence)
                else:
                    missing.append(segment)
        if not waiting:
            self._all_indexed = view.segments
        if not missing or not self._retries.may_try("index"):
            return
        logged_ms = self._clock.monotonic_ms()
        # Newest first: they are read most.
        for done, segment in enumerate(reversed(missing)):
            if (now_ms := self._clock.monotonic_ms()) - logged_ms >= PROGRESS_INTERVAL_MS:
                logged_ms = now_ms
                log.info("Making indexes of sealed segments", extra={"done": done, "of": len(missing)})
            if not self._write_index(segment):
                return
            self._clock.pause()

    def _write_index(self, segment: Any) -> bool:
        """Returns False if the remaining indexes must wait too."""
        name = (segment.sequence, segment.revision)
        with self._retries.attempt("index", self._unreadable, [segment]) as tried:
            self._files.write_index(segment)
            self._distrusted.discard(segment.sequence)
            self.counters.indexes += 1
            if self._reader.use_index(segment.sequence):
                self._indexed.add(name)
                self._owner.indexed(segment.sequence)
            else:
                self._unreadable.add(name)
                log.error("The newly written index of a segment cannot be used", extra={"path": segment.path})
        return tried.done or name in self._unreadable

    # Deleting obsolete files

    def _end_grace(self, view: LogView) -> None:
        """End the grace that protects running backups: repeating one beats refusing posts, or copying damage."""
        now_ms = self._clock.monotonic_ms()
        self._retired = {segment.path: min(now_ms, self._retired.get(segment.path, now_ms)) for segment in view.retired}
        self._surplus = {path: min(now_ms, due_ms) for path, due_ms in self._surplus.items()}

    def _remove(self, view: LogView) -> None:
        if not (view.retired or self._retired or self._surplus):
            return
        now_ms = self._clock.monotonic_ms()
        in_order = sorted(view.retired, key=lambda segment: (segment.sequence, segment.revision))
        retired = {segment.path: segment for segment in in_order}
        self._retired = {path: self._retired.get(path, now_ms + self._grace_ms) for path in retired}
        due = [segment for path, segment in retired.items() if self._retired[path] <= now_ms]
        if due and self._retries.may_try("unlink"):
            with self._retries.attempt("unlink"):
                self._unlink(due, now_ms)
        self.counters.retired_bytes = sum(retired[path].size_bytes for path in self._retired)
        if any(due_ms <= now_ms for due_ms in self._surplus.values()) and self._retries.may_try("unlink"):
            surplus = {path: due_ms for path, due_ms in self._surplus.items() if due_ms > now_ms}
            with self._retries.attempt("unlink"):
                tables = *(run.path for run in self.state.table.runs), *self._pending_tables, *self._tables.temporary
                self._files.prune_snapshots({*surplus, *(taken.path for taken in self._snapshots), *tables})
                self._surplus = surplus

    def _drop_incoming(self, up_to_index: int) -> None:
        """Delete an abandoned snapshot download: the leader has gone, or replication overtook it."""
        if self._retries.may_try("unlink"):
            with self._retries.attempt("unlink"):
                if self._files.drop_incoming(up_to_index):
                    log.info("Removed an abandoned snapshot download")

    def _unlink(self, due: Sequence[Segment], now_ms: float) -> None:
        """Delete as many as the rate limit allows. The rest follow in later rounds."""
        for segment in due:
            if now_ms < self._unlink_ms:
                return
            try:
                self._owner.unlink([segment])
            except ValueError:
                # An older segment that was retired later must go first, or the remaining files would look live.
                self._retired[segment.path] = max(self._retired.values())
                continue
            del self._retired[segment.path]
            self._retries.space_freed()
            took_ms = segment.size_bytes * 1000 / self._unlink_rate_max_bytes_per_s
            self._unlink_ms = max(self._unlink_ms, now_ms - self._interval_ms) + took_ms


class _RecordingSource:
    """Wraps the reader to record what the state does not keep: memberships, bytes posted, and erasing commands."""

    def __init__(self, reader: Reader) -> None:
        self.entries = reader.entries
        self._reader = reader
        self.begin()

    def begin(self) -> None:
        self.memberships: list[int] = []
        self.post_bytes = 0
        self.erasing = 0
        self._noted = False

    def scan(self, first_index: int, last_index: int) -> Any:
        runs = self._reader.scan(first_index, last_index)
        if not self._noted:
            # The first scan covers the whole range. A range with commands is then scanned again in parts.
            self._noted = True
            self.post_bytes = sum(run.bytes for run in runs if run.kind == KIND_POST)
            self.erasing = sum(len(run.indexes) for run in runs if may_erase(run.kind))
            # A copy deletes its original.
            self.erasing += sum(is_of_copy(each) for run in runs for each in run.principals)
            self.memberships = sorted(index for run in runs if run.kind == KIND_MEMBERSHIP for index in run.indexes)
        return runs
