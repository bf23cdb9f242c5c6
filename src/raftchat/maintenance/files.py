"""Implements `ports.Files` on a real disk, with rate-limited compaction. Runs in the maintenance thread."""

from __future__ import annotations

import contextlib
import os
import threading
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence

from raftchat import _log
from raftchat.chat.commands import KIND_EDIT
from raftchat.chat.snapshot_references import SnapshotReferences, references_of
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import ballast, incoming, table_files
from raftchat.datadir import snapshot as snapshots
from raftchat.datadir.files import free_bytes, make_directory_durably
from raftchat.datadir.segment_files import new_segment_id, read_header
from raftchat.datadir.snapshot import Snapshot
from raftchat.maintenance import old_text
from raftchat.maintenance.compaction import HEADER_MAX_BYTES
from raftchat.maintenance.interfaces import Segment, Stopping, Unreadable
from raftchat.maintenance.io_throttle import FlushTimes, IoThrottle

_SLICE_ENTRIES = 4096


def used_bytes(segment: Segment) -> int:
    """See `ports.Files.used_bytes`. Costs three system calls."""
    with contextlib.suppress(OSError):
        fd = os.open(segment.path, os.O_RDONLY | os.O_CLOEXEC)
        try:
            # Check both: compression also lowers the block count, and reserved blocks can look like a hole.
            if os.fstat(fd).st_blocks * 512 < segment.size_bytes:
                return min(segment.size_bytes, os.lseek(fd, 0, os.SEEK_HOLE))
        finally:
            os.close(fd)
    return segment.size_bytes


@contextlib.contextmanager
def _readable() -> Iterator[None]:
    try:
        yield
    except _log.CorruptLog as error:
        raise Unreadable(error.path, str(error)) from error


class StoreFiles:
    faults: tuple[type[Exception], ...] = (_log.LogError,)

    def __init__(
        self,
        config: Config,
        log_directory: str,
        snapshots_directory: str,
        reader: _log.LogReader,
        stopping: threading.Event,
        flushes: FlushTimes | None = None,
    ) -> None:
        """`flushes`: the log's flush times. Compaction backs off when they grow."""
        self._rates = config.compaction_rate_max_bytes_per_s, config.compaction_rate_min_bytes_per_s
        self._flushes = flushes or FlushTimes()
        self._data_dir = os.path.dirname(log_directory)
        self._log_directory = log_directory
        self._snapshots_directory = snapshots_directory
        self._reader = reader
        self._stopping = stopping
        self._made_ballast = False
        self._segment_size_bytes = config.segment_size_bytes
        ballast.divide(self._data_dir, self._segment_size_bytes)  # Earlier versions made the ballast in one piece.

    def has_index(self, segment: _log.Segment) -> bool:
        return _log.has_index(segment)

    def write_index(self, segment: _log.Segment) -> int:
        with _readable():
            return _log.write_index(segment)

    def used_bytes(self, segment: _log.Segment) -> int:
        return used_bytes(segment)

    def time_ms(self, index: int) -> int:
        with _readable():
            (entry,) = self._reader.entries(index, index)
            return entry.time_ms

    def live_bytes(self, segment: _log.Segment, floors: Mapping[bytes, int], edits: Sequence[int] = ()) -> int:
        with _readable():
            posts = self._reader.live_bytes(floors, segment.base_index, segment.last_index)
            return posts + old_text.bytes_of(self._reader, edits)

    def has_text(self, index: int) -> bool:
        with _readable():
            return old_text.has_text(self._reader, index)

    def edit_count(self, segment: _log.Segment) -> int:
        with _readable():
            if segment.revision:
                return read_header(segment.path).edits
            firsts = range(segment.base_index, segment.last_index + 1, _SLICE_ENTRIES)
            slices = (self._reader.scan(first, min(segment.last_index, first + _SLICE_ENTRIES - 1)) for first in firsts)
            return sum(len(run.indexes) for runs in slices for run in runs if run.kind == KIND_EDIT)

    def compact(
        self,
        segments: Sequence[_log.Segment],
        floors: Mapping[bytes, int],
        blanked: Sequence[int] = (),
        edits: Sequence[int] = (),
    ) -> _log.Compacted:
        with _readable():
            made = _log.compact(
                self._log_directory,
                segments,
                floors,
                new_segment_id=new_segment_id,
                blanked=blanked,
                edits=edits,
                on_progress=self._throttle(),
                size_bytes=self._compacted_bytes(segments, floors, edits),
            )
            try:
                _log.write_index(made)
            except BaseException:
                self.discard(made)
                raise
            return made

    def _compacted_bytes(
        self, segments: Sequence[_log.Segment], floors: Mapping[bytes, int], edits: Sequence[int]
    ) -> int:
        """Return an upper bound of the compacted segment's size if the ballast is spent, and otherwise 0."""
        if not ballast.is_spent(self._data_dir):
            return 0
        posts_bytes = self._reader.live_bytes(floors, segments[0].base_index, segments[-1].last_index)
        return posts_bytes + old_text.bytes_of(self._reader, edits) + HEADER_MAX_BYTES

    def _throttle(self) -> Callable[[int, int], None]:
        throttle = IoThrottle(self._flushes, *self._rates)
        counted_bytes = 0

        def on_progress(done_bytes: int, total_bytes: int) -> None:
            nonlocal counted_bytes
            step_bytes, counted_bytes = done_bytes - counted_bytes, done_bytes
            if self._stopping.wait(throttle.pause_s(step_bytes)):
                raise Stopping

        return on_progress

    def discard(self, compacted: _log.Compacted) -> None:
        for path in (f"{compacted.path}.idx", compacted.path):
            with contextlib.suppress(OSError):
                os.unlink(path)

    def begin_table(self, last_index: int, purpose: str) -> table_files.Writer:
        make_directory_durably(self._snapshots_directory)
        return table_files.Writer(self._snapshots_directory, last_index, purpose)

    def write_snapshot(self, snapshot: Snapshot) -> str:
        make_directory_durably(self._snapshots_directory)
        return snapshots.write(self._snapshots_directory, snapshot)

    def kept(self, path: str) -> SnapshotReferences:
        state = ChatState.decode(*snapshots.load_state(path), only_rooms=True)
        references = references_of(state)
        # Only the garbage collector frees a state. Until then, its mappings would keep deleted files on the disk.
        state.table.use(())
        return references

    def drop_incoming(self, commit_index: int) -> bool:
        return incoming.drop_stale(self._data_dir, commit_index)

    def free_bytes(self) -> int:
        return free_bytes(self._data_dir)

    def ballast_bytes(self) -> int:
        return ballast.size_bytes(self._data_dir, is_own=self._made_ballast)

    def make_ballast(self, wanted_bytes: int, beside_bytes: int) -> bool:
        made = ballast.make(self._data_dir, wanted_bytes, beside_bytes)
        self._made_ballast |= made
        if made:
            ballast.divide(self._data_dir, self._segment_size_bytes)
        return made

    def spend_ballast(self) -> None:
        ballast.spend(self._data_dir)

    def prune_snapshots(self, spare: Collection[str]) -> None:
        snapshots.prune(self._snapshots_directory, spare=spare)
