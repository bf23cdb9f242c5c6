"""Who is online: the accounts that have a socket with `presence=true` on any worker of any node.

Each worker signals its whole list when it changes, and repeats it. A list that is not repeated expires. So lost signals
and killed nodes need no handling of their own.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import batched
from math import inf
from typing import Any

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.feeds.feed import DirectoryFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.fanout.hub import Sink, SinksBy
from raftchat.server.core.services.services import Services

INTERVAL_S = 3
"""A socket gets at most one `Typing` and one `Presence` frame about a person in this time."""
REPEAT_S = 4
EXPIRY_S = 10
NAMES_MAX = 2_000
"""In one `Present` frame."""


class PresenceChange(Shape):
    user: str
    online: bool


class PresenceFrame(Frame):
    meaning = (
        "first everybody who is online, then each change. It needs a login whose token is not limited to rooms. See"
        " `GET /me/presence`."
    )
    presence: PresenceChange


class PresenceChanges(Shape):
    online: list[str]
    offline: list[str]


class PresentFrame(Frame):
    meaning = (
        "it replaces `Presence` by lists of names. Changes are merged for up to a second. A frame has at most"
        f" {NAMES_MAX:,} names. With `focus`, it needs no `compact`."
    )
    is_compact = True
    present: PresenceChanges


def _frames(names: Iterable[str], *, online: bool) -> bytes:
    return b"".join(PresenceFrame(PresenceChange(name, online)).encoded() for name in names)


def _lists(changes: Iterable[tuple[str, bool]]) -> bytes:
    """`changes`: names, and whether they are online."""
    frames = []
    for part in batched(changes, NAMES_MAX, strict=False):
        online, offline = [name for name, on in part if on], [name for name, on in part if not on]
        frames.append(PresentFrame(PresenceChanges(online, offline)).encoded())
    return b"".join(frames)


class PresenceFeed(DirectoryFeed):
    flag, frames = "presence", (PresenceFrame, PresentFrame)
    note = "The account counts as online, unless the token is read-only."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.online: dict[int, str] = {}
        """Names by account ID."""
        self._replica = services.replica
        self._signals = services.signals
        self._clock_s = services.clock_s
        self._sockets: dict[Sink, Session] = {}
        self._told: dict[bool, dict[Sink, None]] = {False: {}, True: {}}
        """The sockets that are told who is online, by whether they are compact."""
        self._greetings: dict[bool, bytes] = {}
        """What a new socket of each kind gets. After a failover, thousands get the same."""
        self._shown: dict[Sink, frozenset[str]] = {}
        """The sockets with `focus` that may be told, and of whom."""
        self._showing = SinksBy[str]()
        self._in_lists: dict[str, None] = {}
        """Who is online, as compact sockets know it."""
        self._changes: dict[str, bool] = {}
        """What they do not know yet."""
        self._holds = False
        """They were told since the last tick."""
        self._send_at_s = inf
        self._lists: dict[str, tuple[float, set[int]]] = {}
        """By worker: when its list came, and the accounts in it."""
        self._absent_s: dict[int, float] = {}
        """Since when an online account is in no list. A page that reloads is back before anybody is told."""
        self._left_s: dict[int, float] = {}
        """When an account went offline, for `INTERVAL_S`."""
        services.signals.on("online", self._on_signal, str, list)

    def online_among(self, people: frozenset[int] | None) -> list[str]:
        """`people`: as from `Visibility.people`."""
        return [*self.online.values()] if people is None else [self.online[id] for id in self.online.keys() & people]

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        """Count the socket for the session's account, and tell it who is online."""
        self._sockets[subscription.socket] = session
        self._send_at_s = -inf
        super().logged_in(subscription, session)

    def tell_external(self, subscription: Subscription, people: frozenset[int], told: Any) -> Any:
        """They see few people, so `focus` does not narrow it further."""
        now, before = set(self.online_among(people) if subscription.may_list_people else ()), told or set()
        came, went = sorted(now - before), sorted(before - now)
        if subscription.is_compact or subscription.socket in self._services.focuses.of:
            data = _lists([*((name, True) for name in came), *((name, False) for name in went)])
        else:
            data = _frames(came, online=True) + _frames(went, online=False)
        if data:
            subscription.socket.write(data)
        return now

    def share(self, subscription: Subscription) -> None:
        sink, compact = subscription.socket, subscription.is_compact
        told = self._told[compact]
        if not subscription.may_list_people:
            self.stop_sharing(subscription)
        elif sink in self._services.focuses.of:
            self._shown.setdefault(sink, frozenset())
        elif sink not in told:
            told[sink] = None
            if compact not in self._greetings:
                self._greetings[compact] = self._greeting(compact=compact)
            sink.write(self._greetings[compact])

    def show(self, subscription: Subscription, names: frozenset[str]) -> None:
        """Replace the people whom a socket with `focus` is told of."""
        if (before := self._shown.get(sink := subscription.socket)) is None:
            return
        self._shown[sink] = names
        for name in before - names:
            self._showing.discard(name, sink)
        for name in (added := sorted(names - before)):
            self._showing.add(name, sink)
        sink.write(_lists((name, name in self._in_lists) for name in added))

    def stop_sharing(self, subscription: Subscription) -> None:
        for name in self._shown.pop(subscription.socket, ()):
            self._showing.discard(name, subscription.socket)
        for told in self._told.values():
            told.pop(subscription.socket, None)

    def _greeting(self, *, compact: bool) -> bytes:
        if compact:
            return _lists((name, True) for name in self._in_lists)
        return _frames(self.online.values(), online=True)

    def closed(self, subscription: Subscription) -> None:
        super().closed(subscription)
        if self._sockets.pop(subscription.socket, None) is not None:
            self._send_at_s = -inf

    def tick(self) -> None:
        now_s = self._clock_s()
        if now_s >= self._send_at_s:
            self._send_at_s = now_s + REPEAT_S if self._sockets else inf
            accounts = {each.account.id for each in self._sockets.values() if not each.read_only}
            self._signals.send("online", self._signals.worker, list(accounts))
        self._lists = {worker: heard for worker, heard in self._lists.items() if heard[0] > now_s - EXPIRY_S}
        self._left_s = {id: left_s for id, left_s in self._left_s.items() if left_s > now_s - INTERVAL_S}
        listed = set[int]().union(*(accounts for _, accounts in self._lists.values()))
        self._absent_s = {id: self._absent_s.get(id, now_s) for id in self.online.keys() - listed}
        gone = [id for id, since_s in self._absent_s.items() if since_s <= now_s - INTERVAL_S]
        self._left_s |= dict.fromkeys(gone, now_s)
        self._send([self.online.pop(id) for id in gone], online=False)
        known = self._replica.state.accounts.by_id
        # A renamed account leaves, and arrives under its new name.
        renamed = [id for id, name in self.online.items() if id in known and known[id].name != name]
        self._send([self.online.pop(id) for id in renamed], online=False)
        self._holds = False
        self._arrive(listed)
        super().tick()

    def _on_signal(self, worker: str, given: list[object]) -> None:
        if worker not in self._lists and self._sockets:
            self._send_at_s = -inf  # That worker may have just started.
        accounts = {id for id in given if type(id) is int}
        self._lists[worker] = (self._clock_s(), accounts)
        with self.serving(self._attached):
            self._arrive(accounts)

    def _arrive(self, accounts: set[int]) -> None:
        known = self._replica.state.accounts.by_id
        new = {id: known[id].name for id in accounts.difference(self.online, self._left_s) if id in known}
        self.online |= new
        self._send(list(new.values()), online=True)
        self._send_lists()

    def _send(self, names: list[str], *, online: bool) -> None:
        if names:
            self._changes |= dict.fromkeys(names, online)
            self._write(_frames(names, online=online) if self._told[False] else b"", compact=False)

    def _send_lists(self) -> None:
        """Once between two ticks, however many workers signal."""
        if self._holds or not self._changes:
            return
        changes, self._changes, self._holds = self._changes, {}, True
        self._in_lists = dict.fromkeys(self.online.values())
        self._write(_lists(changes.items()), compact=True)
        due: dict[Sink, list[tuple[str, bool]]] = {}
        for change in changes.items():
            for sink in self._showing.get(change[0], ()):
                due.setdefault(sink, []).append(change)
        for sink, own in due.items():
            sink.write(_lists(own))

    def _write(self, data: bytes, *, compact: bool) -> None:
        self._greetings.pop(compact, None)
        for sink in list(self._told[compact]):
            sink.write(data)
