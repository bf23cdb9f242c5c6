"""Returns freed memory to the system. glibc keeps what a thread has freed, such as the buffers of a snapshot."""

from __future__ import annotations

import ctypes

from raftchat.config import MIB

_M_TRIM_THRESHOLD, _M_MMAP_THRESHOLD = -1, -3
_LARGE_BYTES = 2 * MIB
"""More than a usual batch of posts, which should reuse its memory."""


def return_large_blocks() -> None:
    """Otherwise each thread keeps up to twice the largest block that was ever freed, out of the reach of `trim`."""
    if (mallopt := getattr(ctypes.CDLL(None), "mallopt", None)) is not None:
        mallopt(_M_MMAP_THRESHOLD, _LARGE_BYTES)
        mallopt(_M_TRIM_THRESHOLD, 2 * _LARGE_BYTES)


def trim() -> None:
    """Does nothing with another C library."""
    if (malloc_trim := getattr(ctypes.CDLL(None), "malloc_trim", None)) is not None:
        malloc_trim(0)
