"""The file `ballast`: disk space that a node reserves for the case of a full disk.

Removing messages needs space first. The node then truncates the file to one byte, which marks it as spent. It is
allocated again once all of it fits. The caller decides when. On ext4, most of the space is in `log/ballast_parts.py`.
"""

from __future__ import annotations

import contextlib
import os

from raftchat.datadir import deallocation
from raftchat.log import ballast_parts
from raftchat.log.ballast_parts import BALLAST_NAME as FILE_NAME
from raftchat.log.ballast_parts import SPENT_BYTES, is_spent, keep_retired, part_bytes, short_segment_bytes

__all__ = ["FILE_NAME", "SPENT_BYTES", "divide", "is_spent", "keep_retired", "make", "make_room", "size_bytes", "spend"]


def size_bytes(data_dir: str, *, is_own: bool = False) -> int:
    """The reserved size. 0: missing or not fully allocated, as in a copy. `SPENT_BYTES`: spent.

    `is_own`: this process created the file, so it is no copy. Needed where blocks are not reserved, as on ZFS.
    """
    file_bytes = _file_bytes(data_dir, is_own=is_own)
    return file_bytes + _parts_bytes(data_dir) if file_bytes > SPENT_BYTES else file_bytes


def _file_bytes(data_dir: str, *, is_own: bool = False) -> int:
    try:
        status = os.stat(os.path.join(data_dir, FILE_NAME))
    except FileNotFoundError:
        return 0
    is_allocated = is_own or status.st_blocks * 512 >= status.st_size or status.st_size == SPENT_BYTES
    return status.st_size if is_allocated else 0


def _parts_bytes(data_dir: str) -> int:
    return sum(size for size, _ in ballast_parts.listed(data_dir))


def make(data_dir: str, wanted_bytes: int, beside_bytes: int) -> bool:
    """Create or grow the file if `beside_bytes` stay free. Raises OSError; the size is then unchanged."""
    if _free_bytes(data_dir):
        ballast_parts.drop_retired(data_dir)
    before = _file_bytes(data_dir)
    wanted_bytes = max(wanted_bytes - _parts_bytes(data_dir), SPENT_BYTES + 1)
    if _free_bytes(data_dir) < wanted_bytes - before + beside_bytes:
        return False
    path = os.path.join(data_dir, FILE_NAME)
    # O_RDWR: where blocks cannot be reserved, the C library reads and writes each block instead.
    fd = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        os.posix_fallocate(fd, 0, wanted_bytes)
    except OSError:
        os.ftruncate(fd, before)
        raise
    finally:
        os.close(fd)
    return True


def divide(data_dir: str, segment_size_bytes: int) -> None:
    """Move the ballast's space into its missing parts, on ext4 and unless run as root. Stops at a disk error."""
    with contextlib.suppress(OSError):
        if not os.geteuid() or (left_bytes := _file_bytes(data_dir)) <= SPENT_BYTES:
            return
        if not deallocation.is_on_ext4(data_dir):
            return
        folder, present = os.path.join(data_dir, ballast_parts.FOLDER), dict.fromkeys(ballast_parts.listed(data_dir))
        for number, size in enumerate(_part_sizes(left_bytes + sum(size for size, _ in present), segment_size_bytes)):
            if (size, path := os.path.join(folder, f"{size}-{number}")) not in present and left_bytes > size + 1:
                os.makedirs(folder, 0o700, exist_ok=True)
                deallocation.make_empty_with_blocks(path, size)
                left_bytes -= size
                os.truncate(os.path.join(data_dir, FILE_NAME), left_bytes)


def _part_sizes(total_bytes: int, segment_bytes: int) -> list[int]:
    """Return the parts' sizes: many small ones for seals, indexes and snapshots, and a few large ones for segments."""
    sizes = [part_bytes(segment_bytes, 256)] * 63 + [short_segment_bytes(segment_bytes)] * 24
    sizes += [part_bytes(segment_bytes, 8)] * 4 + [part_bytes(segment_bytes, 2)]
    return sizes + [part_bytes(segment_bytes, 1)] * (total_bytes // segment_bytes)


def _free_bytes(data_dir: str) -> int:
    """Free space for this process. A node that runs as root also uses ext4's reserved blocks. Raises OSError."""
    status = os.statvfs(data_dir)
    return (status.f_bavail if os.geteuid() else status.f_bfree) * status.f_frsize


def spend(data_dir: str) -> None:
    """Free the ballast's space. Its parts are kept if their blocks would only refill root's reserve. Raises OSError."""
    os.truncate(os.path.join(data_dir, FILE_NAME), SPENT_BYTES)
    if _free_bytes(data_dir):
        for _, path in ballast_parts.listed(data_dir):
            with contextlib.suppress(OSError):
                os.unlink(path)


def make_room(data_dir: str) -> bool:
    """Spend the ballast, if there is one. Returns whether space was freed."""
    if size_bytes(data_dir) <= SPENT_BYTES:
        return False
    try:
        spend(data_dir)
    except OSError:
        return False  # The caller reports the full disk, which matters more.
    return True
