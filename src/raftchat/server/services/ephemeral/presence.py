"""Who is online: the accounts that have a socket with `presence=true` on any worker of any node.

Each worker signals its whole list when it changes, and repeats it. A list that is not repeated expires. So lost signals
and killed nodes need no handling of their own.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from math import inf

import orjson

from raftchat.chat.accounts import Session
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.ephemeral.signals import Signals
from raftchat.server.services.fanout.hub import Sink, text_frame

INTERVAL_S = 3
"""A socket gets at most one `Typing` and one `Presence` frame about a person in this time."""
REPEAT_S = 4
EXPIRY_S = 10


def _frames(names: Iterable[str], *, online: bool) -> bytes:
    return b"".join(text_frame(orjson.dumps({"Presence": {"User": name, "Online": online}})) for name in names)


class Presence:
    def __init__(self, replica: Replica, signals: Signals, clock_s: Callable[[], float], worker: str) -> None:
        """`worker`: a name that no other worker has."""
        self.online: dict[int, str] = {}
        """Names by account ID."""
        self._replica = replica
        self._signals = signals
        self._clock_s = clock_s
        self._worker = worker
        self._sockets: dict[Sink, Session] = {}
        self._send_at_s = inf
        self._lists: dict[str, tuple[float, set[int]]] = {}
        """By worker: when its list came, and the accounts in it."""
        self._absent_s: dict[int, float] = {}
        """Since when an online account is in no list. A page that reloads is back before anybody is told."""
        self._left_s: dict[int, float] = {}
        """When an account went offline, for `INTERVAL_S`."""
        signals.on("online", self._on_signal, str, list)

    def enter(self, sink: Sink, session: Session) -> None:
        """Count the socket for the session's account, and tell it who is online."""
        before, self._sockets[sink] = self._sockets.get(sink), session
        self._send_at_s = -inf
        if self.online and session.rooms is None and (before is None or before.rooms is not None):
            sink.write(_frames(self.online.values(), online=True))

    def leave(self, sink: Sink) -> None:
        if self._sockets.pop(sink, None) is not None:
            self._send_at_s = -inf

    def tick(self) -> None:
        """Call once a second."""
        now_s = self._clock_s()
        if now_s >= self._send_at_s:
            self._send_at_s = now_s + REPEAT_S if self._sockets else inf
            self._signals.send("online", self._worker, list({each.account.id for each in self._sockets.values()}))
        self._lists = {worker: heard for worker, heard in self._lists.items() if heard[0] > now_s - EXPIRY_S}
        self._left_s = {id: left_s for id, left_s in self._left_s.items() if left_s > now_s - INTERVAL_S}
        listed = set[int]().union(*(accounts for _, accounts in self._lists.values()))
        self._absent_s = {id: self._absent_s.get(id, now_s) for id in self.online.keys() - listed}
        gone = [id for id, since_s in self._absent_s.items() if since_s <= now_s - INTERVAL_S]
        self._left_s |= dict.fromkeys(gone, now_s)
        self._send([self.online.pop(id) for id in gone], online=False)
        self._arrive(listed)

    def _on_signal(self, worker: str, given: list[object]) -> None:
        if worker not in self._lists and self._sockets:
            self._send_at_s = -inf  # That worker may have just started.
        accounts = {id for id in given if type(id) is int}
        self._lists[worker] = (self._clock_s(), accounts)
        self._arrive(accounts)

    def _arrive(self, accounts: set[int]) -> None:
        known = self._replica.state.accounts.by_id
        new = {id: known[id].name for id in accounts.difference(self.online, self._left_s) if id in known}
        self.online |= new
        self._send(new.values(), online=True)

    def _send(self, names: Iterable[str], *, online: bool) -> None:
        if data := _frames(names, online=online):
            for sink, session in list(self._sockets.items()):
                # A token that is limited to rooms may not list people.
                if session.rooms is None:
                    sink.write(data)
