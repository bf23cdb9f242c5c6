"""`raft-chat recover` by mistake, on real nodes: which history goes on, and what its administrators are told."""

from __future__ import annotations

import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.nodes.administrator import Admin
from tests.support.nodes.cluster import Cluster, Node, new_key
from tests.support.nodes.disaster import named_messages, peer_ports_blocked, recover, require_left_behind
from tests.support.nodes.notices import INBOX
from tests.support.nodes.people import register
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for

pytestmark = pytest.mark.usefixtures("inside")
deep = pytest.mark.deep
OTHERS_LOST = ("--lost", "1", "--lost", "2")


@pytest.fixture
def cluster(new_cluster: Callable[..., Cluster], tmp_path: Path) -> Cluster:
    return new_cluster(3, "--cluster-key-file", new_key(tmp_path))


def start(*nodes: Node) -> None:
    for node in nodes:
        node.start()
    for node in nodes:
        node.wait_ready()


def codes(admin: Admin, node: Node) -> list[str]:
    admin.node = node
    return [each["Code"] for each in admin.health()["Problems"]]


def notice(admin: Admin, node: Node, words: str) -> str:
    def found() -> list[str]:
        return [each["Post"]["Message"] for each in admin.ask("GET", INBOX) if words in each["Post"]["Message"]]

    admin.node = node
    return wait_for(f"a notice with {words!r} on node {node.id}", found, 60)[0]


def stop_third(cluster: Cluster) -> None:
    """Stop node 3 once it has everything, and knows where the others serve."""
    cluster[3].must_post("ops", "shared")
    noted = cluster[3].data_dir / "member-addresses"
    wait_for("the others' addresses", lambda: noted.exists() and noted.read_text().count("http") == 4, 30)
    assert cluster[3].stop() == 0
    cluster[1].must_post("ops", "majority 0")


@pytest.mark.sampled(1, group="two histories")
def test_majority_that_never_stopped_goes_on_and_learns_what_only_the_survivor_holds(cluster: Cluster) -> None:
    admin, (first, second, third) = Admin(cluster), cluster
    register(first, "bob")
    stop_third(cluster)
    with peer_ports_blocked(cluster):
        assert f"The majority is not lost. Node 2 serves at {second.url}" in recover(third, code=1)
        recover(third, *OTHERS_LOST)
        start(third)
        for number in (1, 2):
            third.must_post("ops", f"survivor {number}")
            second.must_post("ops", f"majority {number}")
        admin.node = third
        assert admin.run("user", "disable", "bob").returncode == 0
    wait_for("the survivor ends", lambda: not third.running(), 60)
    held = "2 posts and 1 disabled account (bob)"
    assert (third.process.returncode, f"Only here: {held}" in third.said()) == (4, True), third.said()
    told = notice(admin, first, "has ended")
    assert named_messages(told, cluster.directory) == ["survivor 1", "survivor 2"]
    assert held in admin.problem("history_ended")["Detail"]
    first.must_post("ops", "majority 3")
    assert second.texts("ops")[:4] == ["shared", *(f"majority {number}" for number in range(3))]

    third.start()
    assert (third.process.wait(30), f"Only here: {held}" in third.said()) == (4, True)
    subprocess.run(re.findall("`(mv .*?)`", third.said())[0], shell=True, check=True)
    start(third)
    assert named_messages(told, cluster.directory) == ["survivor 1", "survivor 2"]
    assert admin.run("dismiss", "history_ended").returncode == 0
    wait_for("health", lambda: not codes(admin, first), 60)
    assert third.texts("ops")[-1] == "majority 3"


@pytest.mark.sampled(1, group="two histories")
def test_two_survivors_both_raise_the_alarm_until_one_is_stopped(cluster: Cluster) -> None:
    with Receiver() as monitor:
        for node in cluster:
            node.command = [*node.command, "--ping-url", f"{monitor.url}/{node.id}"]
        admin, (first, second, _) = Admin(cluster, ping_interval_ms=300), cluster
        for node in cluster:
            node.kill()
        for node in (first, second):
            recover(node)
        start(first, second)
        second.must_post("ops", "second")
        for node in (first, second):
            assert "Critical" in notice(admin, node, "another history of this chat runs")
            wait_for("the end of its pings", lambda node=node: "No pings are sent" in node.said(), 30)
        pings = len(monitor.got)
        wait_for("the counts", lambda: "Only here: 1 post" in admin.problem("two_histories")["Detail"], 30)
        time.sleep(1)
        assert len(monitor.got) == pings

        second.must_post("ops", "last")
        assert second.stop() == 0
        assert named_messages(notice(admin, first, "Only there: 2 posts"), cluster.directory) == ["second", "last"]
        assert named_messages(second.said(), cluster.directory) == ["second", "last"]
        wait_for("the pings go on", lambda: len(monitor.got) > pings, 30)
        assert first.stop() == 0
        start(first)
        assert codes(admin, first) == ["history_ended"]


@deep
def test_survivor_with_more_posts_goes_on_beside_the_majority(cluster: Cluster) -> None:
    admin, (first, second, third) = Admin(cluster), cluster
    stop_third(cluster)
    with peer_ports_blocked(cluster):
        recover(third, *OTHERS_LOST)
        start(third)
        for number in range(3):
            third.must_post("ops", f"survivor {number}")
    for node in cluster:
        wait_for("the alarm", lambda node=node: "two_histories" in codes(admin, node), 30)
    assert first.stop() == 0
    start(first)  # A restart decides nothing anew.
    first.must_post("ops", "majority 1")
    assert (first.stop(), second.stop()) == (0, 0)
    assert named_messages(notice(admin, third, "Only there: 2 posts"), cluster.directory) == [
        "majority 0",
        "majority 1",
    ]


@deep
@pytest.mark.parametrize("is_used", [False, True], ids=["unused", "used"])
def test_lost_servers_that_return_together_never_end_the_survivor(cluster: Cluster, is_used: bool) -> None:
    admin, (*former, survivor) = Admin(cluster), cluster
    stop_third(cluster)
    for node in former:
        node.kill()
    recover(survivor)
    start(*former)
    if is_used:
        former[0].must_post("ops", "majority 1")
    start(survivor)
    if is_used:
        for node in cluster:
            wait_for("the alarm", lambda node=node: "two_histories" in codes(admin, node), 30)
    else:
        for node in former:
            require_left_behind(node)
            assert "Only here: 1 post" in node.said()
        assert named_messages(notice(admin, survivor, "Only there: 1 post"), cluster.directory) == ["majority 0"]
    survivor.must_post("ops", "survivor")
