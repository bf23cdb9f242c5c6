"""Compares three-node posts with etcd's puts and NATS JetStream's publishes, in one run, on one machine and one disk.

    make bench-peers
    python -m bench.peers.run --strict      exit code 1 if a floor is missed
    python -m bench.peers.run --brief       one short round, to see that it works

The team has an administrator. `client_posts.py` says what the posts of our clients look like. A plain post has a token,
but no key, and the same text and room each time. A guest's post waits for the leader to confirm that the team is open.

raft-chat and etcd acknowledge after fsync on a majority. JetStream, with its defaults, acknowledges what a majority has
received and syncs every two minutes. raft-chat and etcd are loaded by the same wrk with 64 connections, JetStream by 64
publishes in flight on one connection. Rounds alternate, the disk is idle before each, and the median is reported.
Latency is measured with each system at half of its own maximum rate.

etcd and NATS are Debian's builds, so use Debian's Python or another optimized build. If there is no virtual environment
yet, run `make PYTHON=/usr/bin/python3 bench-peers`.
"""

from __future__ import annotations

import json
import os
import statistics
import sys
import tempfile
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import uvloop

from bench import wrk
from bench.bench_rest import POST
from bench.peers import client_posts, jetstream, servers
from bench.report import table, tell_missed
from tests.support.nodes.cluster import HOST, Cluster

CONNECTIONS = 64
SECONDS = 4.0
ROUNDS = 5

Load = Callable[..., wrk.Rate]
"""`wrk.run`, with all but the duration and the pause."""


class Pair(NamedTuple):
    """Rates of alternating rounds. `floor` and `aim` are multiples of the other system's rate; 0: none."""

    work: str
    other: str
    ours: list[float]
    theirs: list[float]
    floor: float = 0
    aim: float = 0

    @property
    def ratio(self) -> float:
        return statistics.median(a / b for a, b in zip(self.ours, self.theirs, strict=True))


def main(*, strict: bool = False, brief: bool = False) -> int:
    message = json.loads(POST)["Message"]
    rounds, seconds = (1, 1.0) if brief else (ROUNDS, SECONDS)
    with (
        Cluster(3) as cluster,
        tempfile.TemporaryDirectory(prefix="raft-chat-peers-") as name,
        servers.etcd(Path(name)) as etcd_urls,
        servers.nats(Path(name)) as nats_ports,
    ):
        cluster.start()
        uvloop.run(jetstream.create_stream(HOST, nats_ports[0]))
        leader, everyone = [cluster.leader().url], [node.url for node in cluster]
        tokens = client_posts.set_up_team(leader[0])
        posts = client_posts.loads(tokens, message)
        put = partial(wrk.run, method="POST", path="/v3/kv/put", body=servers.etcd_put("/rooms/bench", message))
        loads: dict[str, Load] = {
            "clients": partial(posts.of_clients, leader),
            "plain": partial(posts.plain, leader),
            "etcd": partial(put, etcd_urls[:1]),
            "guest": partial(posts.of_guest, leader),
            "clients, all": partial(posts.of_clients, everyone),
            "plain, all": partial(posts.plain, everyone),
            "etcd, all": partial(put, etcd_urls),
        }
        measure(loads["clients"], 1)  # Everybody joins every room.
        rates: dict[str, list[float]] = {name: [] for name in (*loads, "NATS")}
        for _ in range(rounds):
            for name, load in loads.items():
                rates[name].append(measure(load, seconds).per_s)
            publishing = jetstream.publish_rate(HOST, nats_ports[0], message.encode(), CONNECTIONS, seconds)
            rates["NATS"].append(uvloop.run(publishing))
        pairs = [
            Pair("our clients' posts to the leader", "etcd", rates["clients"], rates["etcd"], floor=4, aim=8),
            Pair("our clients' posts to the leader", "plain posts", rates["clients"], rates["plain"], aim=0.9),
            Pair("our clients' posts to the leader", "NATS, no fsync", rates["clients"], rates["NATS"]),
            Pair("our clients' posts to all nodes", "etcd", rates["clients, all"], rates["etcd, all"], floor=3, aim=6),
            Pair("plain posts to the leader", "etcd", rates["plain"], rates["etcd"], floor=4, aim=8),
            Pair("plain posts to all nodes", "etcd", rates["plain, all"], rates["etcd, all"], floor=3, aim=6),
            Pair("a guest's posts to the leader", "etcd", rates["guest"], rates["etcd"]),
        ]
        exit_code = report(pairs, strict=strict)
        if not brief:
            latencies({"raft-chat": (loads["clients"], rates["clients"]), "etcd": (loads["etcd"], rates["etcd"])})
    return exit_code


def measure(load: Load, seconds: float = SECONDS, pause_ms: float = 0) -> wrk.Rate:
    os.sync()  # What one system has left unflushed is not for the next one to wait for.
    rate = load(seconds=seconds, pause_ms=pause_ms)
    if rate.errors:
        raise RuntimeError(f"{rate.errors} requests failed")
    return rate


def pause_for(load: Load, per_s: float) -> float:
    """The pause at which the connections reach that rate. Each of them spends the rest of its period waiting."""
    period_ms = CONNECTIONS / per_s * 1e3
    pause_ms = period_ms / 2
    for _ in range(3):
        pause_ms = max(0.1, pause_ms + period_ms - CONNECTIONS / measure(load, 1, pause_ms).per_s * 1e3)
    return pause_ms


def latencies(systems: dict[str, tuple[Load, list[float]]]) -> None:
    """Print the table. `systems`: name → its load, and its greatest rates."""
    pauses_ms = {name: pause_for(load, statistics.median(rates) / 2) for name, (load, rates) in systems.items()}
    rounds = [{name: measure(load, SECONDS, pauses_ms[name]) for name, (load, _) in systems.items()} for _ in range(3)]
    rows = [("at half its greatest rate", "per second", "median ms", "99 % ms")]
    for name in systems:
        per_s = statistics.median(each[name].per_s for each in rounds)
        median, most = (statistics.median(each[name].latency_ms[share] for each in rounds) for share in ("50", "99"))
        rows.append((name, f"{per_s:,.0f}", f"{median:.2f}", f"{most:.2f}"))
    print(f"\n{table(rows)}")


def report(pairs: list[Pair], *, strict: bool = False) -> int:
    """Print the table of rates, and return the exit code."""
    rows = [("3 nodes, 64 in flight", "per second", "beside", "its rate", "ratio", "floor", "aim")]
    for pair in pairs:
        ours, theirs = (f"{statistics.median(rates):,.0f}" for rates in (pair.ours, pair.theirs))
        bounds = (f"{bound} ×" if bound else "" for bound in (pair.floor, pair.aim))
        rows.append((pair.work, ours, pair.other, theirs, f"{pair.ratio:.2f} ×", *bounds))
    print(table(rows))
    return tell_missed((pair.work for pair in pairs if pair.ratio < pair.floor), strict=strict)


if __name__ == "__main__":
    sys.exit(main(strict="--strict" in sys.argv, brief="--brief" in sys.argv))
