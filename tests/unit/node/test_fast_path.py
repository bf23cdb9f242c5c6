"""The driver's fast path: a read round between members that agree is completed and answered without an iteration."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.raft.messages import AppendEntries, AppendReply, ReadIndexReply, ReadIndexRequest
from tests.support.raft.driver import CONFIG, Node, lead_with_two_followers, post


@pytest.fixture
def leader(tmp_path: Path) -> Node:
    node = Node(tmp_path, 3)
    lead_with_two_followers(node)
    node.settle()
    node.sent.clear()
    node.told.clear()
    return node


@pytest.fixture
def follower(tmp_path: Path) -> Node:
    node = Node(tmp_path, 3)
    node.follow()
    node.sent.clear()
    return node


def test_a_leaders_read_is_asked_and_answered_between_two_iterations(leader: Node) -> None:
    iterations = leader.driver.iterations
    assert not leader.driver.read(leader, 9, leader.now_ms)
    [(to, asked)] = leader.sent
    assert isinstance(asked, AppendEntries)
    round = asked.round
    assert not leader.driver.receive(to, AppendReply(2, 1, True, 1, round), leader.now_ms)
    assert leader.told == [("read", 9, 1)]
    assert leader.driver.iterations == iterations


def test_a_voters_reads_are_answered_between_two_iterations(leader: Node) -> None:
    assert not leader.driver.receive(3, ReadIndexRequest(3, 1, 77), leader.now_ms)
    assert leader.sent == [(3, ReadIndexReply(1, 1, 77, 1))]


def test_reads_queued_during_a_round_need_an_iteration_when_it_ends(leader: Node) -> None:
    assert not leader.driver.read(leader, 9, leader.now_ms)
    (round,) = {m.round for _, m in leader.sent if isinstance(m, AppendEntries)}
    assert leader.driver.read(leader, 10, leader.now_ms), "one round at a time"
    leader.iterate()
    assert leader.driver.receive(2, AppendReply(2, 1, True, 1, round), leader.now_ms)
    assert leader.told == [("read", 9, 1)]
    leader.iterate()
    (_, last) = (m.round for _, m in leader.sent[-2:] if isinstance(m, AppendEntries))
    leader.driver.receive(3, AppendReply(3, 1, True, 1, last), leader.now_ms)
    assert leader.told == [("read", 9, 1), ("read", 10, 1)]


def test_what_waits_for_its_turn_is_not_lost_by_what_needs_none(leader: Node) -> None:
    leader.driver.propose(leader, 5, post())
    assert not leader.driver.receive(3, ReadIndexRequest(3, 1, 77), leader.now_ms)
    leader.iterate()
    assert any(isinstance(m, AppendEntries) and m.batch is not None for _, m in leader.sent)


def test_a_followers_read_goes_to_the_leader_and_its_answer_to_the_worker(follower: Node) -> None:
    assert not follower.driver.read(follower, 9, follower.now_ms)
    [(to, request)] = follower.sent
    assert to == 2
    assert isinstance(request, ReadIndexRequest)
    # What it is to apply first is not known to be committed here: that is for the iteration in which it will be.
    assert follower.driver.receive(2, ReadIndexReply(2, 1, request.context, 1), follower.now_ms)
    assert follower.told == []
    follower.iterate()
    assert ("read", 9, 1) in follower.told


def test_reads_wait_while_the_leader_cannot_be_reached(follower: Node) -> None:
    follower.reachable = False
    assert follower.driver.read(follower, 9, follower.now_ms)
    follower.iterate()
    assert follower.sent == []
    # One that comes now does not overtake it.
    follower.reachable = True
    assert follower.driver.read(follower, 10, follower.now_ms)
    follower.iterate()
    [(_, request)] = [(to, m) for to, m in follower.sent if isinstance(m, ReadIndexRequest)]
    follower.driver.receive(2, ReadIndexReply(2, 1, request.context, 1))
    follower.iterate()
    assert [told for told in follower.told if told[0] == "read"] == [("read", 9, 1), ("read", 10, 1)]


def test_an_iteration_is_due_once_in_a_heartbeat_interval(leader: Node) -> None:
    assert leader.driver.read(leader, 9, leader.now_ms + CONFIG.heartbeat_interval_ms)
