"""The time of day for a node's workers and threads: the wall clock, unless the other voters' clocks contradict it.

The Raft process chooses the time (`node/cluster_clock.py`) and passes it on as an offset from the boot clock, which all
processes of a machine share. So the result stays right at the moment in which the wall clock is set.
"""

from __future__ import annotations

import time
from collections.abc import Callable

_AGREE_MS = 1_000
_BOOT_CLOCK = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)


def wall_ms() -> int:
    """This machine's own clock, in milliseconds since 1970."""
    return time.time_ns() // 1_000_000


def boot_ms() -> float:
    """A monotonic clock that keeps running during suspend, if the system has one."""
    return time.clock_gettime_ns(_BOOT_CLOCK) / 1e6


class ClusterTime:
    def __init__(self, wall_ms: Callable[[], int] = wall_ms) -> None:
        self._wall_ms = wall_ms
        self.offset_ms: int | None = None
        """The cluster's time minus the boot clock. None: no other voter's clock is known."""

    def now_ms(self) -> int:
        """Milliseconds since 1970. Thread-safe."""
        own_ms, offset_ms = self._wall_ms(), self.offset_ms
        if offset_ms is None:
            return own_ms
        agreed_ms = int(boot_ms()) + offset_ms
        return own_ms if abs(own_ms - agreed_ms) <= _AGREE_MS else agreed_ms
