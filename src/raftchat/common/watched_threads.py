"""Threads whose hang, end or repeated failure can be seen from another thread.

A background thread looks at its stop event between its steps, and waits on an event when it has nothing to do. If these
are `WatchedEvent`s, each such call is a sign of life, so the work itself needs no heartbeat.
"""

from __future__ import annotations

import threading
import time
from math import inf


class WatchedThread(threading.Thread):
    """A thread that records its signs of life. Its name is shown to administrators, as in "the NAME thread"."""

    busy_since_s = inf
    """The monotonic time of the thread's last call of a `WatchedEvent`; inf while it waits on one."""
    failure = ""
    """What the thread keeps failing at, and why (`note_failure`)."""

    def has_stalled(self, limit_s: float) -> bool:
        """Whether the thread has given no sign of life for `limit_s`, because it hangs or has ended."""
        return time.monotonic() - self.busy_since_s > limit_s


class WatchedEvent(threading.Event):
    """An event that counts each look at it as a sign of life of the calling `WatchedThread`."""

    def is_set(self) -> bool:
        _set_busy_since(time.monotonic())
        return super().is_set()

    def wait(self, timeout: float | None = None) -> bool:
        _set_busy_since(inf)
        try:
            return super().wait(timeout)
        finally:
            _set_busy_since(time.monotonic())


def note_failure(failure: str) -> None:
    """Record why the calling thread's work fails, for the cluster's health. An empty text means that it works again."""
    if isinstance(thread := threading.current_thread(), WatchedThread):
        thread.failure = failure


def _set_busy_since(time_s: float) -> None:
    if isinstance(thread := threading.current_thread(), WatchedThread):
        thread.busy_since_s = time_s
