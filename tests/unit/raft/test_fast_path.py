"""The core's fast path (`raft/fast_path.py`): the only two cases that need no iteration.

They are a read round between nodes that agree, and a follower's report that its whole log is durable.
"""

from __future__ import annotations

import pytest

from raftchat.raft import Read
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    FastPathOutput,
    PeerMessage,
    Persisted,
    ReadIndexReply,
    ReadIndexRequest,
    VoteReply,
)
from tests.support.raft.cores import CONFIG, Cluster, T, members


def led(size: int = 3) -> Cluster:
    """Just elected, everybody at the same place, and a heartbeat ago everybody had an iteration."""
    cluster = Cluster.of(size)
    cluster.settle()
    cluster.elect(1)
    cluster.beat(1)
    return cluster


def try_fast_path(
    cluster: Cluster, node: int, message: PeerMessage | Persisted | None, context: int = 0
) -> FastPathOutput | None:
    return cluster[node].raft.try_fast_path(cluster[node].now_ms, message, context)


def test_a_read_of_the_leader_takes_nobody_an_iteration() -> None:
    cluster = led()
    asked = try_fast_path(cluster, 1, None, 7)
    assert asked is not None
    [(to, heartbeat)] = asked.messages
    assert to == 2, "one is enough"
    assert isinstance(heartbeat, AppendEntries)
    answered = try_fast_path(cluster, 2, heartbeat)
    assert answered is not None
    [(to, reply)] = answered.messages
    assert (to, answered.reads) == (1, [])
    assert try_fast_path(cluster, 1, reply) == FastPathOutput([], [Read(7, 1)])
    # Who answers too says nothing new, and that needs no iteration either.
    late = try_fast_path(cluster, 3, heartbeat)
    assert late is not None
    assert try_fast_path(cluster, 1, late.messages[0][1]) == FastPathOutput([], [])
    assert not any(node.raft.has_ready for node in cluster.nodes.values())


def test_who_answered_last_is_asked_again_until_it_goes_silent() -> None:
    """A heartbeat goes to all, and confirms the round that the silent one does not; then others are ahead of it."""
    cluster = led(5)

    def ask(context: int) -> list[int]:
        asked = try_fast_path(cluster, 1, None, context)
        assert asked is not None
        for to, heartbeat in asked.messages:
            if to in silent:
                continue
            answered = try_fast_path(cluster, to, heartbeat)
            assert answered is not None
            try_fast_path(cluster, 1, answered.messages[0][1])
        return [to for to, _ in asked.messages]

    silent: set[int] = set()
    first = ask(1)
    assert len(first) == 2
    assert ask(2) == first
    silent = {first[0]}
    assert ask(3) == first
    cluster.cut = {(1, first[0])}
    cluster.beat(1)
    assert cluster[1].reads == [Read(3, 1)]
    second = ask(4)
    assert len(second) == 2
    assert first[0] not in second


def test_a_read_of_a_follower_takes_nobody_an_iteration() -> None:
    cluster = led()
    asked = try_fast_path(cluster, 2, None, 7)
    assert asked is not None
    [(to, request)] = asked.messages
    answered = try_fast_path(cluster, to, request)
    assert answered is not None
    [(to, reply)] = answered.messages
    assert try_fast_path(cluster, to, reply) == FastPathOutput([], [Read(7, 1)])


def test_reads_that_came_meanwhile_begin_the_next_round_in_an_iteration() -> None:
    cluster = led()
    asked = try_fast_path(cluster, 1, None, 7)
    assert asked is not None
    assert try_fast_path(cluster, 1, None, 8) is None, "one round at a time"
    cluster[1].raft.read_index(8)
    cluster.sent_by(1)
    answered = try_fast_path(cluster, 2, asked.messages[0][1])
    assert answered is not None
    assert try_fast_path(cluster, 1, answered.messages[0][1]) == FastPathOutput([], [Read(7, 1)])
    assert cluster[1].raft.has_ready
    assert any(isinstance(m, AppendEntries) for _, m in cluster.sent_by(1))


def test_a_follower_that_is_heard_so_is_not_out_for_an_election() -> None:
    """Figure 3.4: a heartbeat is one, whichever way it is taken."""
    cluster = led()
    follower = cluster[2]
    before_ms = follower.election_deadline_ms
    follower.now_ms += CONFIG.heartbeat_interval_ms - 1
    asked = try_fast_path(cluster, 1, None, 7)
    assert asked is not None
    assert try_fast_path(cluster, 2, asked.messages[0][1]) is not None
    assert follower.election_deadline_ms == before_ms + CONFIG.heartbeat_interval_ms - 1


def test_an_iteration_is_taken_once_in_a_heartbeat_interval() -> None:
    """What only an iteration looks at is not put off by reads that never end."""
    cluster = led()
    for node in (1, 2):
        cluster[node].now_ms += CONFIG.heartbeat_interval_ms
        assert try_fast_path(cluster, node, None, 7) is None
        assert not cluster[node].raft.has_ready


def test_inputs_that_wait_for_their_turn_come_first() -> None:
    cluster = led()
    cluster.post(1, "a")
    assert try_fast_path(cluster, 1, None, 7) is None


@pytest.mark.parametrize(
    "message",
    [
        AppendEntries(1, 1, 1, 1, 2, 9),  # more is committed
        AppendEntries(1, 1, 2, 1, 1, 9),  # of a log that goes on
        AppendEntries(1, 2, 1, 1, 1, 9),  # of another term
        AppendEntries(1, 1, 1, 1, 1, 0),  # no round to answer
        ReadIndexReply(1, 1, 5, 0),
        ReadIndexReply(1, 1, 5, 2),  # which is not known to be committed
        VoteReply(3, 1, True),
    ],
)
def test_a_followers_fast_path_declines_unusual_messages(message: PeerMessage) -> None:
    cluster = led()
    assert try_fast_path(cluster, 2, message) is None
    assert not cluster[2].raft.has_ready


@pytest.mark.parametrize(
    "message",
    [
        AppendReply(2, 1, True, 1, 1, incarnation=3),  # another life
        AppendReply(2, 1, True, 1, 1, incarnation=3, recovering=True),
        AppendReply(2, 1, False, 0, 1, 1, 0, 0),
        AppendReply(2, 2, True, 1, 1),
        AppendReply(9, 1, True, 1, 1),
        ReadIndexRequest(2, 1, 5, recovering=True),
        ReadIndexRequest(9, 1, 5),
        ReadIndexRequest(2, 2, 5),
        AppendEntries(3, 1, 1, 1, 1, 9),
    ],
)
def test_a_leaders_fast_path_declines_unusual_messages(message: PeerMessage) -> None:
    cluster = led()
    assert try_fast_path(cluster, 1, message) is None
    assert not cluster[1].raft.has_ready


def test_fast_path_declines_a_read_if_too_few_nodes_follow_the_leader() -> None:
    """Heartbeats would not be enough: those who do not follow are to be found first."""
    cluster = led()
    for node in (2, 3):
        cluster.step(1, AppendReply(node, 1, True, 1, 1, incarnation=3, recovering=True))
    cluster.sent_by(1)
    assert try_fast_path(cluster, 1, None, 7) is None


def test_a_leader_that_stood_still_takes_an_iteration() -> None:
    cluster = led()
    cluster[1].now_ms += 2 * T
    assert try_fast_path(cluster, 1, None, 7) is None


def test_fast_path_declines_a_read_without_a_known_leader() -> None:
    cluster = Cluster.of(3)
    cluster.settle()
    assert try_fast_path(cluster, 1, None, 7) is None


def test_a_lone_voter_answers() -> None:
    cluster = Cluster.of(1)
    cluster.settle()
    cluster.elect(1)
    cluster[1].raft.tick(cluster[1].now_ms)
    assert try_fast_path(cluster, 1, None, 7) == FastPathOutput([], [Read(7, 1)])


def test_a_leader_without_a_vote_is_not_half_of_a_majority() -> None:
    """4.2.2: it leads until its removal is committed; of the two voters that are left, one is not enough."""
    cluster = led()
    cluster[1].raft.propose_membership(members([2, 3]), 0)
    cluster.sent_by(1)
    assert try_fast_path(cluster, 1, ReadIndexRequest(2, 1, 5)) is None


def written(cluster: Cluster, node: int) -> Persisted:
    """One entry more, which this node's disk has just written."""
    cluster.held = {node}
    cluster.post(1, "a")
    cluster.settle()
    persist, cluster[node].persist = cluster[node].persist, None
    assert persist is not None
    return cluster[node].write(persist)


def test_a_follower_tells_without_an_iteration_that_all_it_has_is_durable() -> None:
    cluster = led()
    told = try_fast_path(cluster, 2, written(cluster, 2))
    assert told is not None
    [(to, reply)] = told.messages
    assert isinstance(reply, AppendReply)
    assert (to, reply.match_index) == (1, cluster[2].log.last_index)
    assert not cluster[2].raft.has_ready


def test_fast_path_declines_a_finished_write_if_more_is_to_be_written_or_committed() -> None:
    cluster = led()
    older = written(cluster, 2)
    written(cluster, 2)
    assert try_fast_path(cluster, 2, older) is None, "there is more"
    newer = Persisted(older.hard_state, cluster[2].log.last_index, older.generation + 1)
    assert try_fast_path(cluster, 2, newer) is None, "of a log that was cut"
    cluster = led()
    assert try_fast_path(cluster, 1, written(cluster, 1)) is None, "a leader may have something to commit"
