"""Measures figures that stay valid on a busy machine: CPU time, and the pause when a leader fails.

    .venv/bin/python -m bench.costs

Starts three nodes. For rates per second, run `make bench` on an idle machine.
"""

from __future__ import annotations

import statistics
import sys
import time
from typing import Any

import httpx2

from bench import wrk
from bench.bench_rest import CONNECTIONS, POST, cpu_s
from tests.support.nodes.cluster import Cluster

SECONDS = 3.0
ROUNDS = 3
KILLS = 10


def cpu_ms(cluster: Cluster, **request: Any) -> float:
    """Of all processes of all nodes, for one request: the median of some rounds."""
    costs = []
    for _ in range(ROUNDS):
        before_s = cpu_s(cluster)
        rate = wrk.run([node.url for node in cluster], seconds=SECONDS, connections=CONNECTIONS, **request)
        costs.append((cpu_s(cluster) - before_s) / (rate.per_s * rate.seconds) * 1e3)
    return statistics.median(costs)


def pause_s(cluster: Cluster) -> float:
    """From a leader's end by SIGKILL to the answer of a post that another node was sent at once."""
    leader = cluster.leader()
    other = next(node for node in cluster if node is not leader)
    leader.kill()
    began_s = time.perf_counter()
    assert httpx2.post(f"{other.url}/rooms/pause", content=POST, timeout=15).status_code == 201
    took_s = time.perf_counter() - began_s
    leader.start()
    leader.wait_ready()
    return took_s


def main() -> int:
    with Cluster(3) as cluster:
        cluster.start()
        for n in range(50):
            cluster[1].must_post("page", f"message {n} of a page that has some text in it")
        post_ms = cpu_ms(cluster, method="POST", path="/rooms/bench", body=POST)
        page_ms = cpu_ms(cluster, path="/rooms/page?limit=50")
        pauses_s = [pause_s(cluster) for _ in range(KILLS)]
    print(f"a post: {post_ms:.2f} ms of CPU time, all nodes together")
    print(f"a page of 50 messages: {page_ms:.2f} ms of CPU time")
    print(
        f"a killed leader: no posts for {statistics.median(pauses_s):.1f} s (median), {max(pauses_s):.1f} s (longest)"
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())
