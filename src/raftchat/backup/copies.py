"""Finds the newest usable snapshot in any copy of a data directory, and the log after it.

The files may have been copied one by one, in any order, while the node ran. Each file is immutable once it has its
final name, or a torn copy of it can be distinguished from corruption (active segment, hard state). Replaced files
remain for `delete_grace_ms`. So a copy made within that time holds everything committed before it began. The rules:

- Use the newest snapshot whose segments are all present and whose table is intact, then the log up to its first gap.
- A segment may have another revision than the snapshot names. An older one holds more. A newer one holds enough, since
  compaction drops only records that the older of the two newest snapshots covers.
- The number of messages in the state must equal the number of records found. Otherwise the next snapshot is tried.
- The end of a segment that a snapshot records holds for that snapshot only. The log may continue in the same file.
- A result that lacks provably durable entries is refused. The proofs are an unreadable sealed segment, a later
  `synced`, and a corrupt header; in an original also the commit hint, a newer snapshot and a later segment.
- Birth times and inode numbers distinguish a copy from the original. Only in a copy may the log end before the commit
  hint, or a page be older than the next one. Unlike a corrupt page, an older page has zeros in place of records.

Does not interpret the chat state.
"""

from __future__ import annotations

import os
from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, replace

from raftchat._log import LogError, LogReader, Segment
from raftchat.datadir import hard_state, identity, incoming, lock, segment_files, snapshot, table_files
from raftchat.datadir.bad_sectors import UNREADABLE
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.identity import Identity
from raftchat.datadir.lock import advice_for_folder
from raftchat.datadir.segment_files import SegmentFile
from raftchat.datadir.segment_records import Fault, Records
from raftchat.datadir.snapshot import Snapshot
from raftchat.log.check import Place

CLEAN_END = "the log ends there"
"""A candidate's `ends_because` if no data follows its last entry."""
NO_CANDIDATE = "there is neither a snapshot with all its segments, nor the log from its first entry on"


@dataclass(frozen=True, slots=True)
class Loss:
    """Evidence of durable data that a candidate does not reach."""

    path: str
    """The file that shows it."""
    reason: str

    def __str__(self) -> str:
        return f"{self.path}: {self.reason}"


@dataclass(frozen=True, slots=True)
class RecoveryCandidate:
    """One way to read a copy: a snapshot, the segments that it references, and the segments after it."""

    snapshot: Snapshot | None
    """Without state and keys, which are large: they are in the file. None: from the first entry of the log."""
    base: list[Segment]
    """The segments that the snapshot covers, oldest first, each with its last valid index."""
    tail: list[Segment]
    """The following segments up to the first gap, with all records checked. The first may overlap the snapshot."""
    last_index: int
    """0: there are no entries."""
    last_term: int
    last_time_ms: int
    ends_because: str
    """Why the candidate ends at `last_index`, for the user."""
    lost: list[Loss]
    """Evidence that the directory held more entries."""
    snapshot_path: str = ""

    @property
    def snapshot_index(self) -> int:
        return self.snapshot.index if self.snapshot is not None else 0

    def tail_reader(self, log_directory: str) -> closing[LogReader]:
        reader = LogReader(log_directory)
        for segment in self.tail:
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        return closing(reader)

    def up_to(self, index: int, term: int, time_ms: int, because: str) -> RecoveryCandidate:
        """Without the entries after `index`, which must not be before the snapshot."""
        tail = [each._replace(last_index=min(each.last_index, index)) for each in self.tail if each.base_index <= index]
        return replace(self, tail=tail, last_index=index, last_term=term, last_time_ms=time_ms, ends_because=because)


@dataclass(slots=True)
class _End:
    """The position up to which a candidate's log has been read."""

    sequence: int
    place: Place
    file: SegmentFile | None = None
    """The last one that was read."""
    fault: Fault | None = None
    """The fault that stopped the reading, unless only zeros follow."""
    following: SegmentFile | None = None
    """The next segment, if it does not start at this position."""


class Copy:
    """A read-only inventory of the files of a copy."""

    def __init__(self, directory: str, own: Identity | None = None) -> None:
        """Raises StorageError if it is no copy of a node's directory, CorruptFile, OSError.

        `own`: the identity of a backup that is being made, and has none yet.
        """
        self.directory = directory
        self.is_copy = lock.is_copy(directory)
        # A received snapshot may await installation. A copy may lack any part of it, so there it is ignored.
        places = [name if self.is_copy else incoming.current_path(directory, name) for name in ("log", "snapshots")]
        self.log_directory, self._snapshots_directory = (os.path.join(directory, place) for place in places)
        found = own or identity.load(directory)
        if found is None:
            raise StorageError(
                f"{directory} has no identity file: it is not a copy of a node's data directory, or not a whole one"
                + advice_for_folder(directory)
            )
        self.identity: Identity = found
        self.faults: list[str] = []
        """Files that could not be used, and why."""
        self._bad_segments: list[tuple[int, Loss]] = []
        """With their sequence."""
        self._bad_snapshots: list[tuple[int, Loss]] = []
        """With their index."""
        self._hint = 0 if self.is_copy else self._commit_hint()
        self._snapshots = dict(self._loaded_snapshots())
        """By path, the newest first, without states and keys: there may be many of them."""
        self._files = list(self._segment_files())
        self._by_base: dict[int, list[SegmentFile]] = defaultdict(list)
        self._plain_by_prev: dict[int, list[SegmentFile]] = defaultdict(list)
        """Sequence → the plain segments that follow it, in order of creation."""
        self._next_base: dict[int, int] = {}
        """Sequence → the lowest base index of the segments that follow it."""
        for file in sorted(self._files, key=lambda file: file.sequence):
            self._by_base[file.base_index].append(file)
            self._next_base[file.prev_sequence] = min(
                file.base_index, self._next_base.get(file.prev_sequence, file.base_index)
            )
            if not file.revision:
                self._plain_by_prev[file.prev_sequence].append(file)
        self._sealed_at: dict[tuple[int, int, int], list[int]] = defaultdict(list)
        """A file's last index according to each snapshot, newest first. The file may hold more: a node that installed a
        snapshot may have appended to its last segment."""
        for state in self._snapshots.values():
            for name in state.segments:
                self._sealed_at[name.sequence, name.revision, name.segment_id].append(name.last_index)
        self._table_faults: dict[str, Loss | None] = {}
        """By the name of each file of the table that was checked."""
        any(map(self._has_table, self._snapshots))  # `faults` then explains why the first candidate is not newer.

    @property
    def has_damaged_table(self) -> bool:
        return any(self._table_faults.values())

    def _has_table(self, path: str) -> bool:
        """Whether every byte of the snapshot's table is intact. Each file is read once."""
        state = self._snapshots[path]
        for table in state.tables:
            if table.name not in self._table_faults:
                self._table_faults[table.name] = fault = table_fault(os.path.join(os.path.dirname(path), table.name))
                self.faults += [str(fault)] if fault else []
            if (fault := self._table_faults[table.name]) is not None:
                # A snapshot that is ahead of a copy's log was written during the copy, and proves no loss.
                if (state.index, fault) not in self._bad_snapshots and (not self.is_copy or self._cover(state)):
                    self._bad_snapshots.append((state.index, fault))
                return False
        return True

    def _commit_hint(self) -> int:
        try:
            return hard_state.commit_hint(self.directory)
        except (StorageError, OSError) as error:
            self.faults.append(str(error))
            return 0

    def _segment_files(self) -> Iterator[SegmentFile]:
        for path in segment_files.paths(self.log_directory):
            try:
                yield segment_files.read_header(path)
            except (LogError, OSError) as error:
                self.faults.append(str(error))
                if (sequence := segment_files.sequence_of(os.path.basename(path))) is not None:
                    self._bad_segments.append((sequence, Loss(path, str(error).removeprefix(f"{path}: "))))

    def _loaded_snapshots(self) -> Iterator[tuple[str, Snapshot]]:
        for path in snapshot.paths(self._snapshots_directory):
            try:
                yield path, replace(snapshot.load(path), state=b"", keys=())
            except (StorageError, OSError) as error:
                self.faults.append(str(error))
                reason = error.reason if isinstance(error, CorruptFile) else str(error).removeprefix(f"{path}: ")
                self._bad_snapshots.append((snapshot.index_of(path), Loss(path, reason)))

    def candidates(self) -> Iterator[RecoveryCandidate]:
        """Every way in which the copy can be read, the one that reaches furthest first. Raises OSError."""
        for path, state in self._snapshots.items():
            if self._has_table(path):
                yield replace(self._candidate(state, self._cover(state)), snapshot_path=path)
        begin = self._plain_by_prev.get(0, [])
        if (begin and begin[-1].base_index == 1) or not (self._files or self._snapshots or self.faults):
            yield self._candidate(None, [])

    def _cover(self, state: Snapshot) -> list[tuple[SegmentFile, int]]:
        """A gapless run of files that cover the snapshot, each with its last index.

        Prefers the files that the snapshot names, then older revisions, which hold more than is needed. Newer revisions
        hold enough if the snapshot is one of the two newest. The oldest files may have been dropped because they held
        no live messages; the caller checks that by counting.
        """
        named = {(name.sequence, name.revision, name.segment_id): name.last_index for name in state.segments}
        step: dict[int, tuple[SegmentFile, int]] = {}
        """Base index → the file to use there, for each base index from which files reach the snapshot's index."""

        def rank(file: SegmentFile) -> tuple[bool, int]:
            return (file.sequence, file.revision, file.segment_id) not in named, file.revision

        for base_index in sorted((base for base in self._by_base if base <= state.index), reverse=True):
            for file in sorted(self._by_base[base_index], key=rank):
                ends = (end for end in self._ends(file, named) if end == state.index or end + 1 in step)
                if (end := next((end for end in ends if end >= base_index), None)) is not None:
                    step[base_index] = file, end
                    break
        index = next((name.base_index for name in state.segments if name.base_index in step), state.index + 1)
        cover: list[tuple[SegmentFile, int]] = []
        while index <= state.index:
            cover.append(step[index])
            index = cover[-1][1] + 1
        return cover

    def _ends(self, file: SegmentFile, named: dict[tuple[int, int, int], int]) -> list[int]:
        """The possible last indexes of a segment, the likeliest first."""
        if file.revision:
            return [file.last_index]
        key = (file.sequence, file.revision, file.segment_id)
        own = [named[key]] if key in named else []
        following = [self._next_base[file.sequence] - 1] if file.sequence in self._next_base else []
        return [*own, *self._sealed_at.get(key, []), *following]

    def _following(self, sequence: int, index: int) -> SegmentFile | None:
        """The successor of segment `sequence`, which ends before `index`."""
        if not sequence and index > 1:
            candidates = [file for file in self._by_base.get(index, []) if not file.revision]
        else:
            candidates = self._plain_by_prev.get(sequence, [])
        # The newest successor is valid: it was created when the entries of the others were truncated.
        return candidates[-1] if candidates else None

    def _candidate(self, state: Snapshot | None, cover: list[tuple[SegmentFile, int]]) -> RecoveryCandidate:
        """Follow the log from a snapshot on, from segment to segment as they were written."""
        start = Place(0, 1, 0, 0, 0) if state is None else Place(0, state.index + 1, state.term, state.time_ms, 0)
        # An empty cover means that all of the snapshot's segments were dropped. Their successor is still the same.
        names = state.segments if state is not None else ()
        end = _End(cover[-1][0].sequence if cover else max((name.sequence for name in names), default=0), start)
        base = [_segment(*part) for part in cover]
        tail: list[Segment] = []
        following = self._following(end.sequence, start.index)
        if cover and not cover[-1][0].revision and (following is None or following.base_index > start.index):
            # The node may have appended to the last segment of an installed snapshot.
            self._read(cover[-1][0], end)
            if end.place.index > start.index:
                base.pop()
                tail.append(_segment(cover[-1][0], end.place.index - 1))
            else:
                end.place = start._replace(offset=end.place.offset)
        while (file := self._following(end.sequence, end.place.index)) is not None:
            if tail and file.base_index < end.place.index:
                tail[-1] = tail[-1]._replace(last_index=file.base_index - 1)
            elif file.base_index != end.place.index:
                end.following = file
                break
            self._read(file, end)
            tail.append(_segment(file, end.place.index - 1))
        tail = [segment for segment in tail if segment.last_index >= segment.base_index]
        last_index = end.place.index - 1
        lost = list(self._lost(end))
        return RecoveryCandidate(
            state, base, tail, last_index, end.place.term, end.place.time_ms, _end_reason(end), lost
        )

    @staticmethod
    def _read(file: SegmentFile, end: _End) -> None:
        with Records(file) as records:
            fault = records.walk()
            assert fault is not None, "no segment reaches the last index there can be"
            end.sequence, end.file, end.place = file.sequence, file, records.place
            end.fault = fault if records.used_bytes() else None

    def _lost(self, end: _End) -> Iterator[Loss]:
        """Evidence of lost entries. A copy may rightly lack entries that were written after copying began."""
        last_index = end.place.index - 1
        if end.fault is not None and end.file is not None and self._was_durable(end, end.file):
            yield Loss(end.file.path, f"byte {end.fault.offset}: entry {end.fault.index}: {end.fault.reason}")
        yield from (loss for sequence, loss in self._bad_segments if sequence > end.sequence)
        yield from (loss for index, loss in self._bad_snapshots if index > last_index)
        if self.is_copy:
            return
        for file in self._files:
            if file.sequence > end.sequence:
                yield Loss(file.path, f"goes on at entry {file.base_index}: what comes before it is missing")
        for path, state in self._snapshots.items():
            if state.index > last_index:
                yield Loss(path, f"is of entry {state.index}, but the log can be read up to entry {last_index} only")
        if self._hint > last_index:
            path = os.path.join(self.directory, hard_state.FILE_NAME)
            yield Loss(path, f"entry {self._hint} was committed here, but the log can be read up to {last_index} only")

    def _was_durable(self, end: _End, file: SegmentFile) -> bool:
        """Whether the unreadable record at `end` had been durable."""
        if end.fault is not None and end.fault.reason == UNREADABLE:
            return True  # A bad sector may hide the proof, so assume the worst.
        with Records(file) as records:
            records.place = end.place
            if self.is_copy and records.copied_too_early():
                return False
            sealed = end.following is not None and end.following.base_index > end.place.index
            if sealed or end.place.index <= self._hint:
                return True
            return any(synced >= end.place.index for _, synced in records.later())


def table_fault(path: str) -> Loss | None:
    """Why this file of a table cannot be used. Reads all of it."""
    try:
        table_files.verify(path)
    except LogError as error:
        return Loss(path, error.reason if error.offset is None else f"byte {error.offset}: {error.reason}")
    except FileNotFoundError:
        return Loss(path, table_files.MISSING)
    except OSError as error:
        return Loss(path, error.strerror or str(error))
    return None


def _end_reason(end: _End) -> str:
    if end.fault is not None and end.file is not None:
        return f"{end.file.path}, byte {end.fault.offset}: {end.fault.reason}"
    if end.following is not None:
        return f"{end.following.path} goes on at entry {end.following.base_index}: what comes before it is missing"
    return CLEAN_END


def _segment(file: SegmentFile, last_index: int) -> Segment:
    return Segment(
        file.sequence, file.base_index, file.segment_id, file.path, file.revision, last_index, file.size_bytes
    )
