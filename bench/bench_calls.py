"""Measures what a built-in call costs each participant's browser: CPU time and bytes, for voice and with cameras.

All browsers share this machine, and two cores cannot carry eight cameras in a mesh. So for those, only the first person
connects to all others. That browser does all that it would in a call of eight, and only it is measured.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator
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

pytestmark = [needs_namespaces, pytest.mark.timeout(300)]

USERS = ("ada", "bob", "cy", "di", "ed", "flo", "gus", "hal")
SETTLE_S, MEASURE_S = 8, 12
ONLY_THE_FIRST = """
window.RTCPeerConnection = class extends RTCPeerConnection {
  constructor(configuration) {
    if (probe.open().length) throw new Error("only one peer");
    super(configuration);
  }
};
const { getUserMedia } = navigator.mediaDevices;
const voice = { echoCancellation: false, noiseSuppression: false, autoGainControl: false, channelCount: 1 };
const camera = { width: 320, height: 180, frameRate: 15 };
navigator.mediaDevices.getUserMedia = ({ audio }) => getUserMedia(audio ? { audio: voice } : { video: camera });
"""
"""For a page that sends what one of eight sends, but only to the first person and at the least cost."""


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


def measure(benchmark: BenchmarkFixture, name: str, callers: list[InChromium]) -> None:
    time.sleep(SETTLE_S)
    before = [counters(caller) for caller in callers]
    psutil.cpu_percent()
    time.sleep(MEASURE_S)
    busy = psutil.cpu_percent()
    after = [counters(caller) for caller in callers]

    def rates(name: str) -> list[float]:
        return [(new[name] - old[name]) / (new["s"] - old["s"]) for old, new in zip(before, after, strict=True)]

    peers, cpu = len(callers[0].readings()), rates("cpu_s")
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


@pytest.fixture
def net(tmp_path: Path, playwright: Playwright) -> Iterator[Network]:
    with Network(tmp_path) as net:
        net.start_nodes(1, *USERS[1:])
        yield net


def open_pages(net: Network, playwright: Playwright, people: int) -> list[InChromium]:
    return [InChromium(net, playwright, net.machine(), user, net.cluster[1]) for user in USERS[:people]]


def press(caller: InChromium, selector: str) -> None:
    """Unlike a click, this does not wait for the page to come to rest."""
    caller.run("document.querySelector(arguments[0]).click()", selector)


@pytest.mark.parametrize("people", [2, 8])
def test_one_participant(benchmark: BenchmarkFixture, net: Network, playwright: Playwright, people: int) -> None:
    first, *others = open_pages(net, playwright, people)

    def scenario() -> None:
        first.join()
        for other in others:
            if people > 2:
                other.run(ONLY_THE_FIRST)
            other.join()
        first.receives("sound", len(others))
        measure(benchmark, f"one of {people}, all talk", [first])
        for caller in (first, *others):
            press(caller, "#call-camera")
        first.receives("camera", len(others))
        measure(benchmark, f"one of {people}, with cameras", [first])

    run_once(benchmark, scenario)


def test_eight_talk_in_a_full_mesh(benchmark: BenchmarkFixture, net: Network, playwright: Playwright) -> None:
    callers = open_pages(net, playwright, 8)

    def scenario() -> None:
        for caller in callers:
            press(caller, "#to-call")
        talk(*callers)
        measure(benchmark, "each of 8, all talk", callers)

    run_once(benchmark, scenario)
