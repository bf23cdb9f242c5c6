"""Cuts the network between three nodes in several ways, and times the pause in posting."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import time
from collections.abc import Callable, Iterator, Sequence

import httpx2
import pytest

from raftchat.config import Config
from tests.support.nodes.cluster import Node
from tests.support.nodes.namespaces import NetworkCluster
from tests.support.plain import NO_TLS
from tests.support.timing import Span
from tests.support.waiting import wait_for

ELECTION_TIMEOUT_S = Config().election_timeout_ms / 1000
POST_INTERVAL_S = 0.05
BROKEN_S = 2.5
"""How long a link stays cut at least: two time-outs to resume, and a little in which nothing may happen."""


@pytest.fixture(scope="module")
def network() -> Iterator[NetworkCluster]:
    with NetworkCluster(3) as cluster:
        yield cluster.start()


class Watch:
    """Posts at a steady rate to some nodes; when each was acknowledged."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.acknowledged: list[tuple[float, int, str]] = []
        """(when, ID, text)."""
        self._nodes = itertools.cycle(nodes)
        self._numbers = itertools.count()

    async def during(self, change: Callable[[], None], seconds: float) -> list[Span]:
        """The times without an acknowledgement after `change`. Posts go on for `seconds`, and until they succeed."""
        limits = httpx2.Limits(max_connections=None)
        async with httpx2.AsyncClient(timeout=10, limits=limits, verify=NO_TLS) as client, asyncio.TaskGroup() as tasks:

            async def post_until(done: Callable[[], bool]) -> None:
                deadline = time.monotonic() + 60
                while not done():
                    assert time.monotonic() < deadline, "posts are not acknowledged"
                    tasks.create_task(self._post(client))
                    await asyncio.sleep(POST_INTERVAL_S)

            await post_until(lambda: len(self.acknowledged) >= 20)
            changed_at = time.monotonic()
            changing = tasks.create_task(asyncio.to_thread(change))
            await post_until(changing.done)
            earliest_end = time.monotonic() + seconds
            await post_until(lambda: self.acknowledged[-1][0] > earliest_end)
            # What hangs at the side that nobody hears does not count.
            when = [at for at, _, _ in self.acknowledged]
        return [(before, after) for before, after in itertools.pairwise(when) if after > changed_at]

    async def _post(self, client: httpx2.AsyncClient) -> None:
        node, text = next(self._nodes), f"{next(self._numbers)} at {time.monotonic()}"
        with contextlib.suppress(httpx2.TransportError):
            answer = await client.post(f"{node.url}/rooms/partition", json={"Message": text, "User": "tester"})
            if answer.status_code == 201:
                self.acknowledged.append((time.monotonic(), answer.json()["ID"], text))


def term(node: Node) -> int:
    return int(node.get("/raft").json()["Term"])


def settled(cluster: NetworkCluster) -> bool:
    """One leader, whom all know, with everybody up to date."""
    said = [node.get("/raft").json() for node in cluster]
    return len({(one["Leader"], one["Term"], one["CommitIndex"]) for one in said}) == 1 and said[0]["Leader"] != 0


def roles(cluster: NetworkCluster) -> tuple[Node, Node, Node]:
    """The leader and the two others."""
    leader = cluster.leader()
    one, other = (node for node in cluster if node is not leader)
    return leader, one, other


Cut = Callable[[NetworkCluster, Node, Node, Node], object]


def alone(net: NetworkCluster, node: Node) -> None:
    for peer in net:
        if peer is not node:
            net.cut_both(node, peer)


def deaf(net: NetworkCluster, node: Node) -> None:
    for peer in net:
        if peer is not node:
            net.cut(peer, node)


def dumb(net: NetworkCluster, node: Node) -> None:
    for peer in net:
        if peer is not node:
            net.cut(node, peer)


CUTS: dict[str, tuple[Cut, bool]] = {
    "the leader is alone": (lambda net, leader, one, other: alone(net, leader), True),
    "a follower is alone": (lambda net, leader, one, other: alone(net, one), False),
    "the leader hears nothing": (lambda net, leader, one, other: deaf(net, leader), True),
    "nobody hears the leader": (lambda net, leader, one, other: dumb(net, leader), True),
    "a follower hears nothing": (lambda net, leader, one, other: deaf(net, one), False),
    "one link to the leader": (lambda net, leader, one, other: net.cut_both(leader, one), False),
    "one way to the leader": (lambda net, leader, one, other: net.cut(one, leader), False),
    "one way from the leader": (lambda net, leader, one, other: net.cut(leader, one), False),
    "the link between the followers": (lambda net, leader, one, other: net.cut_both(one, other), False),
}
"""What is cut, and whether that takes the leader its majority."""
IDLE = frozenset({"the link between the followers"})
"""Nothing is sent there, so nothing can be seen to get lost."""


def promised_pause_s(name: str) -> float:
    _, costs_the_leader = CUTS[name]
    return (2 if costs_the_leader else 1) * ELECTION_TIMEOUT_S


def break_once(network: NetworkCluster, name: str) -> list[Span]:
    """The times between acknowledgements on the majority's side."""
    cut, costs_the_leader = CUTS[name]
    wait_for("all agree", lambda: settled(network), 60)
    leader, one, other = roles(network)
    before, lost = term(leader), [network.lost_packets(node) for node in network]
    watch = Watch([other] if name in ("a follower is alone", "a follower hears nothing") else [one, other])
    try:
        pauses = asyncio.run(watch.during(lambda: cut(network, leader, one, other), BROKEN_S))
        if name not in IDLE:
            assert any(now > then for now, then in zip(map(network.lost_packets, network), lost, strict=True))
    finally:
        network.heal()
    wait_for("all agree again", lambda: settled(network), 60)
    terms = term(leader) - before
    assert terms <= 2
    assert (terms == 0) is not costs_the_leader
    # Whatever was acknowledged is there, on all of them, in one order.
    stories = [[(m["ID"], m["Message"]) for m in node.history("partition")] for node in network]
    assert stories[0] == stories[1] == stories[2]
    assert {(id, text) for _, id, text in watch.acknowledged} <= set(stories[0])
    return pauses
