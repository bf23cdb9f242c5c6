"""A simulated client that registers accounts, makes rooms private or public, and adds and removes their members.

It may send forbidden commands: permissions are checked when a command is applied. The simulator does not block posts to
private rooms, because in production the workers refuse those.
"""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role, SessionKind
from raftchat.chat.accounts.reset_links import RevokeLink, create_link
from raftchat.chat.commands import Command, remove_room
from raftchat.chat.migrations import rules
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.access_commands import RoomRole
from tests.support.chat.identity_commands import about_externals, about_factors, about_suspensions
from tests.support.reference_log.log import pack

from .client import Client
from .worker import Post

if TYPE_CHECKING:
    from .simulation import Simulation

_ACCOUNTS_MAX = 4
_BURST_MAX = 6
"""Acts in one request."""
_UNUSED_ROOMS = 2
"""So many rooms there are in which nobody posts: what is in use, only an administrator makes private."""


class AccountClient(Client):
    """One client that acts for all accounts of a run."""

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random, simulation.plan.owner_us)
        self.tries: list[Post] = []
        self.accounts: list[int] = []
        """IDs. The first one may be an administrator."""
        self._has_admin = random.random() < 0.7
        self._owners: dict[bytes, int] = {}
        """Of the rooms that it made private, as far as it knows."""

    def start(self) -> None:
        if self._simulation.plan.owner_us:
            self._later(self._act)

    def _act(self) -> None:
        """One request, of some acts that follow each other."""
        if not self._simulation.clients.open:
            return
        known = len(self.accounts)
        registers = known < 2 or (known < _ACCOUNTS_MAX and self._random.random() < 0.1)
        asked = []
        for _ in range(self._random.randint(1, _BURST_MAX)):
            command = self._register() if registers else self._next()
            asked.append(Post(len(self.tries) + 1, record=pack(*command)))
            self.tries.append(asked[-1])
        self._send(self._somebody(), asked)
        self._wait(asked, lambda: self._acted(asked, registers=registers))

    def _next(self) -> Command:
        return self._random.choices(_ACTS, _WEIGHTS)[0](self) if self._owners else self._make()

    def _acted(self, asked: list[Post], *, registers: bool) -> None:
        if registers:
            self.accounts += [one.index for one in asked if one.outcome == "ok"]
        self._act()

    def _register(self) -> Command:
        """No two tries have the same name, as nobody knows what became of the first."""
        name = f"user-{len(self.tries)}"
        if not self.accounts and self._has_admin:
            return accounts.register(name, "hash", Role.ADMIN, By(LOOPBACK, "::1"))
        return accounts.register(name, "hash")

    def _room(self) -> bytes:
        if self._owners and self._random.random() < 0.9:
            return self._random.choice(list(self._owners))
        return self._any_room()

    def _any_room(self) -> bytes:
        if self._random.random() < 0.5:
            return b"board-%d" % self._random.randrange(_UNUSED_ROOMS)
        return b"room-%d" % self._random.randrange(self._simulation.plan.rooms)

    def _account(self) -> int:
        return self._random.choice(self.accounts)

    def _by(self, room: bytes | None = None) -> By:
        """Mostly somebody who may."""
        if room in self._owners and self._random.random() < 0.8:
            return By(self._owners[room], "::1")
        return By(self._random.choice((self.accounts[0], self._account(), LOOPBACK)), "::1")

    # What it asks for

    def _make(self) -> Command:
        room, account = self._any_room(), self._random.choice((self.accounts[0], self._account()))
        self._owners.setdefault(room, account)
        return access.make_private(room, By(account, "::1"))

    def _open(self) -> Command:
        room = self._room()
        by = self._by(room)
        self._owners.pop(room, None)
        return access.open_to_all(room, by)

    def _let_in(self) -> Command:
        room = self._room()
        return access.set_member(room, self._account(), self._random.choice((*RoomRole,)), self._by(room))

    def _let_go(self) -> Command:
        room = self._room()
        return access.remove_member(room, self._account(), self._by(room))

    def _note(self) -> Command:
        room = self._room()
        return access.note(room, "delete message", "17", self._by(room))

    def _remove(self) -> Command:
        """Its name stays closed, if it was private."""
        return remove_room(self._room())

    def _begin_session(self) -> Command:
        kind, lifetime_ms = self._random.choice((*SessionKind,)), self._random.choice((1000, 20_000))
        rooms = self._random.choice((None, ["room-0"]))
        return accounts.begin_session(
            self._account(), self._random.randbytes(32), kind, lifetime_ms=lifetime_ms, label="bot", rooms=rooms
        )

    def _grant(self) -> Command:
        account, by, secret = self._account(), self._by(), self._random.randbytes(32)
        commands = [
            accounts.begin_session(account, secret, SessionKind.API, lifetime_ms=20_000, by=by),
            accounts.set_password(account, "reset hash", if_password=None, by=by),
        ]
        states = (node.maintenance.state for node in self._simulation.up())
        if state := next((state for state in states if rules.GRANTORS.holds(state)), None):
            # The team is open, so only a disabled account becomes external.
            identity = about_externals(self._random, state, account, by, self._any_room())
            commands += self._random.sample(identity + about_factors(self._random, state, account, by), 4)
            if state.level >= 7:
                commands.append(self._random.choice(about_suspensions(self._random, state, account, by)))
            commands += (create_link(account, secret.hex(), 1 << 50, by), RevokeLink(account, *by).command())
        return self._random.choice(commands)

    def _change_account(self) -> Command:
        account, by = self._account(), self._by()
        return self._random.choice(
            (
                accounts.set_password(account, "other hash", if_password=None),
                accounts.revoke(account, None),
                accounts.disable(account, by),
                accounts.enable(account, by),
                accounts.delete(account, by),
                accounts.set_role(account, self._random.choice((Role.ADMIN, Role.MEMBER)), by),
                accounts.record("remove room", "room-0", by),
            )
        )


_ACTS = (
    AccountClient._make,
    AccountClient._let_in,
    AccountClient._let_go,
    AccountClient._open,
    AccountClient._note,
    AccountClient._remove,
    AccountClient._begin_session,
    AccountClient._change_account,
    AccountClient._grant,
)
_WEIGHTS = (6, 6, 3, 2, 1, 1, 2, 2, 2)
