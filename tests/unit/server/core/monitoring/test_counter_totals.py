"""Counters summed over a node's workers: every worker reports the same total, which no hang or exit lowers."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator

import pytest

from raftchat.datadir.files import memory_file
from raftchat.ipc.child import COUNTED_BYTES
from raftchat.server.core.monitoring import processes
from raftchat.server.core.monitoring.counters import COUNTERS, GAUGES, Counters, Sums
from raftchat.server.core.monitoring.processes import NodeProcesses


def counted(**counts: float) -> dict[str, int | float]:
    none = Counters().snapshot(
        answers_unread=0, reads_waiting=0, read_rounds=0, messages_delivered=0, sockets_open=0, post_bytes_pending=0
    )
    assert counts.keys() <= none.keys()
    return {**none, **counts}


@pytest.fixture
def memory() -> Iterator[int]:
    fd = memory_file("test")
    os.ftruncate(fd, 3 * COUNTED_BYTES)
    yield fd
    os.close(fd)


def test_every_worker_knows_what_all_have_counted(memory: int) -> None:
    one, two, three = (Sums(memory, number) for number in (1, 2, 3))
    one.update(counted(pages=5, sockets_open=2, post_seconds_sum=0.5, post_seconds_bucket_13=1))
    three.update(counted(pages=2, sockets_open=1))
    expected = counted(pages=7, sockets_open=3, post_seconds_sum=0.5, post_seconds_bucket_13=1)
    assert one.read() == two.read() == three.read() == expected
    one.update(counted(pages=6))
    assert two.read()["pages"] == 8


def test_a_worker_goes_on_from_the_one_before_but_has_no_sockets_yet(memory: int) -> None:
    one, two = Sums(memory, 1), Sums(memory, 2)
    one.update(counted(pages=5, sockets_open=2))
    two.update(counted(pages=1, sockets_open=4))
    again = Sums(memory, 1)
    assert two.read()["pages"] == 6
    again.update(counted(pages=1))
    assert (two.read()["pages"], two.read()["sockets_open"]) == (7, 4)


def test_one_worker_needs_nobody() -> None:
    alone = Sums()
    alone.update(counted(pages=5))
    assert alone.read() == counted(pages=5)
    assert set(COUNTERS) | set(GAUGES) <= alone.read().keys()


def values(collector: NodeProcesses) -> dict[str, float]:
    return {sample.name: sample.value for metric in collector.collect() for sample in metric.samples}


@pytest.mark.slow
def test_cpu_time_is_that_of_all_processes_also_once_they_have_ended() -> None:
    """The parent in this test is this process."""
    busy = "import time; end = time.process_time() + 0.5\nwhile time.process_time() < end: pass\ninput()"
    here = NodeProcesses(os.getpid())
    before = values(here)["process_cpu_seconds_total"]
    child = subprocess.Popen([sys.executable, "-c", busy], stdin=subprocess.PIPE)
    seen = [before]
    while seen[-1] < before + 0.45:
        time.sleep(0.05)
        seen.append(values(here)["process_cpu_seconds_total"])
    child.communicate(b"\n")
    seen.append(values(here)["process_cpu_seconds_total"])
    assert seen == sorted(seen)
    assert seen[-1] >= before + 0.5


def test_where_proc_tells_less_the_worker_speaks_for_itself(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(pid: int) -> float:
        raise PermissionError

    monkeypatch.setattr(processes, "_cpu_seconds", refuse)
    found = values(NodeProcesses(os.getppid()))
    assert found["process_cpu_seconds_total"] > 0
    assert found["process_resident_memory_bytes"] > 1 << 20
