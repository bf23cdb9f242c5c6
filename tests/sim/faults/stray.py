"""Fault: a leader is cut off with a long uncommitted tail, and reconnects once the other nodes have moved on.

Meanwhile rooms are removed, so the others' logs start after the last entry that they share with the old leader. It must
then install a snapshot that conflicts with its own entries. Often it is reconnected as soon as such a snapshot exists.
"""

from __future__ import annotations

from random import Random

from ..node import SimNode
from ..scheduler import MS, SECOND
from ..simulation import Simulation
from . import Fault

WATCH_US = 50 * MS


class DivergedLeader(Fault):
    share = 0.3

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self.every_us = random.choice((2, 8)) * SECOND
        self.gone_us = random.choice((4, 8, 16)) * SECOND
        self.posts = random.choice((20, 40, 80))
        self.removals = random.choice((0, 2, 4, 12))
        self.watch_share = random.choice((0.5, 1.0))
        """Of the strays: let back at the moment that is worst for them."""
        self._number = 0
        """Of the last stray: what belongs to an earlier one is void."""
        self._cut: list[tuple[int, int]] = []

    def start(self) -> None:
        if len(self.simulation.nodes) > 2:
            self.again(self.every_us)

    def strike(self) -> None:
        simulation, leaders = self.simulation, self.simulation.leaders()
        if not leaders:
            self.again(self.every_us)
            return
        stray, shared_index = leaders[0].id, leaders[0].view.last_index
        self._number += 1
        simulation.say(f"stray: leader {stray} is cut off with {self.posts} posts of its own")
        for other in simulation.nodes:
            for way in ((stray, other), (other, stray)):
                if other != stray:
                    simulation.network.cut(*way)
                    self._cut.append(way)
        for _ in range(self.posts // 4):
            simulation.clients.post_at(stray, count=4)
        for number in range(self.removals):
            after_us = int(self.gone_us * (number + 1) / (self.removals + 1))
            simulation.scheduler.after(after_us, self._remove_rooms, stray)
        if self.random.random() < self.watch_share:
            simulation.scheduler.after(WATCH_US, self._watch, self._number, leaders[0], shared_index)
        simulation.scheduler.after(self.gone_us, self._over, self._number)

    def _remove_rooms(self, stray: int) -> None:
        if self.simulation.faulty:
            leaders = [node.id for node in self.simulation.leaders() if node.id != stray]
            for node in leaders[:1]:
                self.simulation.clients.remove_rooms_at(node)

    def _watch(self, number: int, stray: SimNode, shared_index: int) -> None:
        """Until the others have a snapshot that the stray one's log reaches beyond, and nothing before it."""
        if number != self._number or not self._cut or not self.simulation.faulty:
            return
        for leader in self.simulation.leaders():
            snapshot_index = leader.maintenance.production.counters.snapshot_index
            if (
                leader is not stray
                and leader.storage.log.first_index > shared_index + 1
                and shared_index < snapshot_index <= stray.view.last_index
            ):
                self.simulation.trace.reached["snapshot that contradicts a log"] += 1
                self._over(number)
                return
        self.simulation.scheduler.after(WATCH_US, self._watch, number, stray, shared_index)

    def _over(self, number: int) -> None:
        if number == self._number and self._cut and self.simulation.faulty:
            self.heal()
            self.again(self.every_us)

    def heal(self) -> None:
        for way in self._cut:
            self.simulation.network.join(*way)
        self._cut = []
