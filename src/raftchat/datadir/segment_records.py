"""Reads and checks the records of one segment file. Locks and changes nothing.

For `verify`, `backup` and `restore`, of a stopped or running directory, or a copy of either (docs/dev/log-format.md).
Reads with pread, not through a mapping: a record on a bad sector is a fault with the reason `UNREADABLE`, and never
counts as a torn tail. Does not know what a record means.
"""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterable, Iterator

from msgspec import Struct

from raftchat._log import RECORD_HEADER_BYTES
from raftchat.datadir.bad_sectors import UNREADABLE, TolerantFile, read_intact
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile
from raftchat.log.check import Place, find, walk

PAGE_BYTES = 4096
"""A copy of a file that is being written gets each page as it was at one moment, or older."""
ZEROS_BYTES = 16
WINDOW_BYTES = 4 * 1024 * 1024
"""How much of a file is in memory at once."""

_ZEROS = bytes(64 * 1024)
_CUT = ("the header is cut off", "the body is cut off")


class Fault(Struct):
    """A record that fails its checks."""

    offset: int
    index: int
    """The entry that was expected there."""
    reason: str


class Records:
    """A cursor over the records of one file. `place.offset` is a file offset."""

    def __init__(
        self,
        file: SegmentFile,
        *,
        on_bytes: Callable[[int], None] = lambda count: None,
        from_disk: bool = False,
        bad_pages: Iterable[int] = (),
    ) -> None:
        """Open the file. Raises OSError.

        `on_bytes(count)` reports progress in increments. `from_disk`: read past the page cache.
        `bad_pages`: for a copy, the offsets of the pages that could not be read from its original.
        """
        self.file = file
        self.place = file.start
        self._on_bytes = on_bytes
        self._reported = 0
        self._source = TolerantFile(file.path, from_disk=from_disk)
        self._read = self._source.read
        self.bad_pages = self._source.bad_pages
        """The offsets of the unreadable pages that were met, also behind the last record."""
        self.bad_pages.update(bad_pages)

    def __enter__(self) -> Records:
        return self

    def __exit__(self, *_: object) -> None:
        self._source.close()

    def forget_cache(self) -> None:
        """Drop the file from the page cache, so that the next read comes from the disk."""
        os.posix_fadvise(self._source.fd, 0, 0, os.POSIX_FADV_DONTNEED)

    def walk(self, last_index: int = INDEX_MAX) -> Fault | None:
        """Check records up to `last_index`. Returns the fault that stopped it earlier, if any. Raises OSError."""
        file, window_bytes = self.file, WINDOW_BYTES
        while True:
            start = self.place.offset
            window = self._read(start, window_bytes)
            at_end = len(window) < window_bytes
            place, reason = walk(
                window, self.place._replace(offset=0), file.segment_id, last_index, gaps=file.revision > 0
            )
            self.place = place._replace(offset=start + place.offset)
            self._report_progress(self.place.offset)
            if reason is None and (place.index > last_index or at_end):
                return None
            if at_end or (reason is not None and place.offset == 0 and reason not in _CUT):
                assert reason is not None
                return Fault(self.place.offset, self.place.index, UNREADABLE if self.is_unreadable() else reason)
            window_bytes = 2 * window_bytes if place.offset == 0 else WINDOW_BYTES

    def is_unreadable(self) -> bool:
        """Whether a bad sector hides a part of the record at the cursor, or hides whether there is one."""
        if not self.bad_pages:
            return False
        header = self._read(self.place.offset, RECORD_HEADER_BYTES)
        size = RECORD_HEADER_BYTES + int.from_bytes(header[16:20], "little")
        has_checksum = any(header[:8])
        return has_checksum and self._source.has_bad_page(self.place.offset, size)

    def later(self, last_index: int = INDEX_MAX) -> Iterator[tuple[Place, int]]:
        """Valid records of later entries after the cursor: the place and the `synced` index of each."""
        offset, index = self.place.offset, self.place.index
        rest = self._read(offset, max(self.file.size_bytes - offset, 0))
        at = 0
        while (found := find(rest, at, self.file.segment_id, index, last_index)) is not None:
            at, index, synced = found
            yield Place(offset + at, index, self.place.term, self.place.time_ms, self.place.records), synced

    def copied_too_early(self) -> bool:
        """Whether the bytes at the cursor look copied before they were written, that is, partly zero."""
        offset = self.place.offset
        following = next(self.later(), None)
        if self.is_unreadable():
            return False
        header = self._read(offset, RECORD_HEADER_BYTES)
        if not any(header[:8]):  # The checksum is written last, and is read first.
            return True
        if following is None:
            whole_bytes = RECORD_HEADER_BYTES + int.from_bytes(header[16:20], "little")
            return whole_bytes > self.used_bytes() + 8
        size = following[0].offset - offset
        data = self._read(offset, size)
        ends = range(PAGE_BYTES - offset % PAGE_BYTES, size + 1, PAGE_BYTES)
        return any(end >= ZEROS_BYTES and not any(data[end - ZEROS_BYTES : end]) for end in ends)

    def used_bytes(self) -> int:
        """The distance from the cursor to the end of the non-zero bytes."""
        used, offset = 0, self.place.offset
        while data := self._read(offset, len(_ZEROS)):
            # Most of an active segment is zeros, and comparing is many times as fast as stripping them.
            if not _ZEROS.startswith(data):
                used = offset + len(data.rstrip(b"\0")) - self.place.offset
            offset += len(data)
        return used

    def contents(self) -> Iterator[bytes]:
        """The file from its start to the cursor."""
        offset = 0
        for data in read_intact(self.file.path, 0, self.place.offset):
            offset += len(data)
            yield data
        if offset < self.place.offset:
            raise OSError(errno.EIO, "the file became shorter while it was read", self.file.path)

    def finish(self) -> None:
        """Report the rest of the file as done, without reading it."""
        self._report_progress(self.file.size_bytes)

    def _report_progress(self, offset: int) -> None:
        if offset > self._reported:
            self._on_bytes(offset - self._reported)
            self._reported = offset


def check_sealed(records: Records, last_index: int) -> list[Fault]:
    """All faults of a segment that was durable up to `last_index`. Resumes at the next valid record after each."""
    faults = []
    while (fault := records.walk(last_index)) is not None:
        faults.append(fault)
        following = next(records.later(last_index), None)
        if following is None:
            break
        records.place = following[0]
    if records.file.revision and not faults and records.place.records != records.file.records:
        reason = f"it holds {records.place.records} records, its header says {records.file.records}"
        faults.append(Fault(0, records.file.base_index, reason))
    return faults


def check_copied(records: Records, last_index: int) -> tuple[list[Fault], Fault | None]:
    """Read a segment that may have been copied while it was written: faults, and where the copy was too early.

    Stops at such a place, because the correct content after it is unknown.
    """
    faults: list[Fault] = []
    while (fault := records.walk(last_index)) is not None:
        if records.copied_too_early():
            return faults, fault
        faults.append(fault)
        following = next(records.later(last_index), None)
        if following is None:
            break
        records.place = following[0]
    return faults, None


def check_tail(records: Records, durable_hint: int) -> tuple[Fault | None, int]:
    """Read an active segment to its end, by step 4 of "Opening": a fault, and the bytes behind the end that never
    became durable (torn by a power loss, or being written just now). An owner may go on writing meanwhile."""
    while True:
        fault = records.walk()
        assert fault is not None, "it ends before the last index there can be"
        if not (used := records.used_bytes()):
            break
        if fault.reason == UNREADABLE:
            return fault, used
        if fault.index > durable_hint and not any(synced >= fault.index for _, synced in records.later()):
            break
        # The node may have written the record while we were reading: try again.
        before = records.place.offset
        if (fault := records.walk()) is None or records.place.offset == before:
            return fault, used
    if fault.index <= durable_hint:
        fault.reason = f"entry {durable_hint} was committed here, but the log ends before it"
        return fault, used
    return None, used
