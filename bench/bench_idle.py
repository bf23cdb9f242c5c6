"""Measures the CPU time of an idle cluster beside one of the released version.

Both idle in the same seconds: what a wake-up costs differs threefold between machines.
"""

from __future__ import annotations

import time
from pathlib import Path

from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from tests import released
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for


def spent_ns(cluster: Cluster) -> int:
    """From the scheduler: `cpu_times` counts in steps of 10 ms, which is all that a process uses here."""
    processes = [process for node in cluster for process in node.wait_processes().all()]
    threads = [path for process in processes for path in Path(f"/proc/{process.pid}/task").glob("*/schedstat")]
    return sum(int(path.read_text().split()[0]) for path in threads)


def test_an_idle_cluster_costs_about_as_much_as_one_of_the_released_program(benchmark: BenchmarkFixture) -> None:
    with Cluster(3) as ours, Cluster(3, command=released.LATEST.command()) as theirs:
        for cluster in (ours, theirs):
            cluster.start()[2].must_post("general", "hello")

        def shares(seconds: float) -> list[float]:
            before = spent_ns(ours), spent_ns(theirs)
            time.sleep(seconds)
            return [(spent_ns(each) - ns) / 3e9 / seconds for each, ns in zip((ours, theirs), before, strict=True)]

        wait_for("start-up work has ended", lambda: max(shares(1)) < 0.05, 60)
        own, reference = run_once(benchmark, shares, 5)
    add_figure(
        benchmark,
        "idle node",
        own * 100,
        "% of a core",
        reference=f"version {released.LATEST.version}",
        ratio=own / reference,
        floor="ratio <= 1.5",
    )
