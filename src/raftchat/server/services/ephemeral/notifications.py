"""Decides which of an account's devices notifies of a message: the one whose claim the leader passes on first.

Every worker remembers the recent claims, so they survive the leader. Two that cross during an election may both win.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from itertools import count

from raftchat.server.services.ephemeral.signals import Signals

REMEMBERED_MAX = 20_000
_TIMEOUT_S = 3


class Notifications:
    def __init__(self, signals: Signals, worker: str) -> None:
        """`worker`: a name that no other worker has."""
        self._signals = signals
        self._tickets = (f"{worker}-{number}" for number in count())
        self._claimed: OrderedDict[tuple[int, int], None] = OrderedDict()
        self._waiting: dict[str, asyncio.Future[bool]] = {}
        signals.on("claim", self._on_signal, int, int, str)

    async def claim(self, account: int, message_id: int) -> bool:
        """Whether this is the account's first claim of the message. Raises TimeoutError."""
        if (account, message_id) in self._claimed:
            return False
        ticket = next(self._tickets)
        self._waiting[ticket] = asyncio.get_running_loop().create_future()
        try:
            self._signals.send("claim", account, message_id, ticket, ordered=True)
            async with asyncio.timeout(_TIMEOUT_S):
                return await self._waiting[ticket]
        finally:
            del self._waiting[ticket]

    def _on_signal(self, account: int, message_id: int, ticket: str) -> None:
        if (waiting := self._waiting.get(ticket)) is not None and not waiting.done():
            waiting.set_result((account, message_id) not in self._claimed)
        self._claimed[account, message_id] = None
        if len(self._claimed) > REMEMBERED_MAX:
            self._claimed.popitem(last=False)
