"""Compares three-node posts with etcd's puts and NATS JetStream's publishes, in one run, on one machine and one disk.

    make bench-peers
    python -m bench.peers.run --strict      exit code 1 if a floor is missed
    python -m bench.peers.run --brief       one short round, to see that it works

The team has an administrator. `client_posts.py` says what the posts of our clients look like. A plain post has a token,
but no key, and the same text and room each time. A guest's post waits for the leader to confirm that the team is open.

raft-chat and etcd acknowledge after fsync on a majority. JetStream, with its defaults, acknowledges what a majority has
received and syncs every two minutes. raft-chat is loaded by wrk and etcd by h2load over gRPC, each with one request in
flight on each connection. JetStream gets 64 publishes in flight on one connection. Rounds alternate, the disk is idle
before each, and the median is reported. `build/posts.svg` gets the plot for `docs/`.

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
from bench.peers import client_posts, etcd_puts, floor, jetstream, plot, servers
from bench.report import table, tell_missed
from tests.support.nodes.cluster import HOST, Cluster

AIMS = {1: 1.2, 8: 2, 64: 3.5, 512: 0}
"""By the number of connections: the multiple of etcd's rate that we aim at; 0: none."""
BUSY = 64
SECONDS = 3.0
ROUNDS = 5
PLOT = servers.UNPACKED.with_name("posts.svg")

Load = Callable[..., wrk.Rate]
"""It lacks only its duration."""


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
        posts = client_posts.loads(client_posts.set_up_team(leader[0]), message)
        put = partial(etcd_puts.run, request=etcd_puts.put_request(b"/rooms/bench", message.encode()))
        loads: dict[str, Load] = {}
        for count in AIMS:
            loads[f"clients {count}"] = partial(posts.of_clients, leader, connections=count)
            loads[f"etcd {count}"] = partial(put, etcd_urls[:1], connections=count)
        loads |= {
            "plain": partial(posts.plain, leader, connections=BUSY),
            "guest": partial(posts.of_guest, leader, connections=BUSY),
            "clients, all": partial(posts.of_clients, everyone, connections=BUSY),
            "etcd, all": partial(put, etcd_urls, connections=BUSY),
        }
        measure(loads[f"clients {BUSY}"], 1)  # Everybody joins every room.
        results: dict[str, list[wrk.Rate]] = {name: [] for name in loads}
        publishes, floors = [], []
        for _ in range(rounds):
            for each, load in loads.items():
                results[each].append(measure(load, seconds))
            publishes.append(uvloop.run(jetstream.publish_rate(HOST, nats_ports[0], message.encode(), BUSY, seconds)))
            floors.append(floor.measure(Path(name)))
        other = f"etcd {etcd_puts.status(etcd_urls[0])['version']}"
    print(f"3 nodes, beside {other} by gRPC\n")
    exit_code = report(pairs_of(results, publishes, floors), strict=strict)
    medians = {count: (rate_of(results[f"clients {count}"]), rate_of(results[f"etcd {count}"])) for count in AIMS}
    PLOT.parent.mkdir(exist_ok=True)
    PLOT.write_text(plot.svg(medians, other))
    print(f"\n{latencies(results)}")
    flushes_ms, trip_ms = (statistics.median(times_s) * 1e3 for times_s in zip(*floors, strict=True))
    print(f"\nThe floor: two flushes side by side take {flushes_ms:.3f} ms, a round trip {trip_ms:.3f} ms.")
    return exit_code


def measure(load: Load, seconds: float) -> wrk.Rate:
    os.sync()  # What one system has left unflushed is not for the next one to wait for.
    rate = load(seconds=seconds)
    if rate.errors:
        raise RuntimeError(f"{rate.errors} requests failed")
    return rate


def rate_of(rounds: list[wrk.Rate]) -> float:
    return statistics.median(rate.per_s for rate in rounds)


def pairs_of(results: dict[str, list[wrk.Rate]], publishes: list[float], floors: list[floor.Floor]) -> list[Pair]:
    rates = {name: [rate.per_s for rate in each] for name, each in results.items()}
    busy, etcd = rates[f"clients {BUSY}"], rates[f"etcd {BUSY}"]
    return [
        *(
            Pair(f"{count} to the leader", "etcd", rates[f"clients {count}"], rates[f"etcd {count}"], 1, aim)
            for count, aim in AIMS.items()
        ),
        Pair("1 to the leader", "the floor", rates["clients 1"], [each.per_s for each in floors]),
        Pair(f"{BUSY} to the leader", "NATS, no fsync", busy, publishes),
        Pair(f"{BUSY} to all nodes", "etcd", rates["clients, all"], rates["etcd, all"], 1),
        Pair(f"{BUSY}, plain posts", "etcd", rates["plain"], etcd, 1),
        Pair(f"{BUSY}, a guest's posts", "etcd", rates["guest"], etcd),
    ]


def latencies(results: dict[str, list[wrk.Rate]]) -> str:
    rows = [("connections", "median ms", "etcd", "99 % ms", "etcd")]
    for count in AIMS:
        sides = results[f"clients {count}"], results[f"etcd {count}"]
        times = (statistics.median(rate.latency_ms[share] for rate in side) for share in ("50", "99") for side in sides)
        rows.append((str(count), *(f"{time_ms:.2f}" for time_ms in times)))
    return table(rows)


def report(pairs: list[Pair], *, strict: bool = False) -> int:
    """Print the table of rates, and return the exit code."""
    rows = [("connections", "per second", "beside", "its rate", "ratio", "floor", "aim")]
    for pair in pairs:
        ours, theirs = (f"{statistics.median(rates):,.0f}" for rates in (pair.ours, pair.theirs))
        bounds = (f"{bound} ×" if bound else "" for bound in (pair.floor, pair.aim))
        rows.append((pair.work, ours, pair.other, theirs, f"{pair.ratio:.2f} ×", *bounds))
    print(table(rows))
    return tell_missed((pair.work for pair in pairs if pair.ratio < pair.floor), strict=strict)


if __name__ == "__main__":
    sys.exit(main(strict="--strict" in sys.argv, brief="--brief" in sys.argv))
