"""Corrupt data on the leader that a member needs: the leader names the file, and the cluster continues without it."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from bench import history
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for

pytestmark = pytest.mark.process


def flip(path: Path, offset: int) -> None:
    """One bit, under the node that has the file mapped."""
    fd = os.open(path, os.O_RDWR)
    try:
        (byte,) = os.pread(fd, 1, offset)
        os.pwrite(fd, bytes([byte ^ 4]), offset)
    finally:
        os.close(fd)


def test_a_bad_entry_that_a_member_lacks_ends_the_leader_with_file_and_offset(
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
    assert leader.process is not None
    assert leader.process.wait(30) == 4
    said = leader.output.read_text()
    assert f"{segment}, byte " in said
    assert "Traceback" not in said
    away.wait_ready()
    assert [message["ID"] for message in other.history("general")] == ids
    assert away.history("general") == other.history("general")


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
    bad = sorted((leader.data_dir / "log").glob("*.log"))[1]
    flip(bad, 500_000)
    newcomer.start()
    newcomer.wait_ready(180)
    assert f"a file is damaged: {bad}, byte " in leader.output.read_text()
    assert "This node hands leadership over: its files are damaged" in leader.output.read_text()
    successor = cluster.leader()
    assert successor is not leader
    name = history.room_name(7)
    assert newcomer.history(name) == successor.history(name)
