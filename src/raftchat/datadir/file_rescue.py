"""Rescues the content of files that were unlinked while this process has them open or mapped.

Linux lists both kinds in /proc/self (proc(5)). Mappings are read through `mem`, where an unmapped address causes an
error instead of a crash. The caller decides whether to put a file back.
"""

from __future__ import annotations

import contextlib
import errno
import os
import threading
from collections.abc import Callable, Iterator

_PROC = "/proc/self"
_DELETED = b" (deleted)"
_BLOCK_BYTES = 1 << 20
_ZEROS = bytes(_BLOCK_BYTES)
_ATTEMPTS = 3

_Read = Callable[[int, int], bytes]
"""(offset, maximum size) → bytes, possibly fewer."""
_Piece = tuple[int, int, int]
"""A mapping: file offset, start address, end address."""


def save(path: str, size_bytes: int, known: int | None = None) -> str:
    """Write the content of the unlinked `path` durably to a `.tmp` file beside it, and return that file's path.

    `known`: an open descriptor of the file. Without it, raises FileNotFoundError if this process neither has the file
    open nor mapped, or if the file was only moved. Raises other OSErrors.
    """
    saved = f"{path}.{threading.get_ident()}.tmp"
    try:
        if (fd := _descriptor(path) if known is None else os.dup(known)) is not None:
            try:
                _write(saved, size_bytes, lambda at, count: os.pread(fd, count, at))
            finally:
                os.close(fd)
        else:
            _write_mapped(saved, path, size_bytes)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(saved)
        raise
    return saved


def _write(saved: str, size_bytes: int, read: _Read) -> None:
    """Blocks of zeros become holes."""
    at = 0
    with open(saved, "wb", buffering=0) as file:
        os.fchmod(file.fileno(), 0o600)
        file.truncate(size_bytes)
        while at < size_bytes:
            data = read(at, min(_BLOCK_BYTES, size_bytes - at))
            if not data:
                raise OSError(errno.EIO, "the removed file is shorter than expected", saved)
            if data == _ZEROS[: len(data)]:
                at += len(data)
                continue
            at += os.pwrite(file.fileno(), data, at)
            # Flush in steps, because a flush of the log waits for all pending writes to the disk.
            os.fdatasync(file.fileno())
        os.fsync(file.fileno())


def _name(path: str) -> bytes:
    """The unlinked file's name in /proc."""
    directory, name = os.path.split(path)
    return os.fsencode(os.path.join(os.path.realpath(directory), name)) + _DELETED


def _descriptor(path: str) -> int | None:
    """A duplicate of an open descriptor of the file, if there is one."""
    name = _name(path)
    for number in os.listdir(f"{_PROC}/fd"):
        with contextlib.suppress(OSError):
            if os.readlink(os.fsencode(f"{_PROC}/fd/{number}")) != name:
                continue
            fd = os.dup(int(number))
            # Another thread may have closed the descriptor and reused its number.
            if os.readlink(os.fsencode(f"{_PROC}/fd/{fd}")) == name:
                return fd
            os.close(fd)
    return None


def _pieces(path: str) -> Iterator[_Piece]:
    name = _name(path).replace(b"\n", b"\\012")
    with open(f"{_PROC}/maps", "rb") as file:
        for line in file:
            fields = line.rstrip(b"\n").split(None, 5)
            if fields[5:] == [name]:
                start, _, end = fields[0].partition(b"-")
                yield int(fields[2], 16), int(start, 16), int(end, 16)


def _write_mapped(saved: str, path: str, size_bytes: int) -> None:
    memory = os.open(f"{_PROC}/mem", os.O_RDONLY | os.O_CLOEXEC)
    try:
        for _ in range(_ATTEMPTS):
            pieces = set(_pieces(path))

            def read(at: int, count: int, pieces: set[_Piece] = pieces) -> bytes:
                for offset, start, end in pieces:
                    if offset <= at < offset + end - start:
                        address = start + at - offset
                        return os.pread(memory, min(count, end - address), address)
                raise FileNotFoundError(errno.ENOENT, "no removed file of that name is open here", path)

            _write(saved, size_bytes, read)
            # If a range was unmapped meanwhile, its addresses may have been reused.
            if pieces <= set(_pieces(path)):
                return
    finally:
        os.close(memory)
    raise OSError(errno.EAGAIN, "the removed file was unmapped while it was read", path)
