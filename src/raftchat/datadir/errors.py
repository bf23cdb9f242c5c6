"""Errors about the files of a data directory. Each message names the file and the remedy."""

from __future__ import annotations

import errno

from raftchat.common import permissions

DISK_FULL = frozenset({errno.ENOSPC, errno.EDQUOT})
"""Values of `OSError.errno` for a full disk. They do not mean that the file is damaged."""
READ_FAILED = frozenset({errno.EIO, errno.ENODATA, errno.EILSEQ, errno.EBADMSG})
"""Values of `OSError.errno` for a sector that cannot be read. Direct I/O passes on the device's more exact ones."""
_REMEDIES = {
    errno.EROFS: "the kernel remounts read-only when a disk fails: see `dmesg`",
    errno.EIO: (
        "the disk cannot read or write there: see `dmesg`, and docs/admin/troubleshooting.md before you replace it"
    ),
}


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


def explain_os_error(error: OSError, data_dir: str = "") -> str:
    """The error with its remedy, for the operator. `data_dir`: the directory that this user should own, if any."""
    text = f"{error.filename}: {error.strerror}" if error.filename else str(error)
    if isinstance(error, PermissionError) and error.filename:
        text = permissions.denied(str(error.filename), data_dir)
    elif error.errno in _REMEDIES:
        text += f"; {_REMEDIES[error.errno]}"
    return text
