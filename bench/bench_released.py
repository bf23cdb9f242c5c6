"""This program beside the released one, in alternation: posts, pages and deliveries, by rate and by CPU time.

    make bench-released

Both run as users start them, three nodes each, on the same machine and in the same minute; one of them idles while the
other is measured. The CPU time is that of all their processes.
"""

from __future__ import annotations

import json
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

import pytest
from websockets.sync.client import connect

from bench import wrk
from bench.bench_rest import POST, cpu_s
from bench.turns import Load, by_turns
from tests import released
from tests.faults.cluster import Cluster, wait_for

SECONDS = 3.0
ROUNDS = 8
CONNECTIONS = 64
SOCKETS = 200
MESSAGES = 4000
TEXT = "The quick brown fox jumps over the lazy dog, again and again."
AIM = "its CPU time <= 1.05 ×"


class Pair(NamedTuple):
    ours: Cluster
    theirs: Cluster


@pytest.fixture(scope="module")
def pair() -> Iterator[Pair]:
    with Cluster(3) as ours, Cluster(3, command=released.command()) as theirs:
        for cluster in (ours, theirs):
            cluster.start()
            for n in range(50):
                cluster[1].must_post("page", f"message {n} of a page that has some text in it")
        yield Pair(ours, theirs)


def post(cluster: Cluster) -> wrk.Rate:
    return wrk.run(
        [cluster.leader().url],
        seconds=SECONDS,
        connections=CONNECTIONS,
        method="POST",
        path="/rooms/bench",
        body=POST,
    )


def read(cluster: Cluster) -> wrk.Rate:
    return wrk.run([cluster.leader().url], seconds=SECONDS, connections=CONNECTIONS, path="/rooms/page?limit=50")


def deliver(cluster: Cluster) -> wrk.Rate:
    """Messages that come over one WebSocket as fast as they are taken, to many that only read."""
    node = cluster.leader()
    room = f"deliveries-{time.monotonic_ns()}"
    frame = json.dumps({"RoomName": room, "User": "bench", "Message": TEXT})
    # Somewhat less than they are served: what surrounds a message is not known here to the byte.
    size_bytes = MESSAGES * len(frame)
    port = node.url.rpartition(":")[2]
    command = [sys.executable, "-m", "bench.fanout_clients", port, f"/ws?room={room}", str(SOCKETS), str(size_bytes)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as clients:
        assert clients.stdout is not None
        assert clients.stdout.readline() == "ready\n"
        with connect(node.url.replace("http", "ws", 1) + "/ws?room=nothing", max_queue=None) as poster:
            for _ in range(MESSAGES):
                poster.send(frame)
            seconds = float(clients.stdout.readline())
    wait_for("all are gone", lambda: node.metrics()["raftchat_sockets_open"] == 0, 20)
    return wrk.Rate(SOCKETS * MESSAGES / seconds, 0, {"50": 0.0, "99": 0.0, "max": 0.0}, seconds)


@pytest.mark.parametrize("load", [post, read, deliver], ids=["posts", "pages", "deliveries"])
def test_beside_the_released_program(pair: Pair, benchmark: Any, load: Any) -> None:
    by_turns(
        benchmark,
        Load(lambda: load(pair.ours), lambda: cpu_s(pair.ours)),
        Load(lambda: load(pair.theirs), lambda: cpu_s(pair.theirs)),
        rounds=ROUNDS,
        name={"post": "posts", "read": "pages of 50", "deliver": "deliveries"}[load.__name__] + ", 3 nodes",
        reference_name=f"the released program ({released.COMMIT})",
        aim=AIM,
    )
