"""Base class of the simulated clients: send a request to a node, wait for the answer or time out, pause, and repeat.

Each kind of client has its own random stream. The base class knows neither the requests' content nor the leader.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random
from typing import TYPE_CHECKING

from . import trace as t
from .scheduler import MS
from .worker import Post, Reading, Request

if TYPE_CHECKING:
    from .simulation import Simulation


class Client:
    def __init__(self, simulation: Simulation, random: Random, think_us: int) -> None:
        """`think_us`: mean pause between an answer and the next request."""
        self._simulation = simulation
        self._random = random
        self._think_us = think_us

    def _pause_us(self) -> int:
        return int(self._random.expovariate(1.0) * self._think_us) + MS

    def _later(self, again: Callable[[], None]) -> None:
        self._simulation.scheduler.after(self._pause_us(), again)

    def _somebody(self) -> int:
        """Any node, or one that believes to lead: also a deposed one."""
        leaders = self._simulation.leaders()
        if leaders and self._random.random() < 0.4:
            return self._random.choice(leaders).id
        return self._random.choice(list(self._simulation.nodes))

    def _wait(self, asked: Sequence[Post | Reading], again: Callable[[], None]) -> None:
        """Once a client has its answer, it thinks, then asks again."""
        waiting = [one for one in asked if not one.outcome]
        if not waiting:
            self._later(again)
            return
        left = len(waiting)

        def settled() -> None:
            nonlocal left
            left -= 1
            if left == 0:
                self._later(again)

        for one in waiting:
            one.on_outcome = settled

    def _be_patient(self, asked: Sequence[Post | Reading]) -> None:
        self._simulation.scheduler.after(self._simulation.plan.patience_us, _give_up, asked)

    def _send(self, node_id: int, posts: list[Post]) -> Request:
        simulation = self._simulation
        for post in posts:
            post.committed_before = simulation.committed.last_index
        request = Request(posts[0].number, node_id, posts, b"".join(post.record for post in posts))
        simulation.trace.event(simulation.scheduler.now_us, t.CLIENT, node_id, request.number, len(posts))
        if not simulation.nodes[node_id].submit(request):
            for post in posts:
                post.settle("failed")
        self._be_patient(posts)
        return request


def _give_up(asked: Sequence[Post | Reading]) -> None:
    for one in asked:
        one.settle("unknown")
