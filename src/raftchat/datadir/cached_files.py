"""Reads a file only if all of it is in the page cache, so that an event loop can read it without a thread.

Calls libc, because Python lacks openat2(2), and most of its builds lack `RWF_NOWAIT`. Needs Linux 5.12.
"""

from __future__ import annotations

import ctypes
import os
import struct
from ctypes import c_long, c_size_t

_OPENAT2, _AT_FDCWD, _RESOLVE_CACHED, _RWF_NOWAIT = c_long(437), c_long(-100), 0x20, 8
"""Constants from Linux's headers. They are the same on x86-64 and ARM."""
_OPEN_HOW = struct.pack("QQQ", os.O_RDONLY | os.O_CLOEXEC, 0, _RESOLVE_CACHED)
_libc = ctypes.CDLL(None)


def read_if_cached(path: str, size_bytes: int) -> bytes | None:
    """Return the file's content, or None if it is not all cached, its size is not `size_bytes`, or the read fails."""
    fd = _libc.syscall(_OPENAT2, _AT_FDCWD, os.fsencode(path), _OPEN_HOW, c_size_t(len(_OPEN_HOW)))
    if fd < 0:
        return None
    try:
        if os.lseek(fd, 0, os.SEEK_END) != size_bytes or not hasattr(_libc, "preadv2"):
            return None
        data = bytearray(size_bytes or 1)
        vector = struct.pack("PN", ctypes.addressof(ctypes.c_char.from_buffer(data)), size_bytes)
        return bytes(data) if _libc.preadv2(fd, vector, 1, c_long(0), _RWF_NOWAIT) == len(data) else None
    finally:
        os.close(fd)
