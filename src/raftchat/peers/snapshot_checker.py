"""Flushes and verifies a snapshot's files while more arrive, in one thread each.

Flushes follow the writer in small steps, so that they do not hold up other flushes on this disk. Does not know where
the files come from or what they contain.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from contextlib import suppress
from queue import Queue
from types import TracebackType

from raftchat.datadir.incoming import Incoming

WAITING_MAX = 4
"""Length of each queue. When it is full, its producer blocks."""


class SnapshotChecker:
    """A context manager: when the block ends, all complete files are verified and have their final names.

    The first failed check or write stops all work. Its exception is raised within the block or at its end.
    """

    def __init__(self, incoming: Incoming, check: Callable[[str, str], None]) -> None:
        """`check(name, path)` raises for a bad file, which is then deleted."""
        self._incoming = incoming
        self._check = check
        self._arrived: Queue[tuple[str, int, bool, bool] | None] = Queue(WAITING_MAX)
        """(name, descriptor, whether the file is complete, whether to close the descriptor)."""
        self._flushed: Queue[str | None] = Queue(WAITING_MAX)
        """Names of complete, durable files."""
        self._failure: Exception | None = None
        """The first failure."""
        self._flush_failed: list[str] = []
        """Files whose flush failed. Their cached pages may never reach the disk, even if a second flush succeeds."""
        self._threads = [
            threading.Thread(target=self._flush_all, name="snapshot flush", daemon=True),
            threading.Thread(target=self._check_all, name="snapshot check", daemon=True),
        ]

    def __enter__(self) -> SnapshotChecker:
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, at: TracebackType | None) -> None:
        self._arrived.put(None)
        for thread in self._threads:
            thread.join()
        for name in self._flush_failed:
            self._incoming.drop(name)
        if kind is None:
            self._raise()

    def flush(self, name: str, fd: int) -> None:
        """Queue a flush of what was written so far."""
        self._raise()
        self._arrived.put((name, fd, False, False))

    def arrived(self, name: str, fd: int) -> None:
        """Queue a complete file. The checker takes ownership of the descriptor."""
        self._arrived.put((name, fd, True, True))
        self._raise()

    def abandon(self, name: str, fd: int) -> None:
        """Give up an incomplete file for this block. The checker takes ownership of the descriptor."""
        self._arrived.put((name, fd, False, True))

    def _raise(self) -> None:
        if self._failure is not None:
            raise self._failure

    def _flush_all(self) -> None:
        try:
            while (work := self._arrived.get()) is not None:
                name, fd, is_whole, done_with = work
                if self._failure is None:
                    self._flush(name, fd)
                if done_with:
                    with suppress(OSError):  # What matters was flushed before.
                        os.close(fd)
                if is_whole and self._failure is None:
                    self._flushed.put(name)
        finally:
            self._flushed.put(None)

    def _flush(self, name: str, fd: int) -> None:
        try:
            os.fdatasync(fd)
        except OSError as error:
            self._failure = self._failure or error
            self._flush_failed.append(name)

    def _check_all(self) -> None:
        while (name := self._flushed.get()) is not None:
            try:
                if self._failure is None:
                    self._keep(name)
            except Exception as error:
                self._failure = self._failure or error

    def _keep(self, name: str) -> None:
        path = self._incoming.keep(name)
        try:
            self._check(name, path)
        except Exception:
            self._incoming.drop(name)
            raise
