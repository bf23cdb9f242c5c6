"""Lets new files take over the blocks of a node's ballast, where freeing them would not help.

ext4 reserves 5 % of its blocks for root. Once root has used them, any freed block returns to that reserve, and other
users still get none. So the ballast (`datadir/ballast.py`) is kept there in *parts*: empty files with blocks beyond
their end. A part is renamed to the new file's name, and then written like any empty file. That also needs no inode.

So that compaction can go on for longer than the parts last, one retired segment is kept for it to overwrite.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import signal

FOLDER = "ballast.parts"
"""The parts' folder in the data directory. Each part is named `SIZE-NUMBER`."""
BALLAST_NAME = "ballast"
SPENT_BYTES = 1
"""The size of the file `ballast` while its space may be used."""
_RETIRED = "retired"
_BLOCK_BYTES = 4096


def part_bytes(segment_size_bytes: int, divisor: int) -> int:
    """Return the segment size divided by `divisor`, rounded up to whole blocks."""
    return -(-segment_size_bytes // (divisor * _BLOCK_BYTES)) * _BLOCK_BYTES


def short_segment_bytes(segment_size_bytes: int) -> int:
    """Return the size of a segment that follows an early seal on a full disk. It only has to hold commands."""
    return part_bytes(segment_size_bytes, 32)


def listed(data_dir: str) -> list[tuple[int, str]]:
    """Return the size and path of each part that has its blocks, the smallest first. Raises OSError."""
    parts = []
    with contextlib.suppress(FileNotFoundError), os.scandir(os.path.join(data_dir, FOLDER)) as entries:
        for entry in entries:
            with contextlib.suppress(FileNotFoundError, ValueError):
                size_bytes, status = int(entry.name.partition("-")[0]), entry.stat(follow_symlinks=False)
                if status.st_blocks * 512 >= size_bytes and (status.st_size, status.st_nlink) == (0, 1):
                    parts.append((size_bytes, entry.path))
    return sorted(parts)


def is_spent(data_dir: str) -> bool:
    try:
        return os.stat(os.path.join(data_dir, BALLAST_NAME)).st_size == SPENT_BYTES
    except OSError:
        return False


def has_room(directory: str, size_bytes: int) -> bool:
    """Whether this process could make a new file of that size there. Raises OSError."""
    status = os.statvfs(directory)
    blocks = status.f_bavail if os.geteuid() else status.f_bfree
    return blocks * status.f_frsize >= size_bytes + _BLOCK_BYTES and (status.f_favail > 0 or not status.f_files)


def take(path: str, size_bytes: int) -> bool:
    """Rename the smallest sufficient ballast part to `path` if the disk is full. Return whether a part was taken.

    A file directly in the data directory can always take a part; files in subfolders only once the ballast is spent.
    """
    directory = os.path.dirname(path)
    data_dir = directory if os.path.isdir(os.path.join(directory, FOLDER)) else os.path.dirname(directory)
    with contextlib.suppress(OSError):
        if (data_dir == directory or is_spent(data_dir)) and not has_room(directory, size_bytes):
            for part_size_bytes, part in listed(data_dir):
                if part_size_bytes >= size_bytes:
                    with contextlib.suppress(FileNotFoundError):  # Another thread was faster.
                        os.rename(part, path)
                        return True
    return False


def create(path: str, flags: int, size_bytes: int) -> int:
    """Open a new, empty, private file that will have about that size. `flags` has O_TRUNC or O_EXCL. Raises OSError."""
    if take(path, size_bytes):
        flags &= ~(os.O_TRUNC | os.O_EXCL)
    return os.open(path, flags | os.O_CREAT | os.O_CLOEXEC, 0o600)


def keep_retired(path: str) -> None:
    """Keep a retired segment for reuse by `create_compacted`, if freeing it would only refill root's reserve."""
    data_dir = os.path.dirname(os.path.dirname(path))
    kept = os.path.join(data_dir, FOLDER, _RETIRED)
    with contextlib.suppress(OSError):
        if is_spent(data_dir) and not has_room(data_dir, 0) and (status := os.stat(path)).st_nlink == 1:
            if os.path.exists(kept) and os.stat(kept).st_blocks < status.st_blocks:
                os.unlink(kept)
            os.link(path, kept)


def drop_retired(data_dir: str) -> None:
    """Delete the segment that `keep_retired` has kept, because it holds removed messages. Raises OSError."""
    with contextlib.suppress(FileNotFoundError):
        os.unlink(os.path.join(data_dir, FOLDER, _RETIRED))


def create_compacted(path: str, size_bytes: int) -> int:
    """Open a file for a compacted segment. It may be a reused one, which the caller overwrites and truncates.

    `size_bytes`: 0 if it is unknown.
    """
    kept = os.path.join(os.path.dirname(os.path.dirname(path)), FOLDER, _RETIRED)
    with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
        if size_bytes:
            stack.callback(os.close, fd := os.open(kept, os.O_RDWR | os.O_CLOEXEC))
            # A write lease is granted only if nobody else has the file open or mapped. A broken lease sends a signal,
            # and SIGURG, unlike the default SIGIO, does not kill the process.
            fcntl.fcntl(fd, fcntl.F_SETSIG, signal.SIGURG)
            fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_UNLCK)
            status = os.fstat(fd)
            if status.st_nlink == 1 and status.st_blocks * 512 >= size_bytes + _BLOCK_BYTES:
                os.rename(kept, path)
                stack.pop_all()
                return fd
    return create(path, os.O_RDWR | os.O_EXCL, size_bytes)


def free_rest(fd: int, size_bytes: int) -> None:
    """Free a finished file's blocks beyond `size_bytes`, left from a part or a reused segment. Raises OSError."""
    status = os.fstat(fd)
    if status.st_size > size_bytes or status.st_blocks * 512 > size_bytes + 16 * _BLOCK_BYTES:
        os.ftruncate(fd, size_bytes)
