"""The iteration scheduler: when the driver runs an iteration. The test controls the event loop and its clock."""

from __future__ import annotations

from collections.abc import Callable
from math import inf
from typing import Any

import pytest

from raftchat.node.iteration_scheduler import IterationScheduler


class Loop:
    """Of asyncio's what is needed; time passes in `run`."""

    def __init__(self) -> None:
        self.now_ms = 1000.0
        self.soon: list[Callable[[], None]] = []
        self.timers: list[Timer] = []

    def call_soon(self, function: Callable[[], None]) -> None:
        self.soon.append(function)

    def call_later(self, delay_s: float, function: Callable[[], None]) -> Timer:
        self.timers.append(Timer(self.now_ms + delay_s * 1000, function))
        return self.timers[-1]

    def run(self, ms: float = 0.0) -> None:
        stop_ms = self.now_ms + ms
        while True:
            while self.soon:
                self.soon.pop(0)()
            due = [timer for timer in self.timers if timer.due_ms <= stop_ms and not timer.cancelled]
            if not due:
                break
            timer = min(due, key=lambda timer: timer.due_ms)
            self.timers.remove(timer)
            self.now_ms = max(self.now_ms, timer.due_ms)
            timer.function()
        self.now_ms = stop_ms


class Timer:
    def __init__(self, due_ms: float, function: Callable[[], None]) -> None:
        self.due_ms = due_ms
        self.function = function
        self.cancelled = False

    def cancel(self) -> None:
        self.cancelled = True


class Scheduled:
    def __init__(self) -> None:
        self.loop = Loop()
        self.at_ms: list[float] = []
        self.deadlines_ms: list[float] = []
        """The deadlines to report, one after each iteration. Once they are used up, there is no deadline."""
        self.deadline_ms = inf
        loop: Any = self.loop
        self.iterations = IterationScheduler(loop, lambda: self.loop.now_ms, self._iterate, lambda: self.deadline_ms)

    def _iterate(self, now_ms: float) -> None:
        self.at_ms.append(now_ms)
        self.deadline_ms = self.deadlines_ms.pop(0) if self.deadlines_ms else inf


@pytest.fixture
def scheduled() -> Scheduled:
    return Scheduled()


def test_all_that_arrived_together_is_one_iteration(scheduled: Scheduled) -> None:
    for _ in range(3):
        scheduled.iterations.wake()
    assert scheduled.at_ms == []
    scheduled.loop.run()
    assert scheduled.at_ms == [1000]
    scheduled.iterations.wake()
    scheduled.loop.run()
    assert scheduled.at_ms == [1000, 1000]


def test_an_iteration_runs_at_each_deadline_without_input(scheduled: Scheduled) -> None:
    scheduled.deadlines_ms = [1100.5, 1300]
    scheduled.iterations.wake()
    scheduled.loop.run(1000)
    assert scheduled.at_ms == [1000, 1101, 1300]


def test_a_deadline_that_comes_nearer_counts_at_once(scheduled: Scheduled) -> None:
    scheduled.deadlines_ms = [5000, 1010]
    scheduled.iterations.wake()
    scheduled.loop.run()
    scheduled.iterations.wake()
    scheduled.loop.run(100)
    assert scheduled.at_ms == [1000, 1000, 1010]
    assert not [timer for timer in scheduled.loop.timers if not timer.cancelled]


def test_a_postponed_deadline_needs_no_iteration_and_keeps_the_old_timer(
    scheduled: Scheduled,
) -> None:
    scheduled.deadlines_ms = [1100, 1500]
    scheduled.iterations.wake()
    scheduled.loop.run(50)
    scheduled.iterations.wake()
    scheduled.loop.run()
    assert len(scheduled.loop.timers) == 1
    scheduled.loop.run(1000)
    assert scheduled.at_ms == [1000, 1050, 1500]
