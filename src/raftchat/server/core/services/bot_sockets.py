"""Counts a bot's sockets on all workers of the cluster, for its status."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from typing import Literal
from uuid import uuid4

from raftchat.server.core.services import bot_calls
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

Sort = Literal["all", "socket mode", "interactions", "commands"]


class BotSockets(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.counters: dict[Sort, Callable[[int], int]] = {}
        """Each returns how many such sockets a bot has on this worker."""
        self._sums: dict[str, Counter[Sort]] = {}
        services.signals.on("count bot sockets", self._on_question, str, int)
        services.signals.on("bot sockets", self._on_answer, str, dict)

    async def count(self, bot: int) -> Counter[Sort]:
        """Count a bot's sockets. Leaves out those of workers that answer late."""
        sums = self._sums[name := uuid4().hex] = Counter()
        try:
            self._services.signals.send("count bot sockets", name, bot)
            await asyncio.sleep(bot_calls.REPEAT_S)
            return sums
        finally:
            del self._sums[name]

    def _on_question(self, name: str, bot: int) -> None:
        if any((counts := {sort: count(bot) for sort, count in self.counters.items()}).values()):
            self._services.signals.send("bot sockets", name, counts)

    def _on_answer(self, name: str, counts: dict[Sort, int]) -> None:
        if name in self._sums:
            self._sums[name].update(counts)
