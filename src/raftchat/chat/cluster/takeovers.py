"""Where `raft-chat recover` has ended an epoch of the cluster (kind 81). `node/takeover/` writes that entry."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from raftchat.chat.audit.record import AuditRecord, time_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, EntriesLost, Restored, TakenOver, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TAKEOVER = 81


class TakeOver(Value):
    kind = KIND_TAKEOVER
    node: Positive
    ended_epoch: Positive
    epoch: Positive
    kept_index: Natural
    """The survivor's last entry of the ended epoch."""
    complete_time_ms: Natural
    """The time up to which the survivor has everything that was acknowledged."""
    kept_term: Natural = 0
    """The term of the entry at `kept_index`. 0 from version 0.5.0."""


class Takeovers(Part):
    member = "Takeovers"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.kept: dict[int, int] = {}
        """For each ended epoch, oldest first, the last of its entries that the cluster still has."""
        self.ends: dict[int, tuple[int, int]] = {}
        """By epoch that ended from level 6 on: the term of its last kept entry, and the takeover's time."""

    def __len__(self) -> int:
        return len(self.kept)

    def epoch_of(self, index: int, present_epoch: int) -> int:
        """Return the epoch in which an entry was written, so that a repeated delivery of it keeps its ID."""
        return next((epoch for epoch, kept_index in self.kept.items() if index <= kept_index), present_epoch)

    @command(KIND_TAKEOVER, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        given = TakeOver.parse(entry)
        self.kept[given.ended_epoch] = given.kept_index
        values = {"KeptIndex": given.kept_index, "CompleteUntil": time_value(given.complete_time_ms)}
        state.audit.append(AuditRecord(entry.index, entry.time_ms, "", "", "recover cluster", str(given.node), values))
        has_safeguards = rules.SAFEGUARDS_AFTER_LOSS.holds(state)
        ends_links = has_safeguards and bool(state.team.invites or state.reset_links.links)
        state.tell(
            TakenOver(given.node, given.ended_epoch, given.epoch, entry.index, given.complete_time_ms, ends_links)
        )
        if has_safeguards:
            self.ends[given.ended_epoch] = given.kept_term, entry.time_ms
            state.tell(EntriesLost(entry, given.complete_time_ms))

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for epoch, (term, time_ms) in self.ends.items():
            self.ends[epoch] = term, back.shifted(time_ms) if time_ms > back.to_ms else time_ms

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self.kept, self.ends = {}, {}

    def to_json(self) -> Any:
        return [[epoch, index, *self.ends.get(epoch, ())] for epoch, index in self.kept.items()]

    def load(self, value: Any, state: ChatState) -> None:
        self.kept = dict(msgspec.convert([row[:2] for row in value], list[tuple[Positive, Natural]]))
        self.ends = {row[0]: msgspec.convert(row[2:], tuple[Natural, Natural]) for row in value if row[2:]}
