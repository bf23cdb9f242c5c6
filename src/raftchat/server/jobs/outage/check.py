"""Finds out whether a post would succeed on this node, without writing one."""

from __future__ import annotations

import asyncio
from contextlib import suppress

import msgspec

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.health.members import ClusterStatus
from raftchat.server.jobs.health.obstacles import Obstacle, disk_obstacle, leader_obstacle, only_here

_PAUSE_S = 0.1
"""The least time between two checks' starts. Anybody may ask for one, and each costs all members some work."""


class PostCheck(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.status: ClusterStatus | None = None
        """What the members reported for the latest check that the Raft process answered."""
        self._next_check: asyncio.Task[Obstacle | None] | None = None
        self._next_s = 0.0

    async def obstacle(self) -> Obstacle | None:
        """Return why a post would fail now, or None. Callers share the next check that begins."""
        if self._next_check is None:
            self._next_check = asyncio.create_task(self._check())
        return await asyncio.shield(self._next_check)

    async def _check(self) -> Obstacle | None:
        services, config, loop = self._services, self._services.config, asyncio.get_running_loop()
        await asyncio.sleep(max(0, self._next_s - loop.time()))
        self._next_s = loop.time() + _PAUSE_S
        # A later caller must not get this result: the leader may confirm it just before an outage.
        self._next_check = None
        is_confirmed = False
        # Like a post, this waits out an election. It fails on a leader that has not noticed yet that it is cut off.
        with suppress(TimeoutError):
            async with asyncio.timeout(config.request_timeout_ms / 1000):
                is_confirmed = await services.keeps_up()
        try:
            report = await services.link.status(config.status_timeout_ms, view=True)
        except TimeoutError, ConnectionError:
            return Obstacle(
                only_here(services.link.node_id or 0),
                # Translators: "Its" is a server's. Raft is a name.
                lambda words: words.t("Its Raft process does not answer."),
                lambda words: words.t(
                    "Run “{command}” there, and check its disk.", command="systemctl restart raft-chat"
                ),
            )
        self.status = status = msgspec.convert(report, ClusterStatus)
        # A node that is cut off knows nothing of the other disks.
        knows_disks = status.leader or len(status.voters) == 1
        if knows_disks and (obstacle := disk_obstacle(config, status)):
            return obstacle
        return None if is_confirmed else leader_obstacle(status)
