"""The entry that sets the log's time back to the present, after a wrong clock has left it ahead (kind 90).

It is the only entry that may be older than the one before it. Messages keep their dates, so whoever searches the log by
time orders entries by `TimeCorrections.ordered_ms`. Only an administrator causes the entry. Version 0.6.0
also wrote it by itself, and marked it as uncertain if the clocks might have been behind.

A node cannot tell a log that is ahead from clocks that are behind, even by the gaps in the log, since a chat may have
been quiet or stopped.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.audit.record import AuditRecord, time_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, SettingTimeBack, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SET_TIME_BACK = 90
CORRECTIONS_MAX = 100
"""How many corrections the state remembers."""


class SetTimeBack(Value):
    kind = KIND_SET_TIME_BACK
    is_certain: bool
    """As in `TimeSetBack`."""


class TimeCorrection(NamedTuple):
    entry_index: Positive
    from_ms: Positive
    to_ms: Natural
    is_certain: bool


class TimeCorrections(Part):
    member = "SetBacks"
    # A restore leaves the corrections in place, because the restored log keeps its dates.
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.all: list[TimeCorrection] = []
        """The remembered corrections, the oldest first."""

    def __len__(self) -> int:
        return len(self.all)

    @property
    def last_index(self) -> int:
        """The index of the last entry that set the time back; 0: none."""
        return self.all[-1].entry_index if self.all else 0

    def ordered_ms(self, index: int, time_ms: int) -> int:
        """Return an entry's date, capped by all later corrections, so that it never decreases along the log."""
        for each in self.all:
            if index < each.entry_index:
                time_ms = min(time_ms, each.to_ms)
        return time_ms

    def latest_ms(self, time_ms: int) -> int:
        """Return the latest possible true time for `time_ms`, if the last correction came from a clock that is
        behind."""
        if not self.all or (last := self.all[-1]).is_certain or time_ms >= last.from_ms:
            return time_ms
        return time_ms + last.from_ms - last.to_ms

    def exported_until_ms(self, index: int, now_ms: int) -> int | None:
        """Return the cap on this entry's date in an export, or None if there is no cap.

        An uncertain correction caps dates only until `now_ms` reaches its `from_ms`, because they may have been true.
        """
        held = (each for each in self.all if index < each.entry_index and (each.is_certain or now_ms < each.from_ms))
        return min((each.to_ms for each in held), default=None)

    def dated_ms(self, index: int, time_ms: int, now_ms: int) -> int:
        """Return the date by which a search finds this entry. Unlike `ordered_ms`, it may decrease along the log."""
        return min(time_ms, self.exported_until_ms(index, now_ms) or time_ms)

    def ordered_from_ms(self, dated_ms: float, now_ms: int) -> float:
        """Return the lowest possible `ordered_ms` of an entry that a search dates at `dated_ms` or later."""
        doubted = (each for each in self.all if not each.is_certain and each.from_ms <= now_ms)
        return min([dated_ms, *(each.to_ms for each in doubted if each.to_ms < dated_ms <= each.from_ms)])

    def spans(self, first_index: int, last_index: int) -> list[range]:
        """Split these indexes into ranges in which the entries' dates never go back."""
        starts = [first_index, *(each.entry_index for each in self.all if first_index < each.entry_index <= last_index)]
        return [range(start, stop) for start, stop in zip(starts, [*starts[1:], last_index + 1], strict=True)]

    def certainly_older(self, before_ms: int, now_ms: int) -> tuple[int, int]:
        """Return a date and an index: an entry with an earlier date, or a lower index, is older than `before_ms`.

        An uncertain correction may have come from a clock that was behind. Once `now_ms` reaches its `from_ms`, it no
        longer ages the entries before it, and dates between its `to_ms` and `from_ms` do not prove an entry's age.
        """
        below = 0
        for each in reversed(self.all):
            if each.to_ms < before_ms:
                if each.is_certain or now_ms < each.from_ms:
                    below = max(below, each.entry_index)
                elif before_ms <= each.from_ms:
                    before_ms = each.to_ms
        return before_ms, below

    @command(KIND_SET_TIME_BACK)
    def _apply(self, state: ChatState, entry: Entry) -> None:
        given, from_ms = SetTimeBack.parse(entry), state.applied_time_ms
        if entry.time_ms >= from_ms:
            return
        self.all = [*self.all, TimeCorrection(entry.index, from_ms, entry.time_ms, given.is_certain)][-CORRECTIONS_MAX:]
        state.tell(SettingTimeBack())
        state.applied_time_ms = entry.time_ms
        state.tell(TimeSetBack(entry.index, from_ms, entry.time_ms, given.is_certain))
        values = {"From": time_value(from_ms)}
        state.audit.append(AuditRecord(entry.index, entry.time_ms, "", "", "set time back", "", values))

    def to_json(self) -> Any:
        return [list(each) for each in self.all]

    def load(self, value: Any, state: ChatState) -> None:
        self.all = msgspec.convert(value, list[TimeCorrection])
