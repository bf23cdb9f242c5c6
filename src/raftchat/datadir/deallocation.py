"""Frees a large file in steps, so that flushes on the same disk do not stall.

A journaling file system frees a file's blocks in one transaction, and discards them if it is mounted that way. Every
flush waits for that transaction.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import os
import signal
from collections.abc import Callable, Iterator

STEP_BYTES = 4 * 1024 * 1024
_BLOCK_BYTES = 4096
_KEEP_SIZE, _PUNCH_HOLE = 1, 2
"""linux/falloc.h"""
_OVERLAYFS = 0x794C7630
"""statfs(2). A container's file system where no volume is mounted."""
_EXT4 = 0xEF53


@contextlib.contextmanager
def freed_in_steps(path: str, pause: Callable[[], bool], step_bytes: int = STEP_BYTES) -> Iterator[None]:
    """After the `with` block has unlinked `path`, free the file in steps. Raises nothing of its own.

    `pause()` is called after each step; True frees the rest at once. A file that has another hard link, or that any
    process has open or mapped, is left intact. The kernel frees it at once when the last reference goes.
    """
    fd = -1
    with contextlib.suppress(OSError):
        fd = os.open(path, os.O_RDWR | os.O_CLOEXEC)
    try:
        yield
        if fd >= 0:
            with contextlib.suppress(OSError):
                _truncate_in_steps(fd, pause, step_bytes)
    finally:
        if fd >= 0:
            os.close(fd)


def free_unused_tail(path: str, used_bytes: int) -> None:
    """Punch a hole into the zeros after `used_bytes`, if possible. Readers see no difference. Raises nothing."""
    with contextlib.suppress(OSError):
        fd = os.open(path, os.O_RDWR | os.O_CLOEXEC)
        try:
            start = used_bytes + -used_bytes % _BLOCK_BYTES  # Round up to a block.
            left_bytes = os.fstat(fd).st_size - start
            if left_bytes > 0:
                _fallocate(fd, _PUNCH_HOLE | _KEEP_SIZE, start, left_bytes)
        finally:
            os.close(fd)


def make_empty_with_blocks(path: str, size_bytes: int) -> None:
    """Create an empty file with `size_bytes` of preallocated blocks. Raises OSError, and then leaves no file."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(path)  # Not truncated, because a copy of the directory may have a hard link to the file.
    fd = os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
    try:
        _fallocate(fd, _KEEP_SIZE, 0, size_bytes)
    except OSError:
        os.unlink(path)
        raise
    finally:
        os.close(fd)


def _fallocate(fd: int, mode: int, offset: int, size_bytes: int) -> None:
    """Call fallocate(2). Raises OSError."""
    fallocate = getattr(ctypes.CDLL(None, use_errno=True), "fallocate", None)
    if fallocate is None:
        raise OSError(errno.ENOSYS, "fallocate")
    fallocate.argtypes = [ctypes.c_int, ctypes.c_int, ctypes.c_int64, ctypes.c_int64]
    if fallocate(fd, mode, offset, size_bytes):
        raise OSError(ctypes.get_errno(), "fallocate")


def is_on_ext4(directory: str) -> bool:
    """Whether the directory is on an ext4 file system. Raises OSError."""
    fd = os.open(directory, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        return _file_system(fd) == _EXT4
    finally:
        os.close(fd)


def _file_system(fd: int) -> int:
    """The file system's magic number: the first word of `struct statfs`. Raises OSError."""
    buffer = (ctypes.c_long * 64)()
    if ctypes.CDLL(None, use_errno=True).fstatfs(fd, buffer):
        raise OSError(ctypes.get_errno(), "fstatfs")
    return int(buffer[0])


def _truncate_in_steps(fd: int, pause: Callable[[], bool], step_bytes: int) -> None:
    status = os.fstat(fd)
    if status.st_nlink or _file_system(fd) == _OVERLAYFS:
        # On overlayfs a mapping refers to the underlying file, so the lease would be granted despite it.
        return
    # A write lease is granted only if nobody else has the file open or mapped, and an unlinked file cannot be opened
    # again. Raises OSError if the lease is refused or not supported.
    fcntl.fcntl(fd, fcntl.F_SETSIG, signal.SIGURG)  # If the lease is broken anyway, SIGIO would end the process.
    fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_WRLCK)
    left = status.st_size
    while left > step_bytes:
        left -= step_bytes
        os.ftruncate(fd, left)
        if pause():
            return
