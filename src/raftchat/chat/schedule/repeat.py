"""When a repeating reminder comes next.

Nodes may have different time zone data, so the state never calls `next_ms`. The node that proposes a time does, and
writes the result into its entry.
"""

from __future__ import annotations

from calendar import monthrange
from datetime import UTC, date, datetime, time, timedelta
from itertools import count
from typing import Annotated, Literal, cast

from msgspec import Meta
from msgspec.structs import replace

from raftchat.chat.attention.quiet import DAYS, TIME_OF_DAY
from raftchat.chat.time_zones import zone_named
from raftchat.chat.values import Omittable, Value

INTERVAL_MAX = 52
LAST_WEEK = -1

# An interval has units of its own, so that an older node refuses it instead of repeating too often.
Every = Literal["day", "week", "month", "year", "days", "weeks", "months"]
Week = Literal[1, 2, 3, 4, -1]
START_PATTERN = "20[0-9]{2}-[0-9]{2}-[0-9]{2}"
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
    week: Omittable[Week] = None
    """Picks the first to fourth, or the last, of the weekdays `days` in the month. It replaces `day`."""
    month: Annotated[int, Meta(ge=0, le=12)] = 0
    interval: Annotated[int, Meta(ge=0, le=INTERVAL_MAX)] = 0
    start: Omittable[Annotated[str, Meta(pattern=rf"\A{START_PATTERN}\Z")]] = None
    """The date from which the interval is counted. Weeks begin on Monday."""

    def __post_init__(self) -> None:
        is_by_month = self._unit in ("month", "year")
        if self.week and not is_by_month:
            raise ValueError("Week is allowed only if Every is month, months or year")
        if bool(self.days) != (self._unit == "week" or bool(self.week)):
            raise ValueError("Days is needed if Every is week or weeks, or with Week, and allowed only then")
        if bool(self.day) != (is_by_month and not self.week):
            raise ValueError("Day or Week is needed if Every is month, months or year, and allowed only then")
        if bool(self.month) != (self.every == "year"):
            raise ValueError("Month is needed if Every is year, and allowed only then")
        if self.month and self.day > monthrange(2000, self.month)[1]:
            raise ValueError("that Month has no such Day")
        if self.interval == 1 or not (self.every != self._unit) == bool(self.interval) == bool(self.start):
            raise ValueError(
                "Interval (at least 2) is needed if Every is days, weeks or months; it and Start are allowed only then"
            )
        try:
            date.fromisoformat(self.start or "2000-01-01")
        except ValueError:
            raise ValueError("Start must be a date such as 2027-04-01") from None

    @property
    def _unit(self) -> str:
        return self.every.removesuffix("s")

    def starting_after(self, after_ms: int) -> Repeat:
        """Return the rule with its interval counted from the first fitting time after `after_ms`."""
        first_ms = replace(self, every=cast(Every, self._unit), interval=0, start=None).next_ms(after_ms)
        first = datetime.fromtimestamp(first_ms // 1000, zone_named(self.time_zone))
        return replace(self, start=first.date().isoformat())

    def next_ms(self, after_ms: int) -> int:
        """Return the first occurrence after `after_ms`. Raises UnknownTimeZone.

        An hour that daylight saving skips counts as the next, and one that it repeats as the first.
        """
        zone, clock = zone_named(self.time_zone), time.fromisoformat(self.time)
        if zone is UTC:
            raise UnknownTimeZone(f"{self.time_zone} is unknown here: upgrade the package tzdata on this server")
        today = datetime.fromtimestamp(after_ms // 1000, zone).date()
        if self.start:
            today = max(today, date.fromisoformat(self.start))
        # A skipped hour can move yesterday's time past midnight.
        days = filter(self._includes, (today + timedelta(number) for number in count(-1)))
        times_ms = (int(datetime.combine(day, clock, zone).timestamp()) * 1000 for day in days)
        return next(time_ms for time_ms in times_ms if time_ms > after_ms)

    def _includes(self, day: date) -> bool:
        if self.month not in (0, day.month) or (self.days and DAYS[day.weekday()] not in self.days):
            return False
        last = monthrange(day.year, day.month)[1]
        if self.day and day.day != min(self.day, last):
            return False
        if self.week and not (day.day + 7 > last if self.week == LAST_WEEK else (day.day + 6) // 7 == self.week):
            return False
        if not self.start:
            return True
        start = date.fromisoformat(self.start)
        return day >= start and (self._number_of(day) - self._number_of(start)) % self.interval == 0

    def _number_of(self, day: date) -> int:
        """Return the running number of the day, week or month that has this day."""
        if self._unit == "month":
            return day.year * 12 + day.month
        return (day.toordinal() - 1) // 7 if self._unit == "week" else day.toordinal()
