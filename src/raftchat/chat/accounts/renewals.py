"""Extends logins (kind 56): one by password while it is used, one by sign-on while the provider also confirms it.

An account has one refresh token for all its logins, because Dex ends a person's token when it issues the next. The
token is sealed (`server/drivers/oidc/vault.py`), and the leader uses it (`server/drivers/oidc/refreshing.py`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Omittable, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_RENEWAL = 56


class Token(NamedTuple):
    sealed: Filled
    due_ms: int
    """The log time at which the leader uses it."""


class RenewalAct(Requested, tag_field="Act"):
    kind = KIND_RENEWAL


class Use(RenewalAct, tag="use"):
    """Somebody uses the login that the command is bound to."""

    idle_ms: Positive
    """The login ends after this time without another use."""
    token: Omittable[Token] = None
    """From a sign-on. It replaces the account's token."""


class OfRenewal(RenewalAct):
    account: Positive
    revision: Positive
    """The command has no effect if a sign-on or another leader has replaced the token since."""


class Rotate(OfRenewal, tag="rotate"):
    token: Token


class Confirm(OfRenewal, tag="confirm"):
    """The provider has vouched for the person again. The other fields are those of `sign_on.Arrival`."""

    until_ms: int
    name: str
    email: str
    role: Omittable[Role] = None


class Drop(OfRenewal, tag="drop"):
    """The renewal's logins last until they expire."""


class Suspend(OfRenewal, tag="suspend"):
    """The provider keeps refusing the person. Drops the token, and disables the account until the next sign-on.

    The last administrator stays enabled, and so does a person whom the provider has logged in meanwhile.
    """


class Renewal(NamedTuple):
    """A refresh token, and the logins that it renews."""

    revision: int
    """Index of the entry that stored the token."""
    token: Token
    until_ms: int
    """How long the provider's last confirmation holds."""
    logins: dict[int, int]
    """By a session's ID, the time at which it counts as abandoned. Some may have ended."""


class Renewals(Part):
    member = "Renewals"
    # Renewals belong to logins, so no export has them.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_account: dict[int, Renewal] = {}

    def __bool__(self) -> bool:
        return bool(self.by_account)

    def live_logins(self, state: ChatState, account: int, time_ms: int) -> dict[int, int]:
        """Those of `Renewal.logins` that have not ended, and still belong to the account's sign-on."""
        renewal, identity = self.by_account.get(account), state.sign_on.identities.get(account)
        if renewal is None or identity is None:
            return {}
        live = (id for id in identity.logins if not state.accounts.session_ended((account, id), time_ms))
        return {id: renewal.logins[id] for id in live if id in renewal.logins}

    def is_outdated(self, state: ChatState, account: int) -> bool:
        """Whether the provider has logged the person in since it last accepted the token, and gave no new one."""
        sessions, until_ms = state.accounts.by_id[account].sessions, self.by_account[account].until_ms
        logins = state.sign_on.identities[account].logins
        return any(sessions[id].expires_ms > until_ms for id in logins if id in sessions)

    def can_outlast_logins(self, state: ChatState, account: int) -> bool:
        """Whether the token may be kept without a login, to learn when its person leaves."""
        is_linked = account in state.sign_on.identities
        return rules.RENEWALS_OUTLAST_LOGINS.holds(state) and is_linked and not state.accounts.by_id[account].disabled

    def abandoned_ms(self, state: ChatState, login: Session) -> int | None:
        """The time that a use of the login puts off. None: only a sign-on can extend it."""
        if not state.sign_on.has_login(login):
            return login.expires_ms
        renewal = self.by_account.get(login.account.id)
        return None if renewal is None else renewal.logins.get(login.id)

    @command(KIND_RENEWAL)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = RenewalAct.parse(entry)
        if isinstance(given, Use):
            if given.session is None or state.accounts.session_ended(given.session, entry.time_ms):
                return "token_invalid"
            self._use(state, entry, given, state.accounts.by_id[given.session[0]].sessions[given.session[1]])
            return None
        assert isinstance(given, OfRenewal)
        renewal = self.by_account.get(given.account)
        if renewal is None or renewal.revision != given.revision:
            return None
        can_stay = self.can_outlast_logins(state, given.account)
        if isinstance(given, Drop) or not (can_stay or self.live_logins(state, given.account, entry.time_ms)):
            del self.by_account[given.account]
        elif isinstance(given, Suspend):
            if not self.is_outdated(state, given.account):
                state.sign_on.suspend(state, entry, given.account)
            del self.by_account[given.account]
        elif isinstance(given, Rotate):
            self.by_account[given.account] = renewal._replace(revision=entry.index, token=given.token)
        elif isinstance(given, Confirm):
            self.by_account[given.account] = renewal._replace(until_ms=given.until_ms)
            self._extend(state, entry, given.account)
            state.sign_on.update(state, entry, given.account, given.name, given.email, given.role)
        return None

    def _use(self, state: ChatState, entry: Entry, given: Use, login: Session) -> None:
        account, abandoned_ms = login.account.id, entry.time_ms + given.idle_ms
        if not state.sign_on.has_login(login):
            state.accounts.set_expiry(login, abandoned_ms)
        elif given.token is not None:
            logins = self.live_logins(state, account, entry.time_ms) | {login.id: abandoned_ms}
            self.by_account[account] = Renewal(entry.index, given.token, login.expires_ms, logins)
        elif (renewal := self.by_account.get(account)) and login.id in renewal.logins:
            self.by_account[account] = renewal._replace(logins=renewal.logins | {login.id: abandoned_ms})
            self._extend(state, entry, account)

    def _extend(self, state: ChatState, entry: Entry, account: int) -> None:
        for id, abandoned_ms in self.live_logins(state, account, entry.time_ms).items():
            login = state.accounts.by_id[account].sessions[id]
            if (expires_ms := min(self.by_account[account].until_ms, abandoned_ms)) > login.expires_ms:
                state.accounts.set_expiry(login, expires_ms)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.by_account.pop(deleted.account, None)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for account, each in self.by_account.items():
            token = each.token._replace(due_ms=back.past(each.token.due_ms))
            logins = {id: back.shifted(abandoned_ms) for id, abandoned_ms in each.logins.items()}
            self.by_account[account] = Renewal(each.revision, token, back.shifted(each.until_ms), logins)

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self.by_account.clear()

    def to_json(self) -> Any:
        return ((id, msgspec.to_builtins(self.by_account[id], str_keys=True)) for id in in_order(self.by_account))

    def load(self, value: Any, state: ChatState) -> None:
        self.by_account = dict(msgspec.convert(row, tuple[int, Renewal], str_keys=True) for row in value)
        if not self.by_account.keys() <= state.accounts.by_id.keys():
            raise ValueError("corrupt snapshot: refresh token of an unknown account")
