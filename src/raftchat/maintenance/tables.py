"""Moves the changes of the state's table from memory into files, and merges the files.

Few changes travel in the snapshot itself. More become a file. Files are merged when the newer ones together reach a
third of an older one, so there are few, and each row is rewritten a logarithmic number of times. A merge advances in
steps over many rounds, and the next snapshot names its result. No snapshot waits for either: what is not in a file is
in the snapshot. On a disk without space for a merge, only one that frees much is made (`table_gain.py`).
"""

from __future__ import annotations

import logging
from collections.abc import Iterator, Sequence
from math import inf

from msgspec import Struct

from raftchat._log import CorruptLog
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.config import MIB, Config
from raftchat.datadir import table_files
from raftchat.maintenance.interfaces import Clock, Counters, Files, TableWriter
from raftchat.maintenance.retry_tracker import RetryTracker
from raftchat.maintenance.sweep import period_ms
from raftchat.maintenance.table_gain import TableGain
from raftchat.table.layers import Run
from raftchat.table.table import RUNS_MAX, Table

log = logging.getLogger(__name__)

RATIO = 3
CROWDED_BYTES = 16 * MIB
_PADDING_BYTES = 8192
"""A file's header and its last page. Freeing these is not worth a merge on a full disk."""
_PURGE_PERCENT = 85
"""Of the sweep's period. The rest is for the snapshot that moves the last removals into a file, and for the merge."""


class _Merge(Struct):
    start: int
    stop: int
    pieces: Iterator[bytes]
    writer: TableWriter
    left_bytes: int
    """At most this much is still to be written."""
    began_ms: float
    gain_bytes: int = 0
    """What it was measured to free. Then it goes on although the disk is full."""


def merge_start(sizes_bytes: Sequence[int], first: int = 0) -> int | None:
    """The position of the oldest file from `first` on to merge with all newer ones. None: no merge is due."""
    positions = range(first, len(sizes_bytes))
    return next((at for at in positions if sizes_bytes[at] <= RATIO * sum(sizes_bytes[at + 1 :])), None)


class Tables:
    def __init__(self, config: Config, files: Files, clock: Clock, retries: RetryTracker, counters: Counters) -> None:
        self._config = config
        self._files = files
        self._clock = clock
        self._retries = retries
        self._counters = counters
        self._merge: _Merge | None = None
        self._damaged: set[str] = set()
        """Paths. Neither these files nor older ones are merged."""
        self._writes = 0
        """`Table.writes` at the last snapshot that could have files."""
        self._looked: tuple[tuple[Run, ...], int, bool] = (), 0, False
        """Files, `Table.writes` and `Table.hides_rows`, which takes a walk."""
        self._flushes_removals = False
        self._needs_snapshots = False
        self._oldest_since = "", 0.0
        """The path of the oldest file, and when this process first saw it."""
        self._lacks_space = False
        """A merge had no space, and none of all files was made since."""
        self._gain = TableGain(config, clock)
        self._shrunk_bytes: int | None = None
        """The measured result of a merge that would free much, and has not begun."""
        self._freed_bytes = 0
        self.due_ms = inf

    def note_removal(self) -> None:
        """Messages were removed, and their rows with them."""
        self._gain.is_outdated = True

    def take_freed_bytes(self) -> int:
        """The space that new snapshots help to free, as found since the last call."""
        freed_bytes, self._freed_bytes = self._freed_bytes, 0
        return freed_bytes

    @property
    def reclaimable_bytes(self) -> int:
        """What the running merge will free on a full disk."""
        return 0 if self._merge is None else self._merge.gain_bytes

    def is_overdue(self, state: ChatState) -> bool:
        """Whether so much has changed that a snapshot should not wait for a full segment."""
        return rules.ROWS_IN_TABLE.holds(state) and state.table.writes - self._writes >= self._config.table_changes_max

    def is_crowded(self, state: ChatState) -> bool:
        """Whether changes that can wait should do so until the next snapshot has emptied the memory."""
        return self.is_overdue(state) and state.table.memory_bytes > CROWDED_BYTES

    def take_request(self) -> bool:
        """Whether removed rows have begun to wait for snapshots, since the last call."""
        needs, self._needs_snapshots = self._needs_snapshots, False
        return needs

    @property
    def temporary(self) -> list[str]:
        """The paths of the files being written."""
        return [] if self._merge is None else [self._merge.writer.path]

    def flush(self, state: ChatState) -> None:
        """Call it before a snapshot is taken."""
        table, index = state.table, state.applied_index
        runs = table.runs
        is_due = table.memory_bytes > (0 if self._flushes_removals else self._config.table_memory_max_bytes)
        # If the file cannot be written, `_is_purge_due` asks for further snapshots.
        self._flushes_removals = False
        if rules.ROWS_IN_TABLE.holds(state):
            self._writes = table.writes
        if is_due and rules.ROWS_IN_TABLE.holds(state) and len(runs) < RUNS_MAX and self._retries.may_try("table"):
            with self._retries.attempt("table"):
                writer = self._files.begin_table(index, "new")
                try:
                    for piece in table.file(len(runs), len(runs) + 1, index, state.applied_time_ms):
                        writer.write(piece)
                        self._clock.pause()
                    runs = (*runs, writer.finish())
                except BaseException:
                    writer.discard()
                    raise
        table.adopt(runs, index)

    def round(self, table: Table, *, scarce: bool) -> None:
        """`scarce`: the disk is full, or nearly. A merge needs space before it frees any."""
        self.due_ms = inf
        if scarce:
            if not self.reclaimable_bytes:
                self._abandon()
            self._look_again(table)
        if self._retries.may_try("merge"):
            try:
                with self._retries.attempt("merge") as tried:
                    self._advance(table, scarce=scarce)
                if not tried.done:
                    self._abandon()
            except CorruptLog as error:
                self._abandon()
                self._gain.abandon()
                self._damaged.add(error.path)
                self._counters.failures += 1
                log.error("A file of the table is damaged, and is no longer merged: %s", table_files.explained(error))
            except BaseException:
                self._abandon()
                raise
        self._counters.table_bytes = sum(run.size_bytes for run in table.runs)

    def _look_again(self, table: Table) -> None:
        if table.runs:
            self.due_ms = min(self.due_ms, self._clock.monotonic_ms() + self._config.store_retry_ms)

    def _advance(self, table: Table, *, scarce: bool) -> None:
        merge = self._merge or (None if scarce else self._begin(table)) or self._begin_shrinking(table, scarce=scarce)
        if merge is None:
            return
        if not merge.gain_bytes and not self._has_space(merge.left_bytes):
            self._abandon()
            self._look_again(table)
            return
        self.due_ms = self._clock.monotonic_ms()
        stop_bytes = merge.left_bytes - self._config.table_merge_step_bytes
        for piece in merge.pieces:
            merge.writer.write(piece)
            # A piece is empty where all rows were removed. Reading them took time too.
            merge.left_bytes -= len(piece) or self._config.table_memory_max_bytes
            self._clock.pause()
            if merge.left_bytes <= stop_bytes:
                return
        runs, made, self._merge = table.runs, merge.writer.finish(), None
        table.use((*runs[: merge.start], made, *runs[merge.stop :]))
        self._looked = (), 0, False  # A file keeps its disk space for as long as it is mapped.
        if not merge.start:
            self._needs_snapshots, self._lacks_space = True, False
        self._freed_bytes += merge.gain_bytes
        self._counters.table_merges += 1
        log.info(
            "Merged files of the table",
            extra={
                "files": merge.stop - merge.start,
                "size_bytes": sum(run.size_bytes for run in runs[merge.start : merge.stop]),
                "new_size_bytes": made.size_bytes,
                "took_ms": round(self._clock.monotonic_ms() - merge.began_ms),
            },
        )

    def _begin(self, table: Table) -> _Merge | None:
        runs = table.runs
        first = max((at + 1 for at, run in enumerate(runs) if run.path in self._damaged), default=0)
        sizes_bytes = [run.size_bytes for run in runs]
        start = 0 if not first and self._is_purge_due(table) else merge_start(sizes_bytes, first)
        # Newer files are merged meanwhile. With too many files, changes would stay in memory.
        while start is not None and not self._has_space(sum(sizes_bytes[start:])):
            if not self._lacks_space:
                self._lacks_space = True
                log.warning(
                    "The disk has too little free space to merge the table's files, so removed rows stay on it",
                    extra={"size_bytes": sum(sizes_bytes[start:]), "free_bytes": self._files.free_bytes()},
                )
            self._look_again(table)
            start = merge_start(sizes_bytes, start + 1)
        return None if start is None else self._open(table, start, sum(sizes_bytes[start:]))

    def _begin_shrinking(self, table: Table, *, scarce: bool) -> _Merge | None:
        """Merge all files without space for all of them, if that frees at least a segment and a quarter of them."""
        size_bytes, segment_bytes = sum(run.size_bytes for run in table.runs), self._config.segment_size_bytes
        if size_bytes <= segment_bytes or self._damaged or (not scarce and self._has_space(size_bytes)):
            self._gain.abandon()
            self._shrunk_bytes = None
            return None
        if (measured_bytes := self._gain.step(table)) is not None:
            self._shrunk_bytes = None
            if size_bytes - measured_bytes - len(table.runs) * _PADDING_BYTES >= max(segment_bytes, size_bytes // 4):
                self._shrunk_bytes, self._flushes_removals = measured_bytes, table.memory_bytes > 0
                self._freed_bytes += size_bytes - measured_bytes
        self.due_ms = min(self.due_ms, self._gain.due_ms)
        if self._shrunk_bytes is None or self._flushes_removals:
            return None
        if self._files.free_bytes() < self._shrunk_bytes + segment_bytes:
            self._look_again(table)
            return None
        self._gain.abandon()
        merge, self._shrunk_bytes = self._open(table, 0, self._shrunk_bytes), None
        merge.gain_bytes = max(1, size_bytes - merge.left_bytes)
        return merge

    def _open(self, table: Table, start: int, size_bytes: int) -> _Merge:
        runs, newest = table.runs, table.runs[-1]
        pieces = table.file(start, len(runs), newest.last_index, newest.time_ms)
        writer = self._files.begin_table(newest.last_index, "merged")
        self._merge = _Merge(start, len(runs), pieces, writer, size_bytes, self._clock.monotonic_ms())
        return self._merge

    def _is_purge_due(self, table: Table) -> bool:
        """Whether to merge all files now. A removed row stays in its file until then, so this is its deadline."""
        if not table.runs:
            return False
        oldest, now_ms = table.runs[0], self._clock.monotonic_ms()
        if self._oldest_since[0] != oldest.path:
            self._oldest_since = oldest.path, now_ms
        if self._looked[0] != table.runs or (self._looked[1] != table.writes and not self._looked[2]):
            self._looked = table.runs, table.writes, table.hides_rows
        if not self._looked[2]:
            return False
        # After a clock ran ahead, log time lies in the future and stands still.
        age_ms = max(self._clock.wall_ms() - oldest.time_ms, now_ms - self._oldest_since[1])
        age_max_ms = period_ms(self._config) * _PURGE_PERCENT // 100
        if age_ms < age_max_ms:
            self.due_ms = now_ms + age_max_ms - age_ms
            return False
        # The merged file is as old as its newest part, and that part must be recent.
        is_recent = table.runs[-1].time_ms >= min(oldest.time_ms + age_max_ms, self._clock.wall_ms())
        if len(table.runs) > 1 and (is_recent or not table.memory_bytes):
            return True
        if not self._flushes_removals:
            self._flushes_removals = self._needs_snapshots = True
        return False

    def _has_space(self, size_bytes: int) -> bool:
        """Posts come first."""
        return self._files.free_bytes() >= size_bytes + 3 * self._config.segment_size_bytes

    def _abandon(self) -> None:
        if self._merge is not None:
            self._gain.is_outdated |= self._merge.gain_bytes > 0
            self._merge.writer.discard()
            self._merge = None
