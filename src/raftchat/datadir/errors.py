"""Errors about the files of a data directory. Each message names the file and the remedy."""

from __future__ import annotations

import errno

DISK_FULL = frozenset({errno.ENOSPC, errno.EDQUOT})
"""Values of `OSError.errno` for a full disk. They do not mean that the file is damaged."""


class StorageError(Exception):
    """The node cannot start on this directory (exit 3)."""


class CorruptFile(StorageError):
    """The file's bytes differ from what was written (exit 4)."""

    def __init__(self, path: str, reason: str) -> None:
        super().__init__(f"{path}: {reason}")
        self.path = path
        self.reason = reason


class ForeignFile(StorageError):
    """A file, possibly intact, whose content does not match its name or location (exit 3)."""


class NewerFormat(StorageError):
    """Written by a newer version of raft-chat (exit 3)."""

    def __init__(self, path: str, version: int) -> None:
        super().__init__(f"{path}: written by a newer version of raft-chat (format {version}); start that version")
        self.path = path
        self.version = version
