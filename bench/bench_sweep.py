"""Finds each route, Slack method, MCP tool, command and client call that scales badly or stalls a worker.

One script of steps, called a *day*, runs on a small team and on one of ten times the size. A step is listed if its cost
grows faster than the size of its answer, or if it stalls. While a listed step has no reason in `sweep/reasons.py`, the
day is repeated to rule out noise. All times are CPU times. Set SWEEP_FOLDER to a folder to keep the teams for the next
run.
"""

from __future__ import annotations

import os
import statistics
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import NamedTuple

import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench import report
from bench.decade.build import History
from bench.scenario import add_figure, run_once
from bench.sweep import story
from bench.sweep.player import Measures, everything
from bench.sweep.reasons import AS_THE_TEAM, LEFT_OUT, STALLING, by_name
from bench.sweep.team import built

SCALE = 10
STALL_MAX_S = 0.05
TOLERANCE, NOISE_S, COMMAND_NOISE_S = 2, 0.005, 0.03
"""On the large team, a step may cost `TOLERANCE` times what its larger answer explains, plus the noise allowance.

Commands get a larger allowance, because the system measures a child process's time coarsely.
"""
DAYS_MAX = 4
BACKGROUND = "work in the background"


class Row(NamedTuple):
    name: str
    fault: str
    reason: str
    figures: str
    step: str


def rows_of(small: list[Measures], large: list[Measures]) -> Iterator[Row]:
    """Yield a row for each step that grows or stalls. The large team's fastest run counts, as noise only adds time."""
    stalling = set()
    for key, title in large[0].titles.items():
        name, (few, many) = key[0], ([day.costs[key] for day in days] for days in (small, large))
        small_s, large_s = statistics.median_high(cost.cpu_s for cost in few), min(cost.cpu_s for cost in many)
        answer = max(1, many[0].answer_bytes / max(1, few[0].answer_bytes))
        noise_s = COMMAND_NOISE_S if name.startswith("raft-chat") else NOISE_S
        if large_s > TOLERANCE * answer * small_s + noise_s:
            is_linear = large_s <= TOLERANCE * SCALE * small_s + noise_s
            figures = f"{small_s * 1e3:.1f} → {large_s * 1e3:.1f} ms, answer {answer:.1f} ×"
            yield Row(name, "grows", by_name(AS_THE_TEAM).get(name, "") if is_linear else "", figures, title)
        if (stall_s := min(cost.stall_s for cost in many)) > STALL_MAX_S:
            stalling.add(key)
            yield Row(name, "stalls", by_name(STALLING).get(name, ""), f"{stall_s * 1e3:.0f} ms", title)
    # Background work stalls a different step in each run, so compare the longest remaining stall of each run.
    stall_s, title = min(
        max([*day.other_stalls, *((day.costs[key].stall_s, day.titles[key]) for key in day.costs.keys() - stalling)])
        for day in large
    )
    if stall_s > STALL_MAX_S:
        yield Row(BACKGROUND, "stalls", by_name(STALLING).get(BACKGROUND, ""), f"{stall_s * 1e3:.0f} ms", title)


def sweep(teams: list[History]) -> list[Row]:
    small, large = [], []
    for _ in range(DAYS_MAX):
        with ProcessPoolExecutor() as pool:
            for days, day in zip((small, large), pool.map(story.played, teams), strict=True):
                days.append(day)
        rows = sorted(rows_of(small, large))
        if all(row.reason for row in rows):
            break
    return rows


@pytest.mark.timeout(3600)
def test_whatever_grows_faster_than_its_answer_or_stalls_has_a_reason(
    benchmark: BenchmarkFixture, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    folder = Path(os.environ.get("SWEEP_FOLDER") or tmp_path).resolve()
    rows = run_once(benchmark, sweep, [built(folder / str(size), size) for size in (1, SCALE)])
    shown = {row[:3]: (*row[:2], row.figures, row.step[:60], row.reason or "NO REASON") for row in rows}
    with capsys.disabled():
        print(f"\n{report.table([('swept', 'fault', 'cost', 'step', 'reason'), *shown.values()])}" if rows else "")
        print(*(f"not swept: {', '.join(names)}. {reason}" for reason, names in LEFT_OUT.items()), sep="\n")
    unexplained = {row.name for row in rows if not row.reason}
    name = f"sweep: growing or stalling without a reason, of {len(everything()) - len(by_name(LEFT_OUT))}"
    add_figure(benchmark, name, len(unexplained), "rows", floor="figure <= 0")
    assert not unexplained, "mend these, or give the reason in bench/sweep/reasons.py"
