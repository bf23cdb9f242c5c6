"""Decides which rooms a session may see: a private room is visible to its members only.

Callers ask when they send data, not when the request arrives, because rights may change in between.
"""

from __future__ import annotations

from collections.abc import Container, Sequence
from typing import Protocol

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.access import Access
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.hub import NONE


class Login(Protocol):
    """A socket's login, which can change while it is open."""

    @property
    def session(self) -> Session | None: ...
    @property
    def revoked(self) -> bool: ...


def auth_mode(replica: Replica, flag: str) -> str:
    """`flag`: the node's `--auth`. A closed team overrides it."""
    return "required" if replica.state.team.closed else flag


class _Hidden:
    """The keys of the private rooms that a session may not see."""

    __slots__ = ("_access", "_session", "_visibility")

    def __init__(self, visibility: RoomVisibility, access: Access, session: Session | None) -> None:
        self._visibility = visibility
        self._access = access
        self._session = session

    def __contains__(self, key: object) -> bool:
        assert isinstance(key, bytes)
        return key in self._access.rooms and self._visibility.role(self._session, key) is None


class RoomVisibility:
    def __init__(self, replica: Replica, auth: str) -> None:
        """`auth`: as in `Config`. With `open` names prove nothing, so nobody is a member of anything."""
        self._replica = replica
        self._auth = auth
        self._public_keys: list[bytes] = []
        self._public_version: tuple[int, int] | None = None

    @property
    def _is_open(self) -> bool:
        return self._auth == "open" and auth_mode(self._replica, self._auth) == "open"

    def role(self, session: Session | None, key: bytes) -> RoomRole | None:
        """The role in a private room. None if not a member, no such room exists, or the token is for other rooms."""
        if session is None or self._is_open or session.account.disabled:
            return None
        if session.rooms is not None and key not in session.rooms:
            return None
        return self._replica.state.access.role(key, session.account.id)

    def is_hidden(self, session: Session | None, key: bytes) -> bool:
        rooms = self._replica.state.access.rooms
        return key in rooms and self.role(session, key) is None

    def sees(self, session: Session | None, key: bytes) -> bool:
        """Whether the room exists for this session."""
        return self._replica.state.is_listed(key) and self.would_see(session, key)

    def would_see(self, session: Session | None, key: bytes) -> bool:
        """Like `sees`, also for a room that does not exist."""
        if session is not None and session.rooms is not None and key not in session.rooms:
            return False
        return not self.is_hidden(session, key)

    def hides(self, session: Session | None) -> Container[bytes]:
        """A live view of the rooms hidden from the session. Empty and false if no private room exists."""
        access = self._replica.state.access
        return _Hidden(self, access, session) if access.rooms else NONE

    def public_keys(self) -> Sequence[bytes]:
        """The sorted keys of the public rooms with posts. So no list walks over everybody else's direct rooms."""
        state = self._replica.state
        # Without a command, rooms can only appear.
        if self._public_version != (version := (state.commands, len(state.rooms))):
            self._public_version, self._public_keys = version, state.rooms.keys_without(state.access.rooms)
        return self._public_keys

    def private_rooms(self, session: Session | None) -> frozenset[bytes]:
        """The private rooms that the session may see."""
        if session is None or self._is_open or session.account.disabled:
            return NONE
        rooms = frozenset(self._replica.state.access.of(session.account.id))
        return rooms if session.rooms is None else rooms & session.rooms
