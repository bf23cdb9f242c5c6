"""On the leader, asks the authority when to renew each certificate (ARI, RFC 9773), and commits its advice."""

from __future__ import annotations

import logging

from raftchat.chat.cluster.domain import Advised, Certificate
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.domain.blocking_steps import call, connect
from raftchat.server.jobs.domain.failures import AuthorityFailed

log = logging.getLogger(__name__)

_RETRY_S = 3600.0
"""The pause after a request for advice has failed."""


class Advising:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._quiet_until_s: dict[str, float] = {}
        """For each name whose last request brought no advice, when to ask again."""
        self._is_failing = False

    async def ask_due(self, names: list[str]) -> None:
        """Ask about each of these names whose advice is missing or old. Raises Problem."""
        for name in names:
            if (certificate := self._due(name)) is not None:
                await self._ask(name, certificate)

    def _due(self, name: str) -> Certificate | None:
        services = self._services
        row = services.replica.state.domain.names.get(name)
        if row is None or services.clock_s() < self._quiet_until_s.get(name, 0):
            return None
        is_due = schedule.needs_advice(row, services.config.acme_directory, services.time_ms())
        return row.certificate if is_due else None

    async def _ask(self, name: str, certificate: Certificate) -> None:
        services, wait_s = self._services, 0.0
        try:
            window = await call(lambda: connect(services.config, certificate.directory).renewal_window(certificate))
        except AuthorityFailed as failure:
            if not self._is_failing:
                log.warning("Cannot ask when to renew %s, so its planned renewal stands: %s", name, failure)
            window, wait_s = None, failure.wait_s or _RETRY_S
        self._is_failing = bool(wait_s)
        if window is None:
            self._quiet_until_s[name] = services.clock_s() + schedule.advice_pause_ms(certificate, wait_s) / 1000
        elif (row := services.replica.state.domain.names.get(name)) is not None:
            advice = schedule.advice_of(certificate, window, row.advice, services.time_ms())
            await commit_change(services, Advised(name, certificate.checksum, advice).command())
            if advice.deadline_ms and not (row.advice and row.advice.deadline_ms):
                log.warning("The authority asks for an early replacement of the certificate of %s", name)
