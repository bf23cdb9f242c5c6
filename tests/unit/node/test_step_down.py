"""Stepping down: an impaired leader transfers leadership if a healthier member exists, and otherwise keeps leading."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest

from raftchat.ipc.frames import Accepted, Refusal
from raftchat.node.step_down import StepDownReason
from raftchat.peers.codec import Forward, ForwardRefused
from raftchat.raft.messages import AppendEntries, AppendReply, TimeoutNow
from tests.support.raft.driver import CONFIG, Node, lead_with_two_followers, post


@pytest.fixture
def leader(tmp_path: Path) -> Node:
    """Of three. The others hold all there is."""
    node = Node(tmp_path, 3)
    lead_with_two_followers(node)
    return node


def answer(node: Node, *followers: int, full: tuple[int, ...] = ()) -> None:
    """They have all of the log, and say whether their disks are full."""
    index, round = node.log.last_index, node.raft._s.lead.round  # type: ignore[union-attr]
    for follower in followers:
        reply = AppendReply(follower, node.raft.term, True, index, round, incarnation=1, full=follower in full)
        node.driver.receive(follower, reply)


def no_space(*_: object) -> None:
    raise OSError(errno.ENOSPC, "No space left on device")


def told_to_campaign(node: Node) -> list[int]:
    return [to for to, message in node.sent if isinstance(message, TimeoutNow)]


def test_with_a_full_disk_it_hands_over_and_what_was_posted_waits(leader: Node) -> None:
    leader.log.full = True
    leader.driver.propose(leader, 1, post())
    leader.driver.receive(2, Forward(7, post()))
    leader.settle()
    assert told_to_campaign(leader) == [3]
    assert leader.told == [], "whoever leads next may take it"
    refused = [message for to, message in leader.sent if to == 2 and isinstance(message, ForwardRefused)]
    assert refused == [ForwardRefused(7, Refusal.NO_LEADER)], "asked again, of the next leader"


def test_it_goes_to_one_that_has_room(leader: Node) -> None:
    leader.log.full = True
    answer(leader, 3, full=(3,))
    leader.driver.propose(leader, 1, post())
    leader.settle()
    assert told_to_campaign(leader) == []
    assert leader.told == [(1, Refusal.DISK_FULL)], "of three disks two are full: nobody could store it"
    leader.told.clear()
    answer(leader, 3)
    leader.iterate(CONFIG.election_timeout_ms / 2)
    answer(leader, 2, 3)
    leader.iterate(CONFIG.election_timeout_ms / 2)
    leader.settle()
    assert told_to_campaign(leader) == [3]


def test_nobody_is_asked_again_and_again(leader: Node) -> None:
    """The successor does not come about: posts are refused then, and reads go on."""
    leader.log.full = True
    leader.driver.propose(leader, 1, post())
    for _ in range(int(CONFIG.store_retry_ms / 100) - 1):
        leader.iterate(100)
        answer(leader, 2, 3)
        leader.settle()
    assert told_to_campaign(leader) == [3]
    assert leader.told == [(1, Refusal.DISK_FULL)]
    leader.driver.read(leader, 5)
    leader.iterate()
    answer(leader, 2, 3)
    leader.settle()
    assert leader.told[1:] == [("read", 5, 1)]
    for _ in range(2):
        leader.iterate(100)
        answer(leader, 2, 3)
        leader.settle()
    assert told_to_campaign(leader) == [3, 3]


def test_what_a_majority_could_not_store_is_refused(leader: Node) -> None:
    answer(leader, 2, 3, full=(2, 3))
    leader.driver.propose(leader, 1, post())
    leader.settle()
    assert leader.told == [(1, Refusal.DISK_FULL)]
    answer(leader, 2, full=())
    leader.driver.propose(leader, 2, post())
    leader.settle()
    assert isinstance(leader.told[1], Accepted)


def test_the_end_of_a_segment_is_kept_for_elections(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Small posts are taken as long as they fit into what is left, but never the last of it."""
    node = Node(tmp_path, 1)
    node.lead()
    monkeypatch.setattr(os, "posix_fallocate", no_space)
    batch = b"".join(post("x" * 100) for _ in range(10))
    while not [told for told in node.told if isinstance(told, tuple) and told[1:] == (Refusal.DISK_FULL,)]:
        node.driver.propose(node, 1, batch)
        node.iterate(10)
        node.settle()
    left_bytes = CONFIG.segment_size_bytes - node.log.active_used_bytes
    assert CONFIG.segment_size_bytes / 16 <= left_bytes < CONFIG.segment_size_bytes / 16 + len(batch)


def test_a_follower_says_that_its_disk_is_full_and_that_it_is_not_any_more(tmp_path: Path) -> None:
    node = Node(tmp_path, 3)
    node.follow()
    node.log._log.append(post("x" * (CONFIG.segment_size_bytes - 8192)), 1, 1000)
    node.log.full = True

    def says() -> list[bool]:
        node.sent.clear()
        node.driver.receive(2, AppendEntries(2, 1, 0, 0, 0, round=int(node.now_ms) + 1))
        node.settle()
        return [message.full for _, message in node.sent if isinstance(message, AppendReply)]

    node.iterate(1)
    assert says() == [True]
    node.log.full = False
    node.iterate(CONFIG.full_disk_retry_ms)
    assert says() == [False]


def test_a_leader_whose_clock_leapt_hands_over(leader: Node) -> None:
    leader.driver.iterate(leader.now_ms, 1_000_000 + int(leader.now_ms) + 86_400_000)
    assert told_to_campaign(leader) == [3]


def lead_on(node: Node, ms: float) -> None:
    for _ in range(int(ms / 100)):
        node.iterate(100)
        answer(node, 2, 3)
        node.settle()


def test_leadership_that_was_given_back_stays(leader: Node) -> None:
    """All clocks had been set wrong: it went round for ever, and nobody led for long enough to believe his."""
    step_down = leader.driver._step_down
    step_down._settled_ms = 20_000
    assert step_down.ask(StepDownReason.CLOCK)
    leader.follow(2)
    leader.lead()
    for _ in range(6):
        lead_on(leader, 5000)
        assert not step_down.ask(StepDownReason.CLOCK)


def test_leadership_that_comes_back_much_later_is_handed_over_again(leader: Node) -> None:
    """Others led well: who leads next should be one of them, and not somebody with a wrong clock."""
    step_down = leader.driver._step_down
    assert step_down.ask(StepDownReason.CLOCK)
    leader.follow(2)
    leader.iterate(2 * CONFIG.clock_settle_ms)
    leader.lead()
    lead_on(leader, 1000)
    assert step_down.ask(StepDownReason.CLOCK)


def test_a_successor_that_does_not_come_about_is_looked_for_again(leader: Node) -> None:
    step_down = leader.driver._step_down
    assert step_down.ask(StepDownReason.CLOCK)
    lead_on(leader, CONFIG.store_retry_ms / 2)
    assert not step_down.ask(StepDownReason.CLOCK)
    lead_on(leader, CONFIG.store_retry_ms / 2)
    assert step_down.ask(StepDownReason.CLOCK)


def test_only_a_leader_is_relieved(tmp_path: Path) -> None:
    node = Node(tmp_path, 3)
    node.follow()
    assert not node.driver.step_down(StepDownReason.FILES)
