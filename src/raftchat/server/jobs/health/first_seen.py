"""Remembers since when each problem has been seen. The leader's signals make all workers of the cluster agree."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from raftchat.chat.cluster.health import ProblemID
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

MISSED_CHECKS_MAX = 3
"""A problem that was not seen for more checks has ended. One late answer of a member must not end it."""
_SIGNAL = "problem"


class _Seen(NamedTuple):
    since_ms: int
    """Log time."""
    last_s: float


class FirstSeen(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._seen: dict[ProblemID, _Seen] = {}
        services.signals.on(_SIGNAL, self._heard, str, int, int)

    def note(self, problems: Iterable[ProblemID]) -> dict[ProblemID, int]:
        """These problems exist now. Returns the log time at which each began."""
        services = self._services
        oldest_s = services.clock_s() - (MISSED_CHECKS_MAX + 0.5) * services.config.health_interval_ms / 1000
        self._seen = {problem: seen for problem, seen in self._seen.items() if seen.last_s > oldest_s}
        now_ms, first_seen = int(services.replica.log_time_ms), {}
        for problem in problems:
            first_seen[problem] = min(self._seen[problem].since_ms, now_ms) if problem in self._seen else now_ms
            self._heard(*problem, first_seen[problem])
        announced = services.replica.state.health.open
        return first_seen | {problem: announced[problem].since_ms for problem in first_seen.keys() & announced.keys()}

    def share(self, first_seen: dict[ProblemID, int]) -> None:
        for problem, since_ms in first_seen.items():
            self._services.signals.send(_SIGNAL, *problem, since_ms)

    def _heard(self, code: str, node: int, since_ms: int) -> None:
        self._seen[code, node] = _Seen(since_ms, self._services.clock_s())
