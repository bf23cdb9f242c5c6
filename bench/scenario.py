"""For benchmarks that run one scenario and take their own times. Stores the figures where `bench.report` reads them."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import Any

from pytest_benchmark.fixture import BenchmarkFixture

from bench import report


def run_once[T](benchmark: BenchmarkFixture, scenario: Callable[..., T], *arguments: Any) -> T:
    result: T = benchmark.pedantic(scenario, arguments, rounds=1, iterations=1)
    return result


def add_figure(benchmark: BenchmarkFixture, name: str, figure: float, unit: str, **columns: Any) -> None:
    """One row of the report. `columns` are its others: `reference`, `ratio`, `floor`, `aim`.

    With `RAFTCHAT_BENCH_STRICT=1`, a missed floor fails the benchmark.
    """
    row = {"name": name, "figure": figure, "unit": unit, **columns}
    benchmark.extra_info.setdefault("figures", []).append(row)
    assert report.holds(row) or os.environ.get("RAFTCHAT_BENCH_STRICT") != "1", row
