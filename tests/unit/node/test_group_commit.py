"""Group commit: a leader delays a batch only for the senders that it has just answered."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.ipc.frames import Refusal
from raftchat.peers.codec import Forward, ForwardAccepted, ForwardRefused
from raftchat.raft.messages import AppendEntries, AppendReply
from tests.support.raft.driver import CONFIG, Node, lead_with_two_followers, post

LARGE = post() * CONFIG.post_return_min_posts


@pytest.fixture
def leader(tmp_path: Path) -> Node:
    node = Node(tmp_path, 3)
    lead_with_two_followers(node)
    return node


def commit(node: Node) -> None:
    node.settle()
    node.driver.receive(2, AppendReply(2, 1, True, node.log.last_index, 0))
    node.iterate()
    assert node.raft.commit_index == node.log.last_index
    node.sent.clear()


def all_post(node: Node, records: bytes) -> None:
    """The own worker and both followers."""
    node.driver.propose(node, 1, records)
    node.driver.receive(2, Forward(1, records))
    node.driver.receive(3, Forward(1, records))
    commit(node)


def sent(node: Node, kind: type) -> list:
    return [message for _, message in node.sent if isinstance(message, kind)]


def test_senders_that_were_answered_together_share_the_next_round(leader: Node) -> None:
    all_post(leader, LARGE)
    before, syncs = leader.log.last_index, leader.driver.syncs
    leader.driver.propose(leader, 2, LARGE)
    leader.iterate()
    leader.driver.receive(2, Forward(2, LARGE))
    leader.iterate()
    assert leader.log.last_index == before
    leader.driver.receive(3, Forward(2, LARGE))
    leader.iterate()
    batches = [message.batch for message in sent(leader, AppendEntries) if message.batch]
    whole = before + 1, before + 3 * CONFIG.post_return_min_posts
    assert [(batch.first_index, batch.last_index) for batch in batches] == [whole, whole]
    assert len(sent(leader, ForwardAccepted)) == 2
    assert leader.driver.syncs == syncs + 1


def test_a_sender_that_does_not_return_is_waited_for_once(leader: Node) -> None:
    all_post(leader, LARGE)
    before = leader.log.last_index
    leader.driver.receive(2, Forward(2, LARGE))
    leader.iterate()
    assert leader.driver.deadline_ms == leader.now_ms + CONFIG.group_commit_max_ms
    leader.iterate(CONFIG.group_commit_max_ms)
    assert leader.log.last_index > before
    commit(leader)
    leader.driver.receive(2, Forward(3, LARGE))
    leader.iterate()
    assert sent(leader, ForwardAccepted)


def test_nothing_is_held_after_small_batches(leader: Node) -> None:
    all_post(leader, post())
    leader.driver.receive(2, Forward(2, post()))
    leader.iterate()
    assert sent(leader, ForwardAccepted)


def test_a_lone_sender_does_not_wait_for_itself(leader: Node) -> None:
    leader.driver.receive(2, Forward(1, LARGE))
    leader.settle()
    last_index = leader.log.last_index
    leader.driver.receive(2, Forward(2, LARGE))
    leader.driver.receive(2, AppendReply(2, 1, True, last_index, 0))
    leader.iterate()
    assert leader.log.last_index > last_index


@pytest.mark.parametrize("early_ms", [0, 1])
def test_later_commits_do_not_prolong_a_wait(leader: Node, early_ms: int) -> None:
    for follower in (2, 3):
        leader.driver.receive(follower, Forward(1, LARGE))
        leader.settle()
    last_index = leader.log.last_index
    leader.driver.receive(2, AppendReply(2, 1, True, last_index - CONFIG.post_return_min_posts, 0))
    leader.driver.propose(leader, 1, post())
    leader.iterate()
    assert leader.log.last_index == last_index
    leader.driver.receive(2, AppendReply(2, 1, True, last_index, 0))
    leader.iterate(CONFIG.group_commit_max_ms - early_ms)
    leader.iterate(early_ms)
    assert leader.log.last_index == last_index + 1


def test_a_deposed_leader_refuses_what_it_held(leader: Node) -> None:
    all_post(leader, LARGE)
    leader.driver.receive(2, Forward(2, LARGE))
    leader.iterate()
    leader.driver.receive(3, AppendEntries(3, 2, 0, 0, 0))
    leader.iterate()
    assert sent(leader, ForwardRefused) == [ForwardRefused(2, Refusal.NO_LEADER)]


def test_a_stopping_leader_refuses_what_it_held(leader: Node) -> None:
    all_post(leader, LARGE)
    leader.driver.receive(2, Forward(2, LARGE))
    leader.iterate()
    leader.driver.stopping = True
    leader.iterate()
    assert sent(leader, ForwardRefused) == [ForwardRefused(2, Refusal.SHUTTING_DOWN)]
