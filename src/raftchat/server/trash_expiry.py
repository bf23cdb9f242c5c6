"""On the leader, removes the rooms whose time in the trash is up (`chat/rooms/trash.py`)."""

from __future__ import annotations

import asyncio
import logging

from raftchat.chat.rooms.trash import ExpireRoom
from raftchat.server.access.commits import commit_change
from raftchat.server.http.problems import Problem
from raftchat.server.services.services import Services

log = logging.getLogger(__name__)


class TrashExpiry:
    def __init__(self, services: Services) -> None:
        self._services = services

    async def run(self) -> None:
        """For one worker of each node."""
        services = self._services
        while True:
            await asyncio.sleep(services.config.retention_interval_ms / 1000)
            if not (services.replica.replayed and services.is_ready and services.link.leads):
                continue
            rooms, now_ms = services.replica.state.trash.rooms, services.replica.log_time_ms
            try:
                for key in [key for key, trashed in rooms.items() if trashed.expires_ms <= now_ms]:
                    await commit_change(services, ExpireRoom().command(key))
            except Problem as problem:
                log.warning("The removal of a room from the trash waits: %s", problem.code)
