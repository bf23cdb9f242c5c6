"""The events that one bot has refused, while they wait for a retry. Holds numbers, never an event. Does no I/O.

The log stores them in `Place.unacknowledged`, so a new leader or a socket sends them again. It does not store their
attempts, so a new leader counts from zero and sends no retry header.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from raftchat.chat.bots.bot_places import UNACKNOWLEDGED_MAX, Place, Progress

RETRY_AFTER_S = (1, 10, 60, 300)
"""The pauses before each retry. As at Slack, the last one comes after about six minutes."""
TIMED_OUT = "http_timeout"
_RETRY_NUM_MAX = 3
"""Slack sends no higher number."""


@dataclass(slots=True)
class _Waiting:
    due_s: float = 0
    refusals: int = 0
    handled: int = 0
    """How many of the refused requests the program may have acted on."""
    reason: str = ""


class Retries:
    def __init__(self, place: Place) -> None:
        self._place = place
        self._waiting: dict[int, _Waiting] = {}
        self._settled: set[int] = set()
        """Events whose retries have ended, but which the log may still list as unacknowledged."""
        self._adopted: set[int] | None = None
        """The value of `Place.unacknowledged` that `_follow_log` last read."""
        self._next: tuple[float, int] | None = None
        """Caches the time and the event number of the earliest retry. A change of the waiting events resets it."""

    def __len__(self) -> int:
        self._follow_log()
        return len(self._waiting)

    def __contains__(self, number: int) -> bool:
        return number in self._waiting

    def _follow_log(self) -> None:
        """Add the events that the log lists as unacknowledged. A socket or a former leader can report them late."""
        place = self._place
        if self._adopted is not place.unacknowledged:  # Each report replaces the set.
            self._adopted, self._next = place.unacknowledged, None
            self._settled = set(filter(place.is_due, self._settled))
            for number in place.unacknowledged - self._waiting.keys() - self._settled:
                self._waiting[number] = _Waiting()

    def due(self, now_s: float) -> int | None:
        """Return the event whose retry is most overdue, or None."""
        self._follow_log()
        if self._next is None:
            self._next = min(((each.due_s, number) for number, each in self._waiting.items()), default=(math.inf, 0))
        return self._next[1] if self._next[0] <= now_s else None

    def has_early_retries(self) -> bool:
        """Whether any event has more than one retry left. The last retry comes after the longest pause."""
        self._follow_log()
        return any(each.refusals < len(RETRY_AFTER_S) for each in self._waiting.values())

    def has_timed_out(self, number: int) -> bool:
        """Whether the last request that the program may have handled for this event got no answer in time."""
        return number in self._waiting and self._waiting[number].reason == TIMED_OUT

    def headers(self, number: int) -> list[tuple[str, str]]:
        """Return Slack's retry headers if the program may have handled the event. Most programs drop such requests."""
        if (waiting := self._waiting.get(number)) is None or not waiting.handled:
            return []
        count = min(waiting.handled, _RETRY_NUM_MAX)
        return [("X-Slack-Retry-Num", str(count)), ("X-Slack-Retry-Reason", waiting.reason)]

    def refused(self, number: int, now_s: float, retry_after_s: float, reason: str) -> int | None:
        """Plan the event's next retry. Returns the event that is given up, if any: this one, or the oldest of too many.

        `reason`: for the retry header. Empty if the program did not handle the request.
        """
        waiting = self._waiting.setdefault(number, _Waiting())
        if waiting.refusals == len(RETRY_AFTER_S):
            self.settle(number)
            return number
        waiting.due_s, self._next = now_s + max(retry_after_s, RETRY_AFTER_S[waiting.refusals]), None
        waiting.refusals += 1
        if reason:
            waiting.handled, waiting.reason = waiting.handled + 1, reason
        if len(self) <= UNACKNOWLEDGED_MAX:
            return None
        self.settle(oldest := min(self._waiting))
        return oldest

    def settle(self, number: int) -> None:
        """End an event's retries, because it was taken, is given up or is gone."""
        if self._waiting.pop(number, None) is not None:
            self._settled.add(number)
            self._next = None

    def progress(self, bot: int, up_to: int) -> Progress | None:
        """Return the command that moves the bot's position to `up_to` and keeps these events, or None without any."""
        if not len(self) and not self._settled:
            return None
        new = sorted(number for number in self._waiting if number > self._place.up_to)
        return Progress(bot, up_to, tuple(new), tuple(sorted(self._settled & self._place.unacknowledged)))
