"""`--cluster` lists on real nodes: a node that knows its cluster goes on; one that lost it rejoins by
the current list.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable, Sequence

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster, Node, tell_the_same
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for


def given(node: Node, urls: Sequence[str]) -> Node:
    """The same node, to be started with that list and nothing else that would help it."""
    command = [word for word in node.command if word != "--join"]
    command[command.index("--cluster") + 1] = ",".join(urls)
    node.command = command
    return node


def ask(node: Node, method: str, path: str, body: str = "") -> None:
    answer = httpx2.request(method, f"{node.url}{path}", content=body, timeout=30, verify=NO_TLS)
    assert answer.status_code == 204, answer.text


def voters(node: Node) -> list[int]:
    members = node.get("/raft").json()["Members"]
    return [member["ID"] for member in members if member["Role"] == "voter" and not member.get("Recovering")]


@pytest.mark.sampled(3, group="lost directories")
def test_the_current_list_does_for_all_whatever_became_of_them(new_cluster: Callable[..., Cluster]) -> None:
    """Three, a fourth that was started before it was added, one that is removed; two lose their disks."""
    cluster = new_cluster(3).start()
    cluster[1].must_post("general", "before")
    fourth = given(cluster.new_node(), cluster.peers)
    fourth.start()
    how = f"raft-chat member add 4 {cluster.peers[3]} --url {cluster[1].url}"
    wait_for("it says how it is added", lambda: how in fourth.output.read_text(), 60)
    ask(cluster[2], "POST", "/raft/4", cluster.peers[3])
    fourth.wait_ready()
    ask(cluster[1], "DELETE", "/raft/2")
    wait_for("three voters", lambda: voters(cluster[1]) == [1, 3, 4], 60)

    current = [cluster.peers[0], "", *cluster.peers[2:]]
    for node in (cluster[1], cluster[3], fourth):
        assert node.stop() == 0
        if node is not cluster[1]:
            shutil.rmtree(node.data_dir)
        given(node, current).start()
        node.wait_ready()
        wait_for("it counts", lambda node=node: node.get("/raft").json()["Recovery"] is None, 60)
    fourth.must_post("general", "after")
    tell_the_same([cluster[1], cluster[3], fourth])
    assert cluster[1].texts("general") == ["before", "after"]


def test_one_wrong_list_of_three_is_named_and_corrected(new_cluster: Callable[..., Cluster]) -> None:
    """Nothing came of the first start, so nothing has to be removed."""
    cluster = new_cluster(3)
    right, wrong = cluster.peers, [*cluster.peers[:2], "http://127.0.0.1:1"]
    given(cluster[1], wrong)
    for node in cluster:
        node.start()
    wait_for(
        "both are named", lambda: f"--cluster {','.join(wrong)}, and this one" in cluster[2].output.read_text(), 60
    )
    assert cluster[1].stop() == 0
    given(cluster[1], right).start()
    for node in cluster:
        node.wait_ready()
    cluster[1].must_post("general", "begun")


@pytest.mark.sampled(3, group="lost directories")
@pytest.mark.parametrize("restarted", [0, 1, 2], ids=["no snapshot", "follower from snapshot", "both from snapshots"])
def test_wiped_founder_recovers_with_join(new_cluster: Callable[..., Cluster], restarted: int) -> None:
    """The members have never changed, so no entry names them. A node that starts from a snapshot dates them to that."""
    cluster = new_cluster(3, "--segment-size", "512KiB").start()
    leader, (other, wiped) = cluster.leader(), cluster.followers()
    leader.must_post("general", "before")
    for _ in range(20 if restarted else 0):
        leader.must_post("filler", "x" * 30_000)
    for node in (other, leader)[:restarted]:
        wait_for("a snapshot", lambda node=node: list(node.data_dir.glob("snapshots/*.snap*")), 60)
        node.stop()
        node.start()
        node.wait_ready()
    wiped.stop()
    shutil.rmtree(wiped.data_dir)
    wiped.command = [*wiped.command, "--join"]
    wiped.start()
    wiped.wait_ready()
    wait_for("three voters", lambda: voters(other) == [1, 2, 3], 60)
    wiped.stop()
    wiped.start()
    wiped.wait_ready()
    assert [member["ID"] for member in wiped.get("/raft").json()["Members"]] == [1, 2, 3]
    leader.stop()
    wiped.must_post("general", "after")
    assert wiped.texts("general") == ["before", "after"]
