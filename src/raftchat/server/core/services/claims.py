"""Decides which of an account's devices notifies of a message: the one whose claim the leader passes on first.

Every worker remembers the recent claims, so they survive the leader. Two that cross during an election may both win.
A signal can be lost, so a claim is repeated until it comes back. Its ticket tells whether an earlier copy has won.
"""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import Sequence
from itertools import chain, count
from math import ceil
from typing import Any

import msgspec

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

REMEMBERED_MAX = 20_000
REPEAT_S = 1.0
_BATCH_MAX = 1_000

Claim = tuple[int, int]
"""The IDs of an account and of a message."""


class Claims(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._signals = services.signals
        self._timeout_s = services.config.request_timeout_ms / 1000
        self._tickets = (f"{services.signals.worker}-{number}" for number in count())
        self._claimed: OrderedDict[Claim, str] = OrderedDict()
        """The ticket that won."""
        self._waiting: dict[str, asyncio.Future[list[bool]]] = {}
        services.signals.on("claim", lambda *claim: self._on_signal([claim[:2]], claim[2]), int, int, str)
        services.signals.on("claims", self._on_signal, list, str)

    async def claim(self, claims: Sequence[Claim]) -> list[bool]:
        """For each, whether it is the account's first claim of the message. Raises TimeoutError."""
        new = [claim for claim in dict.fromkeys(claims) if claim not in self._claimed]
        batches = [new[start : start + _BATCH_MAX] for start in range(0, len(new), _BATCH_MAX)]
        answers = await asyncio.gather(*map(self._ask, batches))
        won = dict(zip(new, chain.from_iterable(answers), strict=True))
        return [won.pop(claim, False) for claim in claims]

    async def _ask(self, claims: list[Claim]) -> list[bool]:
        ticket = next(self._tickets)
        decided: asyncio.Future[list[bool]] = asyncio.get_running_loop().create_future()
        self._waiting[ticket] = decided
        name, values = ("claim", claims[0]) if len(claims) == 1 else ("claims", [claims])
        try:
            # Counted in attempts, because the clock also runs while this worker is too busy to read the answer.
            for _ in range(ceil(self._timeout_s / REPEAT_S)):
                self._signals.send(name, *values, ticket, ordered=True)
                await asyncio.wait([decided], timeout=REPEAT_S)
                if decided.done():
                    return decided.result()
            raise TimeoutError
        finally:
            del self._waiting[ticket]

    def _on_signal(self, claims: list[Any], ticket: str) -> None:
        try:
            checked = msgspec.convert(claims, list[Claim])
        except msgspec.ValidationError:
            return
        won = [self._claimed.setdefault(claim, ticket) == ticket for claim in checked]
        if (waiting := self._waiting.get(ticket)) is not None and not waiting.done():
            waiting.set_result(won)
        while len(self._claimed) > REMEMBERED_MAX:
            self._claimed.popitem(last=False)
