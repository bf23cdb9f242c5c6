"""Reaches the socket that gets a bot's events, on whichever worker of whichever node it is.

A *holder* is a number at which one worker takes calls. That of a bot's socket is its `Place.holder`. Whoever waits for
a bot's answer has one too, so the answer is a call, and the socket's worker can ask whether it is still awaited.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Callable
from functools import partial
from itertools import count
from typing import Any

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

ATTEMPTS = 6
REPEAT_S = 0.5
READING_S = 2.0
"""For a bot to answer a ping."""
ANSWER_S = 5.0
"""For a bot to acknowledge. Slack waits three seconds."""
_WANTED_S = 15.0
_REMEMBERED_MAX = 1_000
_ASKERS = 1 << 52
"""Their holders begin here, above every index, and stay exact in any parser of JSON."""

Call = dict[str, Any]
"""Empty: it only asks whether the socket is there."""


class BotCalls(Feature):
    by_http: Callable[[int, Call], None]
    """Posts a call to a bot's request URL. The worker sets it at its start."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.holders: dict[int, Callable[[Call], None]] = {}
        """This worker's. Their functions must neither wait nor raise."""
        self._http_holders: dict[int, int] = {}
        self._unasked: set[int] = set()
        self._signals = signals = services.signals
        self._names = (f"{signals.worker}-{number}" for number in count())
        self._waiting: dict[str, asyncio.Event] = {}
        self._taken: OrderedDict[str, None] = OrderedDict()
        signals.on("bot call", self._on_call, int, str, dict)
        signals.on("bot call taken", self._on_taken, str)

    def http_holder(self, bot: int) -> int:
        """Where this worker itself takes the calls for a bot with request URLs."""
        if bot not in self._http_holders:
            self._http_holders[bot] = self._new_asker(partial(self.by_http, bot))
        return self._http_holders[bot]

    async def ask(self, holder: int, call: Call) -> Call | None:
        """The answer for `call["asker"]`. Empty if none came in time, and None if the call was not confirmed."""
        answers: asyncio.Queue[Call] = asyncio.Queue()
        asker = self._new_asker(answers.put_nowait)
        try:
            if not await self.call(holder, call | {"asker": asker}) and answers.empty():
                return None
            return await asyncio.wait_for(answers.get(), READING_S + ANSWER_S + 1)
        except TimeoutError:
            return {}
        finally:
            del self.holders[asker]

    async def tell(self, holder: int, call: Call) -> bool:
        """Like `call`, with an `asker` that stays for as long as the call is still wanted.

        The socket's worker asks there before it delivers the call. So after False, the call is never delivered.
        """
        self._unasked.add(asker := self._new_asker(lambda _: None))
        asyncio.get_running_loop().call_later(_WANTED_S, self.holders.pop, asker, None)
        try:
            if await self.call(holder, call | {"asker": asker}) or asker not in self._unasked:
                return True
            self.holders.pop(asker, None)
            return False
        finally:
            self._unasked.discard(asker)

    def _new_asker(self, take: Callable[[Call], None]) -> int:
        self.holders[asker := _ASKERS + int.from_bytes(self._services.random_bytes(6))] = take
        return asker

    async def call(self, holder: int, call: Call, attempts: int = ATTEMPTS) -> bool:
        """Whether the socket confirmed the call. Signals can be lost, so it is repeated, but taken only once."""
        name = next(self._names)
        taken = self._waiting[name] = asyncio.Event()
        try:
            for _ in range(attempts):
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
        self._unasked.discard(holder)
        self._signals.send("bot call taken", name)
        if call and name not in self._taken:
            self._taken[name] = None
            if len(self._taken) > _REMEMBERED_MAX:
                self._taken.popitem(last=False)
            take(call)

    def _on_taken(self, name: str) -> None:
        if name in self._waiting:
            self._waiting[name].set()
