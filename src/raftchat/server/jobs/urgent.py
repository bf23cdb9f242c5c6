"""The leader orders the rings of urgent messages. All it needs is in the state, so a new leader simply goes on."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.urgent.messages import Ring
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services, leads

_LOOK_S = 0.5
_PEOPLE_MAX = 100
"""In one entry."""


class Ringing:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def run(self) -> None:
        """For one worker of each node."""
        services = self._services
        while True:
            await asyncio.sleep(_LOOK_S)
            if leads(services):
                with suppress(Problem):  # The next look finds the same people.
                    await self.look()

    async def look(self) -> None:
        """Ring those who are due. Raises Problem."""
        state, now_ms = self._services.replica.state, self._services.replica.log_time_ms
        due: list[tuple[int, bool]] = []
        for account in {person.account for each in state.urgent.recent(now_ms) for person in each.people}:
            quiet = is_quiet(state, account, self._services.time_ms())
            if len(due) < _PEOPLE_MAX and state.urgent.due(state, account, now_ms, is_quiet=quiet):
                due.append((account, quiet))
        if due:
            await commit_change(self._services, Ring(due).command())
