"""Writes a restored directory from one recovery candidate: the live records in compacted segments, and two
snapshots."""

from __future__ import annotations

import contextlib
import os
import shutil
from collections.abc import Callable, Collection, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial

from raftchat import _log
from raftchat.backup.backup import OnProgress
from raftchat.backup.copies import Copy, RecoveryCandidate
from raftchat.backup.failed_entries import LeftOut, advance_without
from raftchat.backup.lost_rows import salvage_rows
from raftchat.backup.recount import recounted, replay
from raftchat.backup.restore_effects import ended_by_restore, kept_in_trash, paused_notice, paused_removals
from raftchat.backup.segment_repair import Gap
from raftchat.backup.spill import advance_spilling, settle, spill
from raftchat.backup.table_repair import LostKeys
from raftchat.chat.apply import apply_runs
from raftchat.chat.errors import NewerState
from raftchat.chat.events import Restored, Restoring
from raftchat.chat.messages.keys import META_SIZE_BYTES, Keys
from raftchat.chat.migrations import rules
from raftchat.chat.snapshot_references import references_of
from raftchat.chat.state import ChatState
from raftchat.common.units import format_size
from raftchat.config import Config
from raftchat.datadir import hard_state, id_gap, identity, segment_files, snapshot, table_files
from raftchat.datadir.errors import DISK_FULL, StorageError
from raftchat.datadir.files import Buffer, free_bytes, make_directory_durably, sync_directory, write_durably
from raftchat.maintenance.compaction import SPAN_MAX_ENTRIES
from raftchat.raft import Membership

_SLICE_BYTES = 1 << 20
"""How much of the log is searched for keys at once."""


class CandidateRejected(Exception):
    """This recovery candidate is unusable; another one may work."""


@dataclass(frozen=True, slots=True)
class NewCluster:
    """The cluster that the restored directory will belong to."""

    member_id: int
    urls: Sequence[str]
    """Peer URLs in order of id."""
    choose_epoch: Callable[[int], int]
    """Old epoch → a greater one."""
    new_segment_id: Callable[[], int]
    segment_size_bytes: int | None = None
    """The size of the new active segment. None: as in the copy."""
    retention: bool = True
    """Whether the policies of the copy are in force."""
    is_import: bool = False
    ids_above: int = 0
    """An ID that was given after the copy was made. All members need the same, because it decides the gap."""
    used_id: int = 0
    """Such an ID that only this server knows. The restore is refused unless the gap passes it too."""


def _keys_of(reader: _log.LogReader, first_index: int, last_index: int) -> list[memoryview]:
    """The idempotency keys of a range of entries, encoded for a snapshot."""
    keys = Keys(Config())
    while first_index <= last_index:
        entries = reader.entries(first_index, last_index, _SLICE_BYTES)
        for entry in entries:
            if len(entry.meta) >= META_SIZE_BYTES:
                keys.add(entry.index, entry.time_ms, entry.meta[:META_SIZE_BYTES])
        first_index = entries[-1].index + 1
    return keys.encode(last_index)


def segment_size_of(log_directory: str) -> int:
    """Return the size of the largest uncompacted segment, or the default. A full disk may leave a short one."""
    sizes_bytes = []
    for path in segment_files.paths(log_directory):
        with contextlib.suppress(_log.LogError, OSError):
            file = segment_files.read_header(path)
            if not file.revision:
                sizes_bytes.append(file.size_bytes)
    return max(sizes_bytes, default=Config().segment_size_bytes)


class DirectoryWriter:
    """One attempt to write the restored directory."""

    def __init__(
        self,
        data_dir: str,
        copy: Copy,
        candidate: RecoveryCandidate,
        cluster: NewCluster,
        new: identity.Identity,
        on_progress: OnProgress,
        *,
        gaps: Sequence[Gap] | None = None,
        lost_keys: Sequence[LostKeys] = (),
        without: Collection[int] = (),
        applied: ChatState | None = None,
    ) -> None:
        """`gaps`: the known gaps of a salvaged log. None: the log must hold every message of the state.
        `lost_keys`: those of a salvaged table. `without`: the indexes of entries to leave out.
        `applied`: the state after the last entry, to save replaying the log. The writer modifies this object."""
        self._applied = applied
        self._data_dir = data_dir
        self._log_directory = os.path.join(data_dir, "log")
        self._snapshots_directory = os.path.join(data_dir, "snapshots")
        self._copy = copy
        self._candidate = candidate
        self._cluster = cluster
        self.identity = new
        """Final after `make`, because the cluster id depends on the gap and the state."""
        self.skipped_ids = 0
        self._on_progress = on_progress
        self._gaps = gaps
        self._lost_keys = lost_keys
        self._without = without
        self.without: list[LeftOut] = []
        """Those of them that came after the snapshot, and so were left out."""
        self.lost_rows: list[str] = []
        """What was lost with these keys, for the user."""
        self.ended: list[str] = []
        """What the restore ended, turned off or found in the trash, for the user."""
        self.missing = 0
        """The number of the state's messages that the log lacks."""
        self._segment_size_bytes = cluster.segment_size_bytes or segment_size_of(copy.log_directory)
        self._keys: list[Buffer] = []
        """Idempotency keys, so that a post from before the backup is not duplicated by a retry."""

    def make(self) -> ChatState:
        """Write everything but the identity. Raises as `restore` does, and CandidateRejected."""
        self._clear()
        free = free_bytes(self._data_dir)
        try:
            return self._make()
        except OSError as error:
            if error.errno not in DISK_FULL:
                raise
            self._clear()
            raise StorageError(
                f"{self._data_dir}: not enough disk space: up to {format_size(self._needed_bytes())} are needed, "
                f"{format_size(self._segment_size_bytes)} of them for new messages, and {format_size(free)} were free"
            ) from error

    def _clear(self) -> None:
        """Remove the files of this or an earlier attempt."""
        for directory in (self._log_directory, self._snapshots_directory):
            shutil.rmtree(directory, ignore_errors=True)

    def _make(self) -> ChatState:
        candidate = self._candidate
        for directory in (self._log_directory, self._snapshots_directory):
            make_directory_durably(directory)
        state = self._state()
        if self._gaps is not None:
            counted = state.rooms.message_count
            state = recounted(state, [*candidate.base, *candidate.tail])
            self.missing = counted - state.rooms.message_count
        if paused_removals(state) and not self._cluster.is_import:
            # Up to version 0.6.0 a restore pauses nothing, so a member that it has restored has another state.
            self.identity = identity.differing(self.identity, "paused")
        if candidate.last_index:
            self._choose_gap(state)
            settle(state, self._snapshots_directory)
            self._write_log(state)
        hard = hard_state.initial(candidate.last_term, state.applied_index)
        write_durably(os.path.join(self._data_dir, hard_state.FILE_NAME), hard)
        return state

    def _choose_gap(self, state: ChatState) -> None:
        cluster, last_index = self._cluster, self._candidate.last_index
        # Skip no IDs in an older backup: another server may restore it with that version, and the logs must match.
        if not rules.SAFEGUARDS_AFTER_LOSS.holds(state) or cluster.is_import:
            return
        self.skipped_ids = id_gap.gap_after(last_index, cluster.ids_above)
        if id_gap.gap_after(last_index, cluster.used_id) > self.skipped_ids:
            raise StorageError(
                f"this server has seen ID {cluster.used_id}, which this restore would give again. If it is restored "
                "already, just start it. Otherwise restore here without --epoch, and run the command that this prints "
                "on all other servers"
            )
        if self.skipped_ids > id_gap.SKIPPED_IDS:
            self.identity = identity.differing(self.identity, f"gap {self.skipped_ids}")

    def _needed_bytes(self) -> int:
        """An upper bound of the disk space needed."""
        segments = [*self._candidate.base, *self._candidate.tail]
        snapshots = 2 * os.stat(self._candidate.snapshot_path).st_size if self._candidate.snapshot_path else 0
        if self._candidate.snapshot is not None:
            snapshots += sum(table.size_bytes for table in self._candidate.snapshot.tables)
        # Unused space in the copy's segments is not written again.
        log = sum(min(segment.size_bytes, os.stat(segment.path).st_blocks * 512) for segment in segments)
        return log + snapshots + segment_files.SMALL_BYTES + self._segment_size_bytes

    def _state(self) -> ChatState:
        """The state after the last entry."""
        candidate = self._candidate
        state = self._applied or ChatState()
        try:
            if candidate.snapshot is not None:
                loaded = snapshot.load(candidate.snapshot_path)
                runs = table_files.open_all(os.path.dirname(candidate.snapshot_path), loaded.tables)
                state = ChatState.decode(loaded.state, runs)
                if state.applied_index != loaded.index:
                    raise ValueError(f"it says entry {state.applied_index} and not {loaded.index}")
                self._keys += loaded.keys
                if self._lost_keys:
                    self._mend(state)
            if candidate.tail:
                with candidate.tail_reader(self._copy.log_directory) as reader:
                    first_index = candidate.snapshot_index + 1
                    if self._gaps is None:
                        advance_to = partial(advance_spilling, state, reader, directory=self._snapshots_directory)
                    else:
                        gaps = [gap for gap in self._gaps if gap.last_index >= first_index]
                        advance_to = partial(replay, state, reader, gaps=gaps)
                    self.without = advance_without(state, reader, candidate.last_index, self._without, advance_to)
                    # The keys of what was left out stay, or a client's retry would stop the new cluster too.
                    self._keys += _keys_of(reader, first_index, candidate.last_index)
        except NewerState as error:
            raise StorageError(f"{self._copy.directory}: {error}; restore with that version of raft-chat") from error
        except ValueError as error:
            raise CandidateRejected(f"a snapshot cannot be read: {error}") from error
        self.ended = list(ended_by_restore(state))
        if not self._cluster.is_import:
            state.tell(Restoring(self._copy.identity.epoch))
        state.tell(Restored(keeps_retention=self._cluster.retention, is_import=self._cluster.is_import))
        self.ended += [*paused_notice(state), *kept_in_trash(state)]
        return state

    def _mend(self, state: ChatState) -> None:
        segments = [*self._candidate.base, *self._candidate.tail]
        has_gaps = any(gap.first_index <= state.applied_index for gap in self._gaps or ())
        with closing(_log.LogReader(self._copy.log_directory)) as reader:
            for segment in segments:
                reader.add_segment(segment.sequence, segment.base_index, segment.revision)
            to_file = partial(spill, state, self._snapshots_directory)
            self.lost_rows = salvage_rows(state, self._lost_keys, reader, segments, has_gaps=has_gaps, spill=to_file)

    def _write_log(self, state: ChatState) -> None:
        candidate = self._candidate
        groups = self._groups([*candidate.base, *candidate.tail])
        total = sum(segment.size_bytes for group in groups for segment in group)
        done = records = 0
        kept = references_of(state)
        made: list[_log.Segment] = []
        for group in groups:
            begun = done

            def on_progress(part: int, _: int, begun: int = begun) -> None:
                self._on_progress(begun + part, total)

            edits = kept.texts_between(group[0].base_index, group[-1].last_index)
            compacted = _log.compact(
                self._log_directory,
                group,
                kept.floors,
                new_segment_id=self._cluster.new_segment_id,
                blanked=kept.changes.ids_between(group[0].base_index, group[-1].last_index),
                edits=edits,
                on_progress=on_progress,
            )
            done += sum(segment.size_bytes for segment in group)
            records += compacted.records - len(edits)
            made.append(self._rename(compacted))
        if records != state.rooms.message_count:
            raise CandidateRejected(
                f"the state counts {state.rooms.message_count} messages, but the segments hold {records}"
            )
        if self.skipped_ids:
            made += [self._write_gap_after(last) for last in made[-1:]]
            apply_runs(state, candidate.last_index + self.skipped_ids, [])
        for segment in made:
            _log.write_index(segment)
        self._write_snapshot(made, state)
        made.append(self._append_noop(state.applied_index))
        apply_runs(state, state.applied_index + 1, [])
        self._write_snapshot(made, state)
        self._on_progress(total, total)

    def _write_gap_after(self, last: _log.Segment) -> _log.Segment:
        header = segment_files.read_header(last.path)
        successor = replace(
            header,
            sequence=header.sequence + 1,
            prev_sequence=header.sequence,
            base_index=header.last_index + 1,
            prev_term=header.last_term,
            prev_time_ms=header.last_time_ms,
        )
        gap = id_gap.write_segment(successor, self.skipped_ids)
        return _log.Segment(
            gap.sequence, gap.base_index, gap.segment_id, gap.path, gap.revision, gap.last_index, gap.size_bytes
        )

    def _write_snapshot(self, segments: Sequence[_log.Segment], state: ChatState) -> None:
        snapshot.write(
            self._snapshots_directory,
            snapshot.Snapshot(
                index=state.applied_index,
                term=self._candidate.last_term,
                time_ms=self._candidate.last_time_ms,
                cluster_id=self.identity.cluster_id,
                epoch=self.identity.epoch,
                membership=Membership(self.identity.members).encode(),
                segments=tuple(
                    snapshot.SegmentName(s.sequence, s.base_index, s.revision, s.last_index, s.segment_id, s.size_bytes)
                    for s in segments
                ),
                state=state.encode(whole=False),
                keys=self._keys,
                tables=table_files.names_of(state.table.runs),
            ),
        )

    def _append_noop(self, last_index: int) -> _log.Segment:
        """Add a sealed segment with one no-op entry, and an empty active segment. Returns the sealed one."""
        candidate = self._candidate
        with closing(self._open_log(segment_files.SMALL_BYTES)) as log:
            if log.last_index < last_index:  # No live message, so no segment: keep the numbering.
                log.reset(last_index, candidate.last_term, candidate.last_time_ms)
            log.append(_log.pack(_log.KIND_NOOP, b"", b""), candidate.last_term, candidate.last_time_ms)
            point = log.begin_sync()
            point.wait()
            log.end_sync(point)
        with closing(self._open_log(self._segment_size_bytes)) as log:
            log.roll()
            sealed = log.segments()[-2]
        _log.write_index(sealed)
        sync_directory(self._log_directory)
        return sealed

    def _open_log(self, segment_size_bytes: int) -> _log.Log:
        return _log.Log(
            self._log_directory, new_segment_id=self._cluster.new_segment_id, segment_size_bytes=segment_size_bytes
        )

    def _groups(self, segments: Sequence[_log.Segment]) -> list[list[_log.Segment]]:
        """Group small neighbours into one file each. A group's span is limited, as postings have 32-bit indexes."""
        groups: list[list[_log.Segment]] = []
        size = 0
        for segment in segments:
            size += segment.size_bytes
            if (
                not groups
                or size > self._segment_size_bytes
                or segment.last_index - groups[-1][0].base_index >= SPAN_MAX_ENTRIES
            ):
                groups.append([])
                size = segment.size_bytes
            groups[-1].append(segment)
        return groups

    def _rename(self, compacted: _log.Compacted) -> _log.Segment:
        """Rename a compacted segment to its final name."""
        path = segment_files.path_of(self._log_directory, compacted.sequence, compacted.base_index, compacted.revision)
        os.rename(compacted.path, path)
        return _log.Segment(
            compacted.sequence,
            compacted.base_index,
            compacted.segment_id,
            path,
            compacted.revision,
            compacted.last_index,
            compacted.size_bytes,
        )
