"""Compares the CPU time of `SyncClient`'s iterators with that of `Client`'s."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from itertools import islice
from statistics import median

from pytest_benchmark.fixture import BenchmarkFixture

from bench import history
from bench.scenario import add_figure, run_once
from raftchat.client import Client, SyncClient
from tests.support.nodes.cluster import Cluster

MESSAGES = 20_000
ROUNDS = 9
FIGURES = ("SyncClient.history", "ratio <= 1.2"), ("SyncClient.stream, catching up", "ratio <= 1.5")


def cpu_s(work: Callable[[], object]) -> float:
    before_s = time.process_time()
    work()
    return time.process_time() - before_s


def measure(url: str, room: str) -> list[tuple[float, float]]:
    """Return the CPU seconds of `SyncClient` and of `Client` for each of `FIGURES`."""

    def read() -> None:
        with SyncClient(url) as chat:
            assert sum(1 for _ in chat.history(room)) == MESSAGES

    async def read_async() -> None:
        async with Client(url) as chat:
            async for _ in chat.history(room):
                pass

    def follow() -> None:
        with SyncClient(url) as chat, chat.stream(room, since=0) as stream:
            assert sum(1 for _ in islice(stream, MESSAGES)) == MESSAGES

    async def follow_async() -> None:
        async with Client(url) as chat, chat.stream(room, since=0) as stream:
            for _ in range(MESSAGES):
                await anext(stream)

    return [
        (cpu_s(read), cpu_s(lambda: asyncio.run(read_async()))),
        (cpu_s(follow), cpu_s(lambda: asyncio.run(follow_async()))),
    ]


def test_the_synchronous_client_reads_as_cheaply_as_the_asynchronous(benchmark: BenchmarkFixture) -> None:
    with Cluster(1, "--workers", "1") as cluster:
        history.make(cluster[1].data_dir, messages=MESSAGES, rooms=1, size_bytes=130, urls=cluster.peers)
        node = cluster.start()[1]
        (room,) = node.get("/rooms").json()
        rounds = run_once(benchmark, lambda: [measure(node.url, room) for _ in range(ROUNDS)])
    for (name, floor), pairs in zip(FIGURES, zip(*rounds, strict=True), strict=True):
        figure = median(ours for ours, _ in pairs) / MESSAGES * 1e6
        ratio = median(ours / theirs for ours, theirs in pairs)
        add_figure(
            benchmark, f"CPU time of {name}", figure, "µs a message", reference="Client", ratio=ratio, floor=floor
        )
