"""The CPU time of a worker's first list of rooms, with a tenth of the decade's rooms (`bench/decade/talk.py`).

    .venv/bin/python -m pytest -s bench/bench_first_list.py

DECADE_FOLDER keeps the history for the next run. FIRST_LIST_AGAINST names another version's `raft-chat` command, which
must give the same answers. `make bench` skips this file.
"""

from __future__ import annotations

import os
import statistics
from pathlib import Path

import orjson
import pytest

from bench.decade import talk
from bench.decade.build import History, history_in
from bench.decade.probe import cpu_s, running
from raftchat.config import MIB

ROUNDS = int(os.environ.get("FIRST_LIST_ROUNDS", "5"))
LISTS = {
    "the first list": 200,
    "the next account's": 201,
    "with new keywords": talk.WITH_NEW_KEYWORDS,
    "with old keywords": talk.WITH_KEYWORDS,
}


def measure(history: History, program: str) -> tuple[dict[str, float], tuple[bytes, ...]]:
    """Start a node, and return its worker's figures and its lists."""
    with running(history, "--segment-size", str(talk.Talk.segment_size_bytes), program=program) as node:
        node.wait_idle()
        # A worker's first request has costs that do not depend on rooms. They count as part of the start.
        node.get(200, "/me/rooms", prefix="no-such-room")
        worker, answers = node.pids["worker"], []
        figures = {"the start, ms": cpu_s(worker) * 1e3}
        for what, person in LISTS.items():
            before_s = cpu_s(worker)
            answers.append(node.send(person, "GET", "/me/rooms?limit=10000").content)
            figures[f"{what}, ms"] = (cpu_s(worker) - before_s) * 1e3
        return figures | {"own memory, MiB": node.own_memory_bytes()["worker"] / MIB}, tuple(answers)


@pytest.mark.timeout(3600)
def test_first_list_after_a_restart(tmp_path: Path) -> None:
    folder = Path(os.environ.get("DECADE_FOLDER") or tmp_path).resolve()
    history = history_in(folder / f"talk-{talk.SHIFTS}", talk.SHIFTS, talk.Talk)
    runs: dict[str, list[dict[str, float]]] = {os.environ.get("FIRST_LIST_AGAINST", ""): [], "": []}
    answers = set()
    for program in [*runs] * ROUNDS:
        figures, lists = measure(history, program)
        runs[program].append(figures)
        answers.add(lists)
    counts = [room["Unread"] for room in orjson.loads(lists[0])]
    print(f"\n{sum(counts):,} unread messages in {len(counts)} rooms; medians of {ROUNDS} starts")
    for program, rounds in runs.items():
        print(program or "this version")
        for what in figures:
            values = [each[what] for each in rounds]
            print(f"  {what:24}{statistics.median(values):8.1f}  ({min(values):.1f} to {max(values):.1f})")
    assert len(answers) == 1
    assert sum(counts) >= 2_000_000 // talk.SCALE
