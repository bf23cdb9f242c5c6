"""Decides which of an account's devices notifies of a message: the one whose claim the leader passes on first.

Every worker remembers the recent claims, so they survive the leader. Two that cross during an election may both win.
A signal can be lost, so a claim is repeated until it comes back. Its ticket tells whether an earlier copy has won.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from itertools import count
from math import ceil

from raftchat.server.services.feature import Feature
from raftchat.server.services.services import Services

REMEMBERED_MAX = 20_000
REPEAT_S = 1.0


class Claims(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._signals = services.signals
        self._timeout_s = services.config.request_timeout_ms / 1000
        self._tickets = (f"{services.signals.worker}-{number}" for number in count())
        self._claimed: OrderedDict[tuple[int, int], str] = OrderedDict()
        """By account and message: the ticket that won."""
        self._waiting: dict[str, asyncio.Future[bool]] = {}
        services.signals.on("claim", self._on_signal, int, int, str)

    async def claim(self, account: int, message_id: int) -> bool:
        """Whether this is the account's first claim of the message. Raises TimeoutError."""
        if (account, message_id) in self._claimed:
            return False
        ticket = next(self._tickets)
        decided: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self._waiting[ticket] = decided
        try:
            # Counted in attempts, because the clock also runs while this worker is too busy to read the answer.
            for _ in range(ceil(self._timeout_s / REPEAT_S)):
                self._signals.send("claim", account, message_id, ticket, ordered=True)
                await asyncio.wait([decided], timeout=REPEAT_S)
                if decided.done():
                    return decided.result()
            raise TimeoutError
        finally:
            del self._waiting[ticket]

    def _on_signal(self, account: int, message_id: int, ticket: str) -> None:
        winner = self._claimed.setdefault((account, message_id), ticket)
        if (waiting := self._waiting.get(ticket)) is not None and not waiting.done():
            waiting.set_result(winner == ticket)
        if len(self._claimed) > REMEMBERED_MAX:
            self._claimed.popitem(last=False)
