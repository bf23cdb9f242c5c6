"""A node with a full disk leads only if no other node does, and reports the full disk to its leader."""

from __future__ import annotations

import pytest

from raftchat.raft import Role
from raftchat.raft.messages import TimeoutNow
from tests.support.raft.cores import CONFIG, Cluster, T


def full(cluster: Cluster, *nodes: int) -> None:
    for node in cluster.nodes.values():
        node.raft.set_disk_full(full=node.id in nodes)


def wait_for_leader(cluster: Cluster, limit_ms: float) -> tuple[int, float]:
    """Who it is, and how long it took."""
    for elapsed_ms in range(0, int(limit_ms), 10):
        for node in cluster.nodes.values():
            if not node.down:
                node.elapse(10)
        cluster.settle()
        for node in cluster.nodes.values():
            if not node.down and node.raft.role is Role.LEADER:
                return node.id, elapsed_ms + 10
    raise AssertionError("nobody leads")


def test_others_go_first() -> None:
    cluster = Cluster.of(3)
    cluster.elect(3)
    full(cluster, 1)
    cluster.beat(3)
    cluster.crash(3)
    leader, after_ms = wait_for_leader(cluster, 3 * T)
    assert leader == 2, "1 would have been the first to time out"
    assert after_ms <= 1.3 * T


def test_if_there_is_nobody_else_it_leads() -> None:
    cluster = Cluster.of(3)
    cluster.elect(3)
    full(cluster, 1, 2)
    cluster.beat(3)
    cluster.crash(3)
    leader, after_ms = wait_for_leader(cluster, 3 * T)
    assert leader == 1
    assert after_ms <= 2 * 1.3 * T


def test_the_only_voter_waits_for_nobody() -> None:
    cluster = Cluster.of(1)
    full(cluster, 1)
    _, after_ms = wait_for_leader(cluster, 3 * T)
    assert after_ms <= 1.3 * T


@pytest.mark.parametrize(("who", "majority_has_space"), [((), True), ((3,), True), ((2, 3), False)])
def test_the_leader_knows_whether_a_majority_can_store_more(who: tuple[int, ...], majority_has_space: bool) -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    full(cluster, *who)
    cluster.beat(1)
    status = cluster[1].raft.status()
    assert [node for node, follower in status.followers.items() if follower.full] == list(who)
    assert cluster[1].raft.majority_has_space == majority_has_space
    full(cluster)
    cluster.beat(1)
    assert cluster[1].raft.majority_has_space


def test_reads_go_on_with_all_disks_full() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    full(cluster, 1, 2, 3)
    cluster.beat(1)
    for node in (1, 2):
        cluster[node].raft.read_index(5)
    cluster.settle()
    assert [cluster[node].reads[-1].index for node in (1, 2)] == [1, 1]


def test_a_leader_that_steps_down_names_one_that_has_room() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.beat(1)
    full(cluster, 3)
    cluster.beat(1)
    sent = []
    for _ in range(T // CONFIG.heartbeat_interval_ms + 1):
        cluster[1].elapse(CONFIG.heartbeat_interval_ms)
        sent += cluster.sent_by(1)
    assert [to for to, message in sent if isinstance(message, TimeoutNow)] == [2]
