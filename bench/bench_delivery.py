"""Measures delivery latency to 500 sockets at 100 posts a second, and the effect of 200 sockets that never read."""

from __future__ import annotations

import http.client
import json
import re
import statistics
import subprocess
import sys
import time
from typing import Any
from urllib.parse import urlsplit

import psutil

from bench.bench_history import rss_anon
from bench.delivery_clients import SAMPLED_EVERY
from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

SOCKETS = 500
SILENT = 200
POSTS_PER_S = 100
SECONDS = 10.0
SIZE_BYTES = 2000
"""Of a text: what never reads is over its bound before the time is."""


def post_evenly(node: Node) -> None:
    """Each with the time at which it is sent. One that is late does not make the next ones late."""
    parts = urlsplit(node.url)
    connection = http.client.HTTPConnection(parts.hostname or "", parts.port, timeout=15)
    began = time.monotonic()
    for n in range(int(POSTS_PER_S * SECONDS)):
        time.sleep(max(0.0, began + n / POSTS_PER_S - time.monotonic()))
        text = f"{time.monotonic_ns()} ".ljust(SIZE_BYTES, "x")
        connection.request("POST", "/rooms/r", json.dumps({"Message": text, "User": "u"}))
        response = connection.getresponse()
        assert response.status == 201, response.read()
        response.read()
    connection.close()


def delays_ms(node: Node, silent: int) -> list[float]:
    command = [sys.executable, "-m", "bench.delivery_clients", node.url.rpartition(":")[2], str(SOCKETS), str(silent)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as clients:
        assert clients.stdin is not None
        assert clients.stdout is not None
        assert clients.stdout.readline() == "ready\n"
        wait_for("all are there", lambda: sample(node, "sockets_open") >= SOCKETS + silent, 20)
        post_evenly(node)
        found: list[float] = []
        until_s = time.monotonic() + 20
        while len(found) < SOCKETS // SAMPLED_EVERY * int(POSTS_PER_S * SECONDS):
            assert time.monotonic() < until_s, f"only {len(found)} came"
            time.sleep(0.2)
            print("", file=clients.stdin, flush=True)
            found += json.loads(clients.stdout.readline())
        clients.stdin.close()
    wait_for("all are gone", lambda: sample(node, "sockets_open") == 0, 20)
    return found


def sample(node: Node, name: str) -> float:
    found = re.search(rf"^raftchat_{name} ([0-9.e+]+)$", node.get("/metrics").text, re.MULTILINE)
    assert found is not None, name
    return float(found[1])


def p99(values: list[float]) -> float:
    return statistics.quantiles(values, n=100)[98]


def test_delivery(benchmark: Any) -> None:
    with Cluster(1) as cluster:
        node = cluster.start()[1]
        (worker,) = (psutil.Process(process.pid) for process in node.wait_processes().workers)
        delays_ms(node, 0)
        alone = benchmark.pedantic(lambda: delays_ms(node, 0), rounds=1, iterations=1)
        before_bytes, before_anon_bytes = worker.memory_info().rss, rss_anon(worker.pid)
        beside = delays_ms(node, SILENT)
        grown_bytes, grown_anon_bytes = (
            worker.memory_info().rss - before_bytes,
            rss_anon(worker.pid) - before_anon_bytes,
        )
        lagged = sample(node, "sockets_lagged_total")
    assert lagged == SILENT
    benchmark.extra_info.update(
        name=f"post to delivery, {SOCKETS} sockets, {POSTS_PER_S} posts/s: 99 %",
        figure=round(p99(beside), 2),
        unit=f"ms, beside {SILENT} that never read",
        reference=f"without them ({p99(alone):.1f} ms)",
        ratio=round(p99(beside) / p99(alone), 2),
        floor="figure <= 50",
        aim="ratio <= 2",
    )
    print(
        f"median {statistics.median(alone):.2f}, 99 % {p99(alone):.2f} ms; beside {SILENT} that never read "
        f"{statistics.median(beside):.2f}, {p99(beside):.2f} ms; worker {grown_bytes / 2**20:+.1f} MiB, "
        f"of these its own {grown_anon_bytes / 2**20:+.1f} MiB"
    )
