"""A member whose disk was rolled back in place: it does not know, and looks no different from outside."""

from __future__ import annotations

import pytest

from raftchat.raft import HardState, Role
from raftchat.raft.messages import AppendReply, RequestVote, RolledBack, VoteReply
from tests.support.raft.cores import Cluster
from tests.support.raft.memory_log import MemoryLog


def roll_back(cluster: Cluster, node: int, disk: tuple[MemoryLog, HardState]) -> None:
    """It starts on that copy of its disk, in the same life as before."""
    cluster.crash(node)
    it = cluster[node]
    it.log, it.disk = disk[0].after_crash(), disk[1]
    cluster.restart(node)


def beats(cluster: Cluster, leader: int, times: int) -> None:
    for _ in range(times):
        cluster.beat(leader)


@pytest.fixture
def cluster() -> Cluster:
    """1 leads, and the disk of 3 is as it was before "b" and "c"."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a")
    cluster.settle()
    cluster.beat(1)
    before = cluster[3].saved()
    cluster.post(1, "b", "c")
    cluster.settle()
    roll_back(cluster, 3, before)
    return cluster


def test_its_leader_finds_out_and_it_recovers_in_another_life(cluster: Cluster) -> None:
    life = cluster[3].incarnation
    cluster.beat(1)
    assert cluster[3].incarnation != life
    beats(cluster, 1, 3)
    assert not cluster[3].raft.recovering
    assert cluster[3].log.entries() == cluster[1].log.entries()
    cluster.crash(2)
    cluster.post(1, "d")
    cluster.settle()
    assert cluster[1].raft.commit_index == cluster[1].log.last_index, "with the one that recovered"


def test_it_is_found_out_as_well_by_entries_that_do_not_fit(cluster: Cluster) -> None:
    cluster.post(1, "d")
    cluster.settle()
    beats(cluster, 1, 4)
    assert not cluster[3].raft.recovering
    assert cluster[3].log.entries() == cluster[1].log.entries()


def test_what_it_had_acknowledged_counts_no_more(cluster: Cluster) -> None:
    """Of "b" and "c" there are two copies left, and the next entry must be on both."""
    cluster[1].elapse(100)
    for packet in [(1, to, m) for to, m in cluster.sent_by(1) if to == 3]:
        cluster.deliver(packet)
    ((_, refusal),) = cluster.sent_by(3)
    assert isinstance(refusal, AppendReply)
    assert not refusal.success
    told = [m for to, m in cluster.step(1, refusal) if to == 3]
    assert [m.index for m in told if isinstance(m, RolledBack)] == [cluster[1].log.last_index]
    assert cluster[1].raft.status().followers[3].recovering
    assert cluster[1].raft.status().followers[3].lost_index == cluster[1].log.last_index


def test_from_then_on_it_gives_no_vote(cluster: Cluster) -> None:
    three = cluster[3]
    three.can_write_life = False
    cluster.beat(1)
    assert three.raft.recovering
    assert three.incarnation == 0, "that cannot be written down yet"
    ((_, reply),) = cluster.step(3, RequestVote(2, three.raft.term + 1, 99, three.raft.term, transfer=True))
    assert isinstance(reply, VoteReply)
    assert not reply.granted
    three.can_write_life = True
    cluster[1].elapse(100)
    cluster.settle()
    cluster.elect(1)
    beats(cluster, 1, 4)
    assert not three.raft.recovering


def test_who_has_what_it_acknowledged_is_not_talked_into_it() -> None:
    """The leader may be wrong: a refusal from before may arrive after what came later."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a")
    cluster.settle()
    cluster.beat(1)
    match_index = cluster[1].raft.status().followers[3].match_index
    late = AppendReply(3, 1, False, match_index - 1, 99, match_index, match_index - 1, 1)
    cluster.step(1, late)
    assert cluster[1].raft.status().followers[3].recovering
    cluster.step(3, RolledBack(1, 1, 0, match_index))
    assert not cluster[3].raft.recovering
    assert cluster[3].incarnation == 0
    cluster.beat(1)
    assert not cluster[1].raft.status().followers[3].recovering, "it answered that it has all of it"


@pytest.mark.parametrize("message", [RolledBack(2, 1, 0, 99), RolledBack(1, 1, 7, 99)])
def test_only_its_leader_may_say_so_and_of_this_life(message: RolledBack) -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.step(3, message)
    assert not cluster[3].raft.recovering


def test_an_old_refusal_is_no_proof() -> None:
    """It answers a round that was over when the acknowledgement came."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a")
    cluster.settle()
    cluster.beat(1)
    cluster.step(1, AppendReply(3, 1, False, 0, 1, 1, 0, 0))
    assert not cluster[1].raft.status().followers[3].recovering


def test_a_member_that_recovers_may_be_put_back_once_more(cluster: Cluster) -> None:
    cluster.crash(2)
    cluster.beat(1)
    cluster.beat(1)
    three = cluster[3]
    assert three.raft.recovering
    assert three.log.last_index == cluster[1].log.last_index
    roll_back(cluster, 3, (MemoryLog(), HardState()))
    beats(cluster, 1, 2)
    assert three.log.last_index == cluster[1].log.last_index
    assert three.raft.recovering
    cluster.restart(2)
    beats(cluster, 1, 4)
    assert not three.raft.recovering
    assert cluster[1].raft.role is Role.LEADER
