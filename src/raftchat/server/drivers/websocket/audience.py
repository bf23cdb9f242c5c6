"""Keeps each WebSocket's subscription in line with its rights, as logins, members and room privacy change.

The subscription in `fanout/hub.py` is updated before any message that follows the change is published.
"""

from __future__ import annotations

from collections.abc import Iterable

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.team.team import TeamChanged
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.focus import Focuses
from raftchat.server.core.services.fanout.hub import NONE, Detail, Hub, Rooms, Sink, SinksBy, text_frame
from raftchat.server.core.services.visibility import Login, Visibility, is_external


class _Listener:
    __slots__ = ("account", "conversation", "is_narrow", "login", "rooms", "subscription")

    def __init__(self, rooms: Rooms, login: Login, conversation: Detail) -> None:
        self.conversation = conversation
        self.rooms = rooms
        self.login = login
        self.account = 0
        """Its key in `_by_account`; 0 for a guest."""
        self.subscription: tuple[Rooms, frozenset[bytes]] = (NONE, NONE)
        self.is_narrow = False


class Audience:
    def __init__(self, hub: Hub, replica: Replica, visibility: Visibility, focuses: Focuses) -> None:
        self._focuses = focuses
        self._hub = hub
        self._replica = replica
        self._visibility = visibility
        self._listeners: dict[Sink, _Listener] = {}
        self._by_account = SinksBy[int]()
        self._by_room = SinksBy[bytes]()
        """The sockets that asked for each room by name, whether or not they may read it."""
        replica.subscribe(self._follow, Stage.RIGHTS, only=(AccessChanged, ExternalChanged, TeamChanged))

    def subscribe(self, sink: Sink, rooms: Rooms, login: Login, conversation: Detail = Detail.NOTHING) -> None:
        """Subscribe `sink` to those of `rooms` that its login may read."""
        assert sink not in self._listeners
        listener = self._listeners[sink] = _Listener(rooms, login, conversation)
        for key in rooms or ():
            self._by_room.add(key, sink)
        self._index_by_account(sink, listener)
        self._join_hub(sink, listener)

    def _join_hub(self, sink: Sink, listener: _Listener) -> None:
        listener.subscription, listener.is_narrow = self._allowed_rooms(sink, listener), self._is_narrow(sink, listener)
        self._hub.subscribe(sink, *listener.subscription, listener.conversation, narrow=listener.is_narrow)

    def _is_narrow(self, sink: Sink, listener: _Listener) -> bool:
        """An external person gets just their own rooms, whatever the socket shows."""
        return self._focuses.is_narrow(sink) and not is_external(listener.login.session)

    def unsubscribe(self, sink: Sink) -> None:
        """Does nothing if `sink` is not subscribed."""
        listener = self._listeners.pop(sink, None)
        if listener is None:
            return
        self._hub.unsubscribe(sink, *listener.subscription, listener.conversation)
        for key in listener.rooms or ():
            self._by_room.discard(key, sink)
        self._by_account.discard(listener.account, sink)

    def sockets_of(self, account: int) -> Iterable[Sink]:
        return self._by_account.get(account, ())

    def logged_in(self, sink: Sink) -> None:
        """Update the subscription after a login, which may have changed the socket's account."""
        listener = self._listeners.get(sink)
        if listener is not None:
            self._by_account.discard(listener.account, sink)
            self._index_by_account(sink, listener)
            self._regroup(sink, listener)

    def _follow(self, applied: Slice) -> None:
        changed = {each.account for each in applied.events(ExternalChanged)}
        if changed or applied.events(AccessChanged):
            self._follow_externals(changed.union(self._replica.state.externals.rooms))
        if applied.events(TeamChanged):
            # With `--auth open`, private rooms have members only while the team is closed.
            for sink, each in list(self._listeners.items()):
                self._regroup(sink, each)
        for change in applied.events(AccessChanged):
            named = self._by_room.get(change.key, {})
            theirs = [sink for account in change.accounts for sink in self._by_account.get(account, ())]
            for sink in dict.fromkeys((*named, *theirs)):
                self._regroup(sink, self._listeners[sink])
            # The name of a public room is no secret, and clients that found the room private must learn of the change.
            is_public = change.key not in self._replica.state.access.rooms
            notified = self._listeners if change.was_public or is_public else theirs
            for sink in list(notified):
                listener = self._listeners.get(sink)
                if listener is None or (listener.rooms is not None and change.key not in listener.rooms):
                    continue
                # An external person has been told of gains and losses, and must not hear of other rooms.
                session = listener.login.session
                if not is_external(session) or (sink in theirs and self._visibility.role(session, change.key)):
                    self._notify(sink, session, change.key)

    def _follow_externals(self, accounts: Iterable[int]) -> None:
        """Tell their sockets of each lost room, and of each public room that they gained."""
        private = self._replica.state.access.rooms
        for sink in [sink for account in accounts for sink in self._by_account.get(account, ())]:
            listener = self._listeners[sink]
            before = listener.subscription[0] or listener.subscription[1]
            self._regroup(sink, listener)
            if is_external(session := listener.login.session):
                now = listener.subscription[0] or NONE
                for key in sorted(before - now):
                    sink.write(text_frame(orjson.dumps({"RoomName": key.decode(), "Role": None})))
                for key in sorted(key for key in now - before if key not in private):
                    self._notify(sink, session, key)

    def _notify(self, sink: Sink, session: Session | None, key: bytes) -> None:
        if session is not None and session.rooms is not None and key not in session.rooms:
            return
        if key in self._replica.state.access.rooms:
            fields: dict[str, object] = {"Role": self._visibility.role(session, key)}
        else:
            fields = {"Private": False}
        sink.write(text_frame(orjson.dumps({"RoomName": key.decode(), **fields})))

    def _index_by_account(self, sink: Sink, listener: _Listener) -> None:
        session = listener.login.session
        listener.account = 0 if session is None else session.account.id
        self._by_account.add(listener.account, sink)

    def _regroup(self, sink: Sink, listener: _Listener) -> None:
        with self._replica.faults.contained("updating the rights of a socket", sink.fail):
            if (
                self._allowed_rooms(sink, listener) != listener.subscription
                or self._is_narrow(sink, listener) != listener.is_narrow
            ):
                self._hub.unsubscribe(sink, *listener.subscription, listener.conversation)
                self._join_hub(sink, listener)

    def _allowed_rooms(self, sink: Sink, listener: _Listener) -> tuple[Rooms, frozenset[bytes]]:
        session = listener.login.session
        if session is not None and session.account.is_external and listener.rooms is None:
            return self._visibility.external_rooms(session), NONE
        if self._is_narrow(sink, listener):
            return self._visibility.private_rooms(session), NONE
        if listener.rooms is None:
            return None, self._visibility.private_rooms(session)
        hides = self._visibility.hides(session)
        return frozenset(key for key in listener.rooms if key not in hides), NONE
