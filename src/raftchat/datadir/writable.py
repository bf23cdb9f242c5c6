"""Finds out, without writing, whether a node that is stopped now could open its data directory again."""

from __future__ import annotations

import contextlib
import errno
import os

from raftchat.datadir import hard_state, lock_file
from raftchat.datadir.ownership import log_directory
from raftchat.log import ballast_parts


def require_writable(data_dir: str) -> None:
    """Raise OSError if the files that each start writes cannot be opened for writing, as on a read-only disk."""
    paths = [os.path.join(data_dir, name) for name in (lock_file.FILE_NAME, hard_state.FILE_NAME)]
    with contextlib.suppress(FileNotFoundError, ValueError):
        directory = log_directory(data_dir)
        paths.append(os.path.join(directory, max(name for name in os.listdir(directory) if name.endswith(".log"))))
    for path in paths:
        with contextlib.suppress(FileNotFoundError):  # A running node may replace a segment.
            os.close(os.open(path, os.O_RDWR | os.O_CLOEXEC | os.O_NONBLOCK | os.O_NOCTTY))


def require_room_for_file(data_dir: str) -> None:
    """Raise OSError if not even a small file can be made in the directory."""
    if not (ballast_parts.has_room(data_dir, 0) or ballast_parts.listed(data_dir)):
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), data_dir)
