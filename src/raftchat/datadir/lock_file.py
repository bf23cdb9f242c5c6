"""Reads a directory's lock file, for commands that should not import the locking code of `lock.py`."""

from __future__ import annotations

FILE_NAME = "LOCK"
OWNER_MAX_BYTES = 64
