"""Which administrator gave access to which other account: by tokens, a bot's URLs, a password, a link or a role.

Invites, reset links and hooks know their grantors themselves. `server/core/views/grants.py` lists all together.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.accounts.account_commands import LOOPBACK, Revoke, requester
from raftchat.chat.accounts.accounts import (
    AccountReset,
    AdminGained,
    AdminLost,
    Granted,
    Means,
    Session,
)
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.bots.request_urls import HttpSet
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

UNKNOWN = -2
"""In place of a grantor whom the audit log had forgotten before feature level 4."""
DELETED = -3
"""In place of one whose account was deleted by then."""

_OF_BOTS = (Means.BOT_TOKENS, Means.REQUEST_URLS)
_OF_PROGRAMS = (Means.TOKEN, *_OF_BOTS)


class Made(NamedTuple):
    id: int
    """Index of its entry, which is also the ID of a token's session."""
    time_ms: int
    account: int
    means: Means
    by: int
    """As `By.account`, UNKNOWN or DELETED."""
    is_bound: bool = False
    """It is a token that ends when its grantor is reset or stops administering."""
    is_inherited: bool = False
    """A deleted account did it, which `by` had let in."""


class Grantors(Part):
    member = "Makers"
    # A row holds no secret, so it outlasts a restore. An export leaves it out, as it does the audit log.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not AccountDeleted)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._rows: dict[int, list[Made]] = {}
        """By the account that they give access to, oldest first. The token of a row may have ended."""

    def __len__(self) -> int:
        return len(self._rows)

    def rows(self) -> Iterable[Made]:
        return (made for account in sorted(self._rows) for made in self._rows[account])

    def of_account(self, account: int) -> Iterable[Made]:
        return self._rows.get(account, ())

    def of_token(self, account: int, session: int) -> int | None:
        """As `Made.by`. None: the account began the session itself."""
        rows = self._rows.get(account, ())
        return next((made.by for made in rows if made.id == session and made.means is Means.TOKEN), None)

    @on(Granted)
    def _record(self, state: ChatState, granted: Granted) -> None:
        if not rules.GRANTORS.holds(state):
            return
        made = Made(granted.entry.index, granted.entry.time_ms, granted.account, granted.means, granted.by)
        self.add(state, made)
        # What a token does in another administrator's name may be the work of the token's grantor.
        if granted.session is not None and (grantor := self.of_token(*granted.session)) is not None:
            self.add(state, made._replace(by=grantor))

    def add(self, state: ChatState, made: Made) -> None:
        accounts, account = state.accounts, state.accounts.by_id[made.account]
        if made.by == account.id:
            return
        if made.means is Means.TOKEN:
            if (token := token_of(state, made)) is None:
                return
            # If the grantor left before the upgrade, the upgrade stops no member's program.
            if accounts.may_administer(made.by) or account.is_admin:
                made = _bound(made, token)
        elif made.means not in _OF_BOTS and (account.is_bot or made.by not in accounts.by_id):
            return

        def is_outdated(old: Made) -> bool:
            if old.means is Means.TOKEN:
                return old.id not in account.sessions
            is_same_grantor = (old.by, old.is_inherited) == (made.by, made.is_inherited)
            return old.means is made.means and (is_same_grantor or old.means is Means.BOT_TOKENS)

        self._rows[account.id] = [*(old for old in self._rows.get(account.id, ()) if not is_outdated(old)), made]

    @on(AdminGained)
    def _bind_tokens_of_admins(self, state: ChatState, gained: AdminGained) -> None:
        """A token that the upgrade spared would now let its grantor administer."""
        for id, rows in self._rows.items():
            if state.accounts.by_id[id].is_admin:
                self._rows[id] = [
                    _bound(made, token) if made.means is Means.TOKEN and (token := token_of(state, made)) else made
                    for made in rows
                ]
        self.end_of_former_admins(state, gained.entry)

    @on(AdminLost)
    def _end_of_lost_admin(self, state: ChatState, lost: AdminLost) -> None:
        self.end_of_former_admins(state, lost.entry)

    def end_of_former_admins(self, state: ChatState, entry: Entry) -> None:
        self._end_tokens(state, entry, lambda by: not state.accounts.may_administer(by))

    @on(AccountReset)
    def _end_of_reset(self, state: ChatState, reset: AccountReset) -> None:
        self._end_tokens(state, reset.entry, lambda by: by == reset.account)

    def _end_tokens(self, state: ChatState, entry: Entry, is_out: Callable[[int], bool]) -> None:
        accounts, ended = state.accounts, []
        for made in self.rows():
            if made.is_bound and is_out(made.by) and (token := token_of(state, made)) is not None:
                accounts.apply(entry, Revoke(made.account, [made.id], **requester(None)))
                ended.append(f"{made.id} of {token.account.name}")
        if ended:
            state.audit.join(AuditRecord(entry.index, entry.time_ms, "", "", f"end token {', '.join(ended)}", ""))

    @on(HttpSet)
    def _forget_removed_urls(self, state: ChatState, given: HttpSet) -> None:
        """Forget who set a bot's URLs once it has none. Until then, everybody who has changed one stays their
        grantor."""
        if given.bot in state.bot_endpoints.by_bot:
            return
        state.suspensions.lift(GrantKind.REQUEST_URLS, given.bot)
        if kept := [made for made in self._rows.get(given.bot, ()) if made.means is not Means.REQUEST_URLS]:
            self._rows[given.bot] = kept
        else:
            self._rows.pop(given.bot, None)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        """The grantors of a deleted account inherit the accounts that it made.

        Otherwise a thief could create an administrator, create a second one as the first, and delete the first.
        """
        heirs = sorted({made.by for made in self._rows.pop(deleted.account, ()) if made.means not in _OF_PROGRAMS})
        for made in [made for made in self.rows() if made.by == deleted.account and made.means not in _OF_PROGRAMS]:
            self._rows[made.account].remove(made)
            for heir in heirs:
                self.add(state, made._replace(by=heir, is_inherited=True))
            if not self._rows[made.account]:
                del self._rows[made.account]

    def to_json(self) -> Iterable[Any]:
        return (tuple(made) for made in self.rows())

    def load(self, value: Any, state: ChatState) -> None:
        for made in convert(value, list[Made]):
            self._rows.setdefault(made.account, []).append(made)


def _bound(made: Made, token: Session) -> Made:
    """A token for certain rooms cannot administer. It is a program's, which should outlast its grantor."""
    return made._replace(is_bound=token.rooms is None and (made.by > LOOPBACK or made.by == DELETED))


def token_of(state: ChatState, made: Made) -> Session | None:
    """The session of a row about a token, unless a command has ended it."""
    account = state.accounts.by_id.get(made.account)
    return None if account is None else account.sessions.get(made.id)
