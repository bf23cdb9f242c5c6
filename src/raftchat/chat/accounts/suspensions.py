"""The grants that a reset or their maker's leaving has suspended, until somebody confirms them (kind 124).

Nothing tells a thief's passkey, address or hook from the owner's, and ending them would break what the owner needs. A
suspended passkey still counts as a second factor, so that a reset never weakens an account.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from msgspec import convert, field

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.accounts.accounts import Account, AccountLocked, AccountReset, Means
from raftchat.chat.accounts.alerts import Alert, Alerting
from raftchat.chat.accounts.grant_kinds import MAIL_SERVER_ID, PERSONAL_KINDS, GrantKind
from raftchat.chat.accounts.grantors import token_of
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, AccountExported, Exported, Restored
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SUSPENSION = 124

GrantId = tuple[GrantKind, int]


class SuspensionAct(Requested, tag_field="Act"):
    kind = KIND_SUSPENSION
    grant: GrantId


class ConfirmGrant(SuspensionAct, tag="confirm"):
    by: Requester
    address: str = field(name="From")


class ImportSuspension(SuspensionAct, tag="import"):
    account: Positive


class Suspensions(Part):
    member = "Suspensions"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Restored, Exported))

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.owners: dict[GrantId, int] = {}
        """The account for which each grant was suspended. The grant may have ended, and the account may be deleted."""

    def __len__(self) -> int:
        return len(self.owners)

    def has(self, kind: GrantKind, id: int) -> bool:
        return (kind, id) in self.owners

    def lift(self, kind: GrantKind, id: int) -> None:
        """For a grant that was replaced, removed, or proved in another way."""
        self.owners.pop((kind, id), None)

    def count_for(self, state: ChatState, account: Account) -> int:
        """Count the account's suspended grants that it may confirm."""
        own = (grant for grant, owner in self.owners.items() if owner == account.id and exists(state, *grant))
        return sum(kind in PERSONAL_KINDS or account.is_admin for kind, _ in own)

    def has_for_team(self, state: ChatState, account: int) -> bool:
        """Whether something is suspended that the account set up as an administrator."""
        own = (grant for grant, owner in self.owners.items() if owner == account)
        return any(kind not in PERSONAL_KINDS and exists(state, kind, id) for kind, id in own)

    @command(KIND_SUSPENSION, since_level=rules.RESET_SUSPENDS_GRANTS.since_level)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SuspensionAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not exists(state, *given.grant):
            return "grant_not_found"
        if isinstance(given, ConfirmGrant):
            return self._confirm(state, entry, given) if given.grant in self.owners else None
        assert isinstance(given, ImportSuspension)
        self.owners[given.grant] = given.account
        return None

    def _confirm(self, state: ChatState, entry: Entry, given: ConfirmGrant) -> str | None:
        (kind, id), owner, by_id = given.grant, self.owners[given.grant], state.accounts.by_id
        is_own = given.by == owner and kind in PERSONAL_KINDS
        if not (is_own or state.accounts.may_administer(given.by)):
            return "forbidden"
        if kind is GrantKind.MAIL_SERVER:  # First, so that it sees that it was only suspended.
            state.mail_settings.switch(state, entry, is_on=True)
        self.lift(kind, id)
        if kind is GrantKind.BOT:
            state.bots.begin_session(state, entry, state.bots.by_id[id])
        by, of = (by_id[each].name if each in by_id else "" for each in (given.by, owner))
        record = AuditRecord(entry.index, entry.time_ms, by, given.address, f"confirm grant {kind}-{id}", of)
        state.audit.append(record._replace(actor=owner if is_own else 0), is_of_admin=not is_own)
        return None

    @on(AccountReset)
    def _suspend(self, state: ChatState, reset: AccountReset) -> None:
        if not rules.RESET_SUSPENDS_GRANTS.holds(state):
            return
        self._prune(state)
        # Somebody who has merely forgotten their password must not stop the team's bots and mail.
        grants = [*_personal(state, reset), *(() if reset.is_self_service else _for_team(state, reset.account))]
        self._hold(state, reset.entry, reset.account, grants)
        if grants:
            state.tell(Alerting(reset.account, Alert.GRANTS_SUSPENDED, reset.entry, ""))

    @on(AccountLocked)
    def _suspend_of_leaver(self, state: ChatState, locked: AccountLocked) -> None:
        """Suspend what a leaver set up for the team: they may have kept its tokens, and they chose its addresses."""
        if rules.RESET_SUSPENDS_GRANTS.holds(state):
            self._hold(state, locked.entry, locked.account, list(_for_team(state, locked.account)))

    def _hold(self, state: ChatState, entry: Entry, account: int, grants: list[GrantId]) -> None:
        self.owners.update(dict.fromkeys(grants, account))
        for kind, id in grants:
            if kind is GrantKind.BOT:
                state.accounts.end_sessions(state.accounts.by_id[id])
            elif kind is GrantKind.MAIL_SERVER:
                state.mail_settings.switch(state, entry, is_on=False)
        state.accounts.revision += 1

    @on(AccountDeleted)
    def _forget_ended(self, state: ChatState, deleted: AccountDeleted) -> None:
        """What the account made for the team stays suspended."""
        self._prune(state)

    @on(Restored)
    def _forget_secrets_of_copy(self, state: ChatState, restored: Restored) -> None:
        self._prune(state)

    def _prune(self, state: ChatState) -> None:
        self.owners = {grant: owner for grant, owner in self.owners.items() if exists(state, *grant)}

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        """An export has no hooks and no tokens, and an import leaves mail off."""
        id = exported.account
        passkeys = [
            each.credential.id for each in state.factors.of(id).passkeys if self.has(GrantKind.PASSKEY, each.id)
        ]
        suspended = {"Mail": self.has(GrantKind.MAIL, id), "SignOn": self.has(GrantKind.SIGN_ON, id)}
        if exported.is_whole and (passkeys or any(suspended.values())):
            exported.line["Suspended"] = suspended | {"Passkeys": passkeys}

    def to_json(self) -> Any:
        return [(*grant, owner) for grant, owner in sorted(self.owners.items())]

    def load(self, value: Any, state: ChatState) -> None:
        self.owners = {(kind, id): owner for kind, id, owner in convert(value, list[tuple[GrantKind, int, int]])}


def exists(state: ChatState, kind: GrantKind, id: int) -> bool:
    """Whether this is a grant of a kind that can be suspended, and it has not ended."""
    match kind:
        case GrantKind.HOOK:
            return id in state.hooks.by_id
        case GrantKind.SIGN_ON:
            return id in state.sign_on.identities
        case GrantKind.PASSKEY:
            return any(each.id == id for own in state.factors.by_account.values() for each in own.passkeys)
        case GrantKind.MAIL:
            return bool(state.mailboxes.of(id).address)
        case GrantKind.TOKEN:
            return id in state.accounts.sessions_by_id
        case GrantKind.BOT:
            return id in state.bots.by_id and state.bots.by_id[id].tokens is not None
        case GrantKind.REQUEST_URLS:
            return id in state.bot_endpoints.by_bot
        case GrantKind.MAIL_SERVER:
            return id == MAIL_SERVER_ID and bool(state.mail_settings.current.secret)
    return False


def _personal(state: ChatState, reset: AccountReset) -> Iterator[GrantId]:
    """The ways into the account, and its hooks. The address that got the reset link has proved itself."""
    id = reset.account
    yield from ((GrantKind.HOOK, hook.id) for hook in state.hooks.of_account(id))
    yield from ((GrantKind.PASSKEY, passkey.id) for passkey in state.factors.of(id).passkeys)
    if id in state.sign_on.identities:
        yield GrantKind.SIGN_ON, id
    if state.mailboxes.of(id).address.casefold() not in ("", reset.mailed_to.casefold()):
        yield GrantKind.MAIL, id


def _for_team(state: ChatState, account: int) -> Iterator[GrantId]:
    """What the account set up as an administrator, and has not ended."""
    for made in state.grantors.rows():
        if made.by != account:
            continue
        if made.means is Means.TOKEN and token_of(state, made) is not None:
            yield GrantKind.TOKEN, made.id
        elif made.means is Means.BOT_TOKENS and exists(state, GrantKind.BOT, made.account):
            yield GrantKind.BOT, made.account
        elif made.means is Means.REQUEST_URLS:
            yield GrantKind.REQUEST_URLS, made.account
    if state.mail_settings.is_on and account in (state.mail_settings.url_by, state.mail_settings.chat_url_by):
        yield GrantKind.MAIL_SERVER, MAIL_SERVER_ID
