"""Ephemeral messages: what a bot shows to one person, on the sockets that this person has open on any node."""

from __future__ import annotations

from collections import deque
from typing import NamedTuple

from msgspec import UNSET, UnsetType

from raftchat.server.feeds.feed import AccountFeed
from raftchat.server.feeds.frame import Frame
from raftchat.server.http.shape import Shape
from raftchat.server.services.services import Services

_WAITING_MAX = 100


class EphemeralMessage(Shape):
    room_name: str
    user: str
    text: str
    thread: int | UnsetType = UNSET


class EphemeralFrame(Frame):
    meaning = "a bot shows a message to this account alone. It is not stored, so only open sockets get it."
    ephemeral: EphemeralMessage


class _Message(NamedTuple):
    applied_index: int
    """Of the sender. Before that entry, this worker may not know that the account has lost the room."""
    account: int
    room: str
    user: str
    text: str
    thread: int


class EphemeralFeed(AccountFeed):
    flag, frames = "ephemeral", (EphemeralFrame,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._replica = replica = services.replica
        self._signals = signals = services.signals
        self._waiting: deque[_Message] = deque(maxlen=_WAITING_MAX)
        replica.subscribe(lambda _: self._send_waiting() if self._waiting else None, posts_too=True)
        signals.on("ephemeral", self._on_signal, int, int, str, str, str, int)

    def show(self, account: int, key: bytes, user: str, text: str, thread: int = 0) -> None:
        """The caller checks the text, and the right of its author `user` to the room."""
        self._signals.send("ephemeral", self._replica.applied_index, account, key.decode(), user, text, thread)

    def _on_signal(self, applied_index: int, account: int, room: str, user: str, text: str, thread: int) -> None:
        self._waiting.append(_Message(applied_index, account, room, user, text, thread))
        self._send_waiting()

    def _send_waiting(self) -> None:
        while self._waiting and self._waiting[0].applied_index <= self._replica.applied_index:
            _, account, room, user, text, thread = self._waiting.popleft()
            self.send(account, EphemeralFrame(EphemeralMessage(room, user, text, thread or UNSET)), room=room.encode())
