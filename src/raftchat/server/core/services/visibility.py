"""Decides which rooms and people a session may see, by `ChatState.may_read` and `people_seen_by`.

Callers ask when they send data, not when the request arrives, because rights may change in between.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Sequence
from itertools import chain, product
from typing import Protocol

from raftchat.chat.accounts.accounts import Account, AccountChanged, Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.rooms.visibility import participants, people_seen_by, takes_part
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.hub import NONE


class Login(Protocol):
    """A socket's login, which can change while it is open."""

    @property
    def session(self) -> Session | None: ...
    @property
    def revoked(self) -> bool: ...


def is_closed(state: ChatState, config: Config) -> bool:
    """Whether the team counts as closed. During an upgrade, this node does not wait for the log to close it."""
    return state.team.closed or (not config.wants_guests and state.openness.is_closed(state))


def auth_mode(replica: Replica, config: Config) -> str:
    """A closed team overrides the node's `--auth`."""
    return "required" if is_closed(replica.state, config) else config.auth


def is_external(session: Session | None) -> bool:
    return session is not None and session.account.is_external


class _Hidden:
    """The keys of the rooms that a session may not see."""

    __slots__ = ("_session", "_visibility")

    def __init__(self, visibility: Visibility, session: Session | None) -> None:
        self._visibility = visibility
        self._session = session

    def __contains__(self, key: object) -> bool:
        assert isinstance(key, bytes)
        return self._visibility.is_hidden(self._session, key)


class Visibility:
    def __init__(self, replica: Replica, auth: str) -> None:
        """`auth`: as in `Config`. With `open` names prove nothing, so nobody is a member of anything."""
        self._replica = replica
        self._auth = auth
        self._public_keys: list[bytes] = []
        self._public_version: tuple[int, int] | None = None
        # What external people see. It is asked for once a second, and rarely changes.
        self._in_public: dict[bytes, set[int]] = {}
        self._people: dict[int, frozenset[int] | None] = {}
        self._with_externals: frozenset[bytes] | None = None
        replica.subscribe(self._outdate, Stage.FIRST, recover=self._fail_closed)

    @property
    def _is_open(self) -> bool:
        return self._auth == "open" and not self._replica.state.team.closed

    def role(self, session: Session | None, key: bytes) -> RoomRole | None:
        """The role in a private room. None if not a member, no such room exists, or the token is for other rooms."""
        if session is None or self._is_open or session.account.disabled:
            return None
        if session.rooms is not None and key not in session.rooms:
            return None
        return self._replica.state.access.role(key, session.account.id)

    def owns(self, session: Session | None, key: bytes) -> bool:
        """Whether the session may act as an owner of the private or public room. A token for some rooms may not."""
        if session is None or self._is_open or session.account.disabled or session.rooms is not None:
            return False
        return self._replica.state.owns(session.account.id, key)

    def is_hidden(self, session: Session | None, key: bytes) -> bool:
        state = self._replica.state
        if key in state.access.rooms:
            return self.role(session, key) is None
        if session is None or not session.account.is_external:
            return False
        return session.account.disabled or not state.may_read(session.account.id, key)

    def sees(self, session: Session | None, key: bytes) -> bool:
        """Whether the room exists for this session."""
        return self._replica.state.is_listed(key) and self.would_see(session, key)

    def would_see(self, session: Session | None, key: bytes) -> bool:
        """Like `sees`, also for a room that does not exist."""
        if session is not None and session.rooms is not None and key not in session.rooms:
            return False
        return not self.is_hidden(session, key)

    def hides(self, session: Session | None) -> Container[bytes]:
        """A live view of the rooms hidden from the session. Empty and false if there can be none."""
        return _Hidden(self, session) if self._replica.state.access.rooms or is_external(session) else NONE

    def public_keys(self, session: Session | None) -> Sequence[bytes]:
        """The sorted keys of its public rooms with posts. So no list walks over everybody else's direct rooms."""
        state = self._replica.state
        if session is not None and session.account.is_external:
            return sorted(
                key for key in self.external_rooms(session) if key in state.rooms and key not in state.access.rooms
            )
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

    def external_rooms(self, session: Session) -> frozenset[bytes]:
        """All rooms that an external person's session may see."""
        keys = self._replica.state.externals.rooms_of(self._replica.state, session.account.id)
        return frozenset(key for key in keys if self.would_see(session, key))

    def with_externals(self) -> frozenset[bytes]:
        """The rooms that an enabled external person may read."""
        if self._with_externals is None:
            state, externals = self._replica.state, self._replica.state.externals
            self._with_externals = NONE.union(
                *(externals.rooms_of(state, each.id) for each in externals.enabled(state))
            )
        return self._with_externals

    def people(self, session: Session | None) -> frozenset[int] | None:
        """The IDs of the accounts that the session may see. None: all. The same object means no change."""
        if session is None or not session.account.is_external:
            return None
        if (id := session.account.id) not in self._people:
            self._people[id] = people_seen_by(self._replica.state, id, self._participants)
        return self._people[id] or frozenset()  # It has just been deleted.

    def sees_person(self, session: Session | None, account: Account) -> bool:
        return (people := self.people(session)) is None or account.id in people

    def person(self, session: Session | None, account: Account | None) -> Account | None:
        """The account that was looked up, unless it does not exist for this session."""
        return account if account is not None and self.sees_person(session, account) else None

    def _participants(self, state: ChatState, key: bytes) -> Collection[int]:
        if key in state.access.rooms:
            return participants(state, key)
        if key not in self._in_public:
            self._in_public[key] = set(participants(state, key))
        return self._in_public[key]

    def _outdate(self, applied: Slice) -> None:
        if not (self._replica.state.externals or self._people or self._with_externals):
            return
        if externals := applied.events(ExternalChanged):
            self._in_public.clear()
        for change in (changes := applied.events(AccessChanged)):
            self._in_public.pop(change.key, None)
        if self._follow_joins(applied) or changes or externals or applied.events(AccountChanged):
            self._people.clear()
            self._with_externals = None

    def _fail_closed(self) -> None:
        self._in_public.clear()
        self._people.clear()
        self._with_externals = None
        self._replica.faults.close_all_sockets()

    def _follow_joins(self, applied: Slice) -> bool:
        """Returns whether somebody joined or left a cached room. Most changes of a record are read marks."""
        if not self._in_public:
            return False
        has_changed, accounts = False, {each.account for each in applied.events(AccountChanged)}
        for key, account in chain(applied.events(RecordChanged), product(self._in_public, accounts)):
            ids = self._in_public.get(key)
            if account and ids is not None and (account in ids) != takes_part(self._replica.state, account, key):
                ids ^= {account}
                has_changed = True
        return has_changed
