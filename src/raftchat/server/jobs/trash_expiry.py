"""On the leader, removes the rooms whose time in the trash is up, and dates those that a restore has brought along
(`chat/rooms/trash.py`). It goes by the same clock as retention."""

from __future__ import annotations

import asyncio
import logging

from raftchat.chat.rooms.trash import UNDATED, ExpireRoom
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.trusted_time import trusted_time

log = logging.getLogger(__name__)


class TrashExpiry:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._postponed = Postponed(services.faults, services.clock_s, "removing a room from the trash")

    async def run(self) -> None:
        """For one worker of each node."""
        while True:
            await asyncio.sleep(self._services.config.retention_interval_ms / 1000)
            try:
                await self.serve()
            except Problem as problem:
                log.warning("The removal of a room from the trash waits: %s", problem.code)

    async def serve(self) -> None:
        """As the leader, remove the trash's expired rooms, and give restored ones an expiry date. Raises Problem."""
        services, state = self._services, self._services.replica.state
        if not leads(services):
            return
        for key in list(state.trash.rooms):
            if key not in self._postponed:
                with self._postponed.on_error(key):
                    await self._serve_room(key)

    async def _serve_room(self, key: bytes) -> None:
        services, rooms = self._services, self._services.replica.state.trash.rooms
        if key not in rooms or rooms[key].expires_ms > max(services.replica.log_time_ms, services.time_ms()):
            return
        time = await trusted_time(services)
        if (trashed := rooms.get(key)) is None:
            return
        if trashed.until_ms == UNDATED:
            if not (time.doubted_from_ms or time.is_log_ahead):
                await commit_change(services, ExpireRoom().command(key))
        elif trashed.expires_ms <= time.now_ms:
            log.info("Removing a room for good: its time in the trash is up", extra={"room": key.decode()})
            await commit_change(services, ExpireRoom().command(key))
