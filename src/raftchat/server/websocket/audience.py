"""Keeps each WebSocket's subscription in line with its rights, as logins, members and room privacy change.

The subscription in `fanout/hub.py` is updated before any message that follows the change is published.
"""

from __future__ import annotations

from collections.abc import Iterable

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.team.team import TeamChanged
from raftchat.server.services.applying.applied import Slice, Stage
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.focus import Focuses
from raftchat.server.services.fanout.hub import NONE, Detail, Hub, Rooms, Sink, SinksBy, text_frame
from raftchat.server.services.visibility import Login, RoomVisibility


class _Listener:
    __slots__ = ("account", "conversation", "login", "rooms", "subscription")

    def __init__(self, rooms: Rooms, login: Login, conversation: Detail) -> None:
        self.conversation = conversation
        self.rooms = rooms
        self.login = login
        self.account = 0
        """Its key in `_by_account`; 0 for a guest."""
        self.subscription: tuple[Rooms, frozenset[bytes]] = (NONE, NONE)


class Audience:
    def __init__(self, hub: Hub, replica: Replica, visibility: RoomVisibility, focuses: Focuses) -> None:
        self._focuses = focuses
        self._hub = hub
        self._replica = replica
        self._visibility = visibility
        self._listeners: dict[Sink, _Listener] = {}
        self._by_account = SinksBy[int]()
        self._by_room = SinksBy[bytes]()
        """The sockets that asked for each room by name, whether or not they may read it."""
        replica.subscribe(self._follow, Stage.RIGHTS)

    def subscribe(self, sink: Sink, rooms: Rooms, login: Login, conversation: Detail = Detail.NOTHING) -> None:
        """Subscribe `sink` to those of `rooms` that its login may read."""
        assert sink not in self._listeners
        listener = self._listeners[sink] = _Listener(rooms, login, conversation)
        for key in rooms or ():
            self._by_room.add(key, sink)
        self._index_by_account(sink, listener)
        self._join_hub(sink, listener)

    def _join_hub(self, sink: Sink, listener: _Listener) -> None:
        listener.subscription = self._allowed_rooms(sink, listener)
        self._hub.subscribe(sink, *listener.subscription, listener.conversation, narrow=self._focuses.is_narrow(sink))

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
                if listener is not None and (listener.rooms is None or change.key in listener.rooms):
                    self._notify(sink, listener.login.session, change.key)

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
        if self._allowed_rooms(sink, listener) != listener.subscription:
            self._hub.unsubscribe(sink, *listener.subscription, listener.conversation)
            self._join_hub(sink, listener)

    def _allowed_rooms(self, sink: Sink, listener: _Listener) -> tuple[Rooms, frozenset[bytes]]:
        session = listener.login.session
        if self._focuses.is_narrow(sink):
            return self._visibility.private_rooms(session), NONE
        if listener.rooms is None:
            return None, self._visibility.private_rooms(session)
        hides = self._visibility.hides(session)
        return frozenset(key for key in listener.rooms if key not in hides), NONE
