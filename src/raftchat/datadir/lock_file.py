"""What it takes to read a directory's lock file (`lock.py`) without importing the code that locks it."""

from __future__ import annotations

FILE_NAME = "LOCK"
OWNER_MAX_BYTES = 64
