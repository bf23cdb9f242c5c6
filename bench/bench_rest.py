"""Measures REST under wrk with 64 connections: committed posts a second on one and on three nodes, and page reads."""

from __future__ import annotations

import contextlib
import json
import os
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import httpx2
import pytest

from bench import wrk
from bench.alternating import Load, compare_loads
from bench.starlette_route import StarletteRoute
from tests.support.nodes.cluster import Cluster, Node

CONNECTIONS = 64
SECONDS = 4.0
ROUNDS = 3
POSTS_PER_S = 40
POST = json.dumps({"Message": "The quick brown fox jumps over the lazy dog, again and again.", "User": "bench"})

Measure = Callable[..., float]


@pytest.fixture
def measure(benchmark: Any) -> Measure:
    """Best rate of a few rounds of wrk, put into the benchmark's record beside its reference."""

    def best(load: Callable[[], wrk.Rate], *, name: str, reference: str, reference_value: float, aim: str) -> float:
        rates: list[wrk.Rate] = []
        benchmark.pedantic(lambda: rates.append(load()), rounds=ROUNDS, iterations=1, warmup_rounds=1)
        assert not any(rate.errors for rate in rates), rates
        rate = max(rates, key=lambda rate: rate.per_s)
        benchmark.extra_info.update(
            name=name,
            figure=round(rate.per_s),
            unit="requests/s",
            reference=reference,
            ratio=round(rate.per_s / reference_value, 2),
            aim=aim,
            latency_ms=rate.latency_ms,
        )
        return rate.per_s

    return best


@pytest.fixture(scope="module")
def one() -> Iterator[Cluster]:
    with Cluster(1) as cluster:
        yield cluster.start()


@pytest.fixture(scope="module")
def three() -> Iterator[Cluster]:
    with Cluster(3) as cluster:
        yield cluster.start()


def syncs_per_s(directory: Path) -> float:
    """What the disk does: append a page to a preallocated file, fdatasync, again and again for a second."""
    path, page = directory / "sync", bytes(4096)
    file = os.open(path, os.O_RDWR | os.O_CREAT)
    try:
        os.posix_fallocate(file, 0, 64 * 1024 * 1024)
        os.fsync(file)
        count, began = 0, time.perf_counter()
        while (elapsed := time.perf_counter() - began) < 1:
            os.pwrite(file, page, count % 16_384 * 4096)
            os.fdatasync(file)
            count += 1
        return count / elapsed
    finally:
        os.close(file)
        path.unlink()


def post(urls: list[str], *headers: str) -> wrk.Rate:
    return wrk.run(
        urls,
        seconds=SECONDS,
        connections=CONNECTIONS,
        method="POST",
        path="/rooms/bench",
        body=POST if not headers else json.dumps({"Message": json.loads(POST)["Message"]}),
        headers=headers,
    )


def bearer(node: Node) -> str:
    """A header with the token of a new account."""
    account = {"User": f"bench{time.monotonic_ns()}", "Password": "correct horse battery"}
    assert httpx2.post(f"{node.url}/users", json=account, timeout=15).status_code == 201
    return f"Authorization: Bearer {httpx2.post(f'{node.url}/login', json=account, timeout=15).json()['Token']}"


def test_posts_on_one_node(one: Cluster, measure: Measure) -> None:
    """If every iteration of the loop carried all connections' posts, there would be 64 for each fdatasync."""
    ceiling = syncs_per_s(one.directory) * CONNECTIONS
    measure(
        lambda: post([one[1].url]),
        name="posts, 1 node",
        reference=f"64 posts per fdatasync alone ({ceiling:.0f}/s)",
        reference_value=ceiling,
        aim="0.5",
    )


def test_posts_with_a_token(one: Cluster, benchmark: Any) -> None:
    header = bearer(one[1])
    compare_loads(
        benchmark,
        Load(lambda: post([one[1].url], header), lambda: cpu_s(one)),
        Load(lambda: post([one[1].url]), lambda: cpu_s(one)),
        rounds=ROUNDS,
        name="posts with a token, 1 node",
        reference_name="without",
        aim="0.8",
    )


def test_posts_with_auth_off(one: Cluster, benchmark: Any) -> None:
    """Nobody's name is guarded there; by default those of accounts are, which a post has to pay for as well."""
    with Cluster(1, "--auth", "open") as off:
        off.start()
        compare_loads(
            benchmark,
            Load(lambda: post([one[1].url]), lambda: cpu_s(one)),
            Load(lambda: post([off[1].url]), lambda: cpu_s(off)),
            rounds=ROUNDS,
            name="posts without a token, 1 node",
            reference_name="--auth open",
            aim="1",
        )


@pytest.mark.parametrize("consistency", ["linearizable", "local"])
def test_pages_with_a_token(one: Cluster, benchmark: Any, consistency: str) -> None:
    header = bearer(one[1])
    post([one[1].url])

    def read(*headers: str) -> wrk.Rate:
        path = f"/rooms/bench?limit=50&consistency={consistency}"
        return wrk.run([one[1].url], seconds=SECONDS, connections=CONNECTIONS, path=path, headers=headers)

    compare_loads(
        benchmark,
        Load(lambda: read(header), lambda: cpu_s(one)),
        Load(read, lambda: cpu_s(one)),
        rounds=ROUNDS,
        name=f"page of 50 with a token, {consistency}",
        reference_name="without",
        aim="0.8",
    )


def test_posts_on_three_nodes_to_all(three: Cluster, one: Cluster, measure: Measure) -> None:
    alone = post([one[1].url]).per_s
    measure(
        lambda: post([node.url for node in three]),
        name="posts, 3 nodes, to all",
        reference=f"1 node ({alone:.0f}/s)",
        reference_value=alone,
        aim="0.33",
    )


def test_posts_on_three_nodes_to_the_leader(three: Cluster, one: Cluster, measure: Measure) -> None:
    alone = post([one[1].url]).per_s
    measure(
        lambda: post([three.leader().url]),
        name="posts, 3 nodes, to the leader",
        reference=f"1 node ({alone:.0f}/s)",
        reference_value=alone,
        aim="0.33",
    )


@pytest.mark.parametrize("consistency", ["linearizable", "local"])
def test_page_of_50_messages(one: Cluster, benchmark: Any, consistency: str) -> None:
    """Against a Starlette route, in the same server with the same settings, that returns the same bytes."""
    node = one[1]
    for n in range(50):
        node.must_post("page", f"message {n} of a page that has some text in it")
    page = node.get("/rooms/page", limit=50).content

    def read(url: str, path: str) -> wrk.Rate:
        return wrk.run([url], seconds=SECONDS, connections=CONNECTIONS, path=path)

    with StarletteRoute(page) as route:
        compare_loads(
            benchmark,
            Load(lambda: read(node.url, f"/rooms/page?limit=50&consistency={consistency}"), lambda: cpu_s(one)),
            Load(lambda: read(route.url, "/"), route.cpu_s),
            rounds=ROUNDS,
            name=f"page of 50, {consistency}",
            reference_name="Starlette route with the same bytes",
            aim="2",
        )


def cpu_s(cluster: Cluster) -> float:
    """CPU time that all processes of all nodes have taken so far."""
    return sum(sum(process.cpu_times()[:2]) for node in cluster for process in node.processes().all())


@contextlib.contextmanager
def posts_under_way(cluster: Cluster) -> Iterator[None]:
    """One client at each node posts to another room, `POSTS_PER_S` a second.

    Not as fast as it can: a load that leaves more room for posts would be charged for those that it let through.
    """
    done = threading.Event()

    def go_on(node: Node) -> None:
        due_s = time.monotonic()
        with httpx2.Client(timeout=15) as client:
            while not done.wait(due_s - time.monotonic()):
                assert client.post(f"{node.url}/rooms/other", content=POST).status_code == 201
                due_s += 1 / POSTS_PER_S
        assert time.monotonic() - due_s < 1, "the machine is too slow for so many posts besides"

    with ThreadPoolExecutor(len(cluster.nodes)) as clients:
        posting = [clients.submit(go_on, node) for node in cluster]
        yield
        done.set()
        for post in posting:
            post.result()


@pytest.mark.parametrize("posts", [False, True], ids=["reads-alone", "under-posts"])
@pytest.mark.parametrize("connections", [63, 255])
def test_linearizable_reads_on_three_nodes(three: Cluster, benchmark: Any, connections: int, posts: bool) -> None:
    """To all nodes at once: readers of a node share rounds, so what asking the leader costs is shared as well.

    Many short pairs, as the same load varies by a third from one second to the next on a machine that is shared.
    """
    for n in range(50):
        three[1].must_post("page", f"message {n} of a page that has some text in it")
    urls = [node.url for node in three]

    def read(consistency: str) -> wrk.Rate:
        path = f"/rooms/page?limit=50&consistency={consistency}"
        return wrk.run(urls, seconds=1, connections=connections, path=path)

    with posts_under_way(three) if posts else contextlib.nullcontext():
        compare_loads(
            benchmark,
            Load(lambda: read("linearizable"), lambda: cpu_s(three)),
            Load(lambda: read("local"), lambda: cpu_s(three)),
            rounds=12,
            name=f"page of 50, linearizable, 3 nodes, {connections} connections"
            + (", posts under way" if posts else ""),
            reference_name="consistency=local",
            aim="0.77",
        )
