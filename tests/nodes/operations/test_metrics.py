"""Metrics counters never decrease while a process hangs or is replaced: Prometheus would take that for a restart."""

from __future__ import annotations

import signal
import time
from collections.abc import Callable

import psutil

from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

WORKERS = 3
SUFFIXES = ("_total", "_sum", "_count")
POSTS = "raftchat_posts_committed_total"


class Seen:
    """The highest that each counter has been."""

    def __init__(self, node: Node) -> None:
        self._node = node
        self.highest: dict[str, float] = {}

    def look(self, times: int = 8) -> None:
        """Each time over a new connection, which any worker may take."""
        for _ in range(times):
            found = self._node.metrics()
            for name, value in found.items():
                if name.endswith(SUFFIXES) or "_bucket{" in name:
                    assert value >= self.highest.get(name, 0), name
                    self.highest[name] = value
            assert {name for name in self.highest if name.startswith("raftchat_post")} <= found.keys()

    def wait_posts(self, posts: int) -> None:
        """Until that many are counted, and no more: workers tell now and then what they have counted."""

        def are_counted() -> bool:
            self.look(1)
            return self.highest[POSTS] >= posts

        wait_for(f"{posts} posts are counted", are_counted, 30)
        self.look()
        assert self.highest[POSTS] == posts


def test_no_counter_falls_whichever_process_hangs_or_is_replaced(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1, "--workers", str(WORKERS)).start()[1]
    seen = Seen(node)
    for number in range(30):
        node.must_post("general", str(number))
    seen.wait_posts(30)
    processes = node.wait_processes(WORKERS)
    assert processes.raft is not None
    for process in (*processes.workers, processes.raft):
        process.send_signal(signal.SIGSTOP)
        try:
            wait_stopped(process)
            seen.look()
        finally:
            process.send_signal(signal.SIGCONT)
        seen.look()
    processes.workers[0].kill()
    seen.look()
    node.wait_processes(WORKERS)
    node.must_post("general", "more")
    seen.wait_posts(31)


def wait_stopped(process: psutil.Process) -> None:
    while process.status() != psutil.STATUS_STOPPED:
        time.sleep(0.01)
