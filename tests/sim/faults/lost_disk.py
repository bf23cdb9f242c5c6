"""Fault: a member loses its disk for good, and restarts in recovery with an empty disk or an old copy.

It never happens while another member recovers or has rot: that could lose entries that were durable on a majority.
"""

from __future__ import annotations

from random import Random

from ..disk import SimDisk
from ..node import SimNode
from ..scheduler import SECOND
from ..simulation import Simulation
from . import Fault


class LostDisk(Fault):
    share = 1.0

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((2, 6, 15)) * SECOND
        self.leader_share = random.choice((0.1, 0.5))
        self.copy_share = random.choice((0.0, 0.5, 1.0))
        self._copies: dict[int, SimDisk] = {}

    def start(self) -> None:
        if self.simulation.plan.wiping:
            self.again(self.every_us)

    def strike(self) -> None:
        random, simulation = self.random, self.simulation
        leaders = simulation.leaders()
        if may_lose(simulation):
            victim = random.choice(list(simulation.nodes.values()))
            if leaders and random.random() < self.leader_share:
                victim = leaders[0]
            lose(victim, self._copies.get(victim.id) if random.random() < self.copy_share else None)
            simulation.restart_later(victim)
        copied = random.choice(list(simulation.nodes.values()))
        if copied.up:
            self._copies[copied.id] = copied.storage.copy()
        self.again(self.every_us)


def may_lose(simulation: Simulation) -> bool:
    return not any(
        node.storage.recovering or (node.repair and node.repair.rotten()) for node in simulation.nodes.values()
    )


def lose(victim: SimNode, copy: SimDisk | None) -> None:
    """It goes down without its disk. `copy`: the older one that is there instead; None: an empty one."""
    simulation = victim._simulation
    victim.crash(power_lost=False)
    simulation.say(f"node {victim.id} has lost its disk" + (", an old copy is put back" if copy else ""))
    simulation.trace.reached["old disk put back" if copy else "disk lost"] += 1
    victim.storage.lose(copy)
