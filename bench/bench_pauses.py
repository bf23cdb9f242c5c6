"""Measures how long clients wait while something happens to a cluster, against the promised times.

The scenarios are those of the tests, which allow for a slow machine. Here the machine's own stalls are subtracted.
"""

from __future__ import annotations

import os
import statistics
import time
from collections.abc import Callable
from pathlib import Path

import httpx2
import pytest
from pytest_benchmark.fixture import BenchmarkFixture

from bench.machine import Machine
from bench.scenario import add_figure, run_once
from tests.nodes.faults.dribbling import dribbling
from tests.nodes.faults.partitions import CUTS, break_once, network, promised_pause_s
from tests.nodes.features.history_removal import HISTORY_MIB, disk, drop_history_under_posts
from tests.nodes.steady_load import Sent, median_s
from tests.nodes.timed import (
    ELECTION_TIMEOUT_S,
    REVOKED_WITHIN_S,
    grow_to_five_and_shrink,
    kill_leaders,
    revoke_tokens,
    stop_the_leader_under_posts,
)
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.namespaces import AVAILABLE, NetworkCluster
from tests.support.plain import NO_TLS
from tests.support.timing import Span

__all__ = ["disk", "network"]

WINDOW_S, REQUESTS = 14.0, 1000
"""A sample of latencies ends with whichever comes first."""


def measure_longest(
    benchmark: BenchmarkFixture, name: str, scenario: Callable[[], list[Span]], directory: Path, promised_s: float
) -> None:
    machine = Machine(directory)
    with machine.watched():
        spans = run_once(benchmark, scenario)
    add_figure(benchmark, name, machine.longest_s(spans), "s", floor=f"figure <= {promised_s}")


def test_the_leader_is_killed(benchmark: BenchmarkFixture, three_nodes: Cluster) -> None:
    pause_s = statistics.median(run_once(benchmark, kill_leaders, three_nodes))
    add_figure(benchmark, "pause: the leader is killed", pause_s, "s", floor=f"figure <= {2 * ELECTION_TIMEOUT_S}")


def test_the_leader_is_stopped(benchmark: BenchmarkFixture, three_nodes: Cluster, tmp_path: Path) -> None:
    name = "pause: the leader gets SIGTERM"
    measure_longest(benchmark, name, lambda: stop_the_leader_under_posts(three_nodes), tmp_path, ELECTION_TIMEOUT_S)


def test_members_come_and_go(benchmark: BenchmarkFixture, new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    cluster, name = new_cluster(1).start(), "pause: from 1 node to 5 and back"
    measure_longest(benchmark, name, lambda: grow_to_five_and_shrink(cluster), tmp_path, 2 * ELECTION_TIMEOUT_S)


@pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2")
@pytest.mark.parametrize("name", CUTS)
def test_links_are_cut(benchmark: BenchmarkFixture, network: NetworkCluster, name: str, tmp_path: Path) -> None:
    """Election timeouts are random, so a cut that costs the leader is repeated. The promise holds for each."""
    _, costs_the_leader = CUTS[name]

    def cut() -> list[Span]:
        return [span for _ in range(3 if costs_the_leader else 1) for span in break_once(network, name)]

    measure_longest(benchmark, f"pause: cut, {name}", cut, tmp_path, promised_pause_s(name))


def test_a_token_is_revoked(benchmark: BenchmarkFixture, three_nodes: Cluster, tmp_path: Path) -> None:
    measure_longest(benchmark, "a logout on all nodes", lambda: revoke_tokens(three_nodes), tmp_path, REVOKED_WITHIN_S)


@pytest.mark.timeout(240 + HISTORY_MIB)
def test_posts_while_a_policy_drops_history(
    benchmark: BenchmarkFixture, disk: Path | None, new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    # On a disk of their own, a slow flush is the nodes' doing.
    machine = Machine(None if disk else tmp_path)
    with machine.watched():
        before, meanwhile = run_once(benchmark, drop_history_under_posts, disk, new_cluster)

    def own_s(post: Sent) -> float:
        """A post is flushed twice, one after the other: by the leader and by a follower."""
        return post.took_s - 2 * machine.held_up_s(post.began, post.began + post.took_s)

    usual_s = median_s(before)
    crowded = max(1.0, os.getloadavg()[0] / (os.cpu_count() or 1))
    slowest_s = max(map(own_s, meanwhile))
    for which, took_s, factor in (("median", median_s(meanwhile), 2), ("slowest", slowest_s, 5)):
        name, floor = f"{which} post while history is dropped", f"ratio <= {factor * crowded:.1f}"
        print(f"\n{name}: {took_s / usual_s:.1f} × the median before; floor: {floor}")
        add_figure(
            benchmark, name, took_s * 1e3, "ms", reference="the median before", ratio=took_s / usual_s, floor=floor
        )


def p99_s(client: httpx2.Client, node: Node) -> float:
    """Of posts and pages by turns, one after the other."""
    times: list[float] = []
    end = time.monotonic() + WINDOW_S
    while time.monotonic() < end and len(times) < REQUESTS:
        began = time.monotonic()
        if len(times) % 2:
            answer = client.post(f"{node.url}/rooms/other", json={"Message": "m", "User": "u"})
        else:
            answer = client.get(f"{node.url}/rooms/other")
        assert answer.status_code in (200, 201)
        times.append(time.monotonic() - began)
        time.sleep(0.002)
    assert len(times) > 100
    return statistics.quantiles(times, n=100)[98]


def test_requests_beside_dribbling_connections(
    benchmark: BenchmarkFixture, new_cluster: Callable[..., Cluster]
) -> None:
    node = new_cluster(1).start()[1]
    with httpx2.Client(timeout=30, verify=NO_TLS) as client:
        p99_s(client, node)
        before = p99_s(client, node)
        with dribbling(node):
            time.sleep(1.0)
            meanwhile = run_once(benchmark, p99_s, client, node)
        usual = max(before, p99_s(client, node))
    add_figure(
        benchmark,
        "99 % of requests beside 1,000 slow clients",
        meanwhile * 1e3,
        "ms",
        reference="without them",
        ratio=meanwhile / usual,
        floor="ratio <= 2",
    )
