"""Tells all workers of the cluster which background work of a worker keeps failing, for the cluster's health.

A *job failure* has a cause outside this program, such as a port that is taken. It lasts until the same work succeeds.
Unexpected errors go to `faults.py` instead.
"""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_SIGNAL = "setback"
_HEARD_AGE_MAX_S = 10.0
"""A worker repeats its job failures each second. They are forgotten this long after that worker has ended."""
_REASON_MAX_CHARACTERS = 500


class Work(StrEnum):
    HTTP_PORT = "port 80"
    HTTPS_PORT = "port 443"
    NOTICES = "notices"
    SIGN_ON = "sign-on"
    SILENT_PROXY = "silent proxy"
    UNTRUSTED_PROXY = "untrusted proxy"
    UPLOADS = "uploads"


_OF_THE_LEADER = (Work.NOTICES, Work.SIGN_ON)
"""Work that moves with the leadership, so a success on any node ends its failure."""


class JobFailure(NamedTuple):
    work: str
    node: int
    """0: the work is the leader's."""
    reason: str


class JobFailures(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._own: dict[tuple[str, int], str] = {}
        self._heard: dict[tuple[str, int], tuple[str, float]] = {}
        """By work and node: the reason, and when it was last heard."""
        services.signals.on(_SIGNAL, self._hear, str, int, str)

    def failed(self, work: Work, reason: str) -> None:
        """Begin or continue a job failure. Administrators read `reason`, so it must hold no secret."""
        self._own[self._key(work)] = reason[:_REASON_MAX_CHARACTERS].rstrip(".") or "no reason is known"

    def succeeded(self, work: Work) -> None:
        """End the failure of this work in all workers, if there is one."""
        if (key := self._key(work)) in self._own or key in self._heard:
            self._hear(*key, "")
            self._services.signals.send(_SIGNAL, *key, "")

    def current(self) -> list[JobFailure]:
        """The job failures of all workers that this one hears from."""
        oldest_s = self._services.clock_s() - _HEARD_AGE_MAX_S
        reasons = {key: reason for key, (reason, heard_s) in self._heard.items() if heard_s > oldest_s} | self._own
        return [JobFailure(*key, reason) for key, reason in sorted(reasons.items())]

    def tick(self) -> None:
        for key, reason in self._own.items():
            self._services.signals.send(_SIGNAL, *key, reason)

    def _key(self, work: Work) -> tuple[str, int]:
        return work, 0 if work in _OF_THE_LEADER else self._services.link.node_id or 0

    def _hear(self, work: str, node: int, reason: str) -> None:
        if reason:
            self._heard[work, node] = reason, self._services.clock_s()
        else:
            self._heard.pop((work, node), None)
            self._own.pop((work, node), None)
