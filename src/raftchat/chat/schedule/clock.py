"""The entry that only carries the log's time (kind 62). The leader's timer commits it when something is due.

A wrong clock can leave the log's time far ahead. Until that is set back (`chat/cluster/time_corrections.py`), which
needs feature level 6 and a majority's clocks, the entry carries the true time, which decides instead what is due.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, Restored, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TICK = 62


class Tick(Value):
    kind = KIND_TICK
    limit_ms: Natural = 0
    """The leader's time, if the log's is ahead of it."""


class TimePassed(NamedTuple):
    """An event: the parts end what has lasted until this time."""

    time_ms: int


class Clock(Part):
    member = "ClockLimit"
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.limit_ms = 0
        """The leader's time in the last `Tick`, if the log's time was ahead of it. 0: the log's time is right."""

    def __bool__(self) -> bool:
        return self.limit_ms > 0

    def due_ms(self, log_time_ms: int) -> int:
        """The time up to which scheduled messages, reminders and ends of statuses are due at that log time."""
        return min(log_time_ms, self.limit_ms or log_time_ms)

    @command(KIND_TICK, may_change_rights=False)
    def _tick(self, state: ChatState, entry: Entry) -> None:
        given = Tick.parse(entry)
        if rules.TICK_LIMITS.holds(state):
            self.limit_ms = given.limit_ms
        state.tell(TimePassed(self.due_ms(entry.time_ms)))

    @on(Restored)
    def _forget_limit(self, state: ChatState, restored: Restored) -> None:
        self.limit_ms = 0

    @on(TimeSetBack)
    def _forget_stand_in(self, state: ChatState, back: TimeSetBack) -> None:
        self.limit_ms = 0

    def to_json(self) -> int:
        return self.limit_ms

    def load(self, value: Any, state: ChatState) -> None:
        self.limit_ms = convert(value, Positive)
