"""The age at which records leave the audit log (kind 112). Without one, they stay.

The log's time is no safe measure for a removal, so the leader finds the expired records by its trusted time, and names
them in an entry (`server/jobs/audit_expiry.py`). The limits below are not settings: nodes with different values would
diverge.
"""

from __future__ import annotations

from itertools import takewhile
from typing import TYPE_CHECKING, Annotated, Any

import msgspec

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Dismissed,
    EntriesLost,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_AUDIT_LIMIT = 112
DAYS_MIN = 7
"""So that whoever steals an administrator's login cannot erase the traces at once."""
DAYS_MAX = 36_500
STEP_RECORDS_MAX = 500
"""How many records one entry removes, so that none makes requests wait."""
_DAY_MS = 86_400_000

Days = Annotated[int, msgspec.Meta(ge=DAYS_MIN, le=DAYS_MAX)]


class LimitAct(Requested, tag_field="Act"):
    kind = KIND_AUDIT_LIMIT


class SetAuditLimit(LimitAct, tag="set"):
    by: Requester
    days: Days | None
    address: str = msgspec.field(name="From", default="")
    """The requester's, for the audit log."""


class ExpireRecords(LimitAct, tag="expire"):
    last_id: Positive
    days: Days
    """The limit that the leader went by. The command has no effect if that has changed since."""


class AuditLimit(Part):
    member = "AuditLimit"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.days: int | None = None
        self.is_paused = False
        """Whether nothing is removed, because a takeover may have lost a change of the limit. Setting the limit, or
        dismissing the health problem, ends that."""

    def __bool__(self) -> bool:
        return self.days is not None

    def next_step(self, state: ChatState, now_ms: int) -> ExpireRecords | None:
        """Return the command that removes the oldest records that have expired by `now_ms`, or None if none has."""
        if self.days is None or self.is_paused:
            return None
        before_ms, below = state.time_corrections.certainly_older(now_ms - self.days * _DAY_MS, now_ms)

        def has_expired(record: AuditRecord) -> bool:
            return record.time_ms < before_ms or record.id < below

        if not any(map(has_expired, state.audit.records(limit=1))):
            return None
        *_, last = takewhile(has_expired, state.audit.records(limit=STEP_RECORDS_MAX))
        return ExpireRecords(last.id, self.days)

    @command(KIND_AUDIT_LIMIT, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = LimitAct.parse(entry)
        if isinstance(given, ExpireRecords):
            if given.days == self.days and not self.is_paused:
                state.audit.remove_oldest(min(given.last_id, entry.index), STEP_RECORDS_MAX)
            return None
        assert isinstance(given, SetAuditLimit)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.accounts.may_administer(given.by):
            return "forbidden"
        self.days, self.is_paused = given.days, False
        name = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
        what, values = ("set audit limit", {"MaxDays": given.days}) if given.days else ("remove audit limit", {})
        state.audit.append(AuditRecord(entry.index, entry.time_ms, name, given.address, what, "", values))
        return None

    @on(Restored)
    def _pause_or_drop(self, state: ChatState, restored: Restored) -> None:
        self.days = self.days if restored.keeps_retention else None
        self.is_paused = self.days is not None

    @on(EntriesLost)
    def _pause(self, state: ChatState, lost: EntriesLost) -> None:
        self.is_paused = self.days is not None

    @on(Dismissed)
    def _resume_if_dismissed(self, state: ChatState, dismissed: Dismissed) -> None:
        if dismissed.code == "paused_since_recover":
            self.is_paused = False

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["AuditMaxDays"] = self.days

    def to_json(self) -> Any:
        return [self.days, self.is_paused]

    def load(self, value: Any, state: ChatState) -> None:
        self.days, self.is_paused = msgspec.convert(value, tuple[Days, bool])
