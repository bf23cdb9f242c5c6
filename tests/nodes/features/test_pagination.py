"""Pagination through a long room and the room list on real nodes, during posts, retention and compaction.

Pages come from each node in turn. Whatever exists both before and after is seen once, in order. `WALK_MESSAGES` sets
the number of messages; there is one room for every twenty. `tests/unit/server/core/views/test_pagination.py` checks the
contents of single pages more closely.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Sequence
from itertools import cycle
from typing import Any

import httpx2
import pytest

from bench import history
from tests.nodes.retention_kit import put
from tests.nodes.steady_load import Steady
from tests.support.nodes.cluster import Cluster
from tests.support.pagination import check, identity
from tests.support.plain import NO_TLS
from tests.support.rest import links

MESSAGES = int(os.environ.get("WALK_MESSAGES", "5000"))
ROOMS = MESSAGES // 20
LONG = history.room_name(0)
SHARE = 0.9
"""Of all messages, in the long room: so segments are mostly dead once it is trimmed."""
SEGMENT_SIZE_BYTES = 512 * 1024
POSTS_PER_S = 30
POST_BYTES = 8_000
"""So that segments are sealed every few seconds: what was removed before one is, is rewritten after it."""
KEEPS = 0.9
"""Of the long room's messages, from one walk to the next; after the first, half as many, so that there is something to
rewrite."""
WALKS_MAX_S = 120


def walk[T: (int, str)](clients: Sequence[httpx2.Client], path: str, rel: str, name: Callable[[Any], T]) -> list[T]:
    """What is met, in ascending order whichever way it goes."""
    pages: list[list[T]] = []
    url: str | None = path
    for client in cycle(clients):
        if url is None:
            break
        response = client.get(url)
        assert response.status_code == 200, response.text
        pages.append([name(item) for item in response.json()])
        url = links(response).get(rel)
    return [met for page in (reversed(pages) if rel == "prev" else pages) for met in page]


@pytest.mark.sampled(1, group="under load")
@pytest.mark.timeout(300 + WALKS_MAX_S + MESSAGES // 200)
def test_what_stays_is_met_once_on_whichever_nodes(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3, "--segment-size", str(SEGMENT_SIZE_BYTES), "--delete-grace", "0s")
    ends_ms = int(time.time() * 1000)
    for node in cluster:
        history.make(
            node.data_dir, messages=ROOMS + round(1.05 * MESSAGES / SHARE), rooms=ROOMS, long=SHARE, size_bytes=130,
            urls=cluster.peers, node_id=node.id, ends_ms=ends_ms, segment_size_bytes=SEGMENT_SIZE_BYTES,
        )  # fmt: skip
    nodes = list(cluster.start())
    clients = [httpx2.Client(base_url=node.url, timeout=15, verify=NO_TLS) for node in nodes]
    put(nodes[0], "/retention", {"MaxRooms": ROOMS})

    def room(number: int) -> str:
        # Never one that may be gone: it would not have stayed, and be there after all.
        return LONG if number % 2 else f"new-{number}"

    def done(metric: str) -> float:
        return sum(node.metrics()[metric] for node in nodes)

    walks = met = 0
    until_s = time.monotonic() + WALKS_MAX_S
    with Steady(nodes, POSTS_PER_S, room, POST_BYTES).running():
        while not (walks and done("raftchat_retention_plans_total") >= 2 and done("raftchat_compactions_total")):
            assert time.monotonic() < until_s, "nothing was removed, or nothing rewritten"
            was = walk(clients, f"/rooms/{LONG}?after=0&limit=1000", "next", identity)
            rooms = walk(clients, "/rooms", "next", str)
            if not walks:
                assert len(was) >= MESSAGES
                assert len(rooms) >= ROOMS
            else:
                stay = int(KEEPS * min(len(was), MESSAGES // 2))
                put(nodes[walks % 3], f"/rooms/{LONG}/retention", {"MaxMessages": stay})
            back = walk(clients, f"/rooms/{LONG}?limit=130", "prev", identity)
            forth = walk(clients, f"/rooms/{LONG}?after=0&limit=130", "next", identity)
            names = walk(clients, "/rooms?limit=100", "next", str)
            now = walk(clients, f"/rooms/{LONG}?after=0&limit=1000", "next", identity)
            for found in (back, forth):
                check(found, was, now)
            check(names, rooms, walk(clients, "/rooms", "next", str))
            walks, met = walks + 1, met + len(back) + len(forth)
    for client in clients:
        client.close()
    figure(f"{walks} walks there and back, {met} messages met, {ROOMS} rooms: each once, in order")
