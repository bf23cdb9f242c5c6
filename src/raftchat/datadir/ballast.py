"""The file `ballast`: disk space that a node reserves for the case of a full disk.

Removing messages needs space first. The node then truncates the file to one byte, which marks it as spent. It is
allocated again once all of it fits. The caller decides when.
"""

from __future__ import annotations

import os

FILE_NAME = "ballast"
SPENT_BYTES = 1


def size_bytes(data_dir: str, *, is_own: bool = False) -> int:
    """The reserved size. 0: missing or not fully allocated, as in a copy. `SPENT_BYTES`: spent.

    `is_own`: this process created the file, so it is no copy. Needed where blocks are not reserved, as on ZFS.
    """
    try:
        status = os.stat(os.path.join(data_dir, FILE_NAME))
    except FileNotFoundError:
        return 0
    is_allocated = is_own or status.st_blocks * 512 >= status.st_size or status.st_size == SPENT_BYTES
    return status.st_size if is_allocated else 0


def make(data_dir: str, wanted_bytes: int, beside_bytes: int) -> bool:
    """Create or grow the file if `beside_bytes` stay free. Raises OSError; the size is then unchanged."""
    before = size_bytes(data_dir)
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


def _free_bytes(data_dir: str) -> int:
    """Free space for this process. A node that runs as root also uses ext4's reserved blocks. Raises OSError."""
    status = os.statvfs(data_dir)
    return (status.f_bavail if os.geteuid() else status.f_bfree) * status.f_frsize


def spend(data_dir: str) -> None:
    """Free the reserved space. Raises OSError."""
    os.truncate(os.path.join(data_dir, FILE_NAME), SPENT_BYTES)


def make_room(data_dir: str) -> bool:
    """Spend the ballast, if there is one. Returns whether space was freed."""
    if size_bytes(data_dir) <= SPENT_BYTES:
        return False
    try:
        spend(data_dir)
    except OSError:
        return False  # The caller reports the full disk, which matters more.
    return True
