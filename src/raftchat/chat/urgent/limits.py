"""The limits on urgent messages: what a writer may send, and how often one person is rung, whoever writes.

They are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from raftchat.chat.values import Natural, Positive

MINUTE_MS = 60_000
HOUR_MS = 60 * MINUTE_MS
REPEAT_MS = 5 * MINUTE_MS
RINGING_MS = 30 * MINUTE_MS
"""How long a message rings, and how long a `Spell` lasts."""
GAP_MS = MINUTE_MS
"""The pause before a new message rings somebody who has seen the last one."""
NIGHT_MS = 12 * HOUR_MS
"""The time over which spells, and the people whom a writer has reached, are counted."""

PEOPLE_MAX = 10
PER_HOUR_MAX = 20
REACH_MAX = 20
SPELLS_MAX = 4
OWN_SPELLS_MAX = 3
"""Below `SPELLS_MAX`, so that nobody can use up the night of the person on call."""
MONITORS = 0
"""In place of a writer's ID. All hooks of administrators count as one writer, since one fault can set off many."""


class Sent(NamedTuple):
    """An urgent message as the limits count it. It outlasts the message, or deleting would lift them."""

    time_ms: Natural
    sender: Positive
    """The ID of an account, also for its hooks. An administrator's hook counts by its own ID."""
    room: str
    people: tuple[Positive, ...]
    """Empty for an administrator's hook, which may reach its group whatever else was sent."""


def sending_refusal(earlier: Sequence[Sent], new: Sent) -> str | None:
    """Return the error code of the limit that a new urgent message would pass, or None."""
    own = [each for each in earlier if each.sender == new.sender]
    if sum(new.time_ms < each.time_ms + HOUR_MS for each in own) >= PER_HOUR_MAX:
        return "urgent_too_often"
    for counted in (own, [each for each in earlier if each.room == new.room]):
        reached = {account for each in counted if new.time_ms < each.time_ms + NIGHT_MS for account in each.people}
        if len(reached.union(new.people)) > max(REACH_MAX, len(reached)):
            return "urgent_too_wide"
    return None


class Spell(NamedTuple):
    """A half hour in which one person may be rung. A ring outside of one begins the next."""

    begun_ms: Natural
    writer: Natural
    """The ID of the account whose message began it, or `MONITORS`."""
    is_quiet: bool
    """It began in a quiet time. These are counted apart, so that a busy day does not use up the night."""


def is_in_spell(spells: Sequence[Spell], time_ms: float) -> bool:
    return bool(spells) and time_ms < spells[-1].begun_ms + RINGING_MS


def may_begin(spells: Collection[Spell], writer: int, time_ms: float, *, is_quiet: bool) -> bool:
    """Whether the writer's message may begin another spell for the person who has had these.

    Only their own spells count for `MONITORS`, so that nobody can silence the team's alarms by writing first.
    """
    writers = [each.writer for each in spells if each.is_quiet == is_quiet and time_ms < each.begun_ms + NIGHT_MS]
    return (writer == MONITORS or len(writers) < SPELLS_MAX) and writers.count(writer) < OWN_SPELLS_MAX
