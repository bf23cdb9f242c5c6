"""Fault: votes are delayed until their candidate campaigns again, so they arrive during a later election.

Two rivals reach the same voters, but not each other. Their election timeouts expire together, repeatedly. Votes for one
rival may be held back until it requests votes for a later term. Meanwhile the other rival gets votes.
"""

from __future__ import annotations

from random import Random

from raftchat.raft.messages import PeerMessage, RequestVote, VoteReply

from ..checkers import Checker
from ..node import SimNode
from ..scheduler import MS, SECOND
from ..simulation import Simulation
from . import Fault


class LateVotes(Fault):
    share = 0.3

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((4, 10)) * SECOND
        self.rounds = random.choice((2, 3, 6))
        """How often the two lose patience."""
        self.late_share = random.choice((0.5, 0.8))
        """Of the votes for them."""
        self.rivals: tuple[int, ...] = ()
        """Nobody, unless there is an election of this kind."""
        self._timeout_ms = simulation.plan.config.election_timeout_ms
        self._cut: list[tuple[int, int]] = []
        self._detained: list[tuple[int, int]] = []
        """Voter and rival."""

    def start(self) -> None:
        # Where nothing overtakes anything, an old vote comes before whatever was asked for later.
        if len(self.simulation.nodes) > 2 and not self.simulation.network.ordered:
            self.simulation.observers.add(_Trigger(self))
            self.again(self.every_us)

    def strike(self) -> None:
        simulation = self.simulation
        leaders = simulation.leaders()
        candidates = [node.id for node in simulation.members_up() if not node.paused and node not in leaders]
        if len(candidates) < 2:
            self.again(self.every_us)
            return
        first, second = self.rivals = tuple(self.random.sample(candidates, 2))
        simulation.say(f"late votes: {first} and {second} are rivals")
        for way in ((first, second), (second, first)):
            simulation.network.cut(*way)
            self._cut.append(way)
        for leader in leaders:
            # So that nobody hears from it; it may vote.
            leader.crash(power_lost=False)
            simulation.restart_later(leader, 1 * MS)
        for node in simulation.up():
            if node.id not in self.rivals:
                node.leap(self._timeout_ms)
        self._lose_patience(self.rounds)

    def _lose_patience(self, rounds: int) -> None:
        if not self.simulation.faulty:
            return
        if rounds == 0:
            self.heal()
            self.again(self.every_us)
            return
        for rival in self.rivals:
            if self.simulation.nodes[rival].up:
                self.simulation.nodes[rival].leap(2 * self._timeout_ms)
        after_us = int(self._timeout_ms * MS * (0.3 + 0.4 * self.random.random()))
        self.simulation.scheduler.after(after_us, self._lose_patience, rounds - 1)

    def voted(self, voter: int, rival: int) -> None:
        """The vote is about to be sent."""
        if rival in self.rivals and self.random.random() < self.late_share:
            self.simulation.network.links[voter, rival].detain = True
            self._detained.append((voter, rival))

    def campaigns(self, rival: int) -> None:
        """It asks for votes: those of earlier terms may come now."""
        for way in [way for way in self._detained if way[1] == rival]:
            self._release(way)

    def _release(self, way: tuple[int, int]) -> None:
        self._detained.remove(way)
        self.simulation.trace.reached["vote of an earlier term"] += self.simulation.network.release(*way)

    def heal(self) -> None:
        self.rivals = ()
        for way in self._cut:
            self.simulation.network.join(*way)
        self._cut = []
        for way in list(self._detained):
            self._release(way)


class _Trigger(Checker):
    def __init__(self, late_votes: LateVotes) -> None:
        super().__init__(late_votes.simulation)
        self._late_votes = late_votes

    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None:
        if type(message) is VoteReply and message.granted and not message.pre:
            self._late_votes.voted(node.id, target)
        elif type(message) is RequestVote and not message.pre:
            self._late_votes.campaigns(node.id)
