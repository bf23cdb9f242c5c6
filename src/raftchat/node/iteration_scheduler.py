"""Schedules the driver's iterations: one for all input that arrived together, and one at each deadline."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable


class IterationScheduler:
    def __init__(
        self,
        loop: asyncio.AbstractEventLoop,
        now_ms: Callable[[], float],
        on_iteration: Callable[[float], None],
        deadline_ms: Callable[[], float],
    ) -> None:
        """`on_iteration(now_ms)` is called in the loop. `deadline_ms()`: when the next one is due; asked after each."""
        self._loop = loop
        self._now_ms = now_ms
        self._on_iteration = on_iteration
        self._deadline_ms = deadline_ms
        self._scheduled = False
        self._timer: asyncio.TimerHandle | None = None
        self.timer_due_ms = math.inf

    def wake(self) -> None:
        """Schedule an iteration for when all input that the event loop has found is read."""
        if not self._scheduled:
            self._scheduled = True
            self._loop.call_soon(self.iterate)

    def iterate(self) -> None:
        """Run an iteration immediately."""
        self._scheduled = False
        now_ms = self._now_ms()
        self._on_iteration(now_ms)
        self.arm(now_ms, self._deadline_ms())

    def arm(self, now_ms: float, deadline_ms: float) -> None:
        """Make the timer fire no later than the deadline. Firing early is harmless, and cheaper than a new timer."""
        if deadline_ms >= self.timer_due_ms:
            return
        if self._timer is not None:
            self._timer.cancel()
        self.timer_due_ms = deadline_ms
        # Round up: the loop counts whole milliseconds, and a slightly early timer is a wasted wake-up.
        self._timer = self._loop.call_later(math.ceil(max(0.0, deadline_ms - now_ms)) / 1000, self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        self.timer_due_ms = math.inf
        now_ms = self._now_ms()
        if (deadline_ms := self._deadline_ms()) <= now_ms:
            self.wake()
        else:
            self.arm(now_ms, deadline_ms)
