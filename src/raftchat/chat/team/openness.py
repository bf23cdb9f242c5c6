"""Closes a team unless somebody has opened it on purpose. `team.py` has the setting itself.

From feature level 7 on, the entry that makes the first administrator closes the team, and disables the accounts that
have registered themselves until then, unless the team was opened for them. The entry that raises the level closes an
older team that never chose.

Once there is an administrator, a guest's write first catches up with the leader, so a node that lags lets no guest in.
Before that, guests' posts do not wait, and the log refuses those that follow the closing.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import (
    KIND_ACCOUNT,
    LOCAL_ADMIN,
    AccountAct,
    Disable,
)
from raftchat.chat.accounts.accounts import AccountDisabled, AdminGained
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.cluster.due_notices import Topic
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountCreated,
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on
from raftchat.chat.values import Positive

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_OPENING = ("open team", "name and open team")
"""How the audit record begins if an administrator, or the setup, has set `Closed` to false."""
_AUDIT_PAGE = 1_000


class OpennessChosen(NamedTuple):
    """An event: somebody has closed or opened the team. A setup has created its administrator before."""

    closed: bool
    entry: Entry


class Openness(Part):
    member = "Openness"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.opened = False
        """Somebody has opened the team on purpose. Always false below level 7: ask `is_opened`."""
        self.uninvited: set[int] = set()
        """The accounts that have registered themselves while there was no administrator, and nobody opened the team."""
        self._opened_earlier: bool | None = None
        """Caches `was_opened` for `is_opened`. It is in no snapshot, so no command may depend on it."""

    def __bool__(self) -> bool:
        return self.opened or bool(self.uninvited)

    def is_opened(self, state: ChatState) -> bool:
        """Whether somebody has opened the team on purpose, at any feature level."""
        if rules.CLOSED_BY_DEFAULT.holds(state):
            return self.opened
        if self._opened_earlier is None:
            self._opened_earlier = was_opened(state)
        return self._opened_earlier and not state.team.closed

    def is_closed(self, state: ChatState) -> bool:
        """Whether the team is closed, or has an administrator and will be closed when the feature level rises."""
        return state.team.closed or (state.accounts.admins > 0 and not self.is_opened(state))

    @on(OpennessChosen)
    def _note_choice(self, state: ChatState, chosen: OpennessChosen) -> None:
        self._opened_earlier = None
        if rules.CLOSED_BY_DEFAULT.holds(state):
            if not chosen.closed:
                self.uninvited.clear()
            self.opened = not chosen.closed
            self._end_setup(state, chosen.entry)

    @on(AccountCreated)
    def _note_uninvited(self, state: ChatState, created: AccountCreated) -> None:
        entry = created.entry
        is_early = rules.CLOSED_BY_DEFAULT.holds(state) and not (state.accounts.admins or self.opened)
        if is_early and entry.kind == KIND_ACCOUNT and AccountAct.parse(entry).by is None:
            self.uninvited.add(entry.index)

    @on(AdminGained)
    def _close_at_setup(self, state: ChatState, gained: AdminGained) -> None:
        if rules.CLOSED_BY_DEFAULT.holds(state):
            if not (state.team.closed or self.opened):
                close(state, gained.entry, "")
            self._end_setup(state, gained.entry)

    def _end_setup(self, state: ChatState, entry: Entry) -> None:
        """Once there is an administrator, disable the uninvited accounts if the team is closed."""
        if not state.accounts.admins:
            return
        accounts = (state.accounts.by_id[id] for id in sorted(self.uninvited) if state.team.closed)
        strangers = [each.id for each in accounts if not (each.is_admin or each.disabled)]
        self.uninvited.clear()
        for id in strangers:
            state.accounts.apply(entry, Disable(id, by=LOCAL_ADMIN, address=""))
            state.audit.pop()  # An entry has one record.
            state.tell(AccountDisabled(id))
        if strangers:
            state.due_notices.add(Topic.UNINVITED_DISABLED, strangers)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.uninvited.discard(deleted.account)

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        if self.is_opened(state):
            exported.line["Opened"] = True

    def to_json(self) -> Any:
        return [self.opened, sorted(self.uninvited)]

    def load(self, value: Any, state: ChatState) -> None:
        self.opened, self.uninvited = msgspec.convert(value, tuple[bool, set[Positive]])
        if not self.uninvited <= state.accounts.by_id.keys():
            raise ValueError("not a chat state: an uninvited account does not exist")


def close(state: ChatState, entry: Entry, address: str) -> None:
    state.team.set_closed(closed=True)
    state.audit.join(AuditRecord(entry.index, entry.time_ms, "", address, "close team", "", {"Closed": True}))


def was_opened(state: ChatState) -> bool:
    """Whether the audit log, which alone recorded that below level 7, shows that somebody opened the team."""
    before = state.applied_index + 1
    while records := state.audit.records(before=before, limit=_AUDIT_PAGE, newest_first=True):
        if any(record.what.startswith(_OPENING) for record in records):
            return True
        before = records[-1].id
    return False
