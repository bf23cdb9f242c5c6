"""Membership requests wait for a leader, are forwarded to it, and complete exactly once."""

from __future__ import annotations

import errno

import pytest

from raftchat.config import Config
from raftchat.ipc.membership_requests import DONE, RETRY, Action, Change, ChangeResult
from raftchat.node.membership.requests import MembershipRequests
from raftchat.peers.codec import ChangeAnswer, ChangeRequest, WireMessage
from raftchat.raft import Role
from raftchat.raft.messages import TimeoutNow
from tests.support.raft.cores import Cluster, Node, Packet, members

CONFIG = Config()
ADD = Change(Action.ADD, 9, "http://node9:1", learner=True)
REMOVE_SELF = Change(Action.REMOVE, 1)


class Transport:
    def __init__(self) -> None:
        self.sent: list[tuple[int, WireMessage]] = []
        self.up = True

    def send(self, to: int, message: WireMessage) -> bool:
        if self.up:
            self.sent.append((to, message))
        return self.up

    def connected(self, peer: int) -> bool:
        return self.up


class Desk:
    """Node 1's `MembershipRequests`, and a worker that asks."""

    def __init__(self, cluster: Cluster, node: Node) -> None:
        self.cluster, self.node, self.transport = cluster, node, Transport()
        self.changes = MembershipRequests(CONFIG, node.id, node.raft, node.log, self.transport, 100)
        self.told: list[tuple[int, str]] = []
        self.details: list[str] = []
        self.iterate()

    def changed(self, context: int, ended: ChangeResult) -> None:
        self.told.append((context, ended.code))
        self.details.append(ended.detail)

    def ask(self, change: Change = ADD, context: int = 7) -> None:
        self.changes.ask(self, context, change)
        self.iterate()

    def iterate(self, ms: float = 0) -> None:
        self.node.elapse(ms)
        self.changes.iterate(self.node.now_ms, 0)
        self.cluster.iterate_all()
        self.changes.committed()


def leader(size: int = 3) -> Desk:
    cluster = Cluster.of(size)
    cluster.settle()
    cluster.elect(1)
    cluster.beat(1)
    return Desk(cluster, cluster[1])


def follower() -> Desk:
    cluster = Cluster.of(3)
    cluster.settle()
    cluster.elect(2)
    cluster.beat(2)
    return Desk(cluster, cluster[1])


def nobody_takes_over(cluster: Cluster) -> list[Packet]:
    """Words that tell to take over get lost from now on: they come here."""
    swallowed: list[Packet] = []
    deliver = cluster.deliver

    def others(packet: Packet) -> None:
        if isinstance(packet[2], TimeoutNow):
            swallowed.append(packet)
        else:
            deliver(packet)

    cluster.deliver = others  # type: ignore[method-assign]
    return swallowed


def test_the_leader_answers_once_it_is_committed() -> None:
    desk = leader()
    desk.ask()
    assert desk.told == []
    desk.cluster.settle()
    desk.iterate()
    desk.iterate()
    assert desk.told == [(7, "")]
    assert 9 in desk.node.raft.membership


@pytest.mark.parametrize(("number", "failed"), [(errno.ENOSPC, False), (errno.ENOSPC, True), (errno.EIO, False)])
def test_a_full_disk_is_told_and_a_log_that_may_hold_half_of_it_ends_the_node(number: int, failed: bool) -> None:
    desk = leader()

    def append(*_: object) -> tuple[int, int]:
        raise OSError(number, "it does not go")

    desk.node.log.append = append  # type: ignore[method-assign]
    desk.node.log.failed = failed
    if number == errno.ENOSPC and not failed:
        desk.ask()
        assert desk.told == [(7, "disk_full")]
        assert 9 not in desk.node.raft.membership
    else:
        with pytest.raises(OSError, match="it does not go"):
            desk.ask()
        assert desk.told == []


def test_a_second_one_waits_a_moment_for_the_first() -> None:
    """Which may be a promotion that nobody asked for just now."""
    desk = leader()
    desk.ask()
    desk.ask(Change(Action.REMOVE, 3), 8)
    assert desk.told == []
    desk.cluster.settle()
    desk.iterate()
    desk.iterate(CONFIG.heartbeat_interval_ms)
    desk.cluster.settle()
    desk.iterate()
    assert desk.told == [(7, ""), (8, "")]
    assert desk.node.raft.membership == members([1, 2, 3]).add(9, ADD.url, learner=True).remove(3)


def test_a_second_one_is_a_conflict_if_the_first_is_not_committed() -> None:
    desk = leader()
    desk.cluster.isolate(1)
    desk.ask()
    desk.ask(Change(Action.REMOVE, 3), 8)
    for _ in range(CONFIG.election_timeout_ms // CONFIG.heartbeat_interval_ms // 2 - 1):
        assert desk.changes.deadline_ms <= desk.node.now_ms + CONFIG.heartbeat_interval_ms
        desk.iterate(CONFIG.heartbeat_interval_ms)
        assert desk.told == []
    desk.iterate(CONFIG.heartbeat_interval_ms)
    assert desk.told == [(8, "change_in_progress")]


def test_what_a_new_leader_overwrites_was_not_done() -> None:
    desk = leader()
    desk.cluster.isolate(1)
    desk.ask()
    desk.cluster.elect(2)
    desk.cluster.heal()
    desk.cluster.beat(2)
    desk.cluster.beat(2)
    desk.iterate()
    assert desk.told == [(7, "not_committed")]


def test_what_is_never_decided_is_unknown() -> None:
    desk = leader()
    desk.cluster.isolate(1)
    desk.ask()
    for _ in range(3):
        desk.iterate(CONFIG.request_timeout_ms)
    assert desk.told == [(7, "outcome_unknown")]


def test_a_follower_asks_the_leader_and_hands_its_answer_on() -> None:
    desk = follower()
    desk.ask()
    assert desk.transport.sent == [(2, ChangeRequest(101, ADD))]
    desk.changes.answered(101, DONE)
    desk.changes.answered(101, ChangeResult("late"))
    desk.iterate()
    assert desk.told == [(7, "")]


def test_a_connection_that_breaks_leaves_the_outcome_unknown() -> None:
    desk = follower()
    desk.ask()
    desk.changes.broken(3)
    desk.iterate()
    assert desk.told == []
    desk.changes.broken(2)
    desk.iterate()
    assert desk.told == [(7, "outcome_unknown")]


def test_what_was_certainly_not_done_is_asked_for_again() -> None:
    desk = follower()
    desk.ask()
    desk.changes.answered(101, ChangeResult(RETRY))
    desk.iterate()
    assert len(desk.transport.sent) == 1, "not at once"
    assert desk.changes.deadline_ms == desk.node.now_ms + CONFIG.heartbeat_interval_ms
    desk.iterate(CONFIG.heartbeat_interval_ms)
    assert desk.transport.sent[1:] == [(2, ChangeRequest(101, ADD))]


def test_without_a_way_to_the_leader_it_waits_and_then_says_so() -> None:
    desk = follower()
    desk.transport.up = False
    desk.ask()
    assert desk.told == []
    desk.iterate(CONFIG.leader_wait_max_ms)
    assert desk.told == []
    desk.iterate(2 * CONFIG.election_timeout_ms)
    assert desk.told == [(7, "no_leader")]


def test_who_does_not_lead_says_so_to_followers_that_think_it_does() -> None:
    desk = follower()
    desk.changes.forwarded(3, 55, ADD)
    desk.iterate()
    assert desk.transport.sent == [(3, ChangeAnswer(55, ChangeResult(RETRY)))]


def test_a_leader_that_is_to_go_hands_over_first() -> None:
    """The one who asked goes on to the successor."""
    desk = leader()
    desk.ask(REMOVE_SELF)
    assert desk.node.raft.membership == members([1, 2, 3])
    desk.cluster.settle()
    assert desk.node.raft.role is Role.FOLLOWER
    successor = desk.node.raft.leader
    desk.iterate()
    desk.iterate(CONFIG.heartbeat_interval_ms)
    assert desk.transport.sent == [(successor, ChangeRequest(101, REMOVE_SELF))]
    assert desk.told == []


def test_a_leader_that_is_to_go_and_cannot_hand_over_says_so() -> None:
    """It is not that there was no leader. And it is not tried again and again, as posts wait meanwhile."""
    desk = leader()
    swallowed = nobody_takes_over(desk.cluster)
    desk.ask(REMOVE_SELF)
    terms = [desk.node.raft.term]
    for _ in range(40):
        desk.cluster.beat(1)
        desk.iterate()
    assert desk.told == [(7, "transfer_failed")]
    assert desk.details == ["Node 3 did not take over in time; node 1 still leads."]
    assert len(swallowed) == 2
    assert [desk.node.raft.term] == terms


def test_a_leader_that_ends_while_it_hands_over_has_its_successor_asked() -> None:
    desk = leader()
    nobody_takes_over(desk.cluster)
    desk.ask(REMOVE_SELF)
    desk.cluster.elect(2)
    desk.iterate()
    desk.iterate(CONFIG.heartbeat_interval_ms)
    assert desk.transport.sent == [(2, ChangeRequest(101, REMOVE_SELF))]


def test_a_transfer_is_done_when_the_other_leads() -> None:
    desk = leader()
    desk.ask(Change(Action.TRANSFER, 3))
    assert desk.told == []
    desk.cluster.settle()
    desk.iterate()
    assert desk.told == [(7, "")]
    assert desk.node.raft.leader == 3


def test_a_transfer_that_is_not_taken_up_failed() -> None:
    desk = leader()
    desk.cluster.cut = {(1, 3)}
    desk.ask(Change(Action.TRANSFER, 3))
    for _ in range(12):
        desk.cluster.beat(1)
        desk.iterate()
    assert desk.told == [(7, "transfer_failed")]


def test_a_node_that_is_ending_changes_nothing() -> None:
    desk = leader()
    desk.changes.stopping = True
    desk.ask()
    assert desk.told == [(7, "shutting_down")]


def test_one_that_comes_after_hours_of_silence_has_its_time() -> None:
    """A sole voter iterates only when something arrives: the iteration before is no time to count from."""
    desk = leader(1)
    desk.cluster.settle()
    desk.node.elapse(3_600_000)
    desk.ask()
    desk.cluster.settle()
    desk.iterate()
    assert desk.told == [(7, "")]


# Where the only voter is reached


def at(url: str, *voters: int) -> Desk:
    """Node 1 leads, and was started at that URL."""
    desk = leader(len(voters))
    desk.changes = MembershipRequests(CONFIG, 1, desk.node.raft, desk.node.log, desk.transport, own_url=url)
    return desk


def test_the_only_voter_tells_where_it_is() -> None:
    desk = at("http://elsewhere:1", 1)
    desk.iterate()
    desk.cluster.settle()
    index, membership = desk.node.raft.committed_membership
    assert membership.voters == {1: "http://elsewhere:1"}
    desk.iterate()
    assert desk.node.raft.committed_membership[0] == index


def test_once_there_is_room_to_write_it_down() -> None:
    desk = at("http://elsewhere:1", 1)
    append = desk.node.log.append

    def full(*_: object) -> tuple[int, int]:
        raise OSError(errno.ENOSPC, "No space left on device")

    desk.node.log.append = full  # type: ignore[method-assign]
    desk.iterate()
    assert desk.node.raft.membership == members([1])
    desk.node.log.append = append  # type: ignore[method-assign]
    desk.iterate()
    assert desk.node.raft.membership.voters == {1: "http://elsewhere:1"}


def test_one_of_several_does_not() -> None:
    """The others would believe it, and may have been right."""
    desk = at("http://elsewhere:1", 1, 2, 3)
    desk.iterate()
    assert desk.node.raft.membership == members([1, 2, 3])
