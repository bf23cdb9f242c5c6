"""Commit notices: which AppendEntries may be delayed, and for how long. A list stands in for the other members."""

from __future__ import annotations

from math import inf

import pytest

from raftchat.config import Config
from raftchat.node.commit_notices import CommitNotices
from raftchat.peers.codec import WireMessage
from raftchat.raft.messages import AppendEntries, PeerMessage, ReadIndexReply
from tests.support.raft.memory_log import MemoryLog, post

CONFIG = Config()
WAIT_MS = CONFIG.commit_notice_interval_ms


class Leader:
    """Sends to node 2 what a leader would. `sent` has (commit index, entries or not) of what left."""

    def __init__(self) -> None:
        self.out: list[tuple[int, WireMessage]] = []
        self.notices = CommitNotices(CONFIG, self)
        self.now_ms = 1000.0
        self.log = MemoryLog()
        self.round = 1

    def send(self, to: int, message: WireMessage) -> bool:
        self.out.append((to, message))
        return True

    def says(self, *messages: PeerMessage, to: int = 2, leads: bool = True) -> None:
        self.notices.send([(to, message) for message in messages], self.now_ms, leads=leads)

    def entries(self, commit: int) -> AppendEntries:
        first, _ = self.log.append(post("x"), 1, 0)
        return AppendEntries(1, 1, first - 1, int(first > 1), commit, self.round, self.log.slice(first, 1 << 20))

    def notice(self, commit: int) -> AppendEntries:
        return AppendEntries(1, 1, self.log.last_index, 1, commit, self.round)

    def left(self) -> list[tuple[int, bool]]:
        out, self.out = self.out, []
        return [(m.commit_index, m.batch is not None) for _, m in out if isinstance(m, AppendEntries)]


@pytest.fixture
def leader() -> Leader:
    leader = Leader()
    leader.says(leader.entries(0))
    assert leader.left() == [(0, True)]
    return leader


def test_a_notice_alone_waits_and_is_told_in_time(leader: Leader) -> None:
    leader.says(leader.notice(1))
    assert leader.left() == []
    assert leader.notices.deadline_ms == leader.now_ms + WAIT_MS
    leader.now_ms += WAIT_MS - 1
    leader.says()
    assert leader.left() == []
    leader.now_ms += 1
    leader.says()
    assert leader.left() == [(1, False)]
    assert leader.notices.deadline_ms == inf


def test_the_next_entries_take_its_place(leader: Leader) -> None:
    leader.says(leader.notice(1))
    leader.says(leader.entries(1))
    assert leader.left() == [(1, True)]
    assert leader.notices.deadline_ms == inf


def test_a_later_notice_takes_its_place_and_does_not_put_it_off(leader: Leader) -> None:
    leader.says(leader.entries(0))
    leader.left()
    leader.says(leader.notice(1))
    due_ms = leader.notices.deadline_ms
    leader.now_ms += WAIT_MS - 1
    leader.says(leader.notice(2))
    assert leader.notices.deadline_ms == due_ms
    leader.now_ms = due_ms
    leader.says()
    assert leader.left() == [(2, False)]


def test_a_heartbeat_does_not_wait(leader: Leader) -> None:
    leader.says(leader.notice(1))
    leader.round += 1
    leader.says(leader.notice(1))
    assert leader.left() == [(1, False)]


def test_a_probe_does_not_wait(leader: Leader) -> None:
    """It says where the logs may meet, which is not where the last message ended."""
    leader.says(AppendEntries(1, 1, 0, 0, 0, leader.round))
    assert leader.left() == [(0, False)]


def test_who_waits_for_a_commit_index_is_told_at_once(leader: Leader) -> None:
    leader.notices.asked(2, leader.now_ms)
    leader.says(leader.notice(1))
    assert leader.left() == [(1, False)]
    leader.now_ms += CONFIG.worker_active_ms
    leader.says(leader.entries(1))
    leader.left()
    leader.says(leader.notice(2))
    assert leader.left() == []


def test_what_was_held_back_leaves_when_it_is_asked_for(leader: Leader) -> None:
    """A read at an index is of no use without the news that this is committed."""
    leader.says(leader.notice(1))
    leader.says(ReadIndexReply(1, 1, 7, 1))
    assert [type(message) for _, message in leader.out] == [AppendEntries, ReadIndexReply]
    leader.says(leader.entries(1), leader.notice(2))
    assert leader.left() == [(1, False), (1, True), (2, False)]


def test_nodes_do_not_wait_for_each_other(leader: Leader) -> None:
    entries = leader.entries(0)
    for node in (2, 3):
        leader.says(entries, to=node)
    leader.left()
    for node in (2, 3):
        leader.says(leader.notice(2), to=node)
    leader.notices.asked(3, leader.now_ms)
    assert [to for to, _ in leader.out] == [3]
    assert leader.notices.deadline_ms == leader.now_ms + WAIT_MS


def test_a_leader_that_steps_down_leaves_nothing_unsaid(leader: Leader) -> None:
    leader.says(leader.notice(1), leads=False)
    assert leader.left() == [(1, False)]
    assert leader.notices.deadline_ms == inf
