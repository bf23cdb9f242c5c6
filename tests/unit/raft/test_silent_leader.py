"""A majority replaces a failed leader within two election timeouts.

The bound (3.4, 9.3): the leader's last message, a follower's timeout, one round of pre-votes and one of votes. Two
nodes that ask at the same time do not split the vote.
"""

from __future__ import annotations

from collections.abc import Iterable
from random import Random

import pytest

from raftchat.raft import Role
from raftchat.raft.messages import RequestVote, TimeoutNow, VoteReply
from tests.support.raft.cores import CONFIG, Cluster, Node, T, members
from tests.support.raft.memory_log import log_of

STEP_MS = 5
"""Time moves in such steps, and a message takes one."""
TCP_DELIVERS_MS = 0.3 * T
"""Where acknowledgements are lost, a connection delivers what was sent before its first retransmission: 200 ms (Linux)
after what was sent last before that, a heartbeat's interval at most after the cut."""


def leaders(cluster: Cluster, among: Iterable[int]) -> list[int]:
    return [node for node in among if cluster[node].raft.role is Role.LEADER]


def ms_until_led(cluster: Cluster, among: Iterable[int], limit_ms: float, mute_after_ms: float) -> float:
    """All clocks go on alike until one of these leads. Node 1 is not heard any more after so long."""
    among = list(among)
    elapsed_ms = 0.0
    while not leaders(cluster, among):
        assert elapsed_ms < limit_ms, f"no leader for {limit_ms} ms"
        elapsed_ms += STEP_MS
        if elapsed_ms >= mute_after_ms:
            cluster.cut |= {(1, other) for other in cluster.nodes}
        for node in cluster.nodes.values():
            node.elapse(STEP_MS)
        under_way, cluster.network = cluster.network, []
        for packet in under_way:
            cluster.deliver(packet)
        cluster.iterate_all()
    return elapsed_ms


@pytest.mark.slow
@pytest.mark.parametrize("size", [3, 5])
def test_a_leader_that_hears_nothing_is_replaced_within_two_timeouts(size: int) -> None:
    """6.2, 3.4: whatever the time-outs are, and one term later. What is left of two is for slow machines and links."""
    slowest_ms = 0.0
    for seed in range(60):
        three = members(range(1, size + 1))
        cluster = Cluster(*(Node(i, three, random=Random(1000 * seed + i)) for i in three.voters))
        cluster.elect(1)
        for other in cluster.nodes.values():
            other.now_ms = max(node.now_ms for node in cluster.nodes.values())
            other.raft.tick(other.now_ms)
        cluster.beat(1)
        others = range(2, size + 1)
        cluster.cut = {(other, 1) for other in others}
        took_ms = ms_until_led(cluster, others, 1.7 * T, TCP_DELIVERS_MS)
        slowest_ms = max(slowest_ms, took_ms)
        assert {cluster[other].raft.term for other in leaders(cluster, others)} == {2}
    assert slowest_ms > 1.4 * T, "there were long time-outs among them"


@pytest.mark.parametrize("seeds", [12, pytest.param(60, marks=pytest.mark.deep)])
@pytest.mark.parametrize("size", [3, 5])
@pytest.mark.parametrize("fault", ["killed", "alone", "unheard"])
def test_a_silent_leader_is_replaced_and_a_post_committed_within_two_timeouts(
    seeds: int, size: int, fault: str
) -> None:
    for seed in range(seeds):
        voters = members(range(1, size + 1))
        cluster = Cluster(*(Node(i, voters, random=Random(1000 * seed + i)) for i in voters.voters))
        cluster.elect(1)
        cluster.beat(1)
        others = range(2, size + 1)
        if fault == "killed":
            cluster.crash(1)
        elif fault == "alone":
            cluster.isolate(1)
        ms_until_led(cluster, others, 1.7 * T, mute_after_ms=0)
        [leader] = leaders(cluster, others)
        cluster.post(leader, "after")
        cluster.settle()
        assert cluster[leader].raft.commit_index == cluster[leader].log.last_index
        assert cluster[leader].raft.term == 2


@pytest.mark.parametrize("seed", [*range(60), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(60, 200))])
def test_two_that_ask_at_almost_the_same_moment_do_not_split_the_vote(seed: int) -> None:
    """3.4: the third of three is not there, so each needs the other. In whatever order their messages travel, one of
    them wins without another time-out."""
    random = Random(seed)
    cluster = Cluster(*(Node(i, members([1, 2, 3]), log_of(1, 1)) for i in (1, 2)))
    for node in cluster.nodes.values():
        node.elapse(T)
    waiting = list(cluster.nodes.values())
    random.shuffle(waiting)
    waiting.pop().time_out()
    while not leaders(cluster, (1, 2)):
        cluster.iterate_all()
        # The next of a link: messages do not overtake each other.
        links = sorted({packet[:2] for packet in cluster.network if packet[1] != 3})
        step = random.randrange(len(links) + len(waiting))
        if step < len(links):
            packet = next(packet for packet in cluster.network if packet[:2] == links[step])
            cluster.network.remove(packet)
            cluster.deliver(packet)
        else:
            waiting.pop().time_out()
    cluster.settle()
    assert len(leaders(cluster, (1, 2))) == 1
    assert [node.raft.term for node in cluster.nodes.values()] == [2, 2]


def test_a_rank_is_not_held_against_who_has_refused_before() -> None:
    """9.6, 9.3: it asked first and was refused, as a leader was still heard; then the other may."""
    node = Node(1, members([1, 2, 3]), log_of(1))
    node.time_out()
    node.raft.step(VoteReply(2, 1, False, pre=True))
    cluster = Cluster(node)
    cluster.sent_by(1)
    assert cluster.step(1, RequestVote(2, 2, 1, 1, pre=True)) == [(2, VoteReply(1, 2, True, pre=True))]


@pytest.mark.parametrize(("last_index", "elapsed_ms", "granted"), [
    (1, 0, False),
    (2, 0, True),
    (1, CONFIG.heartbeat_interval_ms - 1, False),
    (1, CONFIG.heartbeat_interval_ms, True),
])  # fmt: skip
def test_a_rank_holds_among_equals_and_only_while_the_question_is_under_way(
    last_index: int, elapsed_ms: float, granted: bool
) -> None:
    """3.6.1, 9.3: a better log goes before a rank, and who waits for answers that do not come is in nobody's way."""
    cluster = Cluster(Node(1, members([1, 2, 3]), log_of(1)))
    cluster[1].time_out()
    cluster.sent_by(1)
    cluster[1].elapse(elapsed_ms)
    [(_, reply)] = cluster.step(1, RequestVote(2, 2, last_index, 1, pre=True))
    assert isinstance(reply, VoteReply)
    assert reply.granted is granted


def test_one_that_can_never_win_keeps_nobody_from_it() -> None:
    """Row 4: node 1 reaches node 2 alone, so of five only 2 can have a majority, with node 1's vote."""
    for seed in range(20):
        five = members(range(1, 6))
        cluster = Cluster(*(Node(i, five, random=Random(1000 * seed + i)) for i in (1, 2, 3)))
        cluster.cut = {(1, 3), (3, 1)}
        for _ in range(10 * T // STEP_MS):
            if leaders(cluster, (2,)):
                break
            for node in cluster.nodes.values():
                node.elapse(STEP_MS)
            cluster.settle()
        assert leaders(cluster, (1, 2, 3)) == [2]


def test_of_equals_the_heir_is_who_answered_last() -> None:
    """3.10, 6.2: nothing was posted since one of them died, so it is as far as the others."""
    for dead in (2, 3, 4):
        cluster = Cluster.of(5)
        cluster.elect(1)
        cluster.crash(dead)
        cluster.beat(1)
        cluster.cut = {(other, 1) for other in range(2, 6)}
        for _ in range(3):
            cluster[1].elapse(T / 2)
        [heir] = [to for to, message in cluster.sent_by(1) if isinstance(message, TimeoutNow)]
        assert heir != dead
