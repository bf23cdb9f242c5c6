"""Tells the sockets of all nodes who is typing in a room that they may see."""

from __future__ import annotations

from collections import OrderedDict
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.feeds.feed import ShownRoomFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.feeds.presence import INTERVAL_S
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.faults import carry_on
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.services import Services


class Typist(Shape):
    room_name: str
    user: str


class TypingFrame(Frame):
    meaning = f"somebody is typing. There is at most one in {INTERVAL_S} s for each person."
    typing: Typist


class TypingRoom(Shape):
    room_name: str


class TypingRequest(Frame):
    meaning = "as `POST /rooms/{room}/typing`, without an answer."
    typing: TypingRoom


class _Throttle:
    """Lets each account pass once in `INTERVAL_S`."""

    def __init__(self) -> None:
        self._passed: OrderedDict[int, float] = OrderedDict()

    def passes(self, account: int, now_s: float) -> bool:
        while self._passed and next(iter(self._passed.values())) <= now_s - INTERVAL_S:
            self._passed.popitem(last=False)
        if account in self._passed:
            return False
        self._passed[account] = now_s
        return True


class _Typed(NamedTuple):
    room: str
    applied_index: int
    """Of the sender. Before that entry, this worker may not know that somebody lost the right to see the room."""
    received_s: float


class TypingFeed(ShownRoomFeed):
    flag, frames, takes = "presence", (TypingFrame,), (TypingRequest,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._replica = replica = services.replica
        self._signals = signals = services.signals
        self._clock_s = services.clock_s
        # The second one is for an account that types on several workers.
        self._sent, self._delivered = _Throttle(), _Throttle()
        self._waiting: dict[int, _Typed] = {}
        replica.subscribe(lambda _: self._send_waiting(), posts_too=self._waiting, recover=carry_on)
        signals.on("typing", self._on_signal, int, str, int)

    def received(self, subscription: Subscription, frame: TypingRequest) -> None:
        if (session := subscription.login.session) is not None and not subscription.login.revoked:
            self.types(session, room_called(self._services, session, frame.typing.room_name.encode()))

    def types(self, session: Session, key: bytes) -> None:
        """Does nothing if the session is read-only or sees no such room, or its account has typed just before."""
        if session.read_only:
            return
        if self._services.visibility.sees(session, key) and self._sent.passes(session.account.id, self._clock_s()):
            self._signals.send("typing", session.account.id, key.decode(), self._replica.applied_index)

    def _on_signal(self, account: int, room: str, applied_index: int) -> None:
        self._waiting[account] = _Typed(room, applied_index, self._clock_s())
        self._send_waiting()

    def _send_waiting(self) -> None:
        """Tell what has waited for entries."""
        if not self._waiting:
            return
        now_s = self._clock_s()
        for account, typed in list(self._waiting.items()):
            if typed.received_s <= now_s - INTERVAL_S:
                del self._waiting[account]
            elif typed.applied_index <= self._replica.applied_index:
                del self._waiting[account]
                with self.serving([]):  # No socket is out of date without it.
                    self._send(account, typed.room, now_s)

    def _send(self, account_id: int, room: str, now_s: float) -> None:
        account = self._replica.state.accounts.by_id.get(account_id)
        if account is not None and self._delivered.passes(account_id, now_s):
            self.send(key := room.encode(), TypingFrame(Typist(room, account.name)), self._showing(key))
