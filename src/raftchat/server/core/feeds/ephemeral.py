"""Ephemeral messages: what a bot shows to one person, on the sockets that this person has open on any node."""

from __future__ import annotations

from collections import deque
from typing import Annotated, NamedTuple

from msgspec import UNSET, UnsetType, convert, to_builtins

from raftchat.server.core.feeds.feed import AccountFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.feeds.interactions import Sealed, ShownLayout
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services

_WAITING_MAX = 100


class EphemeralMessage(Shape):
    room_name: str
    user: str
    text: str
    thread: int | UnsetType = UNSET
    id: Annotated[str | UnsetType, Rule("Its part before a `-` names it too. Of several, the newest is meant.")] = UNSET
    replaces: Annotated[bool | UnsetType, Rule("It takes the place of the one with its `ID`.")] = UNSET
    layout: Annotated[ShownLayout | UnsetType, Rule("Is shown in place of `Text`.")] = UNSET
    offer: Sealed | UnsetType = UNSET


class EphemeralFrame(Frame):
    meaning = "a bot shows a message to this account alone. It is not stored, so only open sockets get it."
    ephemeral: EphemeralMessage


class _Message(NamedTuple):
    applied_index: int
    """Of the sender. Before that entry, this worker may not know that the account has lost the room."""
    account: int
    message: EphemeralMessage


class EphemeralFeed(AccountFeed):
    flag, frames = "ephemeral", (EphemeralFrame,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._replica = replica = services.replica
        self._signals = signals = services.signals
        self._waiting: deque[_Message] = deque(maxlen=_WAITING_MAX)
        replica.subscribe(
            lambda _: self._send_waiting() if self._waiting else None, posts_too=self._waiting, recover=self.recover
        )
        signals.on("ephemeral message", self._on_signal, int, int, dict)

    def show(self, account: int, message: EphemeralMessage) -> None:
        """The caller checks the text, and the right of its author to the room."""
        values = self._replica.applied_index, account, to_builtins(message)
        self._signals.send("ephemeral message", *values, ordered=True)

    def _on_signal(self, applied_index: int, account: int, message: object) -> None:
        self._waiting.append(_Message(applied_index, account, convert(message, EphemeralMessage)))
        self._send_waiting()

    def _send_waiting(self) -> None:
        while self._waiting and self._waiting[0].applied_index <= self._replica.applied_index:
            _, account, message = self._waiting.popleft()
            with self.serving_account(account):
                self.send(account, EphemeralFrame(message), room=message.room_name.encode())
