"""The rings of urgent messages, for open pages. Devices that get pushes have them from `server/jobs/push/`.

A browser lets a page that nobody has clicked make no sound. So a page says when it can, and only then counts as a
device. Each worker repeats these accounts to all others, and one that is not repeated expires.
"""

from __future__ import annotations

from math import inf

import orjson

from raftchat.chat.urgent.messages import Rang
from raftchat.server.core.feeds.feed import AccountEventFeed, Subscription
from raftchat.server.core.feeds.frame import Frame, Message
from raftchat.server.core.feeds.presence import EXPIRY_S, REPEAT_S
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.services import Services


class UrgentRing(Shape):
    room_name: str
    post: Message


class UrgentRingFrame(Frame):
    meaning = "an urgent message rings the account, also in a quiet time. It is sent anew until the message is read."
    urgent_ring: UrgentRing


class Audibility(Shape):
    on: bool


class AudibleRequest(Frame):
    meaning = (
        "whether this client makes a sound at `UrgentRing`. While it does, writers are not told that the account has"
        " no device. It needs a login whose token is not limited to rooms."
    )
    audible: Audibility


class UrgentFeed(AccountEventFeed):
    flag, frames, events, takes = "urgent", (UrgentRingFrame,), (Rang,), (AudibleRequest,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._audible: set[Subscription] = set()
        self._until_s: dict[int, float] = {}
        """By account, from all workers."""
        self._send_at_s = -inf
        services.signals.on("audible", self._on_signal, list)

    def is_audible(self, account: int) -> bool:
        """Whether the account has a page open, on any node, that can make a sound."""
        return self._until_s.get(account, -inf) > self._services.clock_s()

    def received(self, subscription: Subscription, frame: AudibleRequest) -> None:
        if frame.audible.on:
            self._audible.add(subscription)
            self._send_at_s = -inf
        else:
            self._audible.discard(subscription)

    def detach(self, subscription: Subscription) -> None:
        super().detach(subscription)
        self._audible.discard(subscription)

    def tick(self) -> None:
        if (now_s := self._services.clock_s()) < self._send_at_s:
            return
        self._send_at_s = now_s + REPEAT_S
        self._until_s = {id: until_s for id, until_s in self._until_s.items() if until_s > now_s}
        sockets = self._audible & self._account_of.keys()
        if accounts := {self._account_of[each] for each in sockets if each.may_list_people}:
            self._services.signals.send("audible", [*accounts])

    def _on_signal(self, accounts: list[object]) -> None:
        self._until_s |= dict.fromkeys((id for id in accounts if type(id) is int), self._services.clock_s() + EXPIRY_S)

    def tell(self, account: int, events: list[Rang]) -> None:
        replica, (_, key, id) = self._services.replica, events[-1]
        # A worker that catches up must not ring for what has been read, or has ended, since.
        message = replica.state.urgent.by_id.get(id)
        if message is not None and message.waits_for(replica.state, account, replica.log_time_ms):
            (post,) = orjson.loads(replica.messages(key, [id]))
            self.send(account, UrgentRingFrame(UrgentRing(key.decode(), post)), room=key)
