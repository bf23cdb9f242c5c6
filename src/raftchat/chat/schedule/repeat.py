"""When a repeating reminder comes next.

Nodes may have different time zone data, so the state never calls `next_ms`. The node that proposes a time does, and
writes the result into its entry.
"""

from __future__ import annotations

from calendar import monthrange
from datetime import UTC, date, datetime, time, timedelta
from itertools import count
from typing import Annotated, Literal

from msgspec import Meta

from raftchat.chat.attention.quiet import DAYS, TIME_OF_DAY
from raftchat.chat.time_zones import zone_named
from raftchat.chat.values import Value

LEVEL = 5
"""From this feature level on, reminders can repeat, and can be for a room."""

Every = Literal["day", "week", "month"]
Weekday = Literal["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]


class UnknownTimeZone(LookupError):
    """The node that accepted a reminder has newer time zone data than this one."""


class Repeat(Value):
    """The rule by which a reminder repeats, in local time."""

    every: Every
    time: Annotated[str, Meta(pattern=rf"\A{TIME_OF_DAY}\Z")]
    time_zone: Annotated[str, Meta(min_length=1, max_length=255)]
    days: Annotated[tuple[Weekday, ...], Meta(max_length=len(DAYS))] = ()
    day: Annotated[int, Meta(ge=0, le=31)] = 0
    """The day of the month. A shorter month takes its last day."""

    def __post_init__(self) -> None:
        if bool(self.days) != (self.every == "week"):
            raise ValueError("Days is needed if Every is week, and allowed only then")
        if bool(self.day) != (self.every == "month"):
            raise ValueError("Day is needed if Every is month, and allowed only then")

    def next_ms(self, after_ms: int) -> int:
        """Return the first occurrence after `after_ms`. Raises UnknownTimeZone.

        An hour that daylight saving skips counts as the next, and one that it repeats as the first.
        """
        zone, clock = zone_named(self.time_zone), time.fromisoformat(self.time)
        if zone is UTC:
            raise UnknownTimeZone(f"{self.time_zone} is unknown here: upgrade the package tzdata on this server")
        today = datetime.fromtimestamp(after_ms // 1000, zone).date()
        # A skipped hour can move yesterday's time past midnight.
        days = filter(self._includes, (today + timedelta(number) for number in count(-1)))
        times_ms = (int(datetime.combine(day, clock, zone).timestamp()) * 1000 for day in days)
        return next(time_ms for time_ms in times_ms if time_ms > after_ms)

    def _includes(self, day: date) -> bool:
        if self.every == "month":
            return day.day == min(self.day, monthrange(day.year, day.month)[1])
        return self.every == "day" or DAYS[day.weekday()] in self.days
