"""Moves the time of a worker in process."""

from __future__ import annotations

from tests.support.server.worker import Worker


def time_passes(worker: Worker, seconds: float) -> None:
    """For the worker; nothing is posted meanwhile."""

    def pass_by() -> None:
        replica = worker.server._replica
        before = replica._clock_s
        replica._clock_s = lambda: before() + seconds

    worker.call(pass_by)
