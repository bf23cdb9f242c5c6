"""A node's recovery decisions, from the incarnation in its directory and from what its peers report."""

from __future__ import annotations

import logging
import os
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat.datadir import hard_state
from raftchat.datadir import incarnation as life
from raftchat.node.recovery import Recovery
from raftchat.raft import Membership, Role, Status

STATUS = Status(1, Role.FOLLOWER, 0, 0, 0, 0, 0, 0, Membership({1: "a", 2: "b", 3: "c"}), 0, 0, 0, {})


class Node:
    def __init__(self, directory: Path, why: str) -> None:
        self.directory = str(directory)
        hard_state.create(str(directory / "hard-state"))
        self.iterations = 0
        self.now_s = 0.0
        self.recovery = Recovery(
            self.directory, life.begin(self.directory, why), {1, 2, 3}, 1, self.wake, lambda: self.now_s
        )

    def wake(self) -> None:
        self.iterations += 1

    def waits_for(self, status: Status = STATUS, connected: tuple[int, ...] = (2, 3)) -> str:
        told = self.recovery.status(status, lambda peer: peer in connected)
        return told["Waiting"] if told else "nothing"


def test_a_new_cluster_begins_once_all_its_members_have_met(tmp_path: Path) -> None:
    node = Node(tmp_path, life.NEW)
    assert "not heard yet: nodes 2, 3" in node.waits_for()
    node.recovery.heard(2, True)
    assert not node.recovery.is_new_cluster()
    assert "not heard yet: node 3" in node.waits_for()
    node.recovery.heard(3, True)
    assert node.recovery.is_new_cluster()
    assert node.iterations == 2
    assert node.recovery.end_recovery()
    assert not node.recovery.recovering
    assert node.waits_for() == "nothing"
    assert life.resume(node.directory).recovering == life.NOT_RECOVERING


def test_one_member_that_knows_more_and_it_is_no_new_cluster(tmp_path: Path) -> None:
    node = Node(tmp_path, life.NEW)
    node.recovery.heard(2, True)
    node.recovery.heard(3, False)
    assert not node.recovery.is_new_cluster()
    assert "2 of the 2 other voters" in node.waits_for()


def test_a_member_may_cease_to_be_new(tmp_path: Path) -> None:
    node = Node(tmp_path, life.NEW)
    for peer, new in ((2, True), (3, True), (2, False)):
        node.recovery.heard(peer, new)
    assert not node.recovery.is_new_cluster()


@pytest.mark.parametrize("why", [life.COPIED, life.JOINED, life.UNREADABLE])
def test_nobody_else_begins_with_others_that_are_new(tmp_path: Path, why: str) -> None:
    node = Node(tmp_path, why)
    node.recovery.heard(2, True)
    node.recovery.heard(3, True)
    assert not node.recovery.is_new_cluster()


def test_what_it_waits_for_is_told(tmp_path: Path) -> None:
    node = Node(tmp_path, life.COPIED)
    assert node.waits_for(connected=(2,)).endswith("and node 3 cannot be reached")
    assert f"raft-chat trust {tmp_path}`" in node.waits_for()
    assert "raft-chat recover" in node.waits_for()
    assert "node 2 without it" in node.waits_for(replace(STATUS, leader=2))
    assert "up to 17 from node 2" in node.waits_for(replace(STATUS, leader=2, barrier_index=17))


def test_one_directory_of_before_among_empty_ones_is_told_with_both_ways_out(tmp_path: Path) -> None:
    """Two of three disks were lost; or two of three were emptied, to begin anew."""
    node = Node(tmp_path, life.NEW)
    node.recovery.heard(2, True)
    node.recovery.heard(3, False)
    assert "2 of the 2 other voters must be up and not recovering, and node 2 started empty as well" in node.waits_for()
    assert (
        "`raft-chat recover` on one of them; to begin anew, start all nodes with an empty --data-dir"
        in node.waits_for()
    )


def test_who_lacks_something_for_certain_is_not_told_to_trust_it(tmp_path: Path) -> None:
    node = Node(tmp_path, life.ROLLED_BACK)
    assert "raft-chat recover" in node.waits_for()
    assert "trust" not in node.waits_for()


def test_it_is_said_once(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    node = Node(tmp_path, life.COPIED)
    with caplog.at_level(logging.INFO):
        for leader in (0, 0, 2, 2):
            node.recovery.log_progress(lambda leader=leader: replace(STATUS, leader=leader), lambda peer: True)  # type: ignore[misc]
    assert len(caplog.records) == 2
    assert all("is recovering (the directory is a copy" in record.getMessage() for record in caplog.records)


def test_what_to_do_is_said_once_an_election_would_be_over(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    node = Node(tmp_path, life.COPIED)
    for node.now_s, leader in ((0.0, 0), (1.0, 0), (1.2, 2), (2.5, 0), (2.6, 0)):
        node.recovery.log_progress(lambda leader=leader: replace(STATUS, leader=leader), lambda peer: True)  # type: ignore[misc]
        assert "restore" not in caplog.text
    node.now_s = 4.6
    node.recovery.log_progress(lambda: STATUS, lambda peer: True)
    assert "raft-chat trust" in caplog.text
    assert "raft-chat recover" in caplog.text


def test_another_life_begins_where_the_disk_was_put_back(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    node = Node(tmp_path, life.NOT_RECOVERING)
    before = node.recovery.incarnation
    (tmp_path / f"{life.FILE_NAME}.tmp").mkdir()
    assert not node.recovery.begin_incarnation()
    assert not node.recovery.begin_incarnation()
    assert ["cannot record that on disk" in record.getMessage() for record in caplog.records] == [True], "said once"
    assert node.recovery.incarnation == before
    (tmp_path / f"{life.FILE_NAME}.tmp").rmdir()
    incarnation = node.recovery.begin_incarnation()
    assert incarnation not in (0, before)
    assert node.recovery.recovering
    assert node.recovery.status(STATUS, lambda peer: True)["Reason"] == life.ROLLED_BACK  # type: ignore[index]
    assert life.resume(node.directory).incarnation == incarnation


def test_it_is_not_over_before_that_is_durable(tmp_path: Path) -> None:
    node = Node(tmp_path, life.COPIED)
    os.rename(tmp_path / life.FILE_NAME, tmp_path / "kept")
    (tmp_path / f"{life.FILE_NAME}.tmp").mkdir()
    assert not node.recovery.end_recovery()
    assert node.recovery.recovering


def test_who_knows_no_members_yet_does_not_count_them(tmp_path: Path) -> None:
    """It was said that "1 of the 0 other voters" must be up."""
    node = Node(tmp_path, life.JOINED)
    assert node.waits_for(replace(STATUS, membership=Membership())) == (
        "it has to hear from a member who belongs to the cluster"
    )
