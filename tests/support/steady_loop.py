"""An event loop for tests with short timeouts. Its clock stands still while the process is slow or paused."""

from __future__ import annotations

import asyncio
import selectors
import time
from collections.abc import Coroutine
from typing import Any

_WAIT_MAX_S = 0.01
_ITERATION_S = 0.000_1
"""Otherwise no timer would fire beside a task that spins."""


class _TimingSelector(selectors.DefaultSelector):
    def __init__(self) -> None:
        super().__init__()
        self.now_s = time.monotonic()

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        wait_s = _WAIT_MAX_S if timeout is None else min(timeout, _WAIT_MAX_S)
        events = super().select(wait_s)
        self.now_s += _ITERATION_S + (0 if events else wait_s)
        return events


class SteadyLoop(asyncio.SelectorEventLoop):
    """Time passes only while the loop waits in vain, so a timer never overtakes what its own tasks and sockets do.

    It can still overtake another thread or process.
    """

    def __init__(self) -> None:
        self._timing = _TimingSelector()
        super().__init__(self._timing)

    def time(self) -> float:
        return self._timing.now_s


def run_steadily[T](work: Coroutine[Any, Any, T]) -> T:
    """`asyncio.run` in a `SteadyLoop`."""
    with asyncio.Runner(loop_factory=SteadyLoop) as runner:
        return runner.run(work)
