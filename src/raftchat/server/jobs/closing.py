"""Closes the team in the log while this node has `--auth required`, so that no node without that option opens it."""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.migrations import rules
from raftchat.chat.team.commands import set_closed
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services

log = logging.getLogger(__name__)

_INTERVAL_S = 0.5


class Closing:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def run(self) -> None:
        """For one worker of each node."""
        services = self._services
        while services.config.auth == "required":
            if self._is_due() and await services.keeps_up() and self._is_due():
                by = By(LOCAL_ADMIN, f"--auth required of node {services.link.leader.node_id}")
                with suppress(Problem):  # The next round tries again.
                    await commit_account_change(services, None, set_closed(by, closed=True))
                    log.info("Closed the team, because this node has --auth required")
            await asyncio.sleep(_INTERVAL_S)

    def _is_due(self) -> bool:
        state = self._services.replica.state
        return rules.CLOSED_BY_DEFAULT.holds(state) and not state.team.closed
