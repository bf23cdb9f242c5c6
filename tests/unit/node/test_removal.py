"""How a node detects its removal from the cluster: only once, and never on the word of a peer that is behind."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.datadir import removed
from raftchat.datadir.identity import joined
from raftchat.node.membership.removal import RemovalDetector
from raftchat.peers import cluster_info
from raftchat.raft import Membership
from tests.support.cluster_views import HISTORY, STANDING, cluster_view
from tests.support.raft.cores import members


class Member:
    """Node 4, which joined as of entry 9."""

    def __init__(self, data_dir: Path) -> None:
        self.committed = (0, Membership())
        self.ended: list[int] = []
        self.data_dir = str(data_dir)
        identity = joined(4, "http://node4", "c1", 2, 9)
        self.detector = RemovalDetector(
            identity, self.data_dir, "http://api", lambda: self.committed, self.ended.append, lambda: False
        )

    def commits(self, index: int, membership: Membership) -> None:
        self.committed = (index, membership)


@pytest.fixture
def member(tmp_path: Path) -> Member:
    return Member(tmp_path)


def test_the_log_alone_sends_nobody_away(member: Member) -> None:
    """Who is fed the log is a member to whoever feeds it: it may have been removed and added again, before it joined
    or while it was away."""
    for index, membership in ((1, members([1])), (3, members([1, 4])), (9, members([1], [4])), (12, members([1]))):
        member.commits(index, membership)
    assert member.ended == []
    member.detector.on_not_member(1, 12)
    member.detector.on_not_member(1, 12)
    assert member.ended == [12]
    assert removed.load(member.data_dir) == 12


def test_what_came_before_it_joined_is_about_another_life(member: Member) -> None:
    member.commits(6, members([1]))
    member.detector.on_not_member(1, 6)
    member.detector.on_not_member(1, 9)
    assert member.ended == []


def test_a_peer_that_is_behind_sends_nobody_away(member: Member) -> None:
    member.detector.on_not_member(1, 9)
    member.commits(20, members([1, 4]))
    member.detector.on_not_member(1, 19)
    member.detector.on_not_member(1, 20)
    member.commits(21, members([1]))
    member.detector.on_not_member(1, 20)
    assert member.ended == []
    assert removed.load(member.data_dir) is None


def test_a_peer_that_is_ahead_knows_better(member: Member) -> None:
    member.commits(20, members([1, 4]))
    member.detector.on_not_member(1, 21)
    member.detector.on_not_member(2, 22)
    assert member.ended == [21]
    assert removed.load(member.data_dir) == 21


def test_others_are_told_what_is_committed(member: Member) -> None:
    member.commits(20, members([1, 4]))
    view = cluster_info.decode(member.detector.describe(STANDING, HISTORY))
    assert view == cluster_view(
        "c1", 2, 20, {1: "http://node1", 4: "http://node4"}, "http://api", False, is_serving=False
    )
