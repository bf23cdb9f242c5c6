"""Fingerprints that distinguish a file or directory from its copy, even at the same path: birth time and inode number.

The inode number alone is not enough: another file system may use the same number, and some renumber their files at each
mount. Birth times never change, but are not always reported (ZFS before 2.2, NFS and overlayfs of older kernels), and
may appear after an upgrade. The device number is left out, as it may change with each boot.
"""

from __future__ import annotations

import ctypes
import os
from struct import Struct

Fingerprint = tuple[int, int]
"""Inode number, and birth time in nanoseconds since 1970 (0: unknown)."""


def fingerprint_of(path: str) -> Fingerprint:
    """Raises OSError."""
    return os.stat(path).st_ino, _born_ns(path)


def is_different_file(before: Fingerprint, now: Fingerprint, written_ns: int = 0) -> bool | None:
    """Whether the fingerprints belong to different files. None: only the inode numbers differ, perhaps by renumbering.
    `written_ns`: when `before` was taken, which is after that file's birth; 0: unknown."""
    if before[1] and now[1]:
        return before[1] != now[1]
    if now[1] and written_ns:
        return now[1] > written_ns
    return None if before[0] != now[0] else False


def merged(before: Fingerprint, now: Fingerprint) -> Fingerprint:
    """Combine two fingerprints of the same file."""
    return now[0], now[1] or before[1]


_AT_FDCWD = -100
_STATX_BTIME = 0x800
_STATX_SIZE_BYTES = 256
_MASK = Struct("=I")
_TIME = Struct("=qI")
_BTIME_OFFSET = 80


def _born_ns(path: str) -> int:
    """statx(2), which Python does not have; 0 where the kernel, the C library or the file system cannot tell."""
    statx = getattr(ctypes.CDLL(None), "statx", None)
    if statx is None:
        return 0
    buffer = ctypes.create_string_buffer(_STATX_SIZE_BYTES)
    if statx(_AT_FDCWD, os.fsencode(path), 0, _STATX_BTIME, buffer) != 0:
        return 0
    if not _MASK.unpack_from(buffer)[0] & _STATX_BTIME:
        return 0
    seconds, nanoseconds = _TIME.unpack_from(buffer, _BTIME_OFFSET)
    return int(seconds * 1_000_000_000 + nanoseconds)
