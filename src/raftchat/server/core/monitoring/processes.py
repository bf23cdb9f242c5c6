"""Collects the `process_…` metrics from `/proc`.

CPU time and start time cover the whole node, because a counter must not depend on which worker answers. Memory and file
descriptors are those of the answering worker.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from prometheus_client import ProcessCollector
from prometheus_client.core import CounterMetricFamily, Metric
from prometheus_client.registry import Collector

_TIMES_AT = 11
"""Position of utime, stime, cutime and cstime among the fields after the name in /proc/PID/stat (proc(5))."""
_TRIES = 10
_OF_NODE = ("process_start_time_seconds", "process_cpu_seconds")


class NodeProcesses(Collector):
    def __init__(self, supervisor_pid: int) -> None:
        """The supervisor is the parent of all other processes, and reaps them."""
        self._pid = supervisor_pid
        self._here = ProcessCollector(registry=None)
        self._supervisor = ProcessCollector(pid=lambda: supervisor_pid, registry=None)

    def collect(self) -> Iterable[Metric]:
        try:
            seconds = _cpu_seconds(self._pid)
        except OSError, ValueError:
            return self._here.collect()  # What is there of /proc depends on the kernel and the container.
        return self._collect(seconds)

    def _collect(self, seconds: float) -> Iterator[Metric]:
        yield from (metric for metric in self._here.collect() if metric.name not in _OF_NODE)
        yield from (metric for metric in self._supervisor.collect() if metric.name == _OF_NODE[0])
        yield CounterMetricFamily(_OF_NODE[1], "User and system CPU time of all processes of the node.", value=seconds)


def _cpu_seconds(pid: int) -> float:
    """Raises OSError, ValueError."""
    for _ in range(_TRIES):
        own, ended = _ticks(pid)
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        with suppress(FileNotFoundError, ProcessLookupError):
            running = sum(_ticks(int(child))[0] for child in children)
            if _ticks(pid)[1] == ended:  # Else one of them has ended meanwhile, and would count twice or not at all.
                return (own + ended + running) / os.sysconf("SC_CLK_TCK")
    raise OSError("the child processes kept changing")


def _ticks(pid: int) -> tuple[int, int]:
    """CPU ticks of the process itself, and of its reaped children."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    user, system, *of_children = map(int, fields[_TIMES_AT : _TIMES_AT + 4])
    return user + system, sum(of_children)
