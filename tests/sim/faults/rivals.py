"""Fault: several nodes start elections at the same moment, which splits the vote term after term.

The leader may be cut off. The other nodes' clocks jump past their election timeouts, as after a machine was suspended.
Votes may be delayed until their term is over.
"""

from __future__ import annotations

from random import Random

from raftchat.raft.messages import PeerMessage, VoteReply

from ..checkers import Checker
from ..node import SimNode
from ..scheduler import MS, SECOND
from ..simulation import Simulation
from . import Fault


class Rivals(Fault):
    share = 0.3

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((2, 6)) * SECOND
        self.rounds = random.choice((1, 3, 8))
        """How often they lose patience before the leader may come back."""
        # Of three nodes, two are no rivals unless the third can choose.
        self.cut_share = random.choice((0.0, 0.5, 1.0)) if len(simulation.nodes) > 3 else 0.1
        self.rival_share = random.choice((0.5, 0.8, 1.0))
        self.late_share = random.choice((0.0, 0.3, 0.8))
        """Of the votes that are given meanwhile: they arrive when the next campaigns are under way."""
        self.rounds_left = 0
        self._round_us = simulation.plan.config.election_timeout_ms * MS // 3
        self._cut: list[tuple[int, int]] = []

    def start(self) -> None:
        if len(self.simulation.nodes) > 2:
            self.simulation.observers.add(_Trigger(self))
            self.again(self.every_us)

    def strike(self) -> None:
        leaders = self.simulation.leaders()
        if leaders and self.random.random() < self.cut_share:
            leader = leaders[0].id
            self.simulation.say(f"rivals: leader {leader} is cut off")
            for other in self.simulation.nodes:
                for way in ((leader, other), (other, leader)):
                    if other != leader:
                        self.simulation.network.cut(*way)
                        self._cut.append(way)
        self._lose_patience(self.rounds)

    def _lose_patience(self, rounds: int) -> None:
        if not self.simulation.faulty:
            return
        self.rounds_left = rounds
        if rounds == 0:
            self.heal()
            self.again(self.every_us)
            return
        for node in self.simulation.up():
            if self.random.random() < self.rival_share:
                node.leap(2 * self.simulation.plan.config.election_timeout_ms)
        self.simulation.scheduler.after(
            int(self._round_us * (0.5 + self.random.random())), self._lose_patience, rounds - 1
        )

    def delay(self, voter: int, rival: int) -> None:
        if self.rounds_left and self.random.random() < self.late_share:
            self.simulation.network.links[voter, rival].hold_us = int(self._round_us * (0.3 + 2 * self.random.random()))

    def heal(self) -> None:
        for way in self._cut:
            self.simulation.network.join(*way)
        self._cut = []


class _Trigger(Checker):
    def __init__(self, rivals: Rivals) -> None:
        super().__init__(rivals.simulation)
        self._rivals = rivals

    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None:
        if type(message) is VoteReply and message.granted and not message.pre:
            self._rivals.delay(node.id, target)
