"""Measures the CPU time of a node's start with its stop, and of short commands, beside the released version."""

from __future__ import annotations

import resource
import subprocess
from statistics import median

import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from tests.support import released
from tests.support.nodes.cluster import Cluster, raft_chat

pytestmark = pytest.mark.timeout(1200)

ROUNDS = 15
FIGURES = (
    ("CPU time of a node's start and stop", "s", "ratio <= 1.1"),
    ("CPU time of `raft-chat status`", "s", "ratio <= 1.1"),
    ("CPU time of `raft-chat post`", "s", "ratio <= 0.9"),
    ("CPU time of `raft-chat --help`", "s", "ratio <= 0.3"),
    ("memory of a new node (PSS)", "MiB", "ratio <= 1.1"),
)


def children_cpu_s() -> float:
    """CPU time of the processes below this one that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def command_cpu_s(command: list[str]) -> float:
    before_s = children_cpu_s()
    subprocess.run(command, capture_output=True, check=True)
    return children_cpu_s() - before_s


def measure(command: list[str]) -> tuple[float, ...]:
    """Run a new node, and return its `FIGURES`."""
    with Cluster(1, "--auth", "optional", command=command) as cluster:
        node = cluster.start()[1]
        memory_bytes = sum(process.memory_full_info().pss for process in node.processes().all())
        short = ["status", "--url", node.url], ["post", "general", "hello", "--url", node.url], ["--help"]
        short_s = [command_cpu_s([*command, *arguments]) for arguments in short]
        before_stop_s = children_cpu_s()
        assert node.stop() == 0
        return children_cpu_s() - before_stop_s, *short_s, memory_bytes / 2**20


def test_a_start_beside_the_released_program(benchmark: BenchmarkFixture, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)  # The release would be compiled at each start.
    commands = raft_chat(), released.LATEST.command()
    rounds = run_once(benchmark, lambda: [[*map(measure, commands)] for _ in range(ROUNDS)])
    for at, (name, unit, floor) in enumerate(FIGURES):
        figure = median(ours[at] for ours, _ in rounds)
        ratio = median(ours[at] / theirs[at] for ours, theirs in rounds)
        reference = f"version {released.LATEST.version}"
        add_figure(benchmark, name, figure, unit, reference=reference, ratio=ratio, floor=floor)
