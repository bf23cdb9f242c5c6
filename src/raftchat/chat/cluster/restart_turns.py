"""Which node may restart now, and which versions did not get ready (kind 80).

Before a node asks for the turn, it checks that the others are healthy (`server/jobs/restart_turns/rules.py`). Its
command is refused if any turn has begun or ended since that check, because the result may no longer be true.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, EntriesLost, Restored
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TURN = 80
FAILURES_MAX = 10
"""The most failed versions that are remembered. A further one displaces the oldest."""

Outcome = Literal["ready", "unused", "overdue", "reverted"]
"""How a turn ended: its node restarted and is ready, never restarted, is not back in time, or is back with another
version than the intended one."""


class Claim(NamedTuple):
    """A node's wish to restart."""

    node: Positive
    start_id: Filled
    """The random name of the node's present run. It has another after the restart."""
    ticket: Filled
    """The random name of the asking command, which lets it repeat its request."""
    version: str = ""
    """The version that the node is upgraded to. Empty: it only restarts."""
    folder: str = ""
    """The folder with that version's code. Empty: the version is recognised by its number."""


class Turn(NamedTuple):
    id: Positive
    """The index of the entry that granted the turn."""
    time_ms: Natural
    claim: Claim
    is_reverted: bool = False
    """The upgrade has failed, and the node is back with another version."""


class TurnAct(Value, tag_field="Act"):
    kind = KIND_TURN


class TakeTurn(TurnAct, tag="take"):
    claim: Claim
    changed_at: Natural
    """The value of `RestartTurns.changed_at` before the other nodes were judged."""


class EndTurn(TurnAct, tag="end"):
    """Ends a turn, or corrects the outcome of one that was overdue."""

    id: Positive
    outcome: Outcome


class ForgetFailures(TurnAct, tag="retry"):
    pass


class RestartTurns(Part):
    member = "RestartTurns"
    # An export leaves it out: it is about this cluster's servers.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event is not Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.current: Turn | None = None
        self.changed_at = 0
        """The index of the last entry that began or ended a turn."""
        self.failures: dict[str, Turn] = {}
        """By version, the turn in which it did not get ready. The oldest comes first."""

    def __bool__(self) -> bool:
        return bool(self.changed_at)

    def held_by_other(self, claim: Claim) -> Turn | None:
        """Return the current turn, unless it was granted for this claim."""
        return self.current if self.current is not None and self.current.claim != claim else None

    def failed_elsewhere(self, claim: Claim) -> Turn | None:
        """Return the turn in which the claim's version failed on another node. That node itself may try again."""
        failure = self.failures.get(claim.version)
        return failure if failure is not None and failure.claim.node != claim.node else None

    @command(KIND_TURN, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        match TurnAct.parse(entry):
            case TakeTurn(claim=claim, changed_at=changed_at):
                if self.failed_elsewhere(claim):
                    return "version_failed"
                if self.held_by_other(claim) or changed_at != self.changed_at:
                    return "turn_unavailable"
                self.current, self.changed_at = Turn(entry.index, entry.time_ms, claim), entry.index
            case EndTurn(id=id, outcome=outcome):
                self._end(id, outcome, entry.index)
            case ForgetFailures():
                self.failures = {}
        return None

    def _end(self, id: int, outcome: Outcome, index: int) -> None:
        turn = next((each for each in (self.current, *self.failures.values()) if each and each.id == id), None)
        if turn is None or (outcome == "overdue" and turn != self.current):
            return
        if turn == self.current:
            self.current, self.changed_at = None, index
        version = turn.claim.version
        if outcome == "ready" or (outcome == "unused" and self.failures.get(version) == turn):
            self.failures.pop(version, None)
        elif version and outcome != "unused":
            self.failures[version] = turn._replace(is_reverted=outcome == "reverted")
            self.failures = dict([*self.failures.items()][-FAILURES_MAX:])

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self.current, self.changed_at, self.failures = None, 0, {}

    @on(EntriesLost)
    def _end_turn(self, state: ChatState, lost: EntriesLost) -> None:
        """End the current restart turn: a lost member would never end it, and the survivor has just restarted."""
        if self.current is not None:
            self.current, self.changed_at = None, lost.entry.index

    def to_json(self) -> Any:
        return msgspec.to_builtins([self.changed_at, self.current, [*self.failures.values()]])

    def load(self, value: Any, state: ChatState) -> None:
        self.changed_at, self.current, failures = msgspec.convert(value, tuple[Positive, Turn | None, list[Turn]])
        self.failures = {turn.claim.version: turn for turn in failures}
