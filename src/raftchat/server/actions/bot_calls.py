"""Reaches the socket that gets a bot's events, on whichever worker of whichever node it is."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Callable
from itertools import count
from typing import Any

from raftchat.server.services.feature import Feature
from raftchat.server.services.services import Services

ATTEMPTS = 6
REPEAT_S = 0.5
_REMEMBERED_MAX = 1_000

Call = dict[str, Any]
"""Empty: it only asks whether the socket is there."""


class BotCalls(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.holders: dict[int, Callable[[Call], None]] = {}
        """This worker's sockets, by `Place.holder`. Their functions must neither wait nor raise."""
        self._signals = signals = services.signals
        self._names = (f"{signals.worker}-{number}" for number in count())
        self._waiting: dict[str, asyncio.Event] = {}
        self._taken: OrderedDict[str, None] = OrderedDict()
        signals.on("bot call", self._on_call, int, str, dict)
        signals.on("bot call taken", self._on_taken, str)

    async def call(self, holder: int, call: Call) -> bool:
        """Whether the socket confirmed the call. Signals can be lost, so it is repeated, but taken only once."""
        name = next(self._names)
        taken = self._waiting[name] = asyncio.Event()
        try:
            for _ in range(ATTEMPTS):
                self._signals.send("bot call", holder, name, call)
                try:
                    async with asyncio.timeout(REPEAT_S):
                        return await taken.wait()
                except TimeoutError:
                    continue
            return False
        finally:
            del self._waiting[name]

    def _on_call(self, holder: int, name: str, call: Call) -> None:
        if (take := self.holders.get(holder)) is None:
            return
        self._signals.send("bot call taken", name)
        if call and name not in self._taken:
            self._taken[name] = None
            if len(self._taken) > _REMEMBERED_MAX:
                self._taken.popitem(last=False)
            take(call)

    def _on_taken(self, name: str) -> None:
        if name in self._waiting:
            self._waiting[name].set()
