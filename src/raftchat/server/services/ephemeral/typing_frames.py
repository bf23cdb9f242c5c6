"""Tells the sockets of all nodes who is typing in a room that they may see."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Callable
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Session
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.ephemeral.presence import INTERVAL_S
from raftchat.server.services.ephemeral.signals import Signals
from raftchat.server.services.sockets.listeners import Listeners
from raftchat.server.services.visibility import RoomVisibility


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


class TypingFrames:
    def __init__(
        self, replica: Replica, visibility: RoomVisibility, signals: Signals, clock_s: Callable[[], float]
    ) -> None:
        self.listeners = Listeners(visibility)
        self._replica = replica
        self._visibility = visibility
        self._signals = signals
        self._clock_s = clock_s
        # The second one is for an account that types on several workers.
        self._sent, self._delivered = _Throttle(), _Throttle()
        self._waiting: dict[int, _Typed] = {}
        replica.subscribe(lambda _: self._send_waiting() if self._waiting else None, posts_too=True)
        signals.on("typing", self._on_signal, int, str, int)

    def types(self, session: Session, key: bytes) -> None:
        """Does nothing if the session is read-only or sees no such room, or its account has typed just before."""
        if session.read_only:
            return
        if self._visibility.sees(session, key) and self._sent.passes(session.account.id, self._clock_s()):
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
                self._send(account, typed.room, now_s)

    def _send(self, account_id: int, room: str, now_s: float) -> None:
        account = self._replica.state.accounts.by_id.get(account_id)
        if account is not None and self._delivered.passes(account_id, now_s):
            self.listeners.send(room.encode(), {"Typing": {"RoomName": room, "User": account.name}})
