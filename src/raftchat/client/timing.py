"""Retry delays: exponential backoff and the Retry-After header. Clock and randomness can be replaced in tests."""

from __future__ import annotations

import asyncio
from random import Random
from typing import Protocol

from raftchat.net.retry_after import RETRY_AFTER_MAX_S, retry_after_s

__all__ = ["RETRY_AFTER_MAX_S", "Backoff", "Clock", "LoopClock", "retry_after_s"]


class Clock(Protocol):
    def now_s(self) -> float:
        """Monotonic."""

    async def sleep_s(self, delay_s: float) -> None: ...


class LoopClock:
    """The clock of the running event loop."""

    def now_s(self) -> float:
        return asyncio.get_running_loop().time()

    async def sleep_s(self, delay_s: float) -> None:
        await asyncio.sleep(delay_s)


class Backoff:
    """Full jitter: after the n-th failure in a row, the delay is uniform from 0 to min(max, min·2ⁿ⁻¹).

    So clients that lost a node at one moment come back spread over the whole interval
    (https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/).
    """

    def __init__(self, random: Random, *, min_s: float = 0.1, max_s: float = 5.0) -> None:
        assert 0 < min_s <= max_s
        self._random = random
        self._min_s = min_s
        self._max_s = max_s
        self.failures = 0

    def failed(self) -> float:
        """Seconds to wait before the next attempt."""
        # 2 to the 32nd times any sensible minimum is over any sensible maximum, and no float overflows.
        ceiling_s = min(self._max_s, self._min_s * 2 ** min(self.failures, 32))
        self.failures += 1
        return self._random.uniform(0, ceiling_s)

    def succeeded(self) -> None:
        self.failures = 0
