"""Measures what a built-in call costs each participant's browser: CPU time and bytes, for voice and with cameras.

All browsers share this machine. If they need more than it has, they send fewer frames, and the report shows that.
"""

from __future__ import annotations

import contextlib
import time
from pathlib import Path
from statistics import mean

import psutil
import pytest
from playwright.sync_api import Playwright
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from tests.browser.call_browsers import RATE, InChromium, talk
from tests.browser.call_network import Network, needs_namespaces
from tests.support.browser.fixtures import playwright

__all__ = ["playwright"]

USERS = ("ada", "bob", "cy", "di", "ed", "flo", "gus", "hal")
SETTLE_S, MEASURE_S = 10, 20


def counters(caller: InChromium) -> dict[str, float]:
    readings, cpu_s = caller.readings(), 0.0
    for process in caller.processes():
        with contextlib.suppress(psutil.NoSuchProcess):
            cpu_s += sum(process.cpu_times()[:2])
    with caller.machine.entered():
        line = next(line for line in Path("/proc/thread-self/net/dev").read_text().splitlines() if "eth0" in line)
    columns = line.partition(":")[2].split()
    media = {name: sum(each[name] for each in readings) for name in ("samples", "concealed", "camera")}
    return {"s": time.monotonic(), "cpu_s": cpu_s, "down": int(columns[0]), "up": int(columns[8]), **media}


def measure(benchmark: BenchmarkFixture, what: str, callers: list[InChromium]) -> None:
    time.sleep(SETTLE_S)
    before = [counters(caller) for caller in callers]
    psutil.cpu_percent()
    time.sleep(MEASURE_S)
    busy = psutil.cpu_percent()
    after = [counters(caller) for caller in callers]

    def rates(name: str) -> list[float]:
        return [(new[name] - old[name]) / (new["s"] - old["s"]) for old, new in zip(before, after, strict=True)]

    name, peers, cpu = f"call of {len(callers)}, {what}", len(callers) - 1, rates("cpu_s")
    add_figure(benchmark, f"{name}: CPU", 100 * mean(cpu), "% of a core", reference=f"{min(cpu):.0%} to {max(cpu):.0%}")
    add_figure(benchmark, f"{name}: the machine is busy", busy, "%")
    for direction in ("up", "down"):
        add_figure(benchmark, f"{name}: {direction}", mean(rates(direction)) * 8 / 1000, "kbit/s")
    add_figure(benchmark, f"{name}: sound that is played", 100 * mean(rates("samples")) / peers / RATE, "%")
    add_figure(
        benchmark, f"{name}: sound that is concealed", 100 * sum(rates("concealed")) / sum(rates("samples")), "%"
    )
    if frames := mean(rates("camera")) / peers:
        lines = mean(each["cameraHeight"] for each in callers[0].readings())
        add_figure(benchmark, f"{name}: frames of a camera", frames, "/s", reference=f"{lines:.0f} lines")


@needs_namespaces
@pytest.mark.timeout(900)
@pytest.mark.parametrize("people", [2, 8])
def test_call(benchmark: BenchmarkFixture, playwright: Playwright, tmp_path: Path, people: int) -> None:
    def scenario() -> None:
        with Network(tmp_path) as net:
            (node,) = net.start_nodes(1, *USERS[1:people])
            callers = [InChromium(net, playwright, net.machine(), user, node) for user in USERS[:people]]
            talk(*(caller.join() for caller in callers))
            measure(benchmark, "all talk", callers)
            for caller in callers:
                caller.run("document.querySelector('#call-camera').click()")
            for caller in callers:
                caller.receives("camera", people - 1)
            measure(benchmark, "with cameras", callers)

    run_once(benchmark, scenario)
