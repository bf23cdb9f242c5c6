"""Fault: random members are added, removed, promoted and demoted, regardless of other faults.

A removed node keeps running with its last configuration, and may be added again. Does not know which changes are valid.
"""

from __future__ import annotations

from random import Random

from raftchat.ipc.membership_requests import Action, Change

from ..scheduler import SECOND
from ..simulation import Simulation
from . import Fault

LAST_US = 6 * SECOND
"""Nothing is asked for so long before the faults stop: requests wait for a leader, and who comes has to catch up."""


class Members(Fault):
    share = 1.0

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = int(random.choice((0.3, 1, 2)) * SECOND)
        self.leader_share = random.choice((0.1, 0.3))
        self._asked = 0

    def start(self) -> None:
        if self.simulation.plan.changing:
            self.again(self.every_us)

    def strike(self) -> None:
        random, simulation = self.random, self.simulation
        if simulation.scheduler.now_us > simulation.plan.heal_us - LAST_US:
            return
        nodes, leaders = list(simulation.nodes), simulation.leaders()
        node = leaders[0].id if leaders and random.random() < self.leader_share else random.choice(nodes)
        known = leaders[0].raft.membership if leaders else simulation.membership
        actions = (Action.REMOVE, Action.PROMOTE, Action.DEMOTE) if node in known else (Action.ADD,)
        action = random.choice(actions)
        port = self._asked + 1 if simulation.moves else 1
        change = Change(action, node, f"http://node-{node}:{port}", random.random() < 0.2)
        asked = leaders[0].id if leaders and random.random() < 0.8 else random.choice(nodes)
        self._asked += 1
        simulation.say(f"members: {change} asked of {asked}")
        simulation.nodes[asked].change(self._asked, change)
        self.again(self.every_us)
