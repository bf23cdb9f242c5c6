"""The files of the state's table (docs/dev/log-format.md, "Table file"). They lie beside the snapshots that name them.

A file is immutable. It gets its name when it is complete and durable. The name has the checksum of the whole file, so
files of the same name are equal on every node.
"""

from __future__ import annotations

import contextlib
import errno
import os
import re
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import TypeGuard

import xxhash
from msgspec import Struct

from raftchat._log import CorruptLog
from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.files import sync_directory
from raftchat.log.mapping import map_read_only
from raftchat.table.layers import Run

SUFFIX = ".table"
NAME = re.compile(r"([0-9]{20})-([0-9a-f]{16})\.table")
_TEMPORARY = re.compile(r"[0-9]{20}-[a-z]+\.table\.tmp")
MISSING = "this file of a snapshot is missing"
REMEDY = (
    "a member of a larger cluster repairs this from the others; a single node needs `raft-chat restore` of a backup, "
    "or of this directory (docs/admin/troubleshooting.md)"
)
_STEP_BYTES = 1 << 20
CHECKED_AT_START_BYTES = 16 << 20
"""Of the newest files. Larger ones are checked page by page when they are read, so that no start waits for them."""


class TableName(Struct, frozen=True):
    last_index: int
    id: int
    """XXH3-64 of the file."""
    size_bytes: int

    @property
    def name(self) -> str:
        return f"{self.last_index:020}-{self.id:016x}{SUFFIX}"


def is_damage(error: BaseException | None) -> TypeGuard[CorruptLog]:
    """Whether a file of the table caused the error, and not a segment."""
    return isinstance(error, CorruptLog) and error.path.endswith(SUFFIX)


def explained(error: BaseException) -> str:
    """The error's message, with the remedy if a file of the table caused it."""
    return f"{error}; {REMEDY}" if is_damage(error) else str(error)


def names_of(runs: Iterable[Run]) -> tuple[TableName, ...]:
    return tuple(TableName(run.last_index, run.id, run.size_bytes) for run in runs)


def open_file(path: str, named: TableName) -> Run:
    """Checks the size and the header. Raises CorruptLog, OSError."""
    with open(path, "rb", buffering=0) as file:
        size_bytes = os.fstat(file.fileno()).st_size
        if size_bytes != named.size_bytes or not size_bytes:
            raise CorruptLog(path, None, f"the file has {size_bytes} bytes, its snapshot says {named.size_bytes}")
        run = Run(map_read_only(file.fileno()), path, named.id)
    if run.last_index != named.last_index:
        raise CorruptLog(path, 0, "the file name disagrees with the header of the table")
    return run


def open_all(directory: str, names: Sequence[TableName], known: Iterable[Run] = ()) -> list[Run]:
    """`known`: files that are open already. Raises CorruptLog, also for a missing file, and OSError."""
    opened, runs = {run.path: run for run in known}, []
    for named in names:
        path = os.path.join(directory, named.name)
        try:
            runs.append(opened.get(path) or open_file(path, named))
        except FileNotFoundError:
            raise CorruptLog(path, None, MISSING) from None
    return runs


def check_newest(runs: Sequence[Run]) -> None:
    """The older snapshot may do without these files, so their damage is best found at the start. Raises CorruptLog."""
    left_bytes = CHECKED_AT_START_BYTES
    for run in reversed(runs):
        left_bytes -= run.size_bytes
        if left_bytes < 0:
            return
        run.check(0, run.size_bytes)


def verify(path: str, on_bytes: Callable[[int], None] = lambda count: None) -> None:
    """Check every byte, and the name. `on_bytes(count)` reports progress. Raises CorruptLog, OSError."""
    named = NAME.fullmatch(os.path.basename(path))
    if named is None:
        raise CorruptLog(path, None, "not the name of a table")
    digest = xxhash.xxh3_64()
    with open(path, "rb", buffering=0) as file, reading(path):
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        # It is read first, because in a mapping a bad sector looks like any other damage.
        while block := file.read(_STEP_BYTES):
            digest.update(block)
            on_bytes(len(block))
        size_bytes = file.tell()
    run = open_file(path, TableName(int(named[1]), int(named[2], 16), size_bytes))
    if digest.intdigest() != run.id:
        run.check(0, size_bytes)
        raise CorruptLog(path, None, "the checksum in the file's name does not match")


class Writer:
    """A file in the making. All methods raise OSError; then call `discard`."""

    def __init__(self, directory: str, last_index: int, purpose: str) -> None:
        """`purpose`: a word that tells the temporary files of concurrent writers apart."""
        self._directory, self._last_index = directory, last_index
        self.path = os.path.join(directory, f"{last_index:020}-{purpose}{SUFFIX}.tmp")
        self._file = open(self.path, "w+b", buffering=0, opener=_private)  # noqa: SIM115
        self._digest = xxhash.xxh3_64()
        self._size_bytes = self._checked_bytes = 0
        self._waiting = xxhash.xxh3_64()

    def write(self, data: bytes) -> None:
        view = memoryview(data)
        while view:
            view = view[self._file.write(view) :]
        self._digest.update(data)
        self._waiting.update(data)
        self._size_bytes += len(data)
        if self._size_bytes - self._checked_bytes >= _STEP_BYTES:
            self._flush()

    def _flush(self) -> None:
        """In steps, because a flush of the log waits for all pending writes to the disk. Each is read back from it."""
        fd, start, size = self._file.fileno(), self._checked_bytes, self._size_bytes - self._checked_bytes
        os.fdatasync(fd)
        os.posix_fadvise(fd, start, size, os.POSIX_FADV_DONTNEED)
        if xxhash.xxh3_64_intdigest(os.pread(fd, size, start)) != self._waiting.intdigest():
            raise OSError(errno.EIO, "the data read back is not what was written", self.path)
        self._checked_bytes = self._size_bytes
        self._waiting.reset()

    def finish(self) -> Run:
        """The file is durable on return."""
        self._flush()
        self._file.close()
        named = TableName(self._last_index, self._digest.intdigest(), self._size_bytes)
        path = os.path.join(self._directory, named.name)
        os.rename(self.path, path)
        sync_directory(self._directory)
        return open_file(path, named)

    def discard(self) -> None:
        with contextlib.suppress(OSError):
            self._file.close()
        with contextlib.suppress(OSError):
            os.unlink(self.path)


def _private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)


def write(directory: str, last_index: int, pieces: Iterable[bytes]) -> Run:
    """Raises OSError, and what `pieces` raises."""
    writer = Writer(directory, last_index, "new")
    try:
        for piece in pieces:
            writer.write(piece)
        return writer.finish()
    except BaseException:
        writer.discard()
        raise


def unnamed(directory: str, names: Collection[str]) -> list[str]:
    """The paths of the files, also temporary ones, that are not among these names. Raises OSError."""
    found = (name for name in os.listdir(directory) if NAME.fullmatch(name) or _TEMPORARY.fullmatch(name))
    return [os.path.join(directory, name) for name in sorted(found) if name not in names]
