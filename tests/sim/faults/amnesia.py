"""Fault: a member loses its disk just after it has cast a vote or helped to commit an entry.

    vote    The cluster splits in two, and only the member reaches both sides. A rival of the leader campaigns and gets
            the member's vote, which is delayed. Meanwhile the member restarts and follows the old leader.
    entry   The leader commits an entry with the member and just enough others. Then all of those but the member are
            cut off, and the member is left with nodes that never had the entry.

If the member counted before it had recovered, two leaders would commit or an entry would be lost. Checkers detect that.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random

from raftchat.raft.messages import PeerMessage, Role, VoteReply

from ..checkers import Checker
from ..disk import SimDisk
from ..node import SimNode
from ..scheduler import MS, SECOND
from ..simulation import Simulation
from . import Fault
from .lost_disk import lose, may_lose


class Amnesia(Fault):
    share = 0.8

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((2, 6)) * SECOND
        self.vote_share = random.choice((0.3, 0.7, 1.0))
        self.copy_share = random.choice((0.0, 0.5, 1.0))
        self._timeout_us = simulation.plan.config.election_timeout_ms * MS
        self._cut: list[tuple[int, int]] = []
        self.number = 0
        """Of the last strike: what belongs to an earlier one is void."""
        self._copy: SimDisk | None = None
        self.member: SimNode | None = None
        """The one that is to forget; None: nobody is."""
        self.rival = 0
        """Whose vote it is to forget; 0: it is to forget an entry that `leader` commits."""
        self.leader: SimNode | None = None
        self.commit_index = 0
        """What the leader is to commit is behind this."""
        self._holders: list[SimNode] = []
        """Who besides the member has that, and is cut off when it is committed."""

    def start(self) -> None:
        if self.simulation.plan.wiping:
            self.simulation.observers.add(_Trigger(self))
            self.again(self.every_us)

    def strike(self) -> None:
        leaders = self.simulation.leaders()
        if leaders and may_lose(self.simulation) and len(self.simulation.up()) > len(self.simulation.nodes) // 2:
            leader = leaders[0]
            others = [node for node in self.simulation.nodes.values() if node is not leader]
            self.random.shuffle(others)
            self.number += 1
            self._copy = others[0].storage.copy() if self.random.random() < self.copy_share else None
            self.member, self.leader = others[0], leader
            if self.random.random() < self.vote_share:
                self._have_it_vote(leader, others[0], others[1:])
            else:
                self._have_it_commit(leader, others[0], others[1:])
            self._after(3, self._over)
        else:
            self.again(self.every_us)

    def _have_it_vote(self, leader: SimNode, member: SimNode, others: list[SimNode]) -> None:
        rivals, friends = others[: (len(others) + 1) // 2], others[(len(others) + 1) // 2 :]
        self.rival = rivals[0].id
        self.simulation.say(f"amnesia: node {member.id} is to forget its vote for {self.rival}")
        self._separate([leader, *friends], rivals)
        for node in (member, *rivals):
            if node.up:
                # They have not heard from the leader for long, and the rival loses patience first.
                node.leap(self.simulation.plan.config.election_timeout_ms * (2 if node is rivals[0] else 1))

    def _have_it_commit(self, leader: SimNode, member: SimNode, others: list[SimNode]) -> None:
        few = len(others) // 2
        self.rival = 0
        self.commit_index = leader.view.last_index
        self._holders = [leader, *others[:few]]
        self.simulation.say(f"amnesia: node {member.id} is to forget what {leader.id} commits with it")
        self._separate([leader, member, *others[:few]], others[few:])
        self.simulation.clients.post_at(leader.id)

    def forget(self, number: int) -> None:
        """The member promised what it was to promise."""
        member, leader = self.member, self.leader
        if member is None or leader is None or number != self.number or not self.simulation.faulty:
            return
        self.member = None
        if not may_lose(self.simulation):
            return
        lose(member, self._copy)
        self.simulation.restart_later(member, self.random.choice((1, 5, 20)) * MS)
        reached = self.simulation.trace.reached
        if self.rival:
            reached["disk lost after a vote"] += 1
            for delay in (0.1, 0.3, 0.6):
                self._after(delay, lambda: self.simulation.clients.post_at(leader.id))
        else:
            reached["disk lost after an entry was committed by it"] += 1
            rest = [node for node in self.simulation.nodes.values() if node not in self._holders]
            self.heal()
            self._separate(self._holders, rest)
            for node in rest:
                if node.up:
                    node.leap(2 * self.simulation.plan.config.election_timeout_ms)

    def delay_vote(self, voter: int, rival: int) -> None:
        self.simulation.network.links[voter, rival].hold_us = int(self._timeout_us * (0.2 + 0.7 * self.random.random()))

    def _after(self, timeouts: float, act: Callable[[], object]) -> None:
        number = self.number

        def due() -> None:
            if number == self.number and self.simulation.faulty:
                act()

        self.simulation.scheduler.after(int(timeouts * self._timeout_us), due)

    def _over(self) -> None:
        self.member = None
        self.heal()
        self.again(self.every_us)

    def _separate(self, here: Sequence[SimNode], there: Sequence[SimNode]) -> None:
        for one in here:
            for other in there:
                for way in ((one.id, other.id), (other.id, one.id)):
                    self.simulation.network.cut(*way)
                    self._cut.append(way)

    def heal(self) -> None:
        for way in self._cut:
            self.simulation.network.join(*way)
        self._cut = []


class _Trigger(Checker):
    def __init__(self, amnesia: Amnesia) -> None:
        super().__init__(amnesia.simulation)
        self._amnesia = amnesia

    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None:
        if type(message) is VoteReply and message.granted and not message.pre:
            amnesia = self._amnesia
            if node is amnesia.member and target == amnesia.rival:
                amnesia.delay_vote(node.id, target)
                self._soon()

    def turned(self, node: SimNode) -> None:
        amnesia = self._amnesia
        if (
            amnesia.member is not None
            and not amnesia.rival
            and node is amnesia.leader
            and node.role is Role.LEADER
            and node.commit_index > amnesia.commit_index
        ):
            self._soon()

    def _soon(self) -> None:
        """Not from within an iteration."""
        self.simulation.scheduler.after(0, self._amnesia.forget, self._amnesia.number)
