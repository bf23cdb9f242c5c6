"""The `Claim` frames. After an `@all`, every tab asks at once, so the claims of all sockets are decided together.

This feed is not in `server/core/feeds/`, because the actions that it calls are above that package.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from functools import cache, partial
from typing import Annotated

from msgspec import Meta

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.actions.notification_claims import fields_of, is_due
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.claims import Claims
from raftchat.server.core.services.fanout.hub import Sink
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices

_GATHER_S = 0.05
_WAITING_MAX, _OF_SOCKET_MAX = 20_000, 16


class Claim(Shape):
    room_name: Annotated[str, Meta(max_length=255)]
    id: api.Id
    if_meant: bool = False


class ClaimRequest(Frame):
    meaning = f"as `POST /me/notifications`. The answer is `Claimed`. At most {_OF_SOCKET_MAX} may wait."
    claim: Claim


class Decision(Shape):
    id: int
    notify: Annotated[bool | None, Rule("`Show` of that route. null: the route tells why this was not decided.")]


class ClaimedFrame(Frame):
    meaning = (
        "the answer to a `Claim`. `Notify` is null if it was not decided: without a login or a leader, or if too many"
        " wait."
    )
    claimed: Decision


_Waiting = list[tuple[Subscription, Session, Claim]]


class ClaimFeed(Feed):
    flag, frames, takes = "claims", (ClaimedFrame,), (ClaimRequest,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._waiting: _Waiting = []
        self._counts = Counter[Sink]()
        self._task: asyncio.Task[None] | None = None

    def received(self, subscription: Subscription, frame: ClaimRequest) -> None:
        is_full = len(self._waiting) >= _WAITING_MAX or self._counts[subscription.socket] >= _OF_SOCKET_MAX
        if (session := subscription.login.session) is None or is_full:
            subscription.send(ClaimedFrame(Decision(frame.claim.id, None)))
            return
        self._counts[subscription.socket] += 1
        self._waiting.append((subscription, session, frame.claim))
        if self._task is None:
            self._task = asyncio.get_running_loop().create_task(self._run())

    async def _run(self) -> None:
        try:
            while self._waiting:
                await asyncio.sleep(_GATHER_S)
                waiting, self._waiting = self._waiting, []
                self._counts.clear()
                try:
                    answers = await self._decide(waiting)
                except Exception as error:
                    self._services.faults.note_if_unexpected(self.doing, error)
                    answers = [None] * len(waiting)
                encoded = cache(lambda number, answer: ClaimedFrame(Decision(number, answer)).encoded())
                for (subscription, _, claim), answer in zip(waiting, answers, strict=True):
                    subscription.socket.write(encoded(claim.id, answer))
        finally:
            self._task = None

    async def _decide(self, waiting: _Waiting) -> list[bool | None]:
        services, slices = self._services, TimeSlices(self._services.clock_s)
        await services.wait_current()
        message, now_ms = cache(partial(fields_of, services)), services.time_ms()
        answers: list[bool | None] = []
        for _, session, claim in waiting:
            key = claim.room_name.encode()
            try:
                require_writable(session)
                require_current(services, session)
                fields = message(key, claim.id) if services.visibility.sees(session, key) else None
                answers.append(is_due(services, session, key, claim.id, fields, now_ms if claim.if_meant else None))
            except Exception as error:
                services.faults.note_if_unexpected(self.doing, error)
                answers.append(None)
            await slices.pause_if_due()
        due = [(session.account.id, claim.id) for (_, session, claim), on in zip(waiting, answers, strict=True) if on]
        won = iter(await Claims.of(services).claim(due))
        return [answer and next(won) for answer in answers]
