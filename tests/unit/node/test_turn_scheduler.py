"""The turn scheduler: when the driver runs a turn. The test controls the event loop and its clock."""

from __future__ import annotations

from collections.abc import Callable
from math import inf
from typing import Any

import pytest

from raftchat.node.turn_scheduler import TurnScheduler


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


class Turned:
    def __init__(self) -> None:
        self.loop = Loop()
        self.at_ms: list[float] = []
        self.deadlines_ms: list[float] = []
        """After each turn; the last one stays."""
        self.deadline_ms = inf
        loop: Any = self.loop
        self.turns = TurnScheduler(loop, lambda: self.loop.now_ms, self._turn, lambda: self.deadline_ms)

    def _turn(self, now_ms: float) -> None:
        self.at_ms.append(now_ms)
        self.deadline_ms = self.deadlines_ms.pop(0) if self.deadlines_ms else inf


@pytest.fixture
def turned() -> Turned:
    return Turned()


def test_all_that_arrived_together_is_one_turn(turned: Turned) -> None:
    for _ in range(3):
        turned.turns.wake()
    assert turned.at_ms == []
    turned.loop.run()
    assert turned.at_ms == [1000]
    turned.turns.wake()
    turned.loop.run()
    assert turned.at_ms == [1000, 1000]


def test_what_is_due_is_done_although_nothing_arrives_and_not_before(turned: Turned) -> None:
    turned.deadlines_ms = [1100.5, 1300]
    turned.turns.wake()
    turned.loop.run(1000)
    assert turned.at_ms == [1000, 1101, 1300]


def test_a_deadline_that_comes_nearer_counts_at_once(turned: Turned) -> None:
    turned.deadlines_ms = [5000, 1010]
    turned.turns.wake()
    turned.loop.run()
    turned.turns.wake()
    turned.loop.run(100)
    assert turned.at_ms == [1000, 1000, 1010]
    assert not [timer for timer in turned.loop.timers if not timer.cancelled]


def test_one_that_moves_away_costs_no_turn_and_no_new_timer_before_the_old_one_went_off(turned: Turned) -> None:
    turned.deadlines_ms = [1100, 1500]
    turned.turns.wake()
    turned.loop.run(50)
    turned.turns.wake()
    turned.loop.run()
    assert len(turned.loop.timers) == 1
    turned.loop.run(1000)
    assert turned.at_ms == [1000, 1050, 1500]
