"""Prepares clusters for damage, and checks their repair."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from functools import partial

import httpx2

from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import replayed
from raftchat.datadir import segment_files
from tests.support.nodes.cluster import Cluster, Node, command, tell_the_same, with_limits
from tests.support.nodes.people import account, asked
from tests.support.nodes.posting import post_all
from tests.support.nodes.rot import live_segments, tables
from tests.support.waiting import wait_for

SMALL = ("--segment-size", "260KiB")
PADDING = "m" * 2000


def fill(cluster: Cluster, first: int = 0) -> None:
    """Seal two segments on each node, and wait for the snapshot of the second."""

    def is_settled(node: Node) -> bool:
        status = node.get("/raft").json()
        active = segment_files.read_header(str(live_segments(node)[-1]))
        return status["LastIndex"] >= index and status["Store"]["SnapshotIndex"] == active.base_index - 1

    post_all(cluster[1], [("general", "tester", f"<{number}> {PADDING}") for number in range(first, first + 300)])
    index = cluster[1].must_post("filler", "end")
    for node in cluster:
        wait_for("a snapshot", partial(is_settled, node))


def read_until_repaired(node: Node, room: str, expected: list) -> None:
    """Each answer is right, or a refusal."""

    def probe() -> bool:
        with contextlib.suppress(httpx2.TransportError):
            answer = node.get(f"/rooms/{room}", limit=1000)
            assert answer.json() == expected if answer.status_code == 200 else answer.status_code == 503
            return answer.status_code == 200
        return False

    wait_for(f"node {node.id} serves the room", probe, 60, interval_s=0.1)


def assert_healthy(cluster: Cluster) -> None:
    """No node was started by hand in between, all have the same state, and their directories are intact."""
    for node in cluster:
        wait_for(
            "no damage is known", lambda node=node: asked(node, "GET", "/raft").json()["Store"]["DamagedFiles"] == 0
        )
    index = wait_for("a post", lambda: cluster[1].post("last", "last").json().get("ID"))
    tell_the_same(cluster.nodes)
    hashes = set()
    for node in cluster:
        node.kill()
    for node in cluster:
        assert "Traceback" not in node.output.read_text()
        command("verify", node.data_dir)
        copy = Copy(str(node.data_dir))
        candidate = next(each for each in copy.candidates() if each.snapshot_index <= index)
        hashes.add(replayed(copy, candidate, index, ()).state.state_hash())
    assert len(hashes) == 1


def with_tables(cluster: Cluster, nodes: Sequence[Node] = (), **limits: int) -> tuple[str, int]:
    """Start it, and fill a file of the table on these nodes, or all. Returns a token, and a message's ID."""
    for node in nodes or cluster:
        with_limits(node, table_memory_max_bytes=0, **limits)
    token = account(cluster.start()[1], "ann")
    number = asked(cluster[1], "POST", "/rooms/talk", token, {"Message": "hello"}).json()["ID"]
    assert asked(cluster[1], "PUT", f"/rooms/talk/messages/{number}/reactions/👍", token).is_success
    fill(cluster)
    fill(cluster, 300)  # So the older snapshot needs that file too.
    assert all(map(tables, nodes or cluster))
    return token, number
