"""Measures work that must stay small when there are many segments or rooms."""

from __future__ import annotations

import itertools
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from pytest_benchmark.fixture import BenchmarkFixture

from bench.scenario import add_figure, run_once
from raftchat import _log
from raftchat.chat.state import ChatState
from tests.support.reference_log.header import SegmentHeader, segment_path
from tests.support.storage.log_kit import Kit, fast_directory
from tests.unit.chat.states import state_with_many_rooms
from tests.unit.log.long_history import MESSAGES, history, tell

__all__ = ["fast_directory", "history"]


def cpu_s(work: Callable[[], object]) -> float:
    began_s = time.process_time()
    work()
    return time.process_time() - began_s


def test_a_page_is_found_without_walking(benchmark: BenchmarkFixture, history: Path) -> None:
    """The first page of a reader that has just come touches a few segments, not all of them."""
    reader = _log.LogReader(str(history))
    tell(reader, history)

    def read() -> None:
        for _ in range(1000):
            reader.page(reader.below(b"room-7", MESSAGES // 2, 20, 0))

    took_s = run_once(benchmark, cpu_s, read)
    add_figure(benchmark, "log: 1,000 pages of a new reader", took_s, "s of CPU", floor="figure <= 1")


def test_opening_costs_as_much_for_each_segment_however_many_there_are(
    benchmark: BenchmarkFixture, tmp_path: Path
) -> None:
    """A reader opens the same files and maps them as well."""
    count = 10_000
    for number in range(1, count + 1):
        base_index = number * 10 - 9
        header = SegmentHeader(number, number, number - 1, base_index, int(number > 1), 0, 4096)
        with open(segment_path(str(tmp_path), number, base_index), "wb") as file:
            file.write(header.pack())
            file.truncate(4096)

    def opened() -> _log.Log:
        return _log.Log(str(tmp_path), new_segment_id=lambda: 2**40, segment_size_bytes=4096)

    def read() -> _log.LogReader:
        reader = _log.LogReader(str(tmp_path))
        for number in range(1, count + 1):
            reader.add_segment(number, number * 10 - 9)
        return reader

    def best_of_three_s(what: Callable[[], Any]) -> float:
        took_s = []
        for _ in range(3):
            began_s = time.perf_counter()
            done = what()
            took_s.append(time.perf_counter() - began_s)
            done.close()
        return min(took_s)

    assert len(opened().segments()) == count
    took_s = run_once(benchmark, best_of_three_s, opened)
    ratio = took_s / best_of_three_s(read)
    name = "log: 10,000 segments opened"
    add_figure(benchmark, name, took_s, "s", reference="by a reader", ratio=ratio, floor="ratio <= 2")


def test_others_run_while_many_rooms_are_taken_in(benchmark: BenchmarkFixture, fast_directory: Path) -> None:
    """If the look-up kept the interpreter lock, a leader with 200,000 rooms would stand still for 85 ms every 5 s."""
    kit = Kit(_log, fast_directory)
    reader = kit.reader(kit.filled(10))
    floors = {b"room-%d" % number: 1 for number in range(300_000)}

    def waits() -> int:
        """How often another thread waited for one of its turns, and got it, during the look-up."""
        looks = []
        asking = threading.Thread(target=reader.nth_oldest, args=(floors, 10), kwargs={"messages": 5, "bytes": 0})
        asking.start()
        while asking.is_alive():
            looks.append(time.perf_counter())
        return sum(later - earlier > 0.0002 for earlier, later in itertools.pairwise(looks))

    interval_s = sys.getswitchinterval()
    sys.setswitchinterval(0.0005)
    try:
        turns = run_once(benchmark, lambda: max(waits() for _ in range(3)))
    finally:
        sys.setswitchinterval(interval_s)
    add_figure(benchmark, "log: another thread during a look-up of 300,000 rooms", turns, "turns", floor="figure >= 5")


def test_a_hundred_thousand_rooms_are_encoded_and_decoded_quickly(benchmark: BenchmarkFixture) -> None:
    state = state_with_many_rooms()
    took_s = run_once(benchmark, cpu_s, lambda: ChatState.decode(state.encode()))
    add_figure(benchmark, "state of 100,000 rooms encoded and decoded", took_s, "s of CPU", floor="figure <= 2")
