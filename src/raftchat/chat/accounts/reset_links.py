"""Reset links (kind 37): each lets its holder into one account, once. Only the SHA-256 of its code is in the log.

An account has at most one link that an administrator hands over, and one that was mailed: a stranger who asks for the
second must not end the first. A link ends when it is replaced or revoked, when the account uses a link, gets another
password or is disabled, when its creator is reset or stops being an administrator, and at a restore.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert, field

from raftchat.chat.accounts.account_commands import (
    IMPORT_ADDRESS,
    LOCAL_ADMIN,
    BeginSession,
    By,
    Revoke,
    SessionKind,
    SetPassword,
    requester,
)
from raftchat.chat.accounts.accounts import (
    Account,
    AccountDisabled,
    AccountReset,
    Accounts,
    AdminLost,
    Granted,
    Means,
)
from raftchat.chat.accounts.profiles import EmailChanged, EmailProved
from raftchat.chat.audit.record import AuditRecord, time_value
from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    EntriesLost,
    Exported,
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
from raftchat.chat.team.commands import code_digest, new_code
from raftchat.chat.values import Digest, Filled, Positive, Requested, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_RESET_LINK = 37
IMPORT_LIFETIME_DAYS = 30
_DAY_MS = 86_400_000
_IMPORT_CODE = re.compile("([0-9]{5})[a-z2-7]{32}")
_NO_ADMINISTRATOR = requester(None)
ASKED_BY_ANYBODY = "get reset link by mail"
"""The action of a forgotten password. Its audit record names the account, but anybody can type that name."""


class NewLogin(Value):
    """The session that a command begins if it has its effect."""

    digest: Digest
    label: str
    lifetime_ms: Positive = field(name="Lifetime")
    proved: bool = False
    """As in `BeginSession`."""

    def of(self, account: int) -> BeginSession:
        kind = SessionKind.LOGIN
        return BeginSession(
            account,
            None,
            self.digest,
            kind,
            self.label,
            None,
            self.lifetime_ms,
            proved=self.proved,
            **_NO_ADMINISTRATOR,
        )


class LinkAct(Requested, tag_field="Act"):
    kind = KIND_RESET_LINK


class CreateLink(LinkAct, tag="create"):
    account: Positive
    digest: Digest
    expires_ms: Positive = field(name="Expires")
    by: int
    """As `By.account`."""
    address: str = field(name="From")


class UseLink(LinkAct, tag="use"):
    digest: Digest
    hash: Filled
    login: NewLogin
    address: str = field(name="From")


class RevokeLink(LinkAct, tag="revoke"):
    account: Positive
    by: int
    address: str = field(name="From")


def create_link(account: int, code: str, expires_ms: int, by: By) -> Command:
    """Replaces the account's link. Has no effect if the account is disabled."""
    return CreateLink(account, code_digest(code), expires_ms, by.account, by.address).command()


def use_link(code: str, password_hash: str, login: NewLogin, address: str) -> Command:
    """Set the password, end all sessions and begin a login, or do nothing."""
    return UseLink(code_digest(code), password_hash, login, address).command()


def link_url(address: str, code: str) -> str:
    """`address`: of the web client. The code is in the fragment, which browsers send to no server or proxy."""
    return f"{address.rstrip('/')}/#//reset/{code}"


# For imports. Every node imports for itself, perhaps days later, and must write the same log. So the day on which the
# link expires is part of its code, and the command follows from the code alone.


def new_import_code(random_bytes: Callable[[int], bytes], now_ms: int) -> str:
    return f"{now_ms // _DAY_MS + 1 + IMPORT_LIFETIME_DAYS:05}{new_code(random_bytes)}"


def import_code_expires_ms(code: str) -> int:
    """Raises ValueError unless `new_import_code` made the code. The error does not quote it."""
    if (found := _IMPORT_CODE.fullmatch(code)) is None or not int(found[1]):
        raise ValueError("the link is incomplete, or is not from an import")
    return int(found[1]) * _DAY_MS


def import_code_made_ms(code: str) -> int:
    """Return the beginning of the day, in UTC, on which the code was made. Raises as `import_code_expires_ms`."""
    return import_code_expires_ms(code) - (1 + IMPORT_LIFETIME_DAYS) * _DAY_MS


def import_link(account: int, code: str) -> Command:
    """Raises as `import_code_expires_ms`."""
    return create_link(account, code, import_code_expires_ms(code), By(LOCAL_ADMIN, IMPORT_ADDRESS))


class ResetLink(NamedTuple):
    account: int
    by: int
    """As `By.account`."""
    password_id: int
    """The account's, when the link was created."""
    expires_ms: int
    """Log time. An expired link stays, so that it can say what happened."""
    mailed_to: str = ""
    """From feature level 6 on."""

    @property
    def slot(self) -> tuple[int, bool]:
        return self.account, bool(self.mailed_to)

    @property
    def is_own(self) -> bool:
        """Whether the account got it by mail without an administrator."""
        return bool(self.mailed_to) and self.by == self.account

    def is_void(self, accounts: Accounts) -> bool:
        """Whether its creator has lost the right, as a client on the node's machine does to the first administrator."""
        return not (self.is_own or accounts.may_administer(self.by))


class ResetLinkMade(NamedTuple):
    """An event: `by` has created a password reset link for `account`."""

    account: int
    by: int
    entry: Entry
    address: str


class ResetLinks(Part):
    member = "ResetLinks"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.links: dict[str, ResetLink] = {}
        """By the digest of the code."""
        self._digests: dict[tuple[int, bool], str] = {}
        """By `ResetLink.slot`."""

    def __len__(self) -> int:
        return len(self.links)

    def refusal(self, accounts: Accounts, digest: str, time_ms: float) -> str | None:
        """Why the link lets nobody in at that log time."""
        link = self.links.get(digest)
        if link is None or accounts.by_id[link.account].password_id != link.password_id:
            return "reset_link_invalid"
        if link.is_void(accounts):
            return "reset_link_invalid"
        return "reset_link_expired" if link.expires_ms <= time_ms else None

    def use_refusal(self, state: ChatState, digest: str, login: NewLogin, time_ms: int) -> str | None:
        """Why the link does not begin this login. It replaces the password, but not the second factor."""
        if refusal := self.refusal(state.accounts, digest, time_ms):
            return refusal
        return "code_required" if state.factors.is_on(self.links[digest].account) and not login.proved else None

    def spend(self, state: ChatState, entry: Entry, digest: str, address: str, password_hash: str = "") -> Account:
        """End a valid link, and the password and all sessions of its account: a thief may have them."""
        link = self.links[digest]
        self._drop(link.account)
        state.accounts.apply(entry, Revoke(link.account, None, **_NO_ADMINISTRATOR))
        state.accounts.apply(entry, SetPassword(link.account, password_hash, None, 0, **_NO_ADMINISTRATOR))
        _audit(state, entry, link.by, address, "log in by reset link", link.account, is_own=link.is_own)
        if rules.GRANTORS.holds(state):
            state.tell(Granted(link.account, Means.RESET_LINK, link.by, entry))
            state.tell(AccountReset(link.account, entry, link.mailed_to, link.is_own))
        if link.mailed_to:
            state.tell(EmailProved(link.account, link.mailed_to, entry))
        return state.accounts.by_id[link.account]

    def has_mailed(self, state: ChatState, account: int, time_ms: float) -> bool:
        """Whether a link that was mailed to the account is still valid."""
        return not self.refusal(state.accounts, self._digests.get((account, True), ""), time_ms)

    def own_expiry_ms(self, account: int) -> int:
        """Return when the link expires that the account has asked for itself, or 0 if it has none."""
        link = self.links.get(self._digests.get((account, True), ""))
        return link.expires_ms if link is not None and link.is_own else 0

    def end_mailed(self, account: int, address: str) -> None:
        """End the account's link that was mailed to this address, if there is one."""
        if (
            link := self.links.get(self._digests.get((account, True), ""))
        ) and link.mailed_to.casefold() == address.casefold():
            self._end(link.slot)

    @command(KIND_RESET_LINK)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = LinkAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, CreateLink):
            return self._create(state, entry, given)
        if isinstance(given, RevokeLink):
            return self._revoke(state, entry, given)
        assert isinstance(given, UseLink)
        return self._use(state, entry, given)

    def _create(self, state: ChatState, entry: Entry, given: CreateLink) -> str | None:
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        return self._issue(state, entry, given, "")

    def create_mailed(self, state: ChatState, entry: Entry, given: CreateLink, to: str) -> str | None:
        """Create a link that goes to an address. The caller checks the right of `given.by`."""
        return self._issue(state, entry, given, to)

    def _issue(self, state: ChatState, entry: Entry, given: CreateLink, mailed_to: str) -> str | None:
        account = state.accounts.by_id.get(given.account)
        if account is None:
            return "account_not_found"
        if account.is_bot:
            return "not_for_bots"
        if account.disabled:
            return "account_disabled"
        if given.digest in self.links:
            return "token_in_use"
        link = ResetLink(account.id, given.by, account.password_id, given.expires_ms, mailed_to)
        self._end(link.slot)
        self._add(given.digest, link)
        what = ASKED_BY_ANYBODY if link.is_own else "mail reset link" if mailed_to else "create reset link"
        _audit(state, entry, given.by, given.address, what, account.id, given.expires_ms, is_own=link.is_own)
        state.tell(ResetLinkMade(account.id, given.by, entry, given.address))
        return None

    def _revoke(self, state: ChatState, entry: Entry, given: RevokeLink) -> str | None:
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        if (given.account, False) in self._digests or (given.account, True) in self._digests:
            self._drop(given.account)
            _audit(state, entry, given.by, given.address, "revoke reset link", given.account)
        return None

    def _use(self, state: ChatState, entry: Entry, given: UseLink) -> str | None:
        accounts = state.accounts
        if refusal := self.use_refusal(state, given.digest, given.login, entry.time_ms):
            return refusal
        if bytes.fromhex(given.login.digest) in accounts.sessions:
            return "token_in_use"
        account = self.spend(state, entry, given.digest, given.address, given.hash)
        return accounts.apply(entry, given.login.of(account.id))

    def _add(self, digest: str, link: ResetLink) -> None:
        self.links[digest] = link
        self._digests[link.slot] = digest

    def _drop(self, account: int) -> None:
        self._end((account, False))
        self._end((account, True))

    def _end(self, slot: tuple[int, bool]) -> None:
        if slot in self._digests:
            del self.links[self._digests.pop(slot)]

    @on(EmailChanged)
    def _forget_former_address(self, state: ChatState, changed: EmailChanged) -> None:
        """The link may have gone to a stranger, by a mistake in the address."""
        self.end_mailed(changed.account, changed.former)

    @on(AccountDeleted)
    def _forget_deleted(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._drop(deleted.account)

    @on(AccountDisabled)
    def _forget_disabled(self, state: ChatState, disabled: AccountDisabled) -> None:
        """Its link must not come back with it."""
        self._drop(disabled.account)

    @on(AdminLost)
    def _forget_former_admins(self, state: ChatState, lost: AdminLost) -> None:
        for link in [link for link in self.links.values() if link.is_void(state.accounts)]:
            self._end(link.slot)

    @on(AccountReset)
    def _forget_reset(self, state: ChatState, reset: AccountReset) -> None:
        for link in [link for link in self.links.values() if link.by == reset.account]:
            self._end(link.slot)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for digest, link in self.links.items():
            self.links[digest] = link._replace(expires_ms=back.shifted(link.expires_ms))

    @on(Restored)
    def _end_all(self, state: ChatState, restored: Restored) -> None:
        if not restored.is_import:
            self.links.clear()
            self._digests.clear()

    @on(EntriesLost)
    def _end_possibly_used(self, state: ChatState, lost: EntriesLost) -> None:
        self.links.clear()
        self._digests.clear()

    def to_json(self) -> Iterable[Any]:
        for (_, is_mailed), digest in sorted(self._digests.items()):
            link = self.links[digest]
            yield digest, *(link if is_mailed else link[:-1])  # Others keep the bytes that older nodes write.

    def load(self, value: Any, state: ChatState) -> None:
        for digest, *members in value:
            link = convert(members, ResetLink)
            if link.account not in state.accounts.by_id or link.slot in self._digests or digest in self.links:
                raise ValueError("not a chat state: a reset link has no account, or is there twice")
            self._add(convert(digest, str), link)


def _audit(
    state: ChatState,
    entry: Entry,
    by: int,
    address: str,
    what: str,
    account: int,
    expires_ms: int = 0,
    *,
    is_own: bool = False,
) -> None:
    by_id = state.accounts.by_id
    name = by_id[by].name if by in by_id else ""
    values = {"ExpiresAt": time_value(expires_ms)} if expires_ms else {}
    record = AuditRecord(entry.index, entry.time_ms, name, address, what, by_id[account].name, values)
    state.audit.append(record._replace(actor=account if is_own else 0), is_of_admin=not is_own)
