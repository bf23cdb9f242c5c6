"""Frames that go to the sockets of one account, if they asked for them. `services/subscribers.py` has an example.

They are sent at once and are not repeated after `since`. So they carry no `Index` to resume from, and a client that
reconnects reads the current state over REST.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.server.services.fanout.hub import Rooms, Sink, text_frame
from raftchat.server.services.visibility import RoomVisibility

ACCOUNT_FRAMES: dict[str, AccountFrame] = {}
"""Those of all imported modules, by flag."""


@dataclass(frozen=True)
class AccountFrame:
    """Declares the frame `{member: …}`, for sockets with `flag=true`. `/ws` and its documentation follow from it."""

    flag: str
    member: str
    meaning: str
    """Continues the sentence "With `flag`:" in the OpenAPI document."""

    def __post_init__(self) -> None:
        if ACCOUNT_FRAMES.setdefault(self.flag, self) is not self:
            raise ValueError(f"The flag {self.flag} of /ws is declared already")


@dataclass(frozen=True, slots=True)
class _Wish:
    session: Session
    rooms: Rooms
    frames: frozenset[AccountFrame]


class AccountSockets:
    def __init__(self, visibility: RoomVisibility) -> None:
        self._visibility = visibility
        self._accounts: dict[Sink, int] = {}
        self._wishes: dict[int, dict[Sink, _Wish]] = {}
        """By account ID."""

    def __len__(self) -> int:
        return len(self._wishes)

    def __contains__(self, account: int) -> bool:
        """Whether the account has a socket here."""
        return account in self._wishes

    def watch(self, socket: Sink, session: Session, rooms: Rooms, frames: Iterable[AccountFrame]) -> None:
        """Replaces the socket's earlier session."""
        self.unwatch(socket)
        self._accounts[socket] = session.account.id
        self._wishes.setdefault(session.account.id, {})[socket] = _Wish(session, rooms, frozenset(frames))

    def unwatch(self, socket: Sink) -> None:
        if (account := self._accounts.pop(socket, None)) is not None:
            del self._wishes[account][socket]
            if not self._wishes[account]:
                del self._wishes[account]

    def send(self, frame: AccountFrame, account: int, value: object, *, room: bytes | None) -> None:
        """`room`: the key of the room that `value` tells of. Only sockets that watch it and may see it get the frame.

        None: it tells of no single room. Then tokens that are limited to rooms do not get it.
        """
        if account not in self._wishes:
            return
        data = text_frame(orjson.dumps({frame.member: value}))
        for socket, wish in list(self._wishes[account].items()):
            if frame in wish.frames and self._may_hear(wish, room):
                socket.write(data)

    def _may_hear(self, wish: _Wish, room: bytes | None) -> bool:
        if room is None:
            return wish.session.rooms is None
        return (wish.rooms is None or room in wish.rooms) and self._visibility.sees(wish.session, room)
