"""A rolling upgrade from the last release under load, and a rollback before the feature level rises."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat.config import FEATURE_LEVEL
from raftchat.datadir import snapshot
from tests.nodes.lagging import fill, leave_behind
from tests.nodes.releases.editors import Editor
from tests.nodes.retention_kit import put
from tests.support import released
from tests.support.nodes.cluster import Cluster, Node, change_version, raft_chat, tell_the_same, with_limits
from tests.support.nodes.files import Person
from tests.support.nodes.load import Load
from tests.support.nodes.people import account
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(600)


def level(node: Node) -> int:
    """The cluster's feature level, as this node has applied it."""
    return node.get("/raft").json()["FeatureLevel"]


def talk_beside(new: Node, old: Node) -> None:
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


def test_upgraded_and_taken_back_a_node_at_a_time_nothing_is_lost() -> None:
    release = released.LATEST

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
        editor = Editor(cluster.nodes)
        with editor.running(pause_s=0.1):
            load = asyncio.run(run(cluster))
            editor.goes_on(2)
        wait_for("all have the new level", lambda: [level(node) for node in cluster] == [FEATURE_LEVEL] * 3, 30)
        tell_the_same(cluster.nodes)
        editor.check(cluster[1])
        texts = [message["Message"] for room in load.rooms for message in cluster[1].history(room)]
        acknowledged = [post.text for post in load.history.posts if post.id]
        assert len(texts) == len(set(texts))
        assert set(acknowledged) <= set(texts)


@pytest.mark.sampled(1, group="failing processes")
@pytest.mark.parametrize("size", [1, pytest.param(3, marks=pytest.mark.deep)])
def test_version_whose_workers_cannot_start_leaves_the_way_back_open(size: int, tmp_path: Path) -> None:
    (tmp_path / "sitecustomize.py").write_text("import sys; sys.modules['raftchat.server.server'] = None")
    with Cluster(size, command=released.LATEST.command()) as cluster:
        *others, last = cluster.start()
        last.must_post("ops", "kept")
        for node in others:
            assert node.stop() == 0
            change_version(node, raft_chat())
            node.start()
            node.wait_ready()
        assert last.stop() == 0
        change_version(last, ["env", f"PYTHONPATH={tmp_path}", *raft_chat()])
        last.start()
        wait_for("it gives up", lambda: not last.running(), 90)
        assert "ended 5 times in a row" in last.said()
        change_version(last, released.LATEST.command())
        last.start()
        last.wait_ready()
        assert (level(last), last.texts("ops")) == (released.LATEST.feature_level, ["kept"])


@pytest.mark.deep
def test_no_edit_or_reaction_is_lost_when_the_old_node_gets_a_snapshot_of_a_new_one(
    new_cluster: Callable[..., Cluster], figure: Callable[[str], None]
) -> None:
    cluster = new_cluster(3, "--segment-size", "512KiB", "--delete-grace", "0s")
    for node in cluster:
        change_version(node, released.LATEST.command())
    first, second, last = cluster.start()
    for number in range(5):
        # The rooms that `fill` posts to, so that segments are compacted.
        first.must_post(f"room-{number}", "hello")
        put(first, f"/rooms/room-{number}/retention", {"MaxMessages": 5})
    editor, numbers = Editor(cluster.nodes), itertools.count()

    def snapshots(node: Node) -> list[str]:
        return snapshot.paths(str(node.data_dir / "snapshots"))

    def take_snapshots() -> None:
        """Two more on each node, so that none from before is left."""
        editor.goes_on(10)
        index = first.get("/raft").json()["LastIndex"]

        def taken() -> bool:
            fill(first, 80, numbers)
            return all(sum(snapshot.index_of(path) > index for path in snapshots(node)) >= 2 for node in cluster)

        wait_for("two more snapshots", taken, 120, interval_s=0.3)

    def have_merged() -> bool:
        """The larger the first file is, the more snapshots that takes."""
        take_snapshots()
        return all("Merged files of the table" in node.output.read_text() for node in cluster)

    def upgrade(node: Node) -> None:
        assert node.stop() == 0
        change_version(node, raft_chat())
        with_limits(node, table_memory_max_bytes=0)
        node.start()
        node.wait_ready()
        editor.goes_on(10)

    with editor.running():
        take_snapshots()
        upgrade(first)
        upgrade(second)
        # The old node gets its state from a new one.
        assert last.stop() == 0
        editor.goes_on(10)
        leave_behind([first, second], numbers)
        last.start()
        last.wait_ready()
        editor.goes_on(10)
    editor.check(last)
    assert "Installed the received snapshot" in last.output.read_text().rpartition("--- start ")[2]
    assert [level(node) for node in cluster] == [released.LATEST.feature_level] * 3

    with editor.running():
        upgrade(last)
        wait_for("all have the new level", lambda: [level(node) for node in cluster] == [FEATURE_LEVEL] * 3, 30)
        wait_for("a merge on each node", have_merged, 120)
        editor.goes_on(10)
    for node in cluster:
        editor.check(node)
        assert node.stop() == 0
        assert snapshot.tables_of(snapshots(node)[0])
        node.start()
        node.wait_ready()
        editor.check(node)
    figure(f"{editor.steps} messages edited and reacted to during the upgrade")
