"""The entry that only carries the log's time (kind 62). The leader's timer commits it when something is due."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART
from raftchat.chat.part import Part, command
from raftchat.chat.values import Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TICK = 62
LEVEL = 4


class Tick(Value):
    kind = KIND_TICK


class TimePassed(NamedTuple):
    """An event: the parts end what has lasted until this log time."""

    time_ms: int


class Clock(Part):
    """It keeps nothing itself."""

    unaffected_by = OF_EVERY_PART

    @command(KIND_TICK, since_level=LEVEL, may_change_rights=False)
    def _tick(self, state: ChatState, entry: Entry) -> None:
        Tick.parse(entry)
        state.tell(TimePassed(entry.time_ms))
