"""Measures a failover as people and programs meet it under `--domain`. It needs root, as its tests do.

Each node in turn is first in DNS, and is killed, goes dark, hangs, and is cut off from its peers.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.browser.failing_hosts import BROWSERS, first_visit, survive
from tests.nodes.support import outside_programs as programs
from tests.support.browser.fixtures import playwright
from tests.support.nodes.internet import FAULTS, Internet, needs_internet

__all__ = ["playwright"]

pytestmark = [needs_internet, pytest.mark.timeout(1800)]

OPEN_MAX_S, RELOAD_MAX_S = 5, 8


@pytest.fixture
def net() -> Iterator[Internet]:
    with Internet() as net:
        yield net.three()


@pytest.mark.parametrize("browser", BROWSERS)
def test_a_page(benchmark: Any, net: Internet, playwright: Any, browser: str) -> None:
    def measure() -> dict[str, list[tuple[float, float]]]:
        return {fault: [survive(net, browser, playwright, fault, each) for each in net.machines] for fault in FAULTS}

    found = benchmark.pedantic(measure, rounds=1, iterations=1)
    longest = {fault: tuple(round(max(each), 1) for each in zip(*times, strict=True)) for fault, times in found.items()}
    print(browser, "open page and reload, in seconds:", longest)
    open_s, reload_s = map(max, zip(*longest.values(), strict=True))
    benchmark.extra_info.update(
        name=f"{browser}: longest pause of an open page whose host fails",
        figure=open_s,
        unit="s",
        reference=f"{OPEN_MAX_S} s, and {RELOAD_MAX_S} s for a reload ({reload_s} s)",
        ratio=round(max(open_s / OPEN_MAX_S, reload_s / RELOAD_MAX_S), 2),
        floor="ratio <= 1",
    )


@pytest.mark.parametrize("browser", BROWSERS)
def test_a_first_visit(benchmark: Any, net: Internet, playwright: Any, browser: str) -> None:
    def measure() -> dict[str, float]:
        return {fault: round(first_visit(net, browser, playwright, fault, net.machines[0]), 1) for fault in FAULTS}

    found = benchmark.pedantic(measure, rounds=1, iterations=1)
    print(browser, "first visit, in seconds:", found)
    benchmark.extra_info.update(name=f"{browser}: first visit after a kill", figure=found["killed"], unit="s")


def test_programs(benchmark: Any, net: Internet) -> None:
    first, second, _ = net.machines
    found = {}

    def measure() -> None:
        for fault in FAULTS:
            with programs.answering(net, "client"), net.fault(fault, first):
                found["client", fault] = {"answer": programs.seconds_to_answer(net, second, "client")}
        hook = programs.new_hook(net)
        for fault in FAULTS:
            # A new program each time, so that it is connected to the first address.
            with programs.answering(net, "bolt"):
                found["shared name", fault] = programs.get_through(net, fault, first, hook)
        with programs.floating_address(net), programs.answering(net, "bolt"):
            for fault in FAULTS:
                found["floating", fault] = programs.get_through(net, fault, programs.holder(net), hook)

    benchmark.pedantic(measure, rounds=1, iterations=1)
    for case, times in found.items():
        print(*case, {name: round(seconds, 1) for name, seconds in times.items()})
    longest_s = round(max(found["floating", fault]["hook"] for fault in FAULTS), 1)
    benchmark.extra_info.update(name="longest pause of a hook at a floating address", figure=longest_s, unit="s")
