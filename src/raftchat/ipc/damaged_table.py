"""Tells the supervisor which damaged table file has ended a worker.

A merge can make that file obsolete, so that the repair finds nothing. Without the path, the supervisor would take the
next damage for the same one, and end the node (`supervisor/repair_attempt.py`). The path travels in a memory file,
because the disk may be full.
"""

from __future__ import annotations

import os

_PATH_MAX_BYTES = 4096


def report(fd: int, path: str) -> None:
    os.pwrite(fd, os.fsencode(path) + b"\0", 0)


def reported(fd: int) -> str:
    """Return the path that a worker reported last, or an empty string."""
    return os.fsdecode(os.pread(fd, _PATH_MAX_BYTES, 0).partition(b"\0")[0])
