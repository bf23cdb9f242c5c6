"""Writes the author indexes that sealed segments lack (`log/author_index.pyx`), in the thread of `indexer.py`.

Nothing waits for them: unread counts read the records of a segment that has none.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Set

from raftchat._log import LogError
from raftchat.log.author_index import author_index_path as author_index_path
from raftchat.log.author_index import build_author_index, is_intact


class AuthorIndexer:
    def __init__(self, require_space: Callable[[str, int], None]) -> None:
        """`require_space(path, size_bytes)` raises OSError if the disk cannot spare that much."""
        self._require_space = require_space
        self._done: set[str] = set()
        """The paths of the segments that have an author index, or whose build is not retried before `check_files`."""

    def check_files(self, live: Set[str]) -> None:
        """Forget the segments that are gone or have no author index, so that missing indexes are written again."""
        self._done = set(filter(_has_file, self._done & live))

    def write_if_missing(self, segment_path: str, last_index: int) -> bool:
        """Write a sealed, committed segment's missing author index. Return whether it was written. Raises OSError."""
        if segment_path in self._done or not os.path.exists(segment_path.removesuffix(".log") + ".idx"):
            return False
        self._done.add(segment_path)
        # The segment may be gone by now. If it is damaged, the log's other readers report that.
        with contextlib.suppress(FileNotFoundError, LogError):
            if not _has_file(segment_path) and (content := build_author_index(segment_path, last_index)):
                self._write(segment_path, content)
                return True
        return False

    def _write(self, segment_path: str, content: memoryview) -> None:
        path = author_index_path(segment_path)
        self._require_space(path, len(content))
        temporary = f"{path}.tmp"
        try:
            with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o600), "wb") as file:
                file.write(content)
            os.rename(temporary, path)
        except OSError:
            with contextlib.suppress(OSError):
                os.unlink(temporary)
            raise
        # The log deletes a segment before its author index. So in a race, the log or this code deletes the index.
        if not os.path.exists(segment_path):
            os.unlink(path)


def remove_if_damaged(path: str) -> int:
    """Delete an author index whose checksum is wrong, so that it is written again. Return how many bytes were read."""
    with contextlib.suppress(OSError), open(path, "rb") as file:
        if not is_intact(data := file.read()):
            os.unlink(path)
        return len(data)
    return 0


def _has_file(segment_path: str) -> bool:
    """Whether a segment has an author index. An empty one, as a power loss can leave, does not count."""
    with contextlib.suppress(OSError):
        return os.path.getsize(author_index_path(segment_path)) > 0
    return False
