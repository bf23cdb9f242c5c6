"""Throttles background I/O when log flushes take longer than usual.

It works like TCP congestion control (RFC 5681). Each slow flush halves the rate once. After that flush, the rate grows
again with the bytes sent.
"""

from __future__ import annotations

import math
import statistics
import time
from collections import deque
from collections.abc import Callable

from raftchat.config import Config

SLOW_TIMES = 4.0
"""A flush is slow if it takes this multiple of the usual time, and longer than `SLOW_MIN_S`."""
SLOW_MIN_S = 0.015
FLUSHES_REMEMBERED = 128
RECOVERY_BYTES = 32 * 1024 * 1024
"""Bytes sent per doubling of the rate."""
TRANSFER_PAUSE_SHARE_MAX = 0.4
"""A transfer's longest pause per second of work. Until it ends, the cluster tolerates one failure less."""


class FlushTimes:
    """How long the log's flushes take. Written by the loop, read in any thread; costs the loop next to nothing."""

    __slots__ = ("_began_s", "_clock", "_last", "_on_ended", "_took_s")

    def __init__(
        self,
        clock: Callable[[], float] = time.monotonic,
        on_ended: Callable[[float, float], None] = lambda took_s, now_s: None,
    ) -> None:
        """`on_ended(seconds it took, now)` is called after each."""
        self._clock = clock
        self._on_ended = on_ended
        self._began_s = 0.0
        self._last = 0.0, 0.0
        self._took_s: deque[float] = deque(maxlen=FLUSHES_REMEMBERED)

    def began(self) -> None:
        self._began_s = self._clock()

    def ended(self) -> None:
        now_s = self._clock()
        took_s = now_s - self._began_s
        self._last = self._began_s, took_s
        self._took_s.append(took_s)
        self._began_s = 0.0
        self._on_ended(took_s, now_s)

    def usual_s(self) -> float:
        """The median of the recent flushes; 0 if there were none."""
        return statistics.median(list(self._took_s) or [0.0])

    def latest(self) -> tuple[tuple[float, float], tuple[float, float]]:
        """(start, duration so far) of the last finished flush and of the running one."""
        began_s = self._began_s
        return self._last, (began_s, self._clock() - began_s if began_s else 0.0)


class IoThrottle:
    """The rate limiter of one transfer or compaction. Rates are in bytes per second."""

    def __init__(
        self,
        flushes: FlushTimes,
        rate_max: float,
        rate_min: float,
        clock: Callable[[], float] = time.monotonic,
        pause_share_max: float = math.inf,
    ) -> None:
        """`pause_share_max`: the longest pause caused by slow flushes, as a multiple of the preceding work's time."""
        self._flushes = flushes
        self._clock = clock
        self._rate_max, self._rate_min, self._rate = rate_max, rate_min, rate_max
        self._slow_s = max(SLOW_MIN_S, SLOW_TIMES * flushes.usual_s())
        self._due_s = self._soonest_s = 0.0
        self._halved_s = -math.inf
        self._pause_share_max = pause_share_max
        self._resumed_s = clock()

    def pause_s(self, sent_bytes: int) -> float:
        """How long to pause, given the bytes sent or read since the last call."""
        now_s = self._clock()
        last, under_way = self._flushes.latest()
        if any(took_s > self._slow_s and began_s > self._halved_s for began_s, took_s in (last, under_way)):
            self._rate = max(self._rate_min, self._rate / 2)
            self._halved_s = now_s
        elif under_way[1] <= self._slow_s:
            self._rate = min(self._rate_max, self._rate * 2 ** (sent_bytes / RECOVERY_BYTES))
        # Unused rate does not accumulate.
        self._soonest_s = max(self._soonest_s + sent_bytes / self._rate_max, now_s)
        due_s = max(self._due_s + sent_bytes / self._rate, now_s)
        worked_s = now_s - self._resumed_s
        if worked_s >= 0 and self._pause_share_max < math.inf:
            due_s = max(self._soonest_s, min(due_s, now_s + self._pause_share_max * worked_s))
        self._due_s = self._resumed_s = due_s
        return self._due_s - now_s


def transfer_throttle(config: Config, flushes: FlushTimes) -> IoThrottle:
    rate_max, rate_min = config.transfer_rate_max_bytes_per_s, config.transfer_rate_min_bytes_per_s
    return IoThrottle(flushes, rate_max, rate_min, pause_share_max=TRANSFER_PAUSE_SHARE_MAX)
