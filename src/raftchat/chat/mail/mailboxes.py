"""Each account's *mailbox*: its confirmed mail address, and whether it gets the messages that it missed (kind 109).

The address is apart from the profile's, which only an administrator, an import or single sign-on sets. A person may
confirm that one or any other.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.accounts import AccountReset
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.profiles import EmailChanged, EmailProved
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    OF_EVERY_PART,
    AccountDeleted,
    AccountExported,
    EntriesLost,
    Exported,
    Restored,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Filled, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MAILBOX = 109


class Unconfirmed(NamedTuple):
    address: str
    digest: str
    """Of the code in the link that confirms it."""
    expires_ms: int


class Mailbox(NamedTuple):
    address: str = ""
    """Empty: none is confirmed."""
    wants_missed: bool = True
    is_removed: bool = False
    """Somebody removed the address on purpose, so single sign-on must not bring it back."""
    mailed_id: int = 0
    """No message up to this ID is mailed any more."""
    error: str = ""
    """Why the last mail to the address, or to the unconfirmed one, was given up."""
    unconfirmed: Unconfirmed | None = None


NO_MAILBOX = Mailbox()


class MailboxAct(Requested, tag_field="Act"):
    kind = KIND_MAILBOX
    account: Positive


class Confirm(MailboxAct, tag="confirm"):
    digest: Digest
    address: str = msgspec.field(name="From")


class NoteVerified(MailboxAct, tag="verified"):
    """The provider of single sign-on vouches for this address."""

    email: Filled


class SetMissed(MailboxAct, tag="missed"):
    is_on: bool


class RemoveAddress(MailboxAct, tag="remove"):
    by: int
    """As `By.account`: the owner or an administrator."""
    address: str = msgspec.field(name="From")


class ImportMailbox(MailboxAct, tag="import"):
    email: str
    wants_missed: bool
    is_removed: bool


class AddressLeft(NamedTuple):
    """An event: an account's confirmed address was replaced or removed by its own login, or with its profile's."""

    account: int
    former: str
    entry: Entry
    by_profile: bool = False


class Mailboxes(Part):
    member = "Mailboxes"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Restored, Exported))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_account: dict[int, Mailbox] = {}

    def __len__(self) -> int:
        return len(self.by_account)

    def of(self, account: int) -> Mailbox:
        return self.by_account.get(account, NO_MAILBOX)

    def reachable(self, state: ChatState, account: int) -> str:
        """Return the confirmed address of an enabled account, unless it is suspended. Or else an empty string."""
        found = state.accounts.by_id.get(account)
        is_out = found is None or found.disabled or state.suspensions.has(GrantKind.MAIL, account)
        return "" if is_out else self.of(account).address

    def of_administrators(self, state: ChatState) -> dict[int, str]:
        """Return the administrators' confirmed addresses by account. There are none while mail is off."""
        if not state.mail_settings.is_on:
            return {}
        admins = (id for id in self.by_account if state.accounts.by_id[id].is_admin)
        return {id: address for id in admins if (address := self.reachable(state, id))}

    def takes_verified(self, state: ChatState, account: int, email: str) -> bool:
        """Whether `NoteVerified` would confirm this address."""
        own = self.of(account)
        is_open = state.mail_settings.is_on and not (own.address or own.is_removed)
        if state.suspensions.has(GrantKind.SIGN_ON, account):
            return False
        return is_open and bool(email) and email == state.profiles.of(account).email

    def change(self, account: int, **fields: Any) -> None:
        self.by_account[account] = self.of(account)._replace(**fields)
        if self.by_account[account] == NO_MAILBOX:
            del self.by_account[account]

    @command(KIND_MAILBOX, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = MailboxAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if (account := state.accounts.by_id.get(given.account)) is None:
            return "account_not_found"
        match given:
            case Confirm():
                return self._confirm(state, entry, given)
            case RemoveAddress():
                return self._remove(state, entry, given)
            case NoteVerified() if self.takes_verified(state, account.id, given.email):
                # Somebody who was here before mail was set up has not asked for any.
                is_new = account.id > state.mail_settings.first_index or account.id in self.by_account
                self._set_address(state, account.id, given.email, entry)
                self.change(account.id, wants_missed=is_new and self.of(account.id).wants_missed)
            case SetMissed() if given.is_on != self.of(account.id).wants_missed:
                self.change(account.id, wants_missed=given.is_on, mailed_id=entry.index)
            case ImportMailbox():
                self.change(account.id, address=given.email, wants_missed=given.wants_missed)
                self.change(account.id, is_removed=given.is_removed)
        return None

    def _confirm(self, state: ChatState, entry: Entry, given: Confirm) -> str | None:
        own = self.of(given.account)
        if own.unconfirmed is None or own.unconfirmed.digest != given.digest:
            return "mail_link_invalid"
        if own.unconfirmed.expires_ms <= entry.time_ms:
            return "mail_link_expired"
        self.change(given.account, unconfirmed=None, error="")
        state.suspensions.lift(GrantKind.MAIL, given.account)
        if (new := own.unconfirmed.address) != own.address:
            self._set_address(state, given.account, new, entry)
            state.tell(Alerting(given.account, Alert.MAIL_CONFIRMED, entry, given.address, new))
            _audit(state, entry, given.account, given.address, "confirm mail address", given.account)
            if own.address:
                state.tell(AddressLeft(given.account, own.address, entry))
        return None

    def _remove(self, state: ChatState, entry: Entry, given: RemoveAddress) -> str | None:
        if given.by != given.account and not state.accounts.may_administer(given.by):
            return "forbidden"
        former = self.of(given.account).address
        self.change(given.account, address="", is_removed=True, error="", unconfirmed=None)
        if former:
            state.reset_links.end_mailed(given.account, former)
            _audit(state, entry, given.by, given.address, "remove mail address", given.account)
            if given.by == given.account:
                state.tell(AddressLeft(given.account, former, entry))
        return None

    def _set_address(self, state: ChatState, account: int, address: str, entry: Entry) -> None:
        state.suspensions.lift(GrantKind.MAIL, account)
        self.change(account, address=address, is_removed=False, mailed_id=entry.index, error="")

    @on(EmailProved)
    def _confirm_proved(self, state: ChatState, proved: EmailProved) -> None:
        if not self.of(proved.account).address or state.suspensions.has(GrantKind.MAIL, proved.account):
            self._set_address(state, proved.account, proved.email, proved.entry)

    @on(AccountReset)
    def _end_link_of_thief(self, state: ChatState, reset: AccountReset) -> None:
        """The owner could be lured into opening it."""
        if rules.RESET_SUSPENDS_GRANTS.holds(state):
            self.change(reset.account, unconfirmed=None)

    @on(EmailChanged)
    def _forget_former(self, state: ChatState, changed: EmailChanged) -> None:
        """The former address may be somebody else's by now."""
        if (address := self.of(changed.account).address).casefold() == changed.former.casefold():
            self.change(changed.account, address="", error="")
            state.tell(AddressLeft(changed.account, address, changed.entry, by_profile=True))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.by_account.pop(deleted.account, None)

    @on(Restored)
    def _end_links_of_copy(self, state: ChatState, restored: Restored) -> None:
        self._end_links()

    @on(EntriesLost)
    def _end_possibly_replaced(self, state: ChatState, lost: EntriesLost) -> None:
        self._end_links()

    def _end_links(self) -> None:
        for account in list(self.by_account):
            self.change(account, unconfirmed=None)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for account, own in list(self.by_account.items()):
            if (link := own.unconfirmed) is not None:
                self.change(account, unconfirmed=link._replace(expires_ms=back.shifted(link.expires_ms)))

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        own = self.of(exported.account)
        if exported.is_whole and (own.address or own.is_removed or not own.wants_missed):
            exported.line["Mail"] = {"Confirmed": own.address, "Missed": own.wants_missed, "Removed": own.is_removed}

    def to_json(self) -> Any:
        return (msgspec.to_builtins((account, self.by_account[account])) for account in in_order(self.by_account))

    def load(self, value: Any, state: ChatState) -> None:
        self.by_account = dict(msgspec.convert(value, list[tuple[int, Mailbox]]))
        if not self.by_account.keys() <= state.accounts.by_id.keys():
            raise ValueError("not a chat state: a mailbox has no account")


def _audit(state: ChatState, entry: Entry, by: int, address: str, what: str, account: int) -> None:
    """The mail address is left out, because a record outlasts its account."""
    by_id, actor = state.accounts.by_id, account if by == account else 0
    name = by_id[by].name if by in by_id else ""
    record = AuditRecord(entry.index, entry.time_ms, name, address, what, by_id[account].name, actor=actor)
    state.audit.append(record, is_of_admin=not actor)
