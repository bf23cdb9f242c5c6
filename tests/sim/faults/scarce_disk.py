"""Fault: a disk has space for only one more segment, or its ballast is deleted or cannot be released for a while."""

from __future__ import annotations

from random import Random

from ..scheduler import SECOND
from ..simulation import Simulation
from . import Fault


class ScarceDisk(Fault):
    share = 0.4

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((1, 3)) * SECOND
        self.for_us = random.choice((1, 4, 12)) * SECOND
        self.filling_share = random.choice((0.2, 0.5))

    def start(self) -> None:
        self.again(self.every_us)

    def strike(self) -> None:
        random, simulation = self.random, self.simulation
        nodes = simulation.up()
        if nodes:
            node = random.choice(nodes)
            after_us = int(random.expovariate(1.0) * self.for_us)
            if random.random() < self.filling_share:
                simulation.say(f"the disk of node {node.id} has room for one more segment")
                node.maintenance.disk_fills = True
            elif random.random() < 0.5:
                simulation.say(f"the ballast of node {node.id} is deleted")
                node.storage.disk.ballast_bytes = 0
            else:
                simulation.say(f"the ballast of node {node.id} cannot be given up")
                node.maintenance.ballast_stays = True
            simulation.scheduler.after(after_us, node.maintenance.heal_disk)
        self.again(self.every_us)

    def heal(self) -> None:
        for node in self.simulation.up():
            node.maintenance.heal_disk()
