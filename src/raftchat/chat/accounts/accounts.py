"""Accounts and sessions, as a deterministic function of the commands of kind 20.

Races are resolved when a command is applied, identically on every node: a taken name, a changed password, a lost
permission, a revoked token. The proposer can ask why its command had no effect (`ChatState.refusal`). Knows only
hashes of passwords and tokens. Does not know HTTP or what a session may do.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

import heapq
from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterable, Iterator, Mapping
from enum import StrEnum
from itertools import takewhile
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.accounts import names
from raftchat.chat.accounts.account_commands import (
    DIGEST_SIZE_BYTES,
    IMPORT_ADDRESS,
    KIND_ACCOUNT,
    LOCAL_ADMIN,
    LOOPBACK,
    AccountAct,
    BeginSession,
    Delete,
    Disable,
    Enable,
    OfAccount,
    Record,
    Register,
    Revoke,
    Role,
    SessionKind,
    SetPassword,
    SetRole,
)
from raftchat.chat.accounts.names import skeletons
from raftchat.chat.audit.audit import Audit
from raftchat.chat.audit.record import AuditRecord, Values, list_value, time_value
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.common.units import rfc3339

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

ACCOUNTS_MAX = 1_000_000
SESSIONS_MAX = 100
"""Logins per account, and as many API tokens. A further login ends the one that expires first; a token is refused."""
WITHOUT_ACCOUNT = frozenset(("Guest", "Hook", "NoAccount"))
"""The members by which a message says that its `User` is not the account of that name."""
_FOR_ADMINISTRATORS = (Disable, Enable, Delete, SetRole, Record)
_FOR_PEOPLE = (SetPassword, SetRole, BeginSession)


class Account:
    __slots__ = (
        "created_ms",
        "disabled",
        "former",
        "guards",
        "id",
        "is_bot",
        "name",
        "password_hash",
        "password_id",
        "role",
        "sessions",
        "until_ms",
    )

    def __init__(self, id: int, name: str, guards: tuple[str, ...], role: Role, created_ms: int) -> None:
        self.id = id
        """Index of the entry that registered it. Earlier posts under its name are a guest's or a deleted account's."""
        self.name = name
        self.guards = guards
        """The name's skeletons, as they were when it was registered."""
        self.former: dict[str, tuple[str, ...]] = {}
        """The guards of its former names, oldest first. They stay reserved, and lead to it (`renames.py`)."""
        self.role = role
        self.disabled = False
        self.is_bot = False
        """Set and stored by `bots.py`."""
        self.password_hash = ""
        self.password_id = 0
        """Index of the entry that set it."""
        self.created_ms = created_ms
        """Log time."""
        self.sessions: dict[int, Session] = {}
        self.until_ms = 0
        """The log time at which an external account is disabled. 0: never. Set by `externals.py`."""

    def has_name(self, name: object) -> bool:
        """Whether `name` is exactly the account's present name or one of its former names."""
        return name == self.name or (type(name) is str and name in self.former)

    def wrote(self, message_id: int, fields: Mapping[str, Any]) -> bool:
        """Whether this account is the author of a message. All checks of authorship must use this.

        In a message that is older than the account, the name belonged to somebody else.
        """
        return self.id < message_id and self.has_name(fields.get("User")) and WITHOUT_ACCOUNT.isdisjoint(fields)

    @property
    def is_external(self) -> bool:
        return self.role is Role.EXTERNAL

    def has_ended(self, time_ms: float) -> bool:
        return 0 < self.until_ms <= time_ms

    @property
    def is_admin(self) -> bool:
        return self.role is Role.ADMIN and not self.disabled


class Session:
    """A login or an API token."""

    __slots__ = ("account", "created_ms", "digest", "expires_ms", "id", "kind", "label", "read_only", "rooms")

    def __init__(
        self,
        id: int,
        account: Account,
        digest: bytes,
        kind: SessionKind,
        label: str,
        rooms: frozenset[bytes] | None,
        created_ms: int,
        expires_ms: int,
        read_only: bool = False,
    ) -> None:
        self.id = id
        """Index of the entry that began it."""
        self.account = account
        self.digest = digest
        """SHA-256 of its token."""
        self.kind = kind
        self.label = label
        self.rooms = rooms
        """Keys of the only rooms that it may see and post to. None: all."""
        self.created_ms = created_ms
        self.expires_ms = expires_ms
        """Log time."""
        self.read_only = read_only


class Requesting(NamedTuple):
    """An event: a command about an account is about to be applied. A part prevents that by adding an error code."""

    given: AccountAct
    account: Account | None
    """The one that it is about, if that exists."""
    time_ms: int
    refusals: list[str]


class RoleSet(NamedTuple):
    """An event: an account was registered or got a role, perhaps the one that it had."""

    account: int
    until_ms: int = 0


class AccountChanged(NamedTuple):
    """An event: an account was registered, disabled, enabled or deleted, or got another role or name."""

    account: int


class AdminGained(NamedTuple):
    """An event: an account became an administrator."""

    entry: Entry


class AdminLost(NamedTuple):
    """An event: an administrator was demoted, disabled or deleted."""

    entry: Entry


class AccountReset(NamedTuple):
    """An event: an administrator or a reset link replaced the password, perhaps after a theft."""

    account: int
    entry: Entry
    mailed_to: str = ""
    """The address that got the reset link."""
    is_self_service: bool = False
    """No administrator had a part in it: the owner asked for the link."""


class Means(StrEnum):
    """How an administrator gave access to an account. The values are stored and shown."""

    TOKEN = "token"
    BOT_TOKENS = "bot tokens"
    REQUEST_URLS = "request URLs"
    CREATED = "created"
    INVITED = "invited"
    PASSWORD = "password set"
    RESET_LINK = "reset link used"
    PROMOTED = "made administrator"
    ENABLED = "enabled"


class Granted(NamedTuple):
    """An event: the administrator `by` gave access to the account."""

    account: int
    means: Means
    by: int
    entry: Entry
    session: tuple[int, int] | None = None
    """As in the command."""


_MEANS: dict[type[AccountAct], Means] = {
    BeginSession: Means.TOKEN,
    Register: Means.CREATED,
    SetPassword: Means.PASSWORD,
    SetRole: Means.PROMOTED,
    Enable: Means.ENABLED,
}


class AccountDisabled(NamedTuple):
    """An event."""

    account: int


class AccountLocked(NamedTuple):
    """An event: an account that was enabled until now was disabled or deleted."""

    account: int
    entry: Entry


class OwnPasswordChanged(NamedTuple):
    """An event: a person has changed their own password."""

    account: int
    entry: Entry


class AccountEnabled(NamedTuple):
    """An event."""

    account: int
    entry: Entry


class SessionsRevoked(NamedTuple):
    """An event: somebody ended some or all sessions of the account."""

    account: int


def _missing_guards(account: Account) -> list[str]:
    """The guards that an account lacks because it was registered before `names.guards` included the typed name, or
    with another version of Unicode."""
    if account.name.isascii() and names.typed(account.name) == account.name:
        return []  # The common case.
    try:
        return [guard for guard in names.guards(account.name) if guard not in account.guards]
    except Refused:
        return []


def _looks_like(account: Account, name: str) -> bool:
    """Whether `name` is how somebody may type the account's name, or a former one."""
    return names.looks(name) in map(names.looks, (account.name, *account.former))


def _values_of(given: AccountAct, entry: Entry) -> Values:
    """What the command sets, for the audit log."""
    match given:
        case Record():
            return given.values
        case SetRole(role=Role.EXTERNAL):
            return {"Role": given.role.value, "Until": time_value(given.until_ms)}
        case Register() if given.until_ms:
            return {"Role": given.role.value, "Until": time_value(given.until_ms)}
        case Register() | SetRole():
            return {"Role": given.role.value}
        case BeginSession():
            rooms = None if given.rooms is None else list_value(given.rooms)
            expires = time_value(entry.time_ms + given.lifetime_ms)
            return {"Rooms": rooms, "ReadOnly": given.read_only, "ExpiresAt": expires}
        case Revoke() if given.sessions is not None:
            return {"Sessions": list_value(map(str, given.sessions))}
    return {}


class Accounts(Part):
    member = "Accounts"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal, audit: Audit) -> None:
        super().__init__(journal)
        self.admins = 0
        """Number of enabled administrators."""
        self.revision = 0
        """Changes whenever a session ends or permissions change."""
        self._audit = audit
        self.sessions: dict[bytes, Session] = {}
        """By the digest of the token. An expired one may still be here."""
        self.sessions_by_id: dict[int, Session] = {}
        self.reserved: frozenset[str] = frozenset()
        """The guards of groups, which share their names with accounts. Set and stored by `team/groups.py`."""
        self._by_id: dict[int, Account] = {}
        self._by_skeleton: dict[str, Account] = {}
        self._by_former_name: dict[str, Account] = {}
        self._typed: dict[str, list[Account]] = {}
        """Accounts by their `_missing_guards`. In no snapshot, and absent from other versions, so the effect of a
        command must not depend on it."""
        self._names: list[tuple[str, int]] = []
        """Sorted (name, ID)."""
        self._alike: list[str] | None = None
        """The sorted guards, made when a mention needs them."""
        self._expiries: list[tuple[int, int, Session]] = []
        """A heap of (expires_ms, session ID, session). May contain sessions that have ended or were extended."""

    def __len__(self) -> int:
        return len(self._by_id)

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot. Audit records can precede the first account."""
        return bool(self._by_id) or bool(self._audit.of_admins)

    @property
    def by_id(self) -> Mapping[int, Account]:
        return self._by_id

    @property
    def newest_id(self) -> int:
        """The highest ID of an account; 0 if there is none."""
        return next(reversed(self._by_id), 0)

    def newer_than(self, account_id: int) -> list[Account]:
        """Those with a higher ID, the newest first."""
        return list(takewhile(lambda account: account.id > account_id, reversed(self._by_id.values())))

    def named(self, name: str) -> Account | None:
        """The account of that name or former name, ignoring case. Confusable names do not match. Takes any text."""
        if name in self._by_former_name:
            return self._by_former_name[name]
        if not name.isascii():
            # The stored skeleton may be from another version of Unicode, but all nodes must find the same account.
            at = bisect_left(self._names, (name,))
            if at < len(self._names) and self._names[at][0] == name:
                return self._by_id[self._names[at][1]]
        account = self._folded(name)
        if account is None or account.name == name:
            return account
        return account if _looks_like(account, name) else None

    def author_of(self, message_id: int, fields: Mapping[str, Any]) -> Account | None:
        """The account that wrote a message, if it still exists. The fields may be malformed."""
        account = self.named(user) if type(user := fields.get("User")) is str else None
        return account if account is not None and account.wrote(message_id, fields) else None

    def _folded(self, name: str) -> Account | None:
        """Like `named`, but confusable letters of other scripts match too."""
        try:
            folded = skeletons(name)[0]
        except Refused:
            return None
        account = self._by_skeleton.get(folded)
        if account is None or account.guards[0] == folded:
            return account
        return account if any(guards[0] == folded for guards in account.former.values()) else None

    def guards(self, name: str) -> Account | None:
        """The account that `name` could be mistaken for. `name` must pass `check_user`."""
        if not self._by_id:
            return None
        return next((account for guard in names.guards(name) for account in self._guarding(guard)), None)

    def is_guarded(self, guard: str) -> bool:
        """Whether an account or a group has this skeleton."""
        return guard in self._by_skeleton or guard in self.reserved

    def are_free_for(self, account: Account, guards: Iterable[str]) -> bool:
        """Whether `account` may take a name with these skeletons: no other account and no group has one of them."""
        return all(self._by_skeleton.get(guard, account) is account and guard not in self.reserved for guard in guards)

    def is_taken(self, name: str) -> bool:
        """Whether a new account or group of this name could be mistaken for another. It must pass `check_user`."""
        return self.guards(name) is not None or not self.reserved.isdisjoint(names.guards(name))

    def resolve(self, name: str) -> Account | None:
        """The account that a typed name (any text) means: `named`, else the only one that differs just in quotes and
        hyphens."""
        if (account := self.named(name)) is not None:
            return account
        try:
            typed = names.alike(name)
        except Refused:
            return None
        found = [account for account in self._guarding(typed) if _looks_like(account, name)]
        return found[0] if len(found) == 1 else None

    def begins_name(self, text: str) -> bool:
        """False if `resolve` finds no account for this text, nor for a longer one that begins with it."""
        try:
            beginning = names.alike(text)
        except Refused:
            return False
        if self._alike is None:
            self._alike = sorted((*self._by_skeleton, *self._typed))
        at = bisect_left(self._alike, beginning)
        return at < len(self._alike) and self._alike[at].startswith(beginning)

    def resolve_for_login(self, name: str) -> Account | None:
        """The account whose password to check: `resolve`, else one with a confusable name, as Japanese keyboards write
        `ｚｏｅ`. This is safe because the password must match too."""
        return self.resolve(name) or self._folded(name)

    def _guarding(self, guard: str) -> Iterator[Account]:
        if guard in self._by_skeleton:
            yield self._by_skeleton[guard]
        yield from self._typed.get(guard, ())

    def after(self, name: str | None, limit: int) -> tuple[list[Account], bool]:
        """At most `limit` accounts that sort after `name`, in order, and whether more follow."""
        start = 0 if name is None else bisect_right(self._names, (name, 1 << 63))
        found = self._names[start : start + limit + 1]
        return [self._by_id[id] for _, id in found[:limit]], len(found) > limit

    def session_ended(self, session_ref: tuple[int, int] | None, time_ms: int) -> bool:
        """Whether a command's session (account ID, session ID) has ended by the log time `time_ms`."""
        if session_ref is None:
            return False
        account = self._by_id.get(session_ref[0])
        session = None if account is None else account.sessions.get(session_ref[1])
        return session is None or session.expires_ms <= time_ms

    def expired_since(self, log_time_ms: int, time_ms: int) -> Session | None:
        """A session that has expired by `time_ms`, but not yet by the log's time `log_time_ms`."""
        if not self._expiries or self._expiries[0][0] > time_ms:
            return None
        return next(
            (s for _, _, s in self._expiries if log_time_ms < s.expires_ms <= time_ms and self.is_active(s)), None
        )

    def is_active(self, session: Session) -> bool:
        """Whether no command has ended the session yet."""
        return self.sessions.get(session.digest) is session

    @command(KIND_ACCOUNT)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = AccountAct.parse(entry)
        account = given.account if isinstance(given, OfAccount) else entry.index
        state.tell(requesting := Requesting(given, self._by_id.get(account), entry.time_ms, []))
        if requesting.refusals:
            return requesting.refusals[0]
        admins = self.admins
        refusal = self.lock(state, entry, given) if isinstance(given, Disable | Delete) else self.apply(entry, given)
        if isinstance(given, Register | SetRole) and refusal is None:
            state.tell(RoleSet(account, given.until_ms))
        if self.admins < admins:
            state.tell(AdminLost(entry))
        elif self.admins > admins:
            state.tell(AdminGained(entry))
        if isinstance(given, BeginSession) and refusal is None and rules.OWN_TOKENS_AUDITED.holds(state):
            self._audit_own_token(entry, given)
        if isinstance(given, BeginSession) and refusal is None and given.session_kind is SessionKind.LOGIN:
            state.usage.note_active(state, account, entry.time_ms)
        if isinstance(given, Disable) and refusal is None:
            state.tell(AccountDisabled(given.account))
        if isinstance(given, Enable) and refusal is None:
            state.tell(AccountEnabled(given.account, entry))
        if isinstance(given, Revoke) and refusal is None:
            state.tell(SessionsRevoked(given.account))
        if isinstance(given, Delete) and refusal is None:
            state.tell(AccountDeleted(given.account, entry.index, by_import=given.address == IMPORT_ADDRESS))
        if isinstance(given, SetPassword) and given.by is None and refusal is None:
            state.tell(OwnPasswordChanged(account, entry))
        if given.by is not None and refusal is None:
            if type(given) in _MEANS and not (isinstance(given, SetRole) and given.role is not Role.ADMIN):
                state.tell(Granted(account, _MEANS[type(given)], given.by, entry, given.session))
            if isinstance(given, SetPassword) and rules.GRANTORS.holds(state):
                state.tell(AccountReset(account, entry))
        return refusal

    def apply(self, entry: Entry, given: AccountAct) -> str | None:
        """Returns why it had no effect, or None. The team's commands carry registrations, and apply them here."""
        self._expire(entry.time_ms)
        if self.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, _FOR_ADMINISTRATORS) if given.by is None else not self.may_administer(given.by):
            return "forbidden"
        if isinstance(given, OfAccount) and given.account not in self._by_id:
            return "account_not_found"
        if isinstance(given, _FOR_PEOPLE) and self._by_id[given.account].is_bot:
            return "not_for_bots"
        # Made first: the command may delete the accounts that it names.
        record = None if given.by is None else self._audit_record(entry, given, given.by)
        refusal: str | None = getattr(self, f"_{given.act}")(entry.index, entry.time_ms, given)
        if refusal is None and record is not None:
            self._audit.append(record)
        if refusal is None and isinstance(given, Register | Disable | Enable | Delete | SetRole):
            self._journal.note(AccountChanged(given.account if isinstance(given, OfAccount) else entry.index))
        return refusal

    def lock(self, state: ChatState, entry: Entry, given: Disable | Delete) -> str | None:
        """Disable or delete an account, and send `AccountLocked` if it was enabled. Return the refusal, or None."""
        was_enabled = given.account in self._by_id and not self._by_id[given.account].disabled
        if (refusal := self.apply(entry, given)) is None and was_enabled:
            state.tell(AccountLocked(given.account, entry))
        return refusal

    def may_administer(self, by: int) -> bool:
        """`by`: an account's ID, LOOPBACK or LOCAL_ADMIN."""
        account = self._by_id.get(by)
        return by == LOCAL_ADMIN or (by == LOOPBACK and not self.admins) or (account is not None and account.is_admin)

    def _audit_record(self, entry: Entry, given: AccountAct, by: int) -> AuditRecord:
        what, of = given.act, ""
        match given:
            case Record():
                what, of = given.what, given.of
            case Register():
                of = given.user
            case OfAccount():
                of = self._by_id[given.account].name
        if isinstance(given, Register | SetRole):
            what = f"{what} {given.role}"
        if isinstance(given, SetRole) and given.until_ms:
            what = f"{what} until {rfc3339(given.until_ms).decode()}"
        name = self._by_id[by].name if by in self._by_id else ""
        return AuditRecord(entry.index, entry.time_ms, name, given.address, what, of, _values_of(given, entry))

    def _audit_own_token(self, entry: Entry, given: BeginSession) -> None:
        """Audit an API token that an administrator makes for themselves. That needs no right, but it can administer."""
        if given.by is None and given.session_kind is SessionKind.API and self._by_id[given.account].is_admin:
            self._audit.append(self._audit_record(entry, given, given.account))

    # `apply` calls the handler `_<act>`. Each returns None, or a refusal code without having changed anything.

    def _register(self, index: int, time_ms: int, given: Register) -> str | None:
        name = given.user
        if given.by is None and given.role is not Role.MEMBER:
            return "forbidden"
        if any(map(self.is_guarded, given.guards)):
            return "name_taken"
        if len(self._by_id) >= ACCOUNTS_MAX:
            return "too_many_accounts"
        account = Account(index, name, given.guards, given.role, time_ms)
        account.password_hash, account.password_id = given.hash, index
        self._add(account)
        self.revision += 1
        return None

    def _add(self, account: Account) -> None:
        self._by_id[account.id] = account
        self._list_name(account)
        self.admins += account.is_admin

    def _list_name(self, account: Account) -> None:
        for guard in account.guards:
            self._by_skeleton[guard] = account
        for guard in _missing_guards(account):
            self._typed.setdefault(guard, []).append(account)
        insort(self._names, (account.name, account.id))
        self._alike = None

    def _unlist_name(self, account: Account) -> None:
        """Remove the account's present name from the lookup lists. Its skeletons stay reserved."""
        for guard in _missing_guards(account):
            self._typed[guard].remove(account)
            if not self._typed[guard]:
                del self._typed[guard]
        del self._names[bisect_left(self._names, (account.name, account.id))]
        self._alike = None

    def rename(self, account: Account, name: str, guards: tuple[str, ...]) -> None:
        """Give the account a new name, and keep the old one as a former name. Check `are_free_for` first."""
        self._unlist_name(account)
        self.add_former_name(account, account.name, account.guards)
        if name in account.former:
            guards = account.former.pop(name)
            del self._by_former_name[name]
        account.name, account.guards = name, guards
        self._list_name(account)
        self.revision += 1

    def add_former_name(self, account: Account, name: str, guards: tuple[str, ...]) -> None:
        """Reserve `name` as a former name of the account. Check `are_free_for` first."""
        self._by_skeleton |= dict.fromkeys(account.former.setdefault(name, guards), account)
        self._by_former_name[name] = account
        self._alike = None

    def _password(self, index: int, time_ms: int, given: SetPassword) -> str | None:
        account = self._by_id[given.account]
        if given.if_password not in (None, account.password_id):
            return "password_changed"
        account.password_hash, account.password_id = given.hash, index
        for session in list(account.sessions.values()):
            if given.by is not None or (session.kind is SessionKind.LOGIN and session.id != given.keep):
                self._end(session)
        return None

    def _disable(self, index: int, time_ms: int, given: Disable | Delete) -> str | None:
        account = self._by_id[given.account]
        if account.is_admin and self.admins == 1:
            return "last_admin"
        self.admins -= account.is_admin
        account.disabled = True
        self.end_sessions(account)
        return None

    def _enable(self, index: int, time_ms: int, given: Enable) -> str | None:
        account = self._by_id[given.account]
        self.admins += account.disabled and account.role is Role.ADMIN
        account.disabled = False
        self.revision += 1
        return None

    def _delete(self, index: int, time_ms: int, given: Delete) -> str | None:
        refusal = self._disable(index, time_ms, given)
        if refusal is not None:
            return refusal
        # Code that still holds the object sees it as disabled.
        account = self._by_id.pop(given.account)
        for guard in set(account.guards).union(*account.former.values()):
            del self._by_skeleton[guard]
        for name in account.former:
            del self._by_former_name[name]
        self._unlist_name(account)
        self.revision += 1
        return None

    def _role(self, index: int, time_ms: int, given: SetRole) -> str | None:
        account = self._by_id[given.account]
        if given.role is not Role.ADMIN and account.is_admin and self.admins == 1:
            return "last_admin"
        self.admins -= account.is_admin
        account.role = given.role
        self.admins += account.is_admin
        self.revision += 1
        return None

    def _session(self, index: int, time_ms: int, given: BeginSession) -> str | None:
        account = self._by_id[given.account]
        if account.disabled:
            return "account_disabled"
        if given.if_password not in (None, account.password_id):
            return "password_changed"
        if (digest := bytes.fromhex(given.digest)) in self.sessions:
            return "token_in_use"
        alike = [session for session in account.sessions.values() if session.kind is given.session_kind]
        if len(alike) >= SESSIONS_MAX:
            if given.session_kind is SessionKind.API:
                return "too_many_tokens"
            self._end(min(alike, key=lambda session: (session.expires_ms, session.id)))
        rooms = None if given.rooms is None else frozenset(name.encode() for name in given.rooms)
        expires_ms = time_ms + given.lifetime_ms
        kind, label = given.session_kind, given.label
        self.begin(Session(index, account, digest, kind, label, rooms, time_ms, expires_ms, given.read_only))
        return None

    def _revoke(self, index: int, time_ms: int, given: Revoke) -> str | None:
        account = self._by_id[given.account]
        for id in list(account.sessions) if given.sessions is None else given.sessions:
            if id in account.sessions:
                self._end(account.sessions[id])
        return None

    def _record(self, index: int, time_ms: int, given: Record) -> str | None:
        return None

    def begin(self, session: Session) -> None:
        self.sessions[session.digest] = session
        session.account.sessions[session.id] = self.sessions_by_id[session.id] = session
        heapq.heappush(self._expiries, (session.expires_ms, session.id, session))

    def set_expiry(self, session: Session, expires_ms: int) -> None:
        """For a login that was used, or that its provider has confirmed again."""
        session.expires_ms = expires_ms
        heapq.heappush(self._expiries, (expires_ms, session.id, session))
        self._compact_expiries()

    def end_sessions(self, account: Account) -> None:
        for session in list(account.sessions.values()):
            self._end(session)

    def _end(self, session: Session) -> None:
        del self.sessions[session.digest]
        del session.account.sessions[session.id], self.sessions_by_id[session.id]
        self.revision += 1

    def _expire(self, time_ms: int) -> None:
        while self._expiries and self._expiries[0][0] <= time_ms:
            session = heapq.heappop(self._expiries)[2]
            if self.is_active(session) and session.expires_ms <= time_ms:
                self._end(session)
        self._compact_expiries()

    def _compact_expiries(self) -> None:
        if len(self._expiries) > 2 * len(self.sessions) + SESSIONS_MAX:
            self._expiries = [(s.expires_ms, s.id, s) for s in self.sessions.values()]
            heapq.heapify(self._expiries)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self._expire(back.from_ms)
        for account in self._by_id.values():
            account.created_ms, account.until_ms = back.past(account.created_ms), back.fixed_end(account.until_ms)
        for session in self.sessions.values():
            if session.created_ms > back.to_ms:
                session.created_ms = back.shifted(session.created_ms)
                if back.is_certain and not session.account.is_bot:  # A bot's session has no end.
                    self.set_expiry(session, back.shifted(session.expires_ms))
        self.revision += 1

    @on(Restored)
    def _end_all_sessions(self, state: ChatState, restored: Restored) -> None:
        for session in list(self.sessions.values()):
            self._end(session)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        account = self._by_id[exported.account]
        secret = exported.is_whole and account.password_hash
        exported.line.update(Role=account.role, Disabled=account.disabled, PasswordHash=secret)

    def to_json(self) -> dict[str, Any]:
        return {
            "Accounts": (
                (a.id, a.name, a.guards, a.role, a.disabled, a.password_hash, a.password_id, a.created_ms)
                + ((a.until_ms,) if a.until_ms else ())
                for a in sorted(self._by_id.values(), key=lambda account: account.id)
            ),
            "Sessions": (
                (
                    s.id,
                    s.account.id,
                    s.digest.hex(),
                    s.kind,
                    s.label,
                    None if s.rooms is None else sorted(room.decode() for room in s.rooms),
                    s.created_ms,
                    s.expires_ms,
                    *([True] if s.read_only else ()),  # Other sessions keep the bytes that older nodes write.
                )
                for s in sorted(self.sessions.values(), key=lambda session: session.id)
            ),
            "Audit": [record.old_fields() for record in self._audit.of_admins],
        }

    def load(self, value: Any, state: ChatState) -> None:
        for id, name, guards, role, disabled, password_hash, password_id, created_ms, *until in value["Accounts"]:
            account = Account(id, name, tuple(guards), Role(role), created_ms)
            (account.until_ms,) = until or (0,)
            account.disabled, account.password_hash, account.password_id = disabled, password_hash, password_id
            if id in self._by_id or not guards or type(disabled) is not bool:
                raise ValueError("an account has a duplicate ID, no guards, or an invalid disabled flag")
            self._add(account)
        for id, owner, digest, kind, label, rooms, created_ms, expires_ms, *read_only in value["Sessions"]:
            if read_only not in ([], [True]):
                raise ValueError("a session has an invalid read-only flag")
            keys = None if rooms is None else frozenset(room.encode() for room in rooms)
            session = Session(
                id,
                self._by_id[owner],
                bytes.fromhex(digest),
                SessionKind(kind),
                label,
                keys,
                created_ms,
                expires_ms,
                bool(read_only),
            )
            if len(session.digest) != DIGEST_SIZE_BYTES or session.digest in self.sessions:
                raise ValueError("a session has an invalid or duplicate token digest")
            self.begin(session)
        self._audit.of_admins.extend(AuditRecord(*record) for record in value["Audit"])
