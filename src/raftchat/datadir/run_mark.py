"""The file `last-run`, which shows that an older copy was written over a directory's files, as `cp -a` does.

Such a copy leaves all inodes in place, so the fingerprints in `life` still fit. But this file is made anew at each
start and stop, and holds its own fingerprint. An older content then names another file than the one that it is in.
"""

from __future__ import annotations

import contextlib
from pathlib import Path

from raftchat.datadir.copy_detection import fingerprint_of, is_different_file

FILE_NAME = "last-run"


def renew(data_dir: str) -> None:
    """Not durable, and silent on a full disk: a missing or empty file only shows nothing."""
    path = Path(data_dir, FILE_NAME)
    with contextlib.suppress(OSError):
        remove(data_dir)
        path.touch(0o600)
        path.write_text("{} {}\n".format(*fingerprint_of(str(path))))


def remove(data_dir: str) -> bool:
    """Return whether the file was outdated. Raises OSError."""
    was_outdated = is_outdated(data_dir)
    Path(data_dir, FILE_NAME).unlink(missing_ok=True)
    return was_outdated


def is_outdated(data_dir: str) -> bool:
    path = Path(data_dir, FILE_NAME)
    try:
        inode, born_ns = map(int, path.read_bytes().split())
        return is_different_file((inode, born_ns), fingerprint_of(str(path))) is True
    except OSError, ValueError:
        return False
