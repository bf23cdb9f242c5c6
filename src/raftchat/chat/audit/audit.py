"""The audit log's part of the state. Other parts add records while they apply an entry.

Below feature level 5 it holds the newest records in two lists, which `Accounts` and `Access` put into a snapshot as
older nodes expect. From that level on, the lists are emptied into the table at the end of each entry (`rows.py`). So
the entry that raises the level carries over what they held.

The limit below is not a setting: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import deque
from functools import reduce
from itertools import groupby, islice
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.audit.rows import Rows
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, Restored
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import TablePart, on
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Positive
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

LISTED_MAX = 1_000
"""Records in each of the two lists."""
_NO_ID = 2**63
"""Above the index of every entry."""
_ID = attrgetter("id")


class Audited(NamedTuple):
    """An event: the applied entry has added a record to the audit log."""

    record: AuditRecord
    is_of_admin: bool


class Audit(TablePart):
    member = "Audit"
    spaces = range(48, 52)
    # Records outlast what they are about, and hold no secret that a restore would have to end. An export has none,
    # because an import gives every entry another ID.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (AccountDeleted, Restored))

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self.of_admins: deque[AuditRecord] = deque(maxlen=LISTED_MAX)
        self.of_members: deque[AuditRecord] = deque(maxlen=LISTED_MAX)
        """Records of room owners, and of changes to one's own second factors. They push out none of `of_admins`."""
        self._rows = Rows(table)

    def __bool__(self) -> bool:
        return self._rows.count > 0

    def append(self, record: AuditRecord, *, is_of_admin: bool = True) -> None:
        """Add the first record of the entry that is being applied."""
        (self.of_admins if is_of_admin else self.of_members).append(record)

    def join(self, record: AuditRecord) -> None:
        """Add a record, or merge it into the one that its entry already has: an entry has only one."""
        if self.of_admins and self.of_admins[-1].id == record.id:
            record = self.pop().joined(record)
        self.append(record)

    def pop(self) -> AuditRecord:
        """Take back the administrator's record that this entry has just added."""
        return self.of_admins.pop()

    def end_entry(self, state: ChatState, index: int) -> None:
        """After each command, announce its records in the journal, and from level 5 on move all to the table."""
        if not (self.of_admins or self.of_members):
            return
        for records in (self.of_admins, self.of_members):
            at = len(records)
            while at and records[at - 1].id == index:
                at -= 1
            for new in range(at, len(records)):
                self._journal.note(Audited(records[new], records is self.of_admins))
                if not rules.AUDIT_IN_TABLE.holds(state):
                    # A node that starts from a snapshot must carry over the same.
                    records[new] = AuditRecord(*records[new].old_fields())
        if rules.AUDIT_IN_TABLE.holds(state):
            self._store(state)

    def _store(self, state: ChatState) -> None:
        for _, records in groupby(self._listed(), _ID):
            self._rows.add(record := reduce(AuditRecord.joined, records))
            if (actor := state.accounts.by_id.get(record.actor)) is not None and not actor.is_admin:
                self._rows.charge(actor.id, record)
        self.of_admins.clear()
        self.of_members.clear()

    def _listed(self) -> list[AuditRecord]:
        return sorted((*self.of_admins, *self.of_members), key=_ID)

    def records(
        self, after: int = 0, before: int = _NO_ID, *, limit: int | None = None, newest_first: bool = False
    ) -> list[AuditRecord]:
        """The first `limit` records between two IDs."""
        if self:
            return list(islice(self._rows.between(after, before, reverse=newest_first), limit))
        listed = [record for record in self._listed() if after < record.id < before]
        return (listed[::-1] if newest_first else listed)[:limit]

    def first_id_at(self, state: ChatState, time_ms: float) -> int:
        """Return the ID below which all audit records are older than `time_ms`."""

        def is_late(after: int) -> bool:
            found = self.records(after, limit=1)
            return all(state.time_corrections.ordered_ms(record.id, record.time_ms) >= time_ms for record in found)

        return bisect_left(range(state.applied_index + 1), True, key=is_late) + 1

    def remove_oldest(self, last_id: int, limit: int) -> None:
        """Remove the oldest records up to `last_id`, but at most `limit`."""
        self._rows.remove_oldest(last_id, limit)

    @on(AccountDeleted)
    def _forget_allowance(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._rows.forget_allowance(deleted.account)

    @on(Restored)
    def _forget_temporary_accounts(self, state: ChatState, restored: Restored) -> None:
        """Remove the records of the accounts that an import made and deleted again. It deletes no others."""
        records = self.records() if restored.is_import else []
        temporary = {record.of for record in records if record.what == "delete"}
        for record in records:
            if (record.of if record.what == "delete" else record.by) in temporary:
                self._rows.remove(record.id)

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        before = self._rows.count
        self._rows.refill(source)
        return f"{lost} records of the audit log" if (lost := before - self._rows.count) else ""

    def summary(self) -> Any:
        return self._rows.count

    def load_summary(self, value: Any, state: ChatState) -> None:
        self._rows.count = msgspec.convert(value, Positive)
