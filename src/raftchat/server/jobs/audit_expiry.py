"""On the leader, removes the audit records that are older than the team's limit (`chat/audit/limit.py`).

It goes by the same clock as retention.
"""

from __future__ import annotations

import asyncio
import logging

from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.trusted_time import trusted_time

log = logging.getLogger(__name__)


class AuditExpiry:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def run(self) -> None:
        """For one worker of each node."""
        while True:
            await asyncio.sleep(self._services.config.retention_interval_ms / 1000)
            try:
                await self.serve()
            except Problem as problem:
                log.warning("The removal of old audit records waits: %s", problem.code)

    async def serve(self) -> None:
        """As the leader, remove all expired records. Raises Problem."""
        services, replica = self._services, self._services.replica
        while leads(services):
            latest_ms = max(int(replica.log_time_ms), services.time_ms())
            if not replica.state.audit_limit.next_step(replica.state, latest_ms):
                return
            time = await trusted_time(services)
            # While the wall clock is doubted, the entry would stamp the log with it.
            if time.doubted_from_ms or not (step := replica.state.audit_limit.next_step(replica.state, time.now_ms)):
                return
            await commit_change(services, step.command())
