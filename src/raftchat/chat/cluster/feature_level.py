"""The cluster's feature level: the newest version of the interface between nodes that all members understand.

A node halts at an unknown kind of entry, so a new kind may be proposed only when all members know it. Nodes announce
`KNOWN` in their handshakes. When every member, learners included, has announced a higher level, the leader commits it.
A node that has applied the level may use its features. The level never falls.
Each kind of command declares its level (`chat/part.py`).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, TimeSetBack
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import old_limits, rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Omittable, Value
from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_FIRST

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_LEVEL = 24
FIRST = FEATURE_LEVEL_FIRST
"""The level of a node that announces none, and of a cluster that never raised it."""
KNOWN = FEATURE_LEVEL


class RaiseLevel(Value):
    kind = KIND_LEVEL
    level: int
    setup: str = ""
    closed: Omittable[bool] = None
    """What the leader's `--auth` asks for, if it was given. It counts when `CLOSED_BY_DEFAULT` begins to hold."""

    def __post_init__(self) -> None:
        if not FIRST < self.level <= KNOWN:
            raise ValueError(f"feature level {self.level} is not one of {FIRST + 1} to {KNOWN}")


def raise_level(level: int, setup_code: str = "", *, closed: bool | None = None) -> Command:
    """Never lowers the level. Every cluster commits this early, so it also carries the code of the setup link."""
    return RaiseLevel(level, setup_code, closed if level >= rules.CLOSED_BY_DEFAULT.since_level else None).command()


class LevelRaised(NamedTuple):
    """An event: a command of this kind was applied."""

    setup_code: str
    before: int
    """The level until then."""
    entry: Entry
    closed: bool | None = None
    """As in the command."""


class FeatureLevel(Part):
    member = "Level"
    unaffected_by = OF_EVERY_PART

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.value = FIRST
        self.fourth_ms: int | None = None
        """When level 4 was reached. Later messages have another kind of `ts` (`server/core/views/slack_ts.py`)."""

    def __bool__(self) -> bool:
        return self.value > FIRST

    @command(KIND_LEVEL)
    def _raise(self, state: ChatState, entry: Entry) -> None:
        given = RaiseLevel.parse(entry)
        before, self.value = self.value, max(self.value, given.level)
        if before < 4 <= self.value:
            self.fourth_ms = entry.time_ms
        old_limits.follow_level(state)
        state.tell(raised := LevelRaised(given.setup, before, entry, given.closed))
        self._journal.note(raised)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        if self.fourth_ms is not None:
            self.fourth_ms = back.past(self.fourth_ms)

    def members(self) -> dict[str, Any]:
        return super().members() | ({} if self.fourth_ms is None else {"Level4Ms": self.fourth_ms})

    def load_members(self, document: Mapping[str, Any], state: ChatState) -> None:
        super().load_members(document, state)
        self.fourth_ms = convert(document.get("Level4Ms"), int | None)

    def to_json(self) -> int:
        return self.value

    def load(self, value: Any, state: ChatState) -> None:
        if type(value) is not int or not FIRST < value <= KNOWN:
            raise ValueError(f"not a chat state: feature level {value!r}")
        self.value = value
