"""Removes dead rows (`dead_rows.py`) in steps of bounded size (kind 66), so that no entry makes requests wait.

The entry that removes messages or an account makes the first step, which is the only one for most. The leader proposes
the others (`maintenance/vacuum.py`). Steps are entries, because all processes must have the same rows.
"""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Budget,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumAccounts,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_VACUUM = 66
FIRST_STEP_ROWS = 2_000
"""Not a setting: nodes with different values would diverge."""
_ROOM_ROWS = 10
"""What it costs to ask all parts about a room."""


class VacuumStep(Value):
    kind = KIND_VACUUM
    rows: Positive


class _Stored(Value):
    messages: list[tuple[str, Positive]]
    accounts: set[Positive]
    over_file_limit: list[str]
    batch: set[Positive]
    reactions_cursor: tuple[Natural, Natural] | None


class Vacuum(Part):
    member = "Vacuum"
    unaffected_by = (ReadersChanged, MessageDeleted, RoomRemoved, Restored, Exported)

    def __init__(self, journal: Journal, dead: DeadRows) -> None:
        super().__init__(journal)
        self._dead = dead
        self._batch = frozenset[int]()
        """The accounts whose turn it is. Those that are deleted meanwhile share the next walk over all reactions."""
        self._reactions_cursor: tuple[int, int] | None = (0, 0)

    def __bool__(self) -> bool:
        return bool(self._dead)

    @on(MessagesRemoved)
    def _note_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        self._dead.messages[removed.key] = removed.last_id + 1
        self._follow_old_versions(state)

    @on(AccountDeleted)
    def _note_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._dead.accounts.add(deleted.account)
        self._follow_old_versions(state)

    def _follow_old_versions(self, state: ChatState) -> None:
        if not rules.VACUUM_IN_STEPS.holds(state):
            self.step(state, self.first_budget(state))

    def first_budget(self, state: ChatState) -> Budget:
        """For the entry that causes the work."""
        return Budget(FIRST_STEP_ROWS if rules.VACUUM_IN_STEPS.holds(state) else sys.maxsize)

    @command(KIND_VACUUM, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        self.step(state, Budget(VacuumStep.parse(entry).rows))

    def step(self, state: ChatState, budget: Budget) -> None:
        """Accounts go first, because open tabs show their reactions until then."""
        dead = self._dead
        while dead.accounts and budget:
            self._batch = self._batch or frozenset(dead.accounts)
            state.tell(event := VacuumAccounts(self._batch, budget, self._reactions_cursor))
            self._reactions_cursor = event.reactions_cursor
            if budget:
                dead.accounts -= self._batch
                self._batch, self._reactions_cursor = frozenset(), (0, 0)
        while dead.messages and budget:
            key, below = next(iter(dead.messages.items()))
            state.tell(VacuumMessages(key, below, budget))
            if budget:
                del dead.messages[key]
                budget.spend(_ROOM_ROWS)
        while dead.over_file_limit and budget:
            # The cluster's limit has the empty key, so it comes last.
            state.files.enforce(state, max(dead.over_file_limit), budget)

    # Snapshots

    def to_json(self) -> dict[str, Any]:
        return {
            "Messages": [(key.decode(), below) for key, below in self._dead.messages.items()],
            "Accounts": sorted(self._dead.accounts),
            "OverFileLimit": sorted(key.decode() for key in self._dead.over_file_limit),
            "Batch": sorted(self._batch),
            "ReactionsCursor": self._reactions_cursor,
        }

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, _Stored)
        self._dead.messages.update((name.encode(), below) for name, below in stored.messages)
        self._dead.accounts.update(stored.accounts)
        self._dead.over_file_limit.update(name.encode() for name in stored.over_file_limit)
        self._batch, self._reactions_cursor = frozenset(stored.batch), stored.reactions_cursor
