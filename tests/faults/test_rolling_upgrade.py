"""A rolling upgrade from each release under load, and a rollback before the feature level rises."""

from __future__ import annotations

import asyncio

import pytest

from raftchat.config import FEATURE_LEVEL
from tests import released
from tests.faults.cluster import Cluster, Node, raft_chat, tell_the_same, wait_for
from tests.faults.load import Load
from tests.faults.test_file_api import Person
from tests.faults.test_private_rooms import account, asked

pytestmark = [pytest.mark.process, pytest.mark.timeout(600)]


def change_version(node: Node, command: list[str]) -> None:
    """Its `--id` begins what both versions are told."""
    node.command = [*command, *node.command[list(node.command).index("--id") :]]


def level(node: Node) -> int | None:
    """The cluster's feature level, as this node has applied it; None: it knows of none."""
    return node.get("/raft").json().get("FeatureLevel")


def talk_at_level_1(new: Node, old: Node) -> None:
    """Replies, mentions and reactions bring nothing into the log that the released node would halt at."""
    zoe, root = account(new, "zoe"), new.must_post("talk", "root")
    reply = asked(new, "POST", "/rooms/talk", zoe, {"Message": "@all", "ReplyTo": root}).json()["ID"]
    assert asked(new, "PATCH", f"/rooms/talk/messages/{reply}", zoe, {"Message": "@zoe"}).is_success
    assert asked(new, "PUT", f"/rooms/talk/messages/{root}/reactions/👍", zoe).json()["code"] == "upgrade_pending"
    assert asked(old, "GET", "/rooms/talk").json()[-1]["Message"] == "@zoe"


def talk_at_level_2(new: Node, old: Node) -> None:
    """Logins, files, threads and reactions pass between the versions in both directions."""
    zoe = account(new, "zoe")
    for writer, reader, data in ((new, old, b"from the new node"), (old, new, b"from the old node")):
        with Person(writer, zoe) as sending, Person(reader, zoe) as receiving:
            root = sending.share("talk", data)
            sending.post("/rooms/talk", json={"Message": "@zoe", "ReplyTo": root}).raise_for_status()
            sending.put(f"/rooms/talk/messages/{root}/reactions/👍").raise_for_status()
            first, reply = receiving.get("/rooms/talk").json()[-2:]
            assert (first["ID"], first["Replies"], first["Reactions"][0]["Users"]) == (root, 1, ["zoe"])
            assert (reply["Thread"], reply["Mentions"]) == (root, ["zoe"])
            assert receiving.sees(data)


@pytest.mark.parametrize(
    "release",
    [
        pytest.param(release, id=release.version, marks=() if release is released.LATEST else pytest.mark.deep)
        for release in released.RELEASES
    ],
)
def test_upgraded_and_taken_back_a_node_at_a_time_nothing_is_lost(release: released.Release) -> None:
    talk_beside = talk_at_level_1 if release.feature_level == 1 else talk_at_level_2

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
            mixed = await asyncio.to_thread(level, cluster[1])
            assert mixed == release.feature_level, "it rose though a member would halt at it"
            await asyncio.to_thread(talk_beside, cluster[1], cluster[3])
            # The way back is open for as long as one of the others runs the old version.
            for id in (2, 1):
                await replace(cluster, cluster[id], release.command(), load)
            for id in (3, 1, 2):
                await replace(cluster, cluster[id], raft_chat(), load)
        return load

    with Cluster(3, command=release.command()) as cluster:
        cluster.start()
        load = asyncio.run(run(cluster))
        wait_for("all have the new level", lambda: [level(node) for node in cluster] == [FEATURE_LEVEL] * 3, 30)
        tell_the_same(cluster.nodes)
        texts = [message["Message"] for room in load.rooms for message in cluster[1].history(room)]
        acknowledged = [post.text for post in load.history.posts if post.id]
        assert len(texts) == len(set(texts))
        assert set(acknowledged) <= set(texts)
