"""The directory `files/`: uploaded bytes, each file under its SHA-256 in hexadecimal.

A file is written in `files/incoming/`, flushed, and then renamed. So a file with a final name is complete and never
changes. Both directories are created with the first file. Does not know which files are needed.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import hashlib
import io
import os
import re
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import IO

from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.files import Buffer, free_bytes, sync_directory

DIRECTORY = "files"
STEP_BYTES = 1 << 20
"""Files are read and written in pieces of about this size."""

_DIGEST = re.compile("[0-9a-f]{64}")
_LOCK_WITHIN_S = 5.0
"""A new temporary file is not locked for a moment."""
_BUSY_S = 0.25
"""The log counts as busy for this long after a commit."""
_PAUSE_FACTOR = 4
_PAUSE_MIN_S, _PAUSE_MAX_S = 0.02, 0.2


class FileStore:
    """All methods may raise OSError."""

    def __init__(self, data_dir: str | os.PathLike[str], reserve_bytes: int = 0) -> None:
        """`reserve_bytes`: disk space that files leave free, for the log."""
        self._data_dir = os.fspath(data_dir)
        self._reserve_bytes = reserve_bytes
        self.directory = os.path.join(self._data_dir, DIRECTORY)
        self.incoming = os.path.join(self.directory, "incoming")
        self._is_durable = False

    def path(self, digest: str) -> str:
        if not _DIGEST.fullmatch(digest):
            raise ValueError(f"{digest[:80]!r} is not a SHA-256")
        return os.path.join(self.directory, digest)

    def has(self, digest: str) -> bool:
        return os.path.isfile(self.path(digest))

    def hashes(self) -> list[str]:
        return [name for name in _names(self.directory) if _DIGEST.fullmatch(name)]

    def each_hash(self) -> Iterator[str]:
        """Like `hashes`, without holding them all. Files that come or go meanwhile may be left out."""
        with contextlib.suppress(FileNotFoundError), os.scandir(self.directory) as entries:
            yield from (entry.name for entry in entries if _DIGEST.fullmatch(entry.name))

    def is_intact(self, digest: str, on_bytes: Callable[[int], None] = lambda count: None) -> bool:
        """Read a file from the disk, and compare it with its name."""
        found = hashlib.sha256()
        with self.open_unnoticed(digest) as file, reading(self.path(digest)):
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            while piece := file.read(STEP_BYTES):
                found.update(piece)
                on_bytes(len(piece))
        return found.hexdigest() == digest

    def open_unnoticed(self, digest: str) -> io.FileIO:
        """Open a file without changing its access time, by which the cache tells what people read."""

        def opener(path: str, flags: int) -> int:
            try:
                return os.open(path, flags | os.O_NOATIME)
            except PermissionError:  # Only the file's owner may do that.
                return os.open(path, flags)

        return open(self.path(digest), "rb", buffering=0, opener=opener)

    def read_part(self, digest: str, part: range) -> bytes:
        with open(self.path(digest), "rb", buffering=0) as file, reading(file.name):
            return os.pread(file.fileno(), len(part), part.start)

    def space_bytes(self) -> int:
        """What files may still take. It is negative once the log has used the reserve."""
        return free_bytes(self._data_dir) - self._reserve_bytes

    def has_space(self, size_bytes: int) -> bool:
        return size_bytes <= self.space_bytes()

    def require_space(self, size_bytes: int) -> None:
        if not self.has_space(size_bytes):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), self.directory)

    def create(self) -> None:
        for directory in (self.directory, self.incoming):
            with contextlib.suppress(FileExistsError):
                os.mkdir(directory, 0o700)
                self._is_durable = False
        if not self._is_durable:
            sync_directory(self._data_dir)
            self._is_durable = True

    def place(self, temporary: str, digest: str) -> None:
        """Give a finished `NewFile` its final name, which is durable after `sync`."""
        os.rename(os.path.join(self.incoming, os.path.basename(temporary)), self.path(digest))

    def sync(self) -> None:
        sync_directory(self.directory)

    def note_entries(self, time_ms: int) -> None:
        """Record in the directory's modification time that the node knows the entries up to this log time.

        A restore can then tell a file that is absent from one that came after a copy had listed the directory.
        """
        time_ns = max(time.time_ns(), (time_ms + 1) * 1_000_000)
        with contextlib.suppress(FileNotFoundError):
            os.utime(self.directory, ns=(time_ns, time_ns))

    def changed_ms(self) -> int | None:
        """When a file was last added or removed, or entries were noted; None: there is no directory."""
        try:
            return os.stat(self.directory).st_mtime_ns // 1_000_000
        except FileNotFoundError:
            return None

    def add(self, source: IO[bytes], *, syncs_name: bool = True) -> tuple[str, int]:
        """Store a stream durably, in a directory that no node runs on. Returns digest and size.

        With `syncs_name=False`, the name is durable only after the caller's `sync`, which can cover many files.
        """
        with contextlib.closing(NewFile(self)) as new:
            while piece := source.read(STEP_BYTES):
                new.write(piece)
            digest = new.finish()
            self.place(new.path, digest)
        if syncs_name:
            self.sync()
        return digest, new.size_bytes

    def remove(self, digest: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.path(digest))

    def remove_abandoned(self) -> bool:
        """Remove the temporary files of processes that have ended. Returns whether there were any temporary files."""
        names = _names(self.incoming)
        for name in names:
            path = os.path.join(self.incoming, name)
            with contextlib.suppress(FileNotFoundError, BlockingIOError), open(path, "rb") as file:
                if abs(time.time() - os.fstat(file.fileno()).st_mtime) > _LOCK_WITHIN_S:
                    fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
                    os.unlink(path)
        return bool(names)


def _names(directory: str) -> list[str]:
    try:
        return os.listdir(directory)
    except FileNotFoundError:
        return []


class NewFile:
    """A temporary file that is hashed while it is written. Its methods block, and may raise OSError."""

    def __init__(self, store: FileStore, commit_index: Callable[[], int] = lambda: 0) -> None:
        """While `commit_index()` grows, writing leaves disk and processor to the posts most of the time."""
        store.create()
        self._store = store
        self._fd, self.path = tempfile.mkstemp(".tmp", dir=store.incoming)
        fcntl.flock(self._fd, fcntl.LOCK_EX)
        self._hash = hashlib.sha256()
        self.size_bytes = 0
        self._commit_index = commit_index
        self._seen_index = commit_index()
        self._busy_until_s = 0.0

    def write(self, *pieces: Buffer) -> None:
        """Append one step."""
        began_s, start, size_bytes = time.monotonic(), self.size_bytes, sum(map(len, pieces))
        self._store.require_space(size_bytes)
        for piece in pieces:
            self._hash.update(piece)
            view = memoryview(piece)
            while view:
                view = view[os.write(self._fd, view) :]
        self.size_bytes += size_bytes
        if (index := self._commit_index()) != self._seen_index:
            self._seen_index, self._busy_until_s = index, began_s + _BUSY_S
        if size_bytes < STEP_BYTES:
            return
        if began_s < self._busy_until_s:
            # A flush of the log waits for all pending writes to the disk, so there must be few.
            os.fdatasync(self._fd)
            time.sleep(min(_PAUSE_MAX_S, max(_PAUSE_MIN_S, _PAUSE_FACTOR * (time.monotonic() - began_s))))
        else:
            # For dirty pages this starts the writeback, so that the final flush finds little to do.
            os.posix_fadvise(self._fd, start, size_bytes, os.POSIX_FADV_DONTNEED)

    def finish(self) -> str:
        """Flush the file, and return its digest."""
        os.fsync(self._fd)
        return self._hash.hexdigest()

    def close(self) -> None:
        """Removes the file unless it was placed."""
        with contextlib.suppress(OSError):
            os.unlink(self.path)
        os.close(self._fd)
