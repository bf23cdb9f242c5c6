"""A cluster with a past: imported by the last release, edited, compacted, grown, moved, and with a changed leader.

Its table is in files. It has no administrator and is open, so tests that were written for a new cluster run on it.
"""

from __future__ import annotations

import json
import subprocess

import pytest

from raftchat.client import SyncClient
from tests.support import released
from tests.support.nodes.cluster import Cluster, Node, command, with_limits
from tests.support.waiting import wait_for

PASSWORD = "correct horse"
ROOM, AUTHOR = "archive", "veteran"
TEXTS = ["imported relic", "edited relic", "attached relic"]
"""What `ROOM` shows."""
FILE = b"the attachment"
_FLAGS = ("--segment-size", "512KiB", "--delete-grace", "0s")

also_aged = pytest.mark.parametrize("three_nodes", ["new", pytest.param("aged", marks=pytest.mark.deep)], indirect=True)
"""Runs a test that takes `three_nodes` on an aged cluster too."""


def age(cluster: Cluster) -> Cluster:
    """Turn a cluster of one node that was never started into three running nodes. Node 3 has moved, and leads."""
    first = _hasten(cluster[1])
    _import(cluster)
    cluster.start()
    with SyncClient(first.url) as chat:
        chat.register(AUTHOR, PASSWORD)
        chat.login(AUTHOR, PASSWORD)
        draft = chat.post(ROOM, "draft relic")
        chat.edit(ROOM, draft.id, TEXTS[1])
        chat.react(ROOM, draft.id, "👍")
        chat.post(ROOM, TEXTS[2], reply_to=draft.id, files=[chat.upload(FILE, name="a.txt")])
    compact(cluster, draft.id)
    wait_for("a file of the table", lambda: any(first.data_dir.glob("snapshots/*.table")), 60)
    cluster.add(_hasten(cluster.new_node()), _hasten(cluster.new_node()))
    compact(cluster, first.must_post("filler", "the snapshots have node 3 at its first URL"))
    _move(cluster, cluster[3])
    command("member", "transfer", 3, "--url", first.url)
    return cluster


def compact(cluster: Cluster, index: int) -> None:
    """Delete messages until every node has compacted its log beyond this entry."""

    def is_done() -> bool:
        chat.delete("filler", chat.post("filler", "hay " * 7500).id)
        return all(node.get("/raft").json()["FirstIndex"] > index for node in cluster)

    with SyncClient(cluster[1].url) as chat:
        chat.login(AUTHOR, PASSWORD)
        wait_for("compaction", is_done, 120, 0.1)


def _hasten(node: Node) -> Node:
    node.command = [*node.command, *_FLAGS]
    with_limits(node, table_memory_max_bytes=0, roll_interval_ms=500, compaction_turn_ms=200)
    return node


def _import(cluster: Cluster) -> None:
    line = {"RoomName": ROOM, "PostedAt": "2024-01-01T10:00:00Z", "User": "founder", "Message": TEXTS[0]}
    (export := cluster.directory / "export.jsonl").write_text(json.dumps(line))
    arguments = ["import", "jsonl", export, "--data-dir", cluster[1].data_dir, "--cluster", cluster.new_peer_url()]
    subprocess.run([*released.LATEST.command(), *arguments], check=True)


def _move(cluster: Cluster, node: Node) -> None:
    assert node.stop() == 0
    command("member", "remove", node.id, "--url", cluster[1].url)
    cluster.peers[node.id - 1] = cluster.new_peer_url()
    for each in cluster:
        each.set_option("--cluster", ",".join(cluster.peers))
    cluster.add(node)
