"""Renames accounts (kind 177). A former name stays reserved, and leads to its account.

Messages store names. So a rename stays *pending* while the leader amends them (`server/jobs/renaming.py`). Meanwhile
each message is read as it will be after its amendment (`present_names.py`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any

import msgspec

from raftchat.chat.accounts import names
from raftchat.chat.accounts.account_commands import By, Delete, Requester
from raftchat.chat.accounts.accounts import Account, AccountChanged, Requesting
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.commands import Command, MessageChange
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, AccountExported, AccountRenamed, Exported
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_RENAME = 177
FORMER_NAMES_MAX = 20
"""The most former names that one account keeps."""

_Guards = Annotated[tuple[str, ...], msgspec.Meta(min_length=1)]


class RenameAct(Requested, tag_field="Act"):
    kind = KIND_RENAME


class Naming(RenameAct):
    account: Positive
    user: Filled
    guards: _Guards


class Rename(Naming, tag="rename"):
    by: Requester
    address: str = msgspec.field(name="From")


class ImportFormerName(Naming, tag="former"): ...


class EndRename(RenameAct, tag="end"):
    id: Positive
    """Of the account's last rename. The end of an earlier one has no effect."""


def rename(account: int, name: str, by: By) -> Command:
    """Return the command that renames an account.

    It carries the name's skeletons, so that nodes with different Unicode versions do not diverge.
    """
    return Rename(account, name, names.guards(name), by.account, by.address).command()


class PendingRename(msgspec.Struct, array_like=True):
    """One or more renames of an account, whose messages are not all amended yet."""

    account: Positive
    id: Positive
    """The log index of the account's last rename."""
    amended: Natural = 0
    """How many messages have been amended so far."""


class Renames(Part):
    member = "Renames"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Exported))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.pending: dict[int, PendingRename] = {}
        """By account."""
        self.last_id = 0
        """Index of the last rename of any account."""
        self.acquired: dict[int, dict[str, int]] = {}
        """By account: each name that a rename gave it, and the index of that entry. In what was written before, the
        name meant somebody else."""
        self._renamed: dict[int, Account] = {}
        """The accounts that have former names."""

    def __bool__(self) -> bool:
        return bool(self._renamed or self.last_id)

    def meant(self, account: Account, name: object, index: int) -> bool:
        """Whether `name` referred to this account at the log index `index`."""
        return account.has_name(name) and index >= self.acquired.get(account.id, {}).get(str(name), account.id)

    @command(KIND_RENAME, since_level=7)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, accounts = RenameAct.parse(entry), state.accounts
        if isinstance(given, EndRename):
            self.pending = {account: each for account, each in self.pending.items() if each.id != given.id}
            return None
        assert isinstance(given, Naming)
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, Rename) and not accounts.may_administer(given.by):
            return "forbidden"
        if (account := accounts.by_id.get(given.account)) is None:
            return "account_not_found"
        if given.user == account.name:
            return None
        if not accounts.are_free_for(account, given.guards):
            return "name_taken"
        if len(account.former) >= FORMER_NAMES_MAX and given.user not in account.former:
            return "too_many_names"
        # A purge finds its messages by name, and outlasts its account.
        if any(purge.account == account.id or purge.user == given.user for purge in state.purges.by_id.values()):
            return "account_busy"
        self._renamed[account.id] = account
        if isinstance(given, Rename):
            self._rename(state, entry, account, given)
        else:
            accounts.add_former_name(account, given.user, given.guards)
        return None

    def _rename(self, state: ChatState, entry: Entry, account: Account, given: Rename) -> None:
        former, by = account.name, state.accounts.by_id.get(given.by)
        record = AuditRecord(entry.index, entry.time_ms, by.name if by else "", given.address, "rename account", former)
        state.audit.append(record._replace(values={"Name": given.user}))
        pending = self.pending.setdefault(account.id, PendingRename(account.id, entry.index))
        self.last_id = pending.id = entry.index
        if given.user not in account.former:
            self.acquired.setdefault(account.id, {})[given.user] = entry.index
        state.accounts.rename(account, given.user, given.guards)
        if not (account.is_bot or account.disabled or given.by == account.id):
            state.tell(Alerting(account.id, Alert.RENAMED, entry, ""))
        state.tell(renamed := AccountRenamed(account.id))
        self._journal.note(renamed)
        self._journal.note(AccountChanged(account.id))

    def count(self, amendment: MessageChange) -> None:
        for pending in self.pending.values():
            pending.amended += pending.id == amendment.by

    @on(Requesting)
    def _delay_deletion(self, state: ChatState, requesting: Requesting) -> None:
        """Refuse to delete an account while its rename is pending.

        Otherwise its messages would stay under two names, and a purge would miss some of them.
        """
        given = requesting.given
        if isinstance(given, Delete) and given.account in self.pending:
            requesting.refusals.append("account_busy")

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._renamed.pop(deleted.account, None)
        self.acquired.pop(deleted.account, None)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if exported.is_whole:
            exported.line["FormerNames"] = list(state.accounts.by_id[exported.account].former)

    def to_json(self) -> Any:
        renamed = sorted(self._renamed.items())
        former = [(id, list(account.former.items()), self.acquired.get(id, {})) for id, account in renamed]
        return self.last_id, former, msgspec.to_builtins(list(self.pending.values()))

    def load(self, value: Any, state: ChatState) -> None:
        shape = tuple[Natural, list[tuple[Positive, list[tuple[str, _Guards]], dict[str, int]]], list[PendingRename]]
        self.last_id, former, pending = msgspec.convert(value, shape)
        for id, held, acquired in former:
            if acquired:
                self.acquired[id] = acquired
            account = self._renamed[id] = state.accounts.by_id[id]
            for name, guards in held:
                state.accounts.add_former_name(account, name, guards)
        self.pending = {self._renamed[each.account].id: each for each in pending}
