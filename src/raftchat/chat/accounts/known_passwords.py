"""The passwords that administrators chose for others, and so may still know. From feature level 7 on.

Nothing tells the administrator's login with such a password from its owner's. So a token or passkey from its time may
be the administrator's too, and outlasts a change of the password. `rooms/signs.py` shows all this to private rooms.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Granted, Means, OwnPasswordChanged
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on
from raftchat.chat.values import Natural, Positive

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_OF_PASSWORDS = (Means.CREATED, Means.PASSWORD)


class Known(NamedTuple):
    by: Natural
    """The administrator, who may be deleted by now. 0: one who was deleted before feature level 7."""
    since: Positive
    until: Natural = 0
    """The entries that set and replaced the password. 0: the account still has it."""


class KnownPasswords(Part):
    member = "KnownPasswords"
    # Like the grantors, they outlast a restore and are in no export.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not AccountDeleted)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[int, list[Known]] = {}
        """By account, oldest first."""

    def __len__(self) -> int:
        return len(self._of)

    def knowers(self, state: ChatState, account: int, time_ms: int) -> list[int]:
        """Return the administrators who may still get into the account by a password that they chose."""
        return [known.by for known in self._of.get(account, ()) if _still_opens(state, account, known, time_ms)]

    def is_present_known(self, account: int) -> bool:
        """Whether an administrator chose the password that the account has now."""
        return any(not known.until for known in self._of.get(account, ()))

    def read_from_grantors(self, state: ChatState) -> None:
        """Find the present passwords that administrators chose before feature level 7."""
        for made in state.grantors.rows():
            account = state.accounts.by_id[made.account]
            if made.means in _OF_PASSWORDS and made.id == account.password_id and account.password_hash:
                self._of.setdefault(account.id, [Known(0 if made.is_inherited else made.by, made.id)])

    @on(Granted)
    def _note_chosen(self, state: ChatState, granted: Granted) -> None:
        id, means, by, entry, _ = granted
        if means not in (*_OF_PASSWORDS, Means.RESET_LINK) or not rules.LINES.holds(state):
            return
        self._end(state, id, entry)
        # A command on a server does not count: its operator reads everything anyway.
        if means in _OF_PASSWORDS and 0 < by != id and state.accounts.by_id[id].password_hash:
            self._of.setdefault(id, []).append(Known(by, entry.index))

    @on(OwnPasswordChanged)
    def _note_changed(self, state: ChatState, changed: OwnPasswordChanged) -> None:
        self._end(state, changed.account, changed.entry)

    def _end(self, state: ChatState, account: int, entry: Entry) -> None:
        ended = (known._replace(until=known.until or entry.index) for known in self._of.pop(account, ()))
        if kept := [known for known in ended if _still_opens(state, account, known, entry.time_ms)]:
            self._of[account] = kept

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._of.pop(deleted.account, None)

    def to_json(self) -> Any:
        return [(account, [tuple(known) for known in self._of[account]]) for account in sorted(self._of)]

    def load(self, value: Any, state: ChatState) -> None:
        self._of = dict(convert(value, list[tuple[Positive, list[Known]]]))


def _still_opens(state: ChatState, account: int, known: Known, time_ms: int) -> bool:
    if not known.until:
        return True
    sessions = state.accounts.by_id[account].sessions.values()
    ids = [each.id for each in sessions if each.kind is SessionKind.API and each.expires_ms > time_ms]
    ids += (passkey.id for passkey in state.factors.of(account).passkeys)
    return any(known.since < id < known.until for id in ids)
