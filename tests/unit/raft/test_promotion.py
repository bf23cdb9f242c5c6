"""Automatic promotion of learners: rounds of replication (4.2.1), and who promotes whom when."""

from __future__ import annotations

from itertools import pairwise

import pytest

from raftchat.raft import Membership, Role
from raftchat.raft.messages import AppendReply
from tests.support.raft.cores import CONFIG, Cluster, Node, T, change, led, members

BEAT = CONFIG.heartbeat_interval_ms


def caught_up(cluster: Cluster, node: int, leader: int = 1) -> bool:
    return cluster[leader].raft.status().followers[node].caught_up


def test_the_mark_survives_encoding_and_is_written_only_where_there_is_one() -> None:
    marked = members([1], [3], [2, 10])
    assert marked.encode().endswith(b'"Promoting":[2,10],"Voters":{"1":"http://node1"}}')
    assert Membership.decode(marked.encode()) == marked
    assert b"Promoting" not in members([1], [2]).encode()


def test_steps_with_the_mark() -> None:
    one = members([1])
    marked = one.add(2, "http://node2", promoting=True)
    assert marked == members([1], [], [2])
    assert marked.promote(2) == members([1, 2])
    assert marked.remove(2) == one
    assert marked.demote(2) == members([1], [2]), "it is not to become a voter any more"
    assert marked.add(3, "http://node3", learner=True) == members([1], [3], [2])
    assert one.is_single_step(marked)
    with pytest.raises(ValueError, match="not a learner"):
        Membership({1: "a"}, {}, frozenset({1}))


def test_a_new_voter_is_promoted_once_it_has_caught_up() -> None:
    cluster = led(voters=1, more=1)
    cluster.post(1, "a", "b", "c")
    cluster.settle()
    change(cluster, members([1], [], [2]))
    cluster.settle()
    assert cluster[1].raft.membership == members([1], [], [2])
    for _ in range(3):
        cluster.beat(1)
    assert cluster[1].raft.membership == cluster[2].raft.membership == members([1, 2])
    assert cluster[1].raft.committed_membership[1] == members([1, 2])
    assert cluster[2].raft.role is Role.FOLLOWER


def test_a_learner_without_the_mark_stays_one() -> None:
    cluster = led(voters=1, learners=1)
    for _ in range(30):
        cluster.beat(1)
    assert cluster[1].raft.membership == members([1], [2])
    assert caught_up(cluster, 2)


def test_one_that_is_not_there_stays_a_learner() -> None:
    """4.2.1: a server that is unavailable must not become part of a majority."""
    cluster = led(voters=1)
    change(cluster, members([1], [], [2]))
    for _ in range(100):
        cluster.beat(1)
    status = cluster[1].raft.status().followers[2]
    assert cluster[1].raft.membership == members([1], [], [2])
    assert (status.promoting, status.caught_up, status.rounds) == (True, False, 0)
    assert status.round_ms > 90 * BEAT
    assert cluster[1].raft.role is Role.LEADER, "and it holds nobody up"


def test_rounds_that_take_too_long_do_not_count() -> None:
    """4.2.1: the last round must be shorter than an election timeout, however many there were."""
    cluster = led(voters=1, learners=1)
    leader, learner = cluster[1], cluster[2]
    cluster.beat(1)
    cluster.cut = {(2, 1)}  # What it holds is told by hand, an election timeout late.
    for number in range(4):
        target = leader.log.last_index
        for _ in range(int(T / BEAT) + 1):
            cluster.post(1, "more")
            for node in (leader, learner):
                node.elapse(BEAT)
            cluster.settle()
        leader.raft.step(AppendReply(2, leader.raft.term, True, target, 0))
        cluster.settle()
        assert not caught_up(cluster, 2)
        if number == 0:
            change(cluster, members([1], [], [2]))
        assert leader.raft.membership.promoting == {2}
    cluster.heal()
    for _ in range(3):
        cluster.beat(1)
    assert leader.raft.membership == members([1, 2])


def test_silence_ends_being_caught_up() -> None:
    cluster = led(voters=1, learners=1)
    for _ in range(3):
        cluster.beat(1)
    assert caught_up(cluster, 2)
    cluster.crash(2)
    for _ in range(int(T / BEAT) + 1):
        cluster.beat(1)
    assert not caught_up(cluster, 2)


def test_one_at_a_time() -> None:
    """4.1: two that are fit are promoted by two changes, the second after the first is committed."""
    cluster = led(voters=1, more=2)
    change(cluster, members([1], [], [2]))
    cluster.settle()
    change(cluster, members([1], [], [2, 3]))
    cluster.settle()
    seen = [cluster[1].raft.membership]
    for _ in range(10):
        cluster.beat(1)
        if cluster[1].raft.membership != seen[-1]:
            seen.append(cluster[1].raft.membership)
    assert seen[-1] == members([1, 2, 3])
    assert all(before.is_single_step(after) for before, after in pairwise(seen))


def test_a_new_leader_promotes_what_the_old_one_began() -> None:
    cluster = led(voters=3, more=1)
    cluster.cut = {(1, 4), (4, 1)}
    change(cluster, members([1, 2, 3], [], [4]))
    cluster.settle()
    cluster.crash(1)
    cluster.elect(2)
    for _ in range(4):
        cluster.beat(2)
    assert cluster[2].raft.membership == cluster[4].raft.membership == members([1, 2, 3, 4])


def test_no_room_for_the_promotion_is_no_harm() -> None:
    """A full disk: nothing changed, and it is tried again with a later heartbeat."""
    cluster = led(voters=1, more=1)
    change(cluster, members([1], [], [2]))
    cluster.settle()
    node: Node = cluster[1]
    append = node.log.append

    def full(*_: object) -> tuple[int, int]:
        raise OSError(28, "No space left on device")

    node.log.append = full  # type: ignore[method-assign]
    with pytest.raises(OSError, match="No space"):
        cluster.beat(1)
    node.log.append = append  # type: ignore[method-assign]
    cluster.settle()
    for _ in range(3):
        cluster.beat(1)
    assert node.raft.membership == members([1, 2])
