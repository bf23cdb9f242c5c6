"""A rolling upgrade from the released version under load, and a rollback before the feature level rises."""

from __future__ import annotations

import asyncio

import pytest

from tests import released
from tests.faults.cluster import Cluster, Node, raft_chat, tell_the_same, wait_for
from tests.faults.load import Load
from tests.faults.test_private_rooms import account, asked

pytestmark = [pytest.mark.process, pytest.mark.timeout(600)]


def change_version(node: Node, command: list[str]) -> None:
    """Its `--id` begins what both versions are told."""
    node.command = [*command, *node.command[list(node.command).index("--id") :]]


def level(node: Node) -> int | None:
    """The cluster's feature level, as this node has applied it; None: it knows of none."""
    return node.get("/raft").json().get("FeatureLevel")


def talk_beside(new: Node, old: Node) -> None:
    """Replies, mentions and reactions bring nothing into the log that the released node would halt at."""
    zoe, root = account(new, "zoe"), new.must_post("talk", "root")
    reply = asked(new, "POST", "/rooms/talk", zoe, {"Message": "@all", "ReplyTo": root}).json()["ID"]
    assert asked(new, "PATCH", f"/rooms/talk/messages/{reply}", zoe, {"Message": "@zoe"}).is_success
    assert asked(new, "PUT", f"/rooms/talk/messages/{root}/reactions/👍", zoe).json()["code"] == "upgrade_pending"
    assert asked(old, "GET", "/rooms/talk").json()[-1]["Message"] == "@zoe"


def test_upgraded_and_taken_back_a_node_at_a_time_nothing_is_lost() -> None:
    async def replace(cluster: Cluster, node: Node, command: list[str], load: Load) -> None:
        assert await asyncio.to_thread(node.stop) == 0
        change_version(node, command)
        node.start()
        await asyncio.to_thread(node.wait_ready)
        await load.acknowledges(50)

    async def run(cluster: Cluster) -> Load:
        load = Load(list(cluster), ["upgrade", "other"], seed=1)
        async with load.running(posters=4, readers=1, pause_s=0.01):
            await load.acknowledges(50)
            for id in (1, 2):
                await replace(cluster, cluster[id], raft_chat(), load)
            assert await asyncio.to_thread(level, cluster[1]) == 1, "it rose though a member would halt at it"
            await asyncio.to_thread(talk_beside, cluster[1], cluster[3])
            # The way back is open for as long as one of the others runs the old version.
            for id in (2, 1):
                await replace(cluster, cluster[id], released.command(), load)
            for id in (3, 1, 2):
                await replace(cluster, cluster[id], raft_chat(), load)
        return load

    with Cluster(3, command=released.command()) as cluster:
        cluster.start()
        load = asyncio.run(run(cluster))
        wait_for("all have the new level", lambda: [level(node) for node in cluster] == [2, 2, 2], 30)
        tell_the_same(cluster.nodes)
        texts = [message["Message"] for room in load.rooms for message in cluster[1].history(room)]
        acknowledged = [post.text for post in load.history.posts if post.id]
        assert len(texts) == len(set(texts))
        assert set(acknowledged) <= set(texts)
