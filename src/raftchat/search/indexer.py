"""Keeps the term indexes of a log's segments up to date, one run at a time, the newest segment first.

Nothing waits for it, and none of its failures stops the node: searches scan what has no index. It indexes only
committed entries. The log deletes an index together with its segment, so words leave the disk with their text.

A team needs weeks to fill a run, and each search would scan those messages. So the newest ones get a *provisional* run,
which the next run replaces. Many short runs would be no better, because a search looks each word up in each run.
"""

from __future__ import annotations

import contextlib
import errno
import logging
import os
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple, Protocol

from raftchat._log import LogError, Mapped
from raftchat.common.watched_threads import WatchedEvent, WatchedThread
from raftchat.config import Config
from raftchat.datadir.files import free_bytes
from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.datadir.segment_files import read_header
from raftchat.log.mapping import map_read_only
from raftchat.search._match import Records
from raftchat.search._runs import Damaged
from raftchat.search.author_indexer import AuthorIndexer
from raftchat.search.index_file import Run, after, build_run, open_index, path_of

log = logging.getLogger(__name__)

_PROGRESS_INTERVAL_S = 5
_PROVISIONAL_INTERVAL_S = 10
"""The pause before a provisional run. Under load, a run fills sooner, so nothing is indexed twice."""
_PROVISIONAL_SHARE = 1 / 16
"""A provisional run is due when the bytes without an index reach this share of a full run."""
_RESERVED_SEGMENTS = 3
"""The free disk space, in segments, that indexing leaves to the log besides the ballast."""


class Segment(Protocol):
    @property
    def path(self) -> str: ...
    @property
    def base_index(self) -> int: ...
    @property
    def last_index(self) -> int: ...


class Extent(NamedTuple):
    """The log at one moment."""

    segments: Sequence[Segment]
    """The live segments, oldest first. The last one is active, and its `last_index` is not used."""
    commit_index: int
    active_used_bytes: int


class _Indexed(NamedTuple):
    """How far a segment's index reaches."""

    final_offset: int
    """The offset of the segment's first record that has no run, or only a provisional one."""
    offset: int
    """The offset of the segment's first record that has no run at all."""
    next_index: int
    size_bytes: int
    """The size of the index file."""


def next_run(segment: Mapped, runs: Sequence[Run], step_bytes: int, *, may_be_short: bool) -> tuple[int, bytes]:
    """Return where these runs end in the index file, and the run to write there, which is empty if none is due.

    Raises CorruptLog, OSError.
    """
    start, first_index = after(segment, runs)
    end, _ = Records(segment).skip(start, first_index, step_bytes)
    is_due = end - start >= (1 if may_be_short else step_bytes)
    return runs[-1].next_position if runs else 0, build_run(segment, start, end) if is_due else b""


class Indexer:
    """Writes the missing term and author indexes of a log, one step at a time. It is not thread-safe."""

    def __init__(self, config: Config) -> None:
        self._step_bytes = config.search_step_bytes
        self._reserved_bytes = (_RESERVED_SEGMENTS + config.ballast_segments) * config.segment_size_bytes
        self._indexed: dict[str, _Indexed] = {}
        """How far each segment is indexed, by its path."""
        self._provisional: dict[str, int] = {}
        """Where a provisional run begins, by the segment's path. A restart forgets it, and so keeps that run."""
        self._authors = AuthorIndexer(self._require_space)
        self._unreadable: set[str] = set()
        self._complete: Sequence[Segment] = ()
        """The last `Extent.segments` whose sealed segments were all indexed. A change makes a new list."""

    def lag_entries(self, extent: Extent) -> int:
        """Return the number of committed entries without an index, which a search has to scan."""
        lags = (max(0, last + 1 - self._of(segment).next_index) for segment, last in self._pending(extent))
        return sum(lag % SKIPPED_IDS for lag in lags)  # The modulo leaves out skipped IDs, which have no entries.

    def _pending(self, extent: Extent) -> list[tuple[Segment, int]]:
        """Return the segments that are not fully indexed, newest first, each with its last committed index."""
        segments = () if extent.segments is self._complete else extent.segments[-2::-1]
        sealed = [segment for segment in segments if self._of(segment).next_index <= segment.last_index]
        if not sealed:
            self._complete = extent.segments
        committed = [(segment, min(segment.last_index, extent.commit_index)) for segment in sealed]
        return [(extent.segments[-1], extent.commit_index), *committed]

    def _of(self, segment: Segment) -> _Indexed:
        return self._indexed.get(segment.path) or _Indexed(0, 0, segment.base_index, 0)

    def check_files(self, extent: Extent) -> None:
        """Notice the indexes that somebody has removed or cut, and forget the segments that are gone."""
        live = {segment.path for segment in extent.segments}
        self._unreadable &= live
        self._provisional = {path: position for path, position in self._provisional.items() if path in live}
        self._authors.check_files(live)
        self._indexed = {
            path: indexed
            for path, indexed in self._indexed.items()
            if path in live and _size_bytes(path_of(path)) >= indexed.size_bytes
        }
        self._complete = ()

    def retry_unreadable(self) -> None:
        """Let the next steps try the segments again that could not be read. Any thread may call this."""
        self._unreadable.clear()
        self._complete = ()

    def step(self, extent: Extent) -> bool:
        """Write one run of a term index, or else one author index. Return False if neither is due. Raises OSError."""
        return self._write_run(extent) or any(
            self._authors.write_if_missing(each.path, each.last_index)
            for each in extent.segments[-2::-1]
            if each.last_index <= extent.commit_index
        )

    def write_provisional_run(self, extent: Extent) -> None:
        """Index the newest entries if enough of them wait, although they fill no run. Raises OSError."""
        active = extent.segments[-1]
        indexed = self._of(active)
        is_due = extent.active_used_bytes - indexed.offset >= _PROVISIONAL_SHARE * self._step_bytes
        if is_due and indexed.next_index <= extent.commit_index:
            self._try_extend(active, extent.commit_index, is_provisional=True)

    def _write_run(self, extent: Extent) -> bool:
        for segment, last_index in self._pending(extent):
            is_active = segment is extent.segments[-1]
            if is_active and extent.active_used_bytes - self._of(segment).final_offset < self._step_bytes:
                continue
            if self._try_extend(segment, last_index, is_sealed=not is_active and last_index == segment.last_index):
                return True
        return False

    def _try_extend(
        self, segment: Segment, last_index: int, *, is_sealed: bool = False, is_provisional: bool = False
    ) -> bool:
        """Write a segment's next run if one is due, and return whether its index file has changed."""
        if segment.path in self._unreadable or last_index < segment.base_index:
            return False
        try:
            return self._extend(_mapped(segment, last_index), is_sealed=is_sealed, is_provisional=is_provisional)
        except Damaged:
            os.unlink(path_of(segment.path))
            return True
        except FileNotFoundError:
            pass  # Compaction or a new leader was quicker.
        except LogError as error:
            self._unreadable.add(segment.path)
            log.warning("A segment cannot be indexed for search: %s", error, extra={"path": segment.path})
        return False

    def _extend(self, segment: Mapped, *, is_sealed: bool, is_provisional: bool) -> bool:
        final = self._note_runs(segment)
        position, run = next_run(segment, final, self._step_bytes, may_be_short=is_sealed or is_provisional)
        if run:
            self._write(segment, position, run)
            self._provisional.pop(segment.path, None)
            self._note_runs(segment)
            # A run that has ended early is full of words, so a replacement would end at the same record.
            if is_provisional and self._of(segment).next_index > segment.last_index:
                self._provisional[segment.path] = position
                self._note_runs(segment)
        elif is_sealed:
            self._indexed[segment.path] = self._indexed[segment.path]._replace(next_index=segment.last_index + 1)
        return bool(run)

    def _note_runs(self, segment: Mapped) -> list[Run]:
        """Remember how far a segment's index reaches, and return its runs but a provisional one. Raises Damaged."""
        with open_index(segment) as index:
            runs = index.runs(segment)
        final = runs[:-1] if runs and runs[-1].position == self._provisional.get(segment.path) else runs
        size_bytes = runs[-1].next_position if runs else 0
        self._indexed[segment.path] = _Indexed(after(segment, final)[0], *after(segment, runs), size_bytes)
        return final

    def _require_space(self, path: str, size_bytes: int) -> None:
        if free_bytes(os.path.dirname(path)) - size_bytes < self._reserved_bytes:
            raise OSError(errno.ENOSPC, "the log needs the remaining disk space")

    def _write(self, segment: Mapped, position: int, run: bytes) -> None:
        path = path_of(segment.path)
        self._require_space(path, len(run))
        if _size_bytes(path) > position:
            self._require_space(path, position + len(run))
            _shorten(path, position)
        flags = os.O_WRONLY | os.O_CLOEXEC | (0 if position else os.O_CREAT)
        with open(os.open(path, flags, 0o600), "wb") as file:
            # The log unlinks a segment before its index. So either it sees this file, or we see no segment.
            if not os.path.exists(segment.path):
                os.unlink(path)
                raise FileNotFoundError(segment.path)
            file.seek(position)
            file.write(run)


def _shorten(path: str, size_bytes: int) -> None:
    """Replace an index file by a copy of its beginning. A search that has it open would take a change for damage."""
    with open(path, "rb") as old:
        os.unlink(path)
        with open(path, "xb", opener=partial(os.open, mode=0o600)) as new:
            os.sendfile(new.fileno(), old.fileno(), 0, size_bytes)


def _size_bytes(path: str) -> int:
    with contextlib.suppress(OSError):
        return os.path.getsize(path)
    return 0


def _mapped(segment: Segment, last_index: int) -> Mapped:
    """Map a segment into memory, for as long as the result is referenced. Raises OSError, LogError."""
    header = read_header(segment.path)
    with open(segment.path, "rb") as file:
        data = map_read_only(file.fileno())
    return Mapped(segment.path, header.segment_id, header.base_index, last_index, header.start.offset, data)


class IndexerThread(WatchedThread):
    def __init__(self, config: Config, extent: Callable[[], Extent], on_lag: Callable[[int], None]) -> None:
        """The new thread calls `extent`, and gives `on_lag` the number of committed entries that have no index."""
        super().__init__(name="search index", daemon=True)
        self._indexer = Indexer(config)
        self._interval_s = config.store_interval_ms / 1000
        self._retry_s = config.store_retry_ms / 1000
        self._extent = extent
        self._on_lag = on_lag
        self._written_s = time.monotonic()
        """When a run was last written, or a provisional one considered."""
        self._wake = WatchedEvent()
        self._stopping = WatchedEvent()

    def wake(self) -> None:
        """Tell the thread that the log has changed. This is very cheap, and any thread may call it."""
        if not self._wake.is_set():
            self._wake.set()

    def retry_unreadable(self) -> None:
        """Try the unreadable segments again, because one was repaired. Any thread may call this."""
        self._indexer.retry_unreadable()
        self.wake()

    def stop(self) -> None:
        """Let the thread end after the run that it is building."""
        self._stopping.set()
        self._wake.set()

    def run(self) -> None:
        checked_s, failing = time.monotonic(), False
        while not self._stopping.wait(self._retry_s if failing else self._interval_s):
            self._wake.clear()
            if time.monotonic() - checked_s >= self._retry_s:
                checked_s = time.monotonic()
                self._indexer.check_files(self._extent())
            try:
                self._catch_up()
                failing, self.failure = False, ""
            except (OSError, MemoryError) as error:
                if not failing:
                    log.warning("Indexing for search is postponed, so searches get slower: %s", error)
                elif getattr(error, "errno", 0) != errno.ENOSPC:
                    self.failure = f"indexing for search keeps failing: {str(error) or 'out of memory'}"
                failing = True
                self._on_lag(self._indexer.lag_entries(self._extent()))
            if not (failing or self._stopping.is_set()):
                self._wake.wait(self._retry_s)

    def _step(self, extent: Extent) -> bool:
        """Take the indexer's next step, and return whether one was due. After a pause, write a provisional run."""
        if self._indexer.step(extent):
            self._written_s = time.monotonic()
            return True
        if time.monotonic() - self._written_s >= _PROVISIONAL_INTERVAL_S:
            self._written_s = time.monotonic()
            self._indexer.write_provisional_run(extent)
        return False

    def _catch_up(self) -> None:
        began_s = logged_s = time.monotonic()
        while not self._stopping.is_set():
            extent = self._extent()
            has_written = self._step(extent)
            self._on_lag(lag := self._indexer.lag_entries(extent))
            if not has_written:
                if logged_s != began_s:
                    log.info("The search index is up to date", extra={"took_s": round(time.monotonic() - began_s)})
                return
            if time.monotonic() - logged_s >= _PROGRESS_INTERVAL_S:
                logged_s = time.monotonic()
                log.info("Indexing for search", extra={"entries_left": lag})
