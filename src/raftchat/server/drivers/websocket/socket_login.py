"""Tracks the session of each WebSocket, and closes the socket when its token ends or the team shuts guests out."""

from __future__ import annotations

from typing import Protocol

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.web_sessions import is_alive, is_usable

POLICY_VIOLATION = 1008


class Closing(Protocol):
    """A socket. `end` neither waits nor raises; with 1008, the reason is the code that a request is refused with."""

    def end(self, code: int, reason: str) -> None: ...
    def fail(self) -> None: ...


class SocketLogin:
    __slots__ = ("_logins", "revoked", "session", "socket")

    def __init__(self, logins: SocketLogins, socket: Closing) -> None:
        self._logins = logins
        self.socket = socket
        self.session: Session | None = None
        """None for a guest."""
        self.revoked = False
        """It has lost its right to be here, and the socket was closed. Its earlier posts may still be queued."""

    def begin(self, session: Session) -> None:
        self.session = session
        self._logins.add(self)

    def listen_as_guest(self) -> None:
        """The socket gets rooms that no token of its own covers. It is closed when the team is."""
        self._logins.add_guest(self)

    def fail(self) -> None:
        """Close the socket, because an internal error has left its rights unknown."""
        self.revoked = True
        self.socket.fail()

    def forget(self) -> None:
        """Call when the socket has closed."""
        self._logins.discard(self)


class SocketLogins:
    """The sockets of one worker."""

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._open: set[SocketLogin] = set()
        self._guests: set[SocketLogin] = set()
        self._revision = 0
        replica.subscribe(self._close_ended, Stage.LOGINS, posts_too=self._guests)

    def add(self, login: SocketLogin) -> None:
        self._guests.discard(login)
        self._open.add(login)
        # It may have ended since it was looked up.
        self._check(login)

    def add_guest(self, login: SocketLogin) -> None:
        self._guests.add(login)

    def discard(self, login: SocketLogin) -> None:
        self._guests.discard(login)
        self._open.discard(login)

    def count(self, account: int) -> int:
        return sum(login.session is not None and login.session.account.id == account for login in self._open)

    def _close_ended(self, applied: Slice) -> None:
        """Close the sockets of revoked sessions and of unwanted guests."""
        while self._guests and self._replica.state.team.closed:
            login = self._guests.pop()
            login.revoked = True
            login.socket.end(POLICY_VIOLATION, "login_required")
        accounts = self._replica.state.accounts
        if accounts.revision != self._revision:
            self._revision = accounts.revision
            self.sweep()

    def sweep(self) -> None:
        """Check all sessions. Also called periodically, because tokens expire."""
        for login in list(self._open):
            try:
                self._check(login)
            except Exception as error:  # Not `contained`, which would cost each socket an object every second.
                self._replica.faults.note("checking the login of a socket", error)
                login.fail()

    def fail_all(self) -> None:
        for login in (*self._open, *self._guests):
            login.fail()

    def _check(self, login: SocketLogin) -> None:
        session = login.session
        assert session is not None
        if not is_usable(self._replica, session):
            self._open.discard(login)
            login.revoked = True
            login.socket.end(
                POLICY_VIOLATION, "factor_required" if is_alive(self._replica, session) else "token_invalid"
            )
