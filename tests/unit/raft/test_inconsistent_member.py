"""A member whose files contradict what it wrote earlier: it reports the problem, and the others continue."""

from __future__ import annotations

import pytest

from raftchat.raft import HardState, Role
from tests.support.raft.cores import CONFIG, Cluster
from tests.support.raft.memory_log import log_of


def other_files(*terms: int) -> Cluster:
    """Node 3 of three comes up with the log of another cluster, and takes it for its own."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a", "b")
    cluster.settle()
    cluster.beat(1)
    cluster.crash(3)
    node = cluster[3]
    node.log, node.disk = log_of(*terms), HardState(terms[-1], 0, len(terms))
    cluster.restart(3)
    cluster._checked[3] = len(terms)  # What it takes for committed never was, here.
    return cluster


def pass_time(cluster: Cluster, timeouts: int) -> None:
    for _ in range(timeouts * 10):
        for node in cluster.nodes.values():
            node.elapse(CONFIG.election_timeout_ms / 10)
        cluster.settle()


@pytest.mark.parametrize("terms", [[1, 1], [5] * 9, [1, 2, 3, 4, 5], [1, 9]], ids=str)
def test_the_others_go_on_whatever_its_log_looks_like(terms: list[int]) -> None:
    """Also if it looks better than theirs, so that they vote for it: then it leads nobody anywhere."""
    cluster = other_files(*terms)
    pass_time(cluster, 30)
    leaders = [node for node in (cluster[1], cluster[2]) if node.raft.role is Role.LEADER]
    assert len(leaders) == 1
    (leader,) = leaders
    cluster.post(leader.id, "after")
    cluster.settle()
    pass_time(cluster, 2)
    for node in (cluster[1], cluster[2]):
        texts = [text for _, text in node.log.entries()]
        assert [text for text in texts if text.startswith("post")] == ["post a", "post b", "post after"]
        assert node.raft.commit_index == node.log.last_index
    if terms[:2] != [1, 1]:
        assert "is committed" in cluster[3].raft.contradictions[leader.id]


def test_it_is_believed_again_once_it_came_back_with_nothing() -> None:
    cluster = other_files(5, 5, 5, 5, 5, 5)
    pass_time(cluster, 30)
    cluster.put_back(3)
    del cluster._checked[3]
    pass_time(cluster, 12)
    assert not cluster[3].raft.recovering
    assert [node.raft.contradictions for node in cluster.nodes.values()] == [{}, {}, {}]


def test_who_had_more_committed_than_its_leader_does_not_take_itself_for_current() -> None:
    """Its log looks like its leader's as far as that goes, and goes on: it would answer reads of what never was."""
    cluster = other_files(*[1] * 30)
    pass_time(cluster, 3)
    node = cluster[3]
    node.raft.read_index(7)
    pass_time(cluster, 2)
    assert [read.index for read in node.reads] == [0]
    (leader,) = (other.id for other in (cluster[1], cluster[2]) if other.raft.role is Role.LEADER)
    assert "committed, and here" in node.raft.contradictions[leader]
    assert node.raft.leader == 0
    node.reads.clear()
    node.raft.read_index(8)
    pass_time(cluster, 1)
    assert [read.index for read in node.reads] == [0]
