"""A real node on a built history, and the ways to measure it from outside."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import httpx2

from bench.bench_history import rss_anon
from bench.decade import team
from bench.decade.build import History
from tests.support.nodes.cluster import HOST, Node, free_port, raft_chat
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

PATIENCE_S = 1800
_PROCESS_CPU_CLOCK = 2
"""Linux's CPUCLOCK_SCHED. Unlike /proc/PID/stat, it counts nanoseconds."""


def cpu_s(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | _PROCESS_CPU_CLOCK)


def start(node: Node) -> tuple[float, float]:
    """The time until it serves a page, and the CPU time of all its processes until then."""

    def serves() -> bool:
        assert node.running(), node.tail()
        try:
            return client.get(f"/rooms/{team.room_name(0)}").status_code == 200
        except httpx2.TransportError:
            return False

    with httpx2.Client(base_url=node.url, verify=NO_TLS, timeout=PATIENCE_S) as client:
        began_s = time.perf_counter()
        node.start()
        wait_for("a page", serves, PATIENCE_S)
        return time.perf_counter() - began_s, sum(cpu_s(process.pid) for process in node.processes().all())


def node_on(history: History, *flags: str, program: str = "") -> Node:
    """Return a node for the history, not yet started. `program`: another version's `raft-chat` command."""
    port = free_port()
    command = [program] if program else raft_chat()
    command += ["--id", "1", "--cluster", history.peer_url, "--port", str(port), *flags]
    return Node(1, command, f"http://{HOST}:{port}", history.folder)


class Running:
    def __init__(self, history: History, node: Node, client: httpx2.Client) -> None:
        self.history, self.node, self._client = history, node, client
        processes = node.wait_processes()
        assert processes.raft is not None
        self.pids = {"supervisor": processes.supervisor.pid, "raft": processes.raft.pid}
        self.pids["worker"] = processes.workers[0].pid

    def send(self, person: int, method: str, path: str, **options: Any) -> httpx2.Response:
        """Fails unless the node accepts it."""
        headers = {"Authorization": f"Bearer {team.token_of(person)}"}
        response = self._client.request(method, path, headers=headers, **options)
        assert response.is_success, (method, path, response.status_code, response.text)
        return response

    def get(self, person: int, path: str, **params: Any) -> Any:
        return self.send(person, "GET", path, params=params).json()

    def store(self) -> dict[str, Any]:
        return dict(self.get(team.ADMIN, "/raft")["Store"])

    def own_memory_bytes(self) -> dict[str, int]:
        return {name: rss_anon(pid) for name, pid in self.pids.items()}

    def cost_s(self, work: Callable[[], object]) -> float:
        """The worker's CPU time for it."""
        before_s = cpu_s(self.pids["worker"])
        work()
        return cpu_s(self.pids["worker"]) - before_s

    def wait_idle(self, each_second: Callable[[], object] = lambda: None) -> None:
        """Until the Raft process uses next to no CPU time for a second. After a start, it first compares all files."""

        def is_idle() -> bool:
            before_s = cpu_s(self.pids["raft"])
            time.sleep(1)
            each_second()
            return cpu_s(self.pids["raft"]) - before_s < 0.01

        wait_for("maintenance has nothing to do", is_idle, PATIENCE_S)


@contextmanager
def running(history: History, *flags: str, program: str = "") -> Iterator[Running]:
    node = node_on(history, *flags, program=program)
    try:
        start(node)
        with httpx2.Client(base_url=node.url, verify=NO_TLS, timeout=PATIENCE_S) as client:
            yield Running(history, node, client)
        assert node.stop() == 0
    finally:
        node.kill()
