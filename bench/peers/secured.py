"""Measures the cost of peer authentication: posts to three nodes without it, with a key, and with TLS, in one run.

    python -m bench.peers.secured

The clusters run side by side and are loaded in turn. Each result is compared with the plain cluster's in that round.
"""

from __future__ import annotations

import statistics
import tempfile
from pathlib import Path

from bench import wrk
from bench.bench_rest import POST
from tests.support.certificates import Authority
from tests.support.nodes.cluster import Cluster, Node, new_key

CONNECTIONS = 64
SECONDS = 4.0
ROUNDS = 7


def cpu_s(nodes: list[Node]) -> tuple[float, float]:
    """CPU so far of all processes, and of the Raft processes alone."""
    total = raft = 0.0
    for node in nodes:
        processes = node.processes()
        for process in processes.all():
            times = process.cpu_times()
            total += times.user + times.system
            raft += times.user + times.system if process == processes.raft else 0.0
    return total, raft


def turn(cluster: Cluster) -> tuple[float, float, float]:
    """Posts a second to the leader, and microseconds of CPU for each: of all processes, of the Raft processes."""
    leader = cluster.leader()
    before = cpu_s(cluster.nodes)
    rate = wrk.run(
        [leader.url], seconds=SECONDS, connections=CONNECTIONS, method="POST", path="/rooms/bench", body=POST
    )
    after = cpu_s(cluster.nodes)
    if rate.errors:
        raise RuntimeError(f"{rate.errors} requests failed")
    total, raft = (1e6 * (late - early) / (rate.per_s * SECONDS) for early, late in zip(before, after, strict=True))
    return rate.per_s, total, raft


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        certificate = Authority(Path(name)).issue()
        clusters = {
            "plain": Cluster(3),
            "key": Cluster(3, "--cluster-key-file", new_key(Path(name))),
            "TLS": Cluster(3, *certificate.peer_flags, scheme="https"),
        }
        try:
            turns: dict[str, list[tuple[float, float, float]]] = {kind: [] for kind in clusters}
            for cluster in clusters.values():
                cluster.start()
            for number in range(ROUNDS):
                for kind in sorted(clusters, reverse=bool(number % 2)):
                    turns[kind].append(turn(clusters[kind]))
                    print(kind, *(f"{value:.1f}" for value in turns[kind][-1]), flush=True)
        finally:
            for cluster in clusters.values():
                cluster.close()
    for kind in clusters:
        if kind != "plain":
            for at, what in enumerate(("posts a second", "CPU for a post", "CPU for a post, Raft processes")):
                ratios = [mine[at] / plain[at] for mine, plain in zip(turns[kind], turns["plain"], strict=True)]
                quartiles = statistics.quantiles(ratios, n=4)
                told = ", ".join(f"{value:.2f}" for value in quartiles)
                print(f"{kind}: {what} {quartiles[1]:.2f} × of plain (quartiles {told}; {ROUNDS} rounds)")


if __name__ == "__main__":
    main()
