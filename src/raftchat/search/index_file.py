"""A segment's term index: a file of runs, each for a stretch of its records (docs/dev/log-format.md, "Term index").

A file only grows: a run is replaced in a copy of it. Runs are never flushed, so a reader uses those that are whole, and
checks whatever it reads. Readers keep nothing between two searches, so no deleted file stays open.
"""

from __future__ import annotations

import contextlib
import logging
import os
import unicodedata
from collections.abc import Callable, Iterator, Sequence
from struct import Struct
from typing import NamedTuple, Protocol

from xxhash import xxh3_64_intdigest

from raftchat._log import TERMS_SUFFIX, Mapped
from raftchat.chat.entries import Entry
from raftchat.datadir.bad_sectors import reading
from raftchat.search import _runs
from raftchat.search._runs import EXACT_TERM_MAX_BYTES, STEP_RECORDS, Damaged, Lookup
from raftchat.search.query import Clause

log = logging.getLogger(__name__)

VERSION = 6
_MAGIC = b"rc-trm\n"
_UNICODE = bytes(map(int, unicodedata.unidata_version.split("."))).ljust(4, b"\0")
"""Another version of Unicode may fold a character differently."""
_HEADER = Struct("<B7s4sIQQQQQ8sIIQQ")
_CHECKSUM = Struct("<Q")
_HEADER_BYTES = _HEADER.size + _CHECKSUM.size
_WIDE_CLAUSES_MAX = 4
"""How many clauses with variants are looked up at most, which keeps a step short. The matcher checks the others."""

Read = Callable[[int, int], bytes]
"""Reads an index file: takes an offset and a size, and returns fewer bytes at the file's end."""


class Reader(Protocol):
    """The part of `_log.LogReader` that is needed."""

    def mapped(self, last_index: int) -> list[Mapped]: ...
    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> Sequence[Entry]: ...


class Run(NamedTuple):
    position: int
    """The run's offset in the index file. All other fields are those of its header."""
    version: int
    magic: bytes
    unicode: bytes
    records: int
    segment_id: int
    last_index: int
    start: int
    end: int
    last_offset: int
    last_checksum: bytes
    """The checksum of its last record. In a copied directory, the log may have other entries than the index saw."""
    directory_bytes: int
    blocks_bytes: int
    directory_checksum: int
    steps_checksum: int

    @property
    def steps_bytes(self) -> int:
        return 4 * -(-self.records // STEP_RECORDS)

    @property
    def next_position(self) -> int:
        return self.position + _HEADER_BYTES + self.directory_bytes + self.steps_bytes + self.blocks_bytes


def path_of(segment_path: str) -> str:
    return segment_path.removesuffix(".log") + TERMS_SUFFIX


def build_run(segment: Mapped, start: int, end: int) -> bytes:
    """Index the records between two offsets, or fewer if they have very many terms. Raises CorruptLog, OSError."""
    tables = _runs.build_tables(segment, start, end)
    header = _HEADER.pack(
        VERSION, _MAGIC, _UNICODE, tables.records, segment.segment_id, tables.last_index, start, tables.end,
        tables.last_offset, _checksum_at(segment, tables.last_offset), len(tables.directory), len(tables.blocks),
        xxh3_64_intdigest(tables.directory), xxh3_64_intdigest(tables.steps),
    )  # fmt: skip
    return b"".join((header, _CHECKSUM.pack(xxh3_64_intdigest(header)), tables.directory, tables.steps, tables.blocks))


def _checksum_at(segment: Mapped, offset: int) -> bytes:
    return bytes(segment.data[offset : offset + _CHECKSUM.size])


class IndexFile:
    def __init__(self, read: Read, size_bytes: int, discard: Callable[[], object] = lambda: None) -> None:
        """`discard()` is called if a search finds damage."""
        self._read = read
        self._size_bytes = size_bytes
        self.discard = discard
        self._last: tuple[Run, Lookup] | None = None
        """The last run that was used, with its `Lookup`. A ranking looks up many words in one run."""

    @classmethod
    def of_bytes(cls, data: bytes) -> IndexFile:
        return cls(lambda offset, size: data[offset : offset + size], len(data))

    def _whole_runs(self) -> Iterator[Run]:
        """Yield the file's runs, and stop at one that is cut off or of another version. Raises Damaged."""
        position = 0
        while position + _HEADER_BYTES <= self._size_bytes:
            header = self._read(position, _HEADER_BYTES)
            if header[_HEADER.size :] != _CHECKSUM.pack(xxh3_64_intdigest(header[: _HEADER.size])):
                raise Damaged("the checksum of a run's header does not match")
            run = Run(position, *_HEADER.unpack_from(header))
            position = run.next_position
            if run.version != VERSION or run.magic != _MAGIC or position > self._size_bytes:
                return
            yield run

    def runs(self, segment: Mapped) -> list[Run]:
        """Return the usable runs. They follow each other from the segment's first record on. Raises Damaged."""
        found, start = [], segment.start
        for run in self._whole_runs():
            if (
                (run.unicode, run.segment_id, run.start) != (_UNICODE, segment.segment_id, start)
                or run.last_index > segment.last_index
                or run.last_checksum != _checksum_at(segment, run.last_offset)
            ):
                break
            found.append(run)
            start = run.end
        return found

    def _table(self, position: int, size_bytes: int, checksum: int) -> bytes:
        table = self._read(position, size_bytes)
        if xxh3_64_intdigest(table) != checksum:
            raise Damaged("the checksum of a table does not match")
        return table

    def steps(self, run: Run) -> bytes:
        """Return a run's table with the offset of every `STEP_RECORDS`th record. Raises Damaged."""
        return self._table(run.position + _HEADER_BYTES + run.directory_bytes, run.steps_bytes, run.steps_checksum)

    def lookup(self, run: Run) -> Lookup:
        """Return the object that looks terms up in a run. Raises Damaged."""
        if self._last is None or self._last[0] is not run:
            directory = self._table(run.position + _HEADER_BYTES, run.directory_bytes, run.directory_checksum)
            blocks_at = run.next_position - run.blocks_bytes
            self._last = run, Lookup(directory, self._read, blocks_at, run.blocks_bytes, run.records)
        return self._last[1]

    def candidates(self, run: Run, clauses: Sequence[Clause]) -> int:
        """Return a bit for each of the run's records that may satisfy the clauses. Raises Damaged."""
        having, left, wide = self.lookup(run).having, (1 << run.records) - 1, 0
        for clause in clauses:
            if clause.variants and (wide := wide + 1) > _WIDE_CLAUSES_MAX:
                continue
            patterns = filter(_is_exact, clause.patterns) if clause.negated else clause.patterns
            found = left & int.from_bytes(having(patterns, clause.variants), "little")
            if clause.unless and found:
                found &= ~int.from_bytes(having([clause.unless], ()), "little")
            left = left ^ found if clause.negated else found
            if not left:
                break
        return left

    def verify(self) -> None:
        """Check every byte of the whole runs. Raises Damaged."""
        for run in self._whole_runs():
            self.steps(run)
            self.lookup(run).verify()


def _is_exact(pattern: bytes) -> bool:
    """Whether every candidate for this pattern is a hit: it is one short, whole term."""
    return pattern.find(b" ", 1) == len(pattern) - 1 and len(pattern) - 2 <= EXACT_TERM_MAX_BYTES


@contextlib.contextmanager
def open_index(segment: Mapped) -> Iterator[IndexFile]:
    """Open a segment's index, or yield an empty one if that fails. The indexer rebuilds one that is discarded."""
    path = path_of(segment.path)

    def read(offset: int, size: int) -> bytes:
        try:
            return os.pread(fd, size, offset)
        except OSError as error:
            # `reading` reports bad sectors. Entering it around each read would cost more than the read.
            with contextlib.suppress(OSError), reading(path):
                raise
            raise Damaged(error.strerror) from error

    def discard() -> None:
        with contextlib.suppress(OSError):
            if os.path.samestat(os.fstat(fd), os.stat(path)):
                os.unlink(path)

    try:
        fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    except OSError:
        yield IndexFile.of_bytes(b"")
        return
    try:
        yield IndexFile(read, os.fstat(fd).st_size, discard)
    finally:
        os.close(fd)


def after(segment: Mapped, runs: Sequence[Run]) -> tuple[int, int]:
    """Return the offset and lowest index of the first record that these runs do not cover."""
    return (runs[-1].end, runs[-1].last_index + 1) if runs else (segment.start, segment.base_index)


def runs_of(segment: Mapped, index: IndexFile) -> list[Run]:
    """Return the runs of a segment's term index. A damaged index is discarded, and has none."""
    try:
        return index.runs(segment)
    except Damaged as error:
        discard_index(segment, index, error)
        return []


def discard_index(segment: Mapped, index: IndexFile, error: Damaged) -> None:
    log.warning("The term index of a segment is corrupt and will be rebuilt: %s", error, extra={"path": segment.path})
    index.discard()
