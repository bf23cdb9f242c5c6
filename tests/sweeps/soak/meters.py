"""Samples the memory and file descriptors of every process of a cluster, and computes how fast they grow."""

from __future__ import annotations

import asyncio
import contextlib
import statistics
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

import psutil

from tests.support.nodes.cluster import Node

INTERVAL_S = 10.0


@dataclass(slots=True)
class Meter:
    """The samples of one process: (seconds since the start of the run, own memory in bytes, descriptors)."""

    node: int
    role: str
    pid: int
    samples: list[tuple[float, int, int]] = field(default_factory=list)
    segments: list[int] = field(default_factory=list)
    """Of the node's log, when each sample was taken: a process keeps a little for each, however large it is."""

    def lasted_s(self) -> float:
        return self.samples[-1][0] - self.samples[0][0]

    def segments_an_hour(self) -> float:
        return 3600 * (self.segments[-1] - self.segments[0]) / self.lasted_s() if self.segments else 0.0

    def slopes(self, after_s: float) -> tuple[float, float]:
        """Bytes of own memory, and descriptors, an hour (least squares), of what was sampled after that time."""
        samples = [sample for sample in self.samples if sample[0] >= after_s]
        when = [at / 3600 for at, _, _ in samples]
        return (
            statistics.linear_regression(when, [memory for _, memory, _ in samples]).slope,
            statistics.linear_regression(when, [descriptors for _, _, descriptors in samples]).slope,
        )


class Meters:
    def __init__(self, nodes: Iterable[Node]) -> None:
        self._nodes = list(nodes)
        self._began = time.monotonic()
        self._meters: dict[tuple[int, int], Meter] = {}

    def all(self) -> list[Meter]:
        return list(self._meters.values())

    async def keep_reading(self) -> None:
        while True:
            await asyncio.to_thread(self.read)
            await asyncio.sleep(INTERVAL_S)

    def read(self) -> None:
        at = time.monotonic() - self._began
        for node in self._nodes:
            with contextlib.suppress(RuntimeError, psutil.Error):
                found = node.processes()
                segments = len(list((node.data_dir / "log").glob("*.log")))
                roles = [("supervisor", found.supervisor), *([("raft", found.raft)] if found.raft else [])]
                roles += [(f"worker {n}", worker) for n, worker in enumerate(found.workers, 1)]
                for role, process in roles:
                    with contextlib.suppress(psutil.Error, OSError):
                        meter = self._meters.setdefault((node.id, process.pid), Meter(node.id, role, process.pid))
                        meter.samples.append((at, own_memory(process.pid), process.num_fds()))
                        meter.segments.append(segments)


def own_memory(pid: int) -> int:
    """Bytes that no file stands behind (RssAnon, proc_pid_status(5)). Raises OSError if the process is gone."""
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("RssAnon:"):
            return int(line.split()[1]) * 1024
    return 0  # a zombie has none
