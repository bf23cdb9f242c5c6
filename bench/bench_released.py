"""Compares this version with the released one in alternating runs: posts, pages, deliveries, starts and commands.

    make bench-released

Both are started as users start them, on the same machine and in the same minute. One idles while the other is measured.
The CPU time covers all their processes. It takes a quarter of an hour: fewer rounds (RAFTCHAT_BENCH_ROUNDS) cannot show
a difference of 5 % on a shared machine.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from functools import cache, partial
from pathlib import Path
from statistics import median
from typing import Any

import httpx2
import pytest
from websockets.sync.client import connect

from bench import wrk
from bench.alternating import Load, compare_loads
from bench.bench_rest import POST, cpu_s
from bench.scenario import add_figure, run_once
from tests.support import released
from tests.support.nodes.cluster import Cluster, free_port, new_key
from tests.support.nodes.people import PASSWORD
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(3600)

SECONDS = 2.0
ROUNDS = int(os.environ.get("RAFTCHAT_BENCH_ROUNDS", "30"))
BACKGROUND_S = 0.5
"""Indexing and maintenance follow the posts within this time."""
CONNECTIONS = 64
SOCKETS = 500
MESSAGES = 4000
TEXT = "The quick brown fox jumps over the lazy dog, again and again."
AIM = "its CPU time <= 1.05 ×"
WAITS = ("a new node's first post", "a restarted node's first post", "`raft-chat status`", "`raft-chat post`")
START_TIMEOUT_S = 30


@cache
def member_header(url: str) -> str:
    """Register the account that posts at the node with this URL, and return the header of its login."""
    body = {"User": "bench", "Password": PASSWORD}
    httpx2.post(f"{url}/users", json=body).raise_for_status()
    return f"Authorization: Bearer {httpx2.post(f'{url}/login', json=body).json()['Token']}"


def post(
    cluster: Cluster, *, spread: bool = False, connections: int = CONNECTIONS, as_member: bool = False
) -> wrk.Rate:
    urls = [node.url for node in (cluster if spread else [cluster.leader()])]
    headers = [member_header(cluster[1].url)] if as_member else []
    rate = wrk.run(
        urls, seconds=SECONDS, connections=connections, method="POST", path="/rooms/posts", body=POST, headers=headers
    )
    time.sleep(BACKGROUND_S)
    return rate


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


WITH_KEY = "posts to the leader of 3 nodes with a cluster key"
LOADS = {
    WITH_KEY: (3, post),
    "posts to the leader of 3 nodes": (3, post),
    "posts to all 3 nodes": (3, partial(post, spread=True)),
    "a guest's lone posts, 3 nodes": (3, partial(post, connections=1)),
    "a member's posts, 3 nodes": (3, partial(post, as_member=True)),
    "posts, 1 node": (1, post),
    "pages of 50, 3 nodes": (3, read),
    "pages of 50, 1 node": (1, read),
    f"deliveries to {SOCKETS} sockets, 1 node": (1, deliver),
}


@pytest.mark.parametrize("name", LOADS)
def test_beside_the_released_program(benchmark: Any, name: str, tmp_path: Path) -> None:
    size, load = LOADS[name]
    flags = ["--cluster-key-file", new_key(tmp_path)] if name == WITH_KEY else []
    with (
        Cluster(size, *flags) as ours,
        Cluster(size, *flags, command=released.LATEST.command(optimized=True)) as theirs,
    ):
        for cluster in (ours, theirs):
            cluster.start()
            for n in range(50):
                cluster[1].must_post("page", f"message {n} of a page that has some text in it")
        compare_loads(
            benchmark,
            Load(lambda: load(ours), lambda: cpu_s(ours)),
            Load(lambda: load(theirs), lambda: cpu_s(theirs)),
            rounds=ROUNDS,
            name=name,
            reference_name=f"the released program ({released.LATEST.version})",
            aim=AIM,
        )


def post_when_up(url: str) -> None:
    """Not with `wait_for` or httpx2, whose pauses and setup would blur the time."""
    deadline_s = time.monotonic() + START_TIMEOUT_S
    while True:
        try:
            urllib.request.urlopen(f"{url}/rooms/general", POST.encode(), START_TIMEOUT_S).close()
            return
        except urllib.error.URLError as error:
            if not isinstance(error.reason, ConnectionRefusedError) or time.monotonic() > deadline_s:
                raise
            time.sleep(0.005)


def measure_waits(command: list[str]) -> list[float]:
    """Return the seconds from a command's start to each of `WAITS`."""
    port, waits_s = free_port(), []
    url = f"http://127.0.0.1:{port}"
    serve = [*command, "--cluster", f"http://127.0.0.1:{free_port()}", "--port", str(port)]
    with tempfile.TemporaryDirectory() as directory:
        for commands in ([], [["status"], ["post", "general", "hello"]]):
            began_s = time.perf_counter()
            with subprocess.Popen(serve, cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
                try:
                    post_when_up(url)
                    waits_s.append(time.perf_counter() - began_s)
                    for arguments in commands:
                        began_s = time.perf_counter()
                        subprocess.run([*command, *arguments, "--url", url], capture_output=True, check=True)
                        waits_s.append(time.perf_counter() - began_s)
                finally:
                    node.terminate()
    return waits_s


def test_starts_and_commands_beside_the_released_program(benchmark: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)  # Each start would compile its modules.
    ours, theirs = ["env", sys.executable, "-m", "raftchat"], released.LATEST.command(optimized=True)

    def pair(number: int) -> tuple[list[float], list[float]]:
        if number % 2:
            second = measure_waits(theirs)
            return measure_waits(ours), second
        return measure_waits(ours), measure_waits(theirs)

    _, *pairs = run_once(benchmark, lambda: [*map(pair, range(1 + ROUNDS))])  # The first pair is the warm-up.
    for at, name in enumerate(WAITS):
        ours_s, theirs_s = (median(waits[at] for waits in side) for side in zip(*pairs, strict=True))
        ratio = median(a[at] / b[at] for a, b in pairs)
        reference = f"the released program ({released.LATEST.version})"
        add_figure(benchmark, f"time to {name}", ours_s, "s", reference=reference, ratio=ratio, floor="ratio <= 1")
        print(f"\n{name}: {ours_s:.3f} s, {ratio:.2f} × {reference} ({theirs_s:.3f} s)")
