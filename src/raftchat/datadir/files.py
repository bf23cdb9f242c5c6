"""Atomic file writes (write a temporary file, flush, rename, flush the directory), and free disk space."""

from __future__ import annotations

import contextlib
import errno
import os
from collections.abc import Iterable

from raftchat.datadir.errors import DISK_FULL
from raftchat.log import ballast_parts

Buffer = bytes | memoryview

_BLOCK_BYTES = 1 << 20


def write_durably(path: str, *pieces: Buffer, read_back: bool = False) -> None:
    """Replace or create `path`; after a crash at any moment it holds the old bytes or the new ones. Raises OSError.

    `pieces` are concatenated. `read_back`: before the rename, read the file from the disk and compare it.
    """
    temporary = path + ".tmp"
    fd = ballast_parts.create(temporary, os.O_WRONLY | os.O_TRUNC, sum(memoryview(each).nbytes for each in pieces))
    try:
        waiting_bytes = 0
        for piece in pieces:
            view = memoryview(piece)
            while view:
                written = os.write(fd, view[:_BLOCK_BYTES])
                view = view[written:]
                waiting_bytes += written
                if waiting_bytes >= _BLOCK_BYTES:
                    # Flush in steps, because a flush of the log waits for all pending writes to the disk.
                    os.fdatasync(fd)
                    waiting_bytes = 0
        os.fsync(fd)
    except OSError as error:
        if error.errno in DISK_FULL:  # If root leaves this file behind, the node can never write it.
            with contextlib.suppress(OSError):
                os.unlink(temporary)
        raise
    finally:
        os.close(fd)
    if read_back:
        _compare(temporary, pieces)
    os.rename(temporary, path)
    sync_directory(os.path.dirname(path))


def _compare(path: str, pieces: Iterable[Buffer]) -> None:
    fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    try:
        # Read from the disk, not from the page cache.
        os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
        for piece in pieces:
            view = memoryview(piece)
            while view:
                block = os.read(fd, min(len(view), _BLOCK_BYTES))
                # Comparing bytes is fast; memoryviews are compared byte by byte.
                if not block or block != bytes(view[: len(block)]):
                    raise OSError(errno.EIO, "the data read back is not what was written", path)
                view = view[len(block) :]
        if os.read(fd, 1):
            raise OSError(errno.EIO, "the disk holds more than was written", path)
    finally:
        os.close(fd)


def make_directory_durably(path: str, mode: int = 0o700) -> None:
    """Create the directory, by default private to its owner, and its parents. Durable on return. Raises OSError."""
    path = os.path.abspath(path)
    if os.path.isdir(path):
        return
    parent = os.path.dirname(path)
    make_directory_durably(parent, 0o755)
    os.mkdir(path, mode)
    sync_directory(parent)


def sync_directory(path: str) -> None:
    """Make the names in a directory durable. Raises OSError."""
    fd = os.open(path or ".", os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(fd)
    finally:
        os.close(fd)


def memory_file(name: str) -> int:
    """The descriptor of a new file that is on no disk. Raises OSError."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create(name)
    # Pythons that were built for old C libraries, such as conda's, lack the function even where the system has it.
    import ctypes

    close_on_exec = 1
    fd: int = ctypes.CDLL(None, use_errno=True).memfd_create(os.fsencode(name), close_on_exec)
    if fd < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return fd


def free_bytes(path: str) -> int:
    """Free space on the file system of `path`, for users other than root. Raises OSError."""
    status = os.statvfs(path)
    return status.f_bavail * status.f_frsize
