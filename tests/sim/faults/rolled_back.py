"""Fault: a follower's disk is rolled back in place to an earlier state. Only its leader can detect that.

Until the leader does, the member may vote twice. So this fault is only for runs without other faults: it has its own
test and is not listed in `run.py`.
"""

from __future__ import annotations

from random import Random

from ..disk import SimDisk
from ..scheduler import MS, SECOND
from ..simulation import Simulation
from . import Fault


class RolledBack(Fault):
    share = 1.0

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((1, 3)) * SECOND
        self._copies: dict[int, tuple[int, SimDisk]] = {}
        """Node → the last entry that it had, and its disk then."""
        self._unnoticed: dict[int, int] = {}
        """Node whose disk was put back → the life in which it was."""

    def start(self) -> None:
        plan = self.simulation.plan
        # All must be there at the end: one of them may be recovering.
        if plan.voters > 2 and plan.restart_all and not plan.changing:
            self.again(self.every_us)

    def strike(self) -> None:
        simulation, nodes = self.simulation, list(self.simulation.nodes.values())
        leaders = simulation.leaders()
        calm = len(simulation.up()) == len(nodes) and not any(
            node.storage.recovering or node.storage.incarnation == self._unnoticed.get(node.id) for node in nodes
        )
        if leaders and calm and all(node.leader == leaders[0].id for node in nodes):
            victim = self.random.choice([node for node in nodes if node is not leaders[0]])
            acknowledged = leaders[0].raft.status().followers[victim.id].match_index
            last_index, copy = self._copies.get(victim.id, (acknowledged, None))
            if copy is not None and last_index < acknowledged:
                victim.crash(power_lost=False)
                simulation.say(f"the disk of node {victim.id} is put back to what it was at entry {last_index}")
                simulation.trace.reached["disk rolled back"] += 1
                victim.storage.lose(copy, noticed=False)
                self._unnoticed[victim.id] = victim.storage.incarnation
                simulation.restart_later(victim, 5 * MS)
            copied = self.random.choice(nodes)
            if copied.up:
                self._copies[copied.id] = copied.view.last_index, copied.storage.copy()
        self.again(self.every_us)

    def heal(self) -> None:
        """Whoever was put back last finds out with the next heartbeat."""
