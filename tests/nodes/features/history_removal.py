"""Removes a year of history under steady posts, for a test and a benchmark."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from bench import history
from tests.nodes.features.quiet_disk import quiet_disk
from tests.nodes.retention_kit import is_indexed, occupied_bytes, put
from tests.nodes.steady_load import Sent, Steady
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for

MIB = 2**20
HISTORY_MIB = int(os.environ.get("RETENTION_MIB", "64"))
SEGMENT_MIB = int(os.environ.get("RETENTION_SEGMENT_MIB", "1"))
RATE_PER_S = 75
POST_BYTES = 8_000


def grow(cluster: Cluster, *, messages: int, rooms: int, size_bytes: int, segment_size_bytes: int) -> None:
    """The same year of history for all nodes, none of which has run yet."""
    ends_ms = int(time.time() * 1000)
    for node in cluster:
        history.make(
            node.data_dir, messages=messages, rooms=rooms, size_bytes=size_bytes, urls=cluster.peers,
            node_id=node.id, ends_ms=ends_ms, segment_size_bytes=segment_size_bytes,
        )  # fmt: skip


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Path | None]:
    """One for three nodes; None: they have to share the machine's."""
    with quiet_disk(tmp_path, (6 * HISTORY_MIB + 12 * SEGMENT_MIB + 64) * MIB) as mounted:
        yield mounted


def drop_history_under_posts(disk: Path | None, new_cluster: Callable[..., Cluster]) -> tuple[list[Sent], list[Sent]]:
    """The posts before the policy, and those until the space was back. Fails if one is not acknowledged."""
    cluster = new_cluster(3, "--segment-size", f"{SEGMENT_MIB}MiB", "--delete-grace", "1s", within=disk)
    grow(cluster, messages=HISTORY_MIB * 512, rooms=8, size_bytes=2000, segment_size_bytes=SEGMENT_MIB * MIB)
    cluster.start()
    for node in cluster:
        wait_for(f"indexes of node {node.id}", lambda node=node: is_indexed(node), HISTORY_MIB, 0.2)
    history_bytes = max(occupied_bytes(node.data_dir / "log") for node in cluster)
    # One room keeps everything, so that nearly every segment is rewritten rather than dropped.
    put(cluster[1], f"/rooms/{history.room_name(0)}/retention", {"MaxAge": "3650d"})
    steady = Steady(cluster.nodes, RATE_PER_S, lambda number: f"steady-{number % 3}", POST_BYTES)
    with steady.running():
        wait_for("posts", lambda: len(steady.sent) > 2 * RATE_PER_S, 60)
        began = time.monotonic()
        wait_for("posts of before", lambda: len(steady.since(began)) > 5 * RATE_PER_S, 60)
        before = steady.since(began)
        occupied = [occupied_bytes(node.data_dir) for node in cluster]
        removing = time.monotonic()
        put(cluster[1], "/retention", {"MaxAge": "30d"})

        def left() -> list[int]:
            return [occupied_bytes(node.data_dir) for node in cluster]

        def posted() -> int:
            return POST_BYTES * len(steady.sent)

        # A twelfth of seven rooms and all of the eighth stay: a fifth, with its indexes. Besides that, the ballast,
        # and what is posted while nodes compact in their turns.
        limit = 0.25 * history_bytes + 3 * SEGMENT_MIB * MIB
        wait_for("the space", lambda: max(left()) - posted() < limit, 100 + HISTORY_MIB // 2, 0.25)
        after = steady.since(removing)
    assert min(occupied) > HISTORY_MIB * MIB
    return before, after
