"""Members that catch up through memberships of the past, in which nodes had other URLs or were alone."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from tests.support.nodes.cluster import Cluster, command
from tests.support.waiting import wait_for


@pytest.fixture
def imported(new_cluster: Callable[..., Cluster]) -> Cluster:
    """One node whose only snapshot has it at another URL."""
    cluster = new_cluster(1)
    line = {"RoomName": "general", "PostedAt": "2024-01-01T10:00:00Z", "User": "ann", "Message": "old"}
    heads = {"Export": 1, "Opened": True}, {"Room": "general", "Kind": "public"}
    (export := cluster.directory / "export.jsonl").write_text("\n".join(map(json.dumps, [*heads, line])))
    command("import", "jsonl", export, "--data-dir", cluster[1].data_dir, "--cluster", cluster.new_peer_url())
    return cluster.start()


@pytest.mark.sampled(3, group="lost directories")
def test_imported_node_grows_and_its_disk_is_replaced(imported: Cluster) -> None:
    """The snapshot that node 1 then installs has it as the only voter. It must not go on alone."""
    imported.add(imported.new_node(), imported.new_node())
    imported[3].must_post("general", "as three")
    imported.replace_disk(imported[1])
    imported[1].must_post("general", "recovered")
    assert [node.texts("general") for node in imported] == [["old", "as three", "recovered"]] * 3


@pytest.mark.sampled(3, group="lost directories")
def test_lagging_learner_follows_a_moved_leader_and_its_other_auth_is_named(imported: Cluster) -> None:
    leader, learner = imported[1], imported.new_node("--auth", "open")
    command("member", "add", 2, imported.peers[1], "--learner", "--url", leader.url)
    learner.start()
    learner.wait_ready()
    assert learner.stop() == 0
    leader.must_post("general", "missed")
    assert leader.stop() == 0
    learner.start()
    leader.set_option("--cluster", imported.new_peer_url())
    leader.start()
    learner.wait_ready()
    assert learner.texts("general") == ["old", "missed"]
    wait_for("a note", lambda: "node 2 has --auth open" in command("status", "--url", leader.url), 60)


@pytest.mark.deep
def test_lagging_member_follows_a_leader_whose_predecessor_still_runs(new_cluster: Callable[..., Cluster]) -> None:
    """Node 3 has missed that id 2 was given to another node, and so has the former node 2."""
    cluster = new_cluster(1).start()
    first, former, lagging = cluster[1], cluster.new_node(), cluster.new_node()
    for node in former, lagging:
        command("member", "add", node.id, cluster.peers[node.id - 1], "--learner", "--url", first.url)
    for node in former, lagging:
        node.start()
        node.wait_ready()
        assert node.stop() == 0
    command("member", "remove", 2, "--url", first.url)
    successor = cluster.new_node("--data-dir", "successor")
    cluster.peers[1] = cluster.peers.pop()
    successor.set_option("--id", "2")
    successor.set_option("--cluster", ",".join(cluster.peers))
    command("member", "add", 2, cluster.peers[1], "--url", first.url)
    successor.start()
    wait_for("it votes", lambda: first.get("/raft").json()["Members"][1]["Role"] == "voter", 60)
    command("member", "remove", 1, "--url", first.url)
    successor.wait_ready()
    successor.must_post("general", "missed")
    first.kill()
    assert successor.stop() == 0
    former.start()
    lagging.start()
    wait_for("they meet", lambda: "Connected to a peer" in lagging.output.read_text().rpartition("--- start")[2], 60)
    successor.start()
    lagging.wait_ready()
    assert lagging.texts("general") == ["missed"]
