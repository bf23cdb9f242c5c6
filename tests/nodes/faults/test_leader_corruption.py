"""Corrupt data on the leader that a member needs: the leader names the file, hands over, and repairs it."""

from __future__ import annotations

import time
from collections.abc import Callable

import pytest

from bench import history
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.rot import flip
from tests.support.waiting import wait_for


def test_a_bad_entry_that_a_member_lacks_is_named_and_repaired(
    new_cluster: Callable[..., Cluster],
) -> None:
    cluster = new_cluster(3).start()
    leader = cluster.leader()
    away, other = (node for node in cluster if node is not leader)
    away.kill()
    ids = [leader.must_post("general", f"message {number}") for number in range(5)]
    (segment,) = (leader.data_dir / "log").glob("*.log")
    flip(segment, segment.read_bytes().index(b"message 2"))
    away.start()
    wait_for("the repair", lambda: "Repaired damaged entries from the other members" in leader.said(), 60)
    said = leader.output.read_text()
    assert f"{segment}, byte " in said
    assert "Traceback" not in said
    away.wait_ready()
    assert [message["ID"] for message in other.history("general")] == ids
    leader.wait_ready()
    assert away.history("general") == leader.history("general") == other.history("general")


@pytest.mark.sampled(2, group="repairs")
@pytest.mark.timeout(280)
def test_a_damaged_file_does_not_keep_a_new_member_out(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, "--segment-size", "1MiB")
    ends_ms = int(time.time() * 1000)
    for node in (cluster[1], cluster[2]):
        history.make(
            node.data_dir, messages=30_000, rooms=20, size_bytes=130, urls=cluster.peers, node_id=node.id,
            ends_ms=ends_ms, segment_size_bytes=2**20,
        )  # fmt: skip
        node.start()
    for node in (cluster[1], cluster[2]):
        wait_for(
            "a snapshot", lambda node=node: node.ready() and node.get("/raft").json()["Store"]["SnapshotIndex"], 60
        )
    leader, newcomer = cluster.leader(), cluster[3]
    # The indexer would meet the damage first, and it would be repaired before the transfer.
    wait_for("the search index", lambda: leader.get("/raft").json()["Store"]["SearchLag"] < 5000, 60)
    bad = sorted((leader.data_dir / "log").glob("*.log"))[1]
    flip(bad, 500_000)
    newcomer.start()
    newcomer.wait_ready(180)
    assert f"a file is damaged: {bad}, byte " in leader.output.read_text()
    assert "This node hands leadership over: its files are damaged" in leader.output.read_text()
    successor = cluster.leader()
    assert successor is not leader
    wait_for("the repair", lambda: "The damaged file is repaired" in leader.said())
    name = history.room_name(7)
    assert newcomer.history(name) == successor.history(name)
