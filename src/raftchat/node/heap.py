"""Returns freed memory to the system. glibc keeps what a thread has freed, such as the buffers of a snapshot."""

from __future__ import annotations

import ctypes


def trim() -> None:
    """Does nothing with another C library."""
    if (malloc_trim := getattr(ctypes.CDLL(None), "malloc_trim", None)) is not None:
        malloc_trim(0)
