"""Fault: a disk has no space for new log files. It mostly hits the leader, and sometimes all nodes."""

from __future__ import annotations

from random import Random

from ..scheduler import SECOND
from ..simulation import Simulation
from . import Fault


class FullDisk(Fault):
    share = 0.4

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((2, 6)) * SECOND
        self.for_us = random.choice((1, 4, 12)) * SECOND
        self.leader_share = random.choice((0.3, 0.8))
        self.all_share = random.choice((0.0, 0.2))

    def start(self) -> None:
        self.again(self.every_us)

    def strike(self) -> None:
        random, simulation = self.random, self.simulation
        leaders, nodes = simulation.leaders(), simulation.up()
        if random.random() >= self.all_share:
            nodes = leaders[:1] if leaders and random.random() < self.leader_share else nodes
            nodes = [random.choice(nodes)] if nodes else []
        for node in nodes:
            simulation.say(f"the disk of node {node.id} is full")
            node.storage.disk.full = True
            after_us = int(random.expovariate(1.0) * self.for_us)
            simulation.scheduler.after(after_us, self._discard_log, node.id, node.life)
        self.again(self.every_us)

    def _discard_log(self, node: int, life: int) -> None:
        if self.simulation.nodes[node].life == life:
            self.simulation.nodes[node].storage.disk.full = False

    def heal(self) -> None:
        for node in self.simulation.nodes.values():
            node.storage.disk.full = False
