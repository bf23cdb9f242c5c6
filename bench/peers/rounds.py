"""Measures one round of a load, and waits for the work that it leaves, so that none falls into the next round."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

import psutil

from bench.wrk import Rate
from tests.support.waiting import wait_for

_IDLE_S, _IDLE_SHARE = 0.4, 0.08
"""A system is idle when it has used less than this share of a core for this long."""


class System(NamedTuple):
    name: str
    pids: Mapping[str, Sequence[int]]
    """The servers' process IDs by role. The CPU time of their children counts too."""
    after_round: Callable[[], None] = lambda: None

    def cpu_s(self) -> dict[str, float]:
        return {role: sum(map(_cpu_s, pids)) for role, pids in self.pids.items()}

    def wait_idle(self) -> None:
        def is_idle() -> bool:
            before_s = sum(self.cpu_s().values())
            time.sleep(_IDLE_S)
            return sum(self.cpu_s().values()) - before_s < _IDLE_S * _IDLE_SHARE

        wait_for(f"{self.name} is idle", is_idle, 120)


class Round(NamedTuple):
    rate: Rate
    cpu_us: dict[str, float]
    """CPU time per request, by role. It includes the background work until the system was idle again."""
    others_share: float
    """The share of a core that the other systems used during the load."""


def measure(load: Callable[[], Rate], system: System, others: Sequence[System]) -> Round:
    """Run one round of a load, and return its rate and CPU time. Raises RuntimeError if a request fails."""

    def others_s() -> float:
        return sum(sum(other.cpu_s().values()) for other in others)

    os.sync()  # This system must not wait for writes that the previous one left unflushed.
    before, others_before_s, began_s = system.cpu_s(), others_s(), time.monotonic()
    rate = load()
    others_share = (others_s() - others_before_s) / (time.monotonic() - began_s)
    if rate.errors:
        raise RuntimeError(f"{rate.errors} requests to {system.name} failed")
    system.wait_idle()
    requests = rate.per_s * rate.seconds
    cpu_us = {role: (cpu_s - before[role]) * 1e6 / requests for role, cpu_s in system.cpu_s().items()}
    system.after_round()
    return Round(rate, cpu_us, others_share)


def _cpu_s(pid: int) -> float:
    """The CPU time of a process and its children, including those that have ended."""
    parent = psutil.Process(pid)
    children, times = parent.children(), parent.cpu_times()
    total_s: float = times.children_user + times.children_system
    for process in (parent, *children):
        with contextlib.suppress(OSError):  # It has just ended.
            # As clock_getcpuclockid(3). psutil counts in steps of 10 ms, too coarse to tell whether it is idle.
            total_s += time.clock_gettime(~process.pid << 3 | 2)
    return total_s
