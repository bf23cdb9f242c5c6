"""A recovering member counts towards no quorum until the rule in `raft/recovery.py` readmits it."""

from __future__ import annotations

from random import Random

import pytest

from raftchat.raft import HardState, Membership, Raft, Role
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    ReadIndexReply,
    Recovered,
    RequestVote,
    TimeoutNow,
    VoteReply,
)
from raftchat.raft.progress import Progress
from raftchat.raft.quorum import majority
from tests.support.raft.cores import CONFIG, Cluster, Node, T, members
from tests.support.raft.memory_log import NOOP, MemoryLog, log_of, pack_membership
from tests.unit.raft.chaos import Chaos


def beats(cluster: Cluster, leader: int, times: int = 3) -> None:
    for _ in range(times):
        cluster.beat(leader)


def test_an_empty_voter_counts_again_by_itself() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a", "b")
    cluster.settle()
    cluster.put_back(3)
    assert cluster[3].raft.recovering
    beats(cluster, 1)
    assert not cluster[3].raft.recovering
    assert cluster[3].log.entries() == cluster[1].log.entries()
    cluster.crash(2)
    cluster.post(1, "c")
    cluster.settle()
    assert cluster[1].raft.commit_index == cluster[1].log.last_index, "with the one that recovered"


def test_nothing_is_committed_on_its_strength() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.crash(2)
    cluster.put_back(3)
    before = cluster[1].raft.commit_index
    cluster.post(1, "a")
    cluster.beat(1)
    assert cluster[3].log.last_index == cluster[1].log.last_index, "it is given all there is"
    assert cluster[1].raft.commit_index == before
    assert cluster[3].raft.recovering
    assert cluster[1].raft.status().followers[3].recovering


def test_its_answers_confirm_no_read() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.beat(1)
    cluster.crash(2)
    cluster.put_back(3)
    cluster[1].raft.read_index(7)
    cluster.settle()
    assert not cluster[1].reads


def test_its_answers_keep_no_leader() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.crash(2)
    cluster.put_back(3)
    for _ in range(3 * T // 100):
        for node in (1, 3):
            cluster[node].elapse(100)
        cluster.settle()
    assert cluster[1].raft.role is not Role.LEADER


@pytest.mark.parametrize("pre", [True, False])
def test_it_gives_no_vote(pre: bool) -> None:
    cluster = Cluster.of(3)
    cluster.put_back(3)
    ((_, reply),) = cluster.step(3, RequestVote(1, 1, 0, 0, pre=pre))
    assert isinstance(reply, VoteReply)
    assert not reply.granted


def test_it_never_campaigns() -> None:
    cluster = Cluster.of(3)
    cluster.put_back(3)
    for _ in range(50):
        cluster[3].elapse(T)
    assert cluster[3].raft.role is Role.FOLLOWER
    cluster.elect(1)
    cluster.crash(2)
    assert not [m for _, m in cluster.step(3, TimeoutNow(1, cluster[3].raft.term)) if isinstance(m, RequestVote)]


def test_three_of_five_that_recover_confirm_each_other_in_nothing() -> None:
    cluster = Cluster.of(5)
    cluster.elect(1)
    for node in (2, 3, 4):
        cluster.put_back(node)
    before = cluster[1].raft.commit_index
    cluster.beat(1)
    for node in cluster.nodes.values():
        node.elapse(100)
    cluster.settle()
    assert cluster[1].raft.commit_index == before
    assert cluster[1].raft.role is not Role.LEADER
    assert all(cluster[node].raft.recovering for node in (2, 3, 4))


def test_two_of_five_recover_at_once() -> None:
    cluster = Cluster.of(5)
    cluster.elect(1)
    cluster.put_back(2)
    cluster.put_back(3)
    beats(cluster, 1)
    assert not any(node.raft.recovering for node in cluster.nodes.values())


def test_a_copy_that_lacks_nothing_recovers_in_two_heartbeats() -> None:
    """A directory that was moved."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, *"abcdef")
    cluster.settle()
    cluster.put_back(3, cluster[3].saved())
    cluster.beat(1)
    cluster.beat(1)
    assert not cluster[3].raft.recovering


def test_the_barrier_is_younger_than_what_the_life_before_acknowledged() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a")
    cluster.settle()
    acknowledged = cluster[1].raft.status().followers[3].match_index
    cluster.put_back(3)
    cluster.crash(2)
    cluster.beat(1)
    follower = cluster[1].raft.status().followers[3]
    assert follower.barrier_index > acknowledged


def test_an_acknowledgement_of_the_life_before_does_not_end_it() -> None:
    """Late or repeated, it says nothing of what this life holds: what is known of the two is never mixed."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.post(1, "a")
    cluster.settle()
    late = AppendReply(3, 1, True, 1, 1)
    cluster.crash(2)
    cluster.put_back(3)
    cluster.beat(1)
    cluster.post(1, "b")
    cluster.settle()
    before = cluster[1].raft.commit_index
    cluster.step(1, late)
    assert cluster[1].raft.commit_index == before
    cluster.beat(1)
    assert cluster[1].raft.commit_index == before
    assert cluster[1].raft.status().followers[3].recovering


def test_a_forgotten_vote_that_arrives_late_elects_nobody() -> None:
    """Answers of a majority to a nonce would not do: 4 might answer first, and vote for 3 then."""
    cluster = Cluster.of(5)
    cluster.elect(1)
    request = RequestVote(3, 2, 1, 1, transfer=True)
    ((_, vote),) = cluster.step(2, request)
    assert isinstance(vote, VoteReply)
    assert vote.granted
    cluster.isolate(3)
    cluster.put_back(2)
    beats(cluster, 1)
    assert not cluster[2].raft.recovering
    assert cluster[2].raft.term == 1, "the vote in term 2 is forgotten"
    cluster.post(1, "a")
    cluster.settle()
    cluster.heal()
    for voter in (4, 5):
        answers = [m for _, m in cluster.step(voter, request) if isinstance(m, VoteReply)]
        assert [answer.granted for answer in answers] == [False]


def test_what_the_leader_of_an_earlier_term_said_ends_nothing() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.crash(2)
    cluster.put_back(3)
    cluster.beat(1)
    incarnation = cluster[3].incarnation
    cluster.step(3, Recovered(2, 1, incarnation, 1))
    assert cluster[3].raft.recovering, "not its leader"
    cluster.step(3, Recovered(1, 1, incarnation + 1, 1))
    assert cluster[3].raft.recovering, "not this life"
    cluster.step(3, Recovered(1, 1, incarnation, 99))
    assert cluster[3].raft.recovering, "it does not hold that"
    cluster.step(3, AppendEntries(2, 2, 0, 0, 0))
    cluster.step(3, Recovered(1, 1, incarnation, 1))
    assert cluster[3].raft.recovering, "of an earlier term"


def test_what_it_refused_of_an_earlier_leadership_does_not_make_it_count() -> None:
    """The refusal was meant for who led the term before, and comes to the same node as the leader of the next."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.put_back(3, cluster[3].saved())
    late = AppendEntries(1, 1, 1, 1, 1, round=50)
    cluster.step(3, RequestVote(2, 2, 0, 0, transfer=True))
    ((_, refusal),) = cluster.step(3, late)
    assert isinstance(refusal, AppendReply)
    assert (refusal.term, refusal.success) == (2, False)
    cluster.isolate(1)
    for _ in range(2 * T // 100):
        cluster[1].elapse(100)
        cluster.sent_by(1)
    cluster.heal()
    cluster.isolate(3)
    assert cluster.elect(1).term == 2
    cluster.crash(2)
    cluster.heal()
    cluster.beat(1)
    assert cluster[1].raft.status().followers[3].recovering
    before = cluster[1].raft.status().followers[3]
    cluster.step(1, refusal)
    assert cluster[1].raft.status().followers[3] == before


def test_it_waits_for_its_own_disk() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.put_back(3)
    cluster.held.add(3)
    beats(cluster, 1)
    assert cluster[3].raft.recovering
    cluster.held.clear()
    cluster.persist(cluster[3])
    beats(cluster, 1)
    assert not cluster[3].raft.recovering


def test_it_waits_for_its_term_to_be_durable() -> None:
    """It holds all of the next leader's log already; but would it come up again in the term before?"""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.crash(2)
    cluster.put_back(3, cluster[3].saved())
    cluster.beat(1)
    three = cluster[3]
    last_index, last_term = three.log.last_index, three.log.last_term
    cluster.held.add(3)
    cluster.step(3, AppendEntries(2, last_term + 1, last_index, last_term, 0))
    cluster.step(3, Recovered(2, last_term + 1, three.incarnation, last_index))
    assert not three.raft.recovered
    cluster.persist(three)
    assert three.raft.recovered


def test_a_restart_does_not_end_it() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.crash(2)
    cluster.put_back(3)
    cluster.beat(1)
    cluster.crash(3)
    cluster.restart(3)
    assert cluster[3].raft.recovering


def test_reads_through_it_are_served() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.put_back(3)
    cluster[1].elapse(100)
    cluster.iterate_all()
    while cluster.network and cluster[3].raft.leader == 0:
        cluster.deliver(cluster.network.pop(0))
    cluster.iterate_all()
    cluster[3].raft.read_index(5)
    cluster.settle()
    assert cluster[3].reads[0].index >= 1


def test_a_learner_is_not_promoted_before() -> None:
    membership = members([1], promoting=[2])
    cluster = Cluster(Node(1, membership), Node(2, membership))
    cluster.put_back(2)
    cluster.elect(1)
    assert not cluster[1].raft.status().followers[2].caught_up
    assert cluster[2].raft.recovering
    for _ in range(40):
        cluster.beat(1)
    assert not cluster[2].raft.recovering
    assert 2 in cluster[1].raft.membership.voters


def test_a_new_member_of_a_new_cluster_may_begin_at_once() -> None:
    cluster = Cluster.of(3)
    for node in (1, 2, 3):
        cluster.put_back(node)
        assert cluster[node].raft.is_new
        cluster[node].raft.end_recovery()
    cluster[1].time_out()
    cluster.settle()
    assert cluster[1].raft.role is Role.LEADER


def test_it_may_not_begin_if_something_happened() -> None:
    cluster = Cluster.of(3)
    cluster.put_back(3, (log_of(1), HardState(1)))
    assert not cluster[3].raft.is_new
    with pytest.raises(AssertionError):
        cluster[3].raft.end_recovery()


def test_who_recovers_has_an_incarnation() -> None:
    with pytest.raises(ValueError, match="incarnation"):
        Raft(
            CONFIG,
            1,
            MemoryLog(),
            HardState(),
            [(0, Membership({1: "http://node1"}))],
            Random(1),
            noop=NOOP,
            pack_membership=pack_membership,
            recovering=True,
        )


def test_a_full_disk_at_the_leader_changes_nothing() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    log = cluster[1].log
    append = log.append

    def full(*_: object) -> tuple[int, int]:
        raise OSError(28, "no space")

    log.append = full  # type: ignore[method-assign]
    reply = AppendReply(3, 1, False, 0, 1, 1, 0, 0, incarnation=9, recovering=True)
    with pytest.raises(OSError, match="no space"):
        cluster.step(1, reply)
    assert cluster[1].raft.status().followers[3].match_index == 1
    log.append = append  # type: ignore[method-assign]
    cluster.step(1, reply)
    assert cluster[1].raft.status().followers[3].recovering


def test_a_read_waits_for_an_answer_that_counts() -> None:
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.beat(1)
    cluster.crash(2)
    cluster[1].raft.step(AppendReply(3, 1, True, 1, 1, incarnation=9, recovering=True))
    cluster[1].raft.read_index(7)
    cluster.sent_by(1)
    assert not [
        m
        for _, m in cluster.step(1, AppendReply(3, 1, True, 1, 9, incarnation=9, recovering=True))
        if isinstance(m, ReadIndexReply)
    ]
    assert not cluster[1].reads
    cluster.step(1, AppendReply(3, 1, True, 2, 9, incarnation=9))
    assert [read.context for read in cluster[1].reads] == [7]


class Losing(Chaos):
    """Directories are emptied, copied and put back: never more than a majority can do without."""

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.copies: dict[int, tuple[MemoryLog, HardState]] = {}
        self.losses = self.random.choice([0.003, 0.01])
        self.lost = 0

    def event(self) -> None:
        super().event()
        draw = self.random.random()
        node = self.cluster[self.random.choice(list(self.cluster.nodes))]
        if draw < self.losses:
            if not node.down:
                self.copies[node.id] = node.saved()
        elif draw < 2 * self.losses and self._can_lose(node):
            self.asked = {(n, c): i for (n, c), i in self.asked.items() if n != node.id}
            self.cluster.put_back(node.id, self.copies.get(node.id) if self.random.random() < 0.7 else None)
            self.lost += 1
            if self.random.random() < 0.5:
                # Alone with one other: a majority of three, of which one has forgotten what it knew.
                self.cluster.heal()
                self.cluster.isolate(node.id, self.random.choice(list(self.cluster.nodes)))

    def change(self, node: Node) -> None:
        if not any(other.recovering for other in self.cluster.nodes.values()):
            super().change(node)

    def _can_lose(self, node: Node) -> bool:
        gone = {other.id for other in self.cluster.nodes.values() if other.recovering} | {node.id}
        known = [m for other in self.cluster.nodes.values() for _, m in other.raft._s.history]
        return all(len(gone & m.voters.keys()) <= len(m.voters) - majority(len(m.voters)) for m in known)


def run(seeds: range) -> int:
    lost = 0
    for seed in seeds:
        chaos = Losing(seed)
        try:
            chaos.run(3000)
        except BaseException as error:
            error.add_note(f"seed {seed}")
            raise
        assert not any(node.raft.recovering for node in chaos.cluster.nodes.values())
        lost += chaos.lost
    return lost


@pytest.mark.deep
@pytest.mark.parametrize("start", range(0, 120, 20))
def test_safety_and_healing_of_lost_disks(start: int) -> None:
    assert run(range(start, start + 20)) > 20


def forgetful_majority() -> Cluster:
    """1 leads term 1, alone; 2 leads term 2, in which 3 acknowledged an entry; then 3 forgets, and hears 1."""
    cluster = Cluster.of(3)
    cluster.elect(1)
    cluster.isolate(1)
    for node in (2, 3):
        cluster[node].elapse(T)
    cluster[2].time_out()
    cluster.settle()
    cluster.post(2, "known to be committed")
    cluster.settle()
    assert cluster[2].raft.commit_index == 3
    cluster.put_back(3)
    cluster.heal()
    cluster.isolate(2)
    cluster.post(1, "forgotten")
    for _ in range(3):
        cluster[1].elapse(100)
        cluster[3].elapse(100)
        cluster.settle()
    return cluster


def test_a_leader_that_is_behind_ends_no_recovery() -> None:
    cluster = forgetful_majority()
    assert cluster[3].raft.recovering
    assert cluster[1].raft.commit_index == 1
    cluster.heal()
    for node in cluster.nodes.values():
        node.elapse(100)
    cluster.settle()
    beats(cluster, 2)
    assert not cluster[3].raft.recovering
    assert "post known to be committed" in [text for _, text in cluster[3].log.entries()]


def test_the_rule_is_what_makes_it_safe(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Progress, "counts", property(lambda self: True))
    with pytest.raises(AssertionError, match="committed twice"):
        forgetful_majority()
