"""Reads the dates of a period as people type them. Each stands for all of its day, month or year."""

from __future__ import annotations

import re
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from typing import NamedTuple

_MONTHS = "january february march april may june july august september october november december"
_EXAMPLES = "write it like 2030-03-31, 31 March 2030, 2030-03 or 2030-03-31 18:00"
_TIME = re.compile(
    r"(?:^|(?<=\d)t|,? )(?P<hour>\d\d?):(?P<minute>\d\d)(?::(?P<second>\d\d)(?:\.\d{1,9})?)?"
    r" ?(?P<half>am|pm)? ?(?P<offset>z|utc|[+-]\d\d(?::?\d\d)?)?$"
)
_LENGTH_MAX = 60
_YEARS = range(1900, 9999)
_NO_END_MS = 1 << 62


class BadPeriod(ValueError):
    """A date or period cannot be parsed. The message says what to type instead."""


class Period(NamedTuple):
    from_ms: int | None = None
    until_ms: int | None = None
    """The period's exclusive end."""

    @property
    def times(self) -> range:
        return range(self.from_ms or 0, _NO_END_MS if self.until_ms is None else self.until_ms)


ALWAYS = Period()


def period_of(first: str | None, last: str | None, zone: tzinfo, now_ms: int) -> Period:
    """Return the period from the beginning of `first` to the end of `last`. Raises BadPeriod."""
    today = datetime.fromtimestamp(now_ms / 1000, zone).date()
    from_ms = None if first is None else _span(first, zone, today)[0]
    until_ms = None if last is None else _span(last, zone, today)[1]
    if from_ms is not None and until_ms is not None and until_ms <= from_ms:
        raise BadPeriod(f"The period ends ({last}) before it begins ({first}).")
    return Period(from_ms, until_ms)


def _span(typed: str, zone: tzinfo, today: date) -> tuple[int, int]:
    """Return the first millisecond of what was typed, and the first one after it."""
    text = " ".join(typed.lower().split())
    try:
        if len(text) > _LENGTH_MAX:
            raise ValueError
        clock = _TIME.search(text)
        first, after = _days(text[: clock.start()] if clock else text, typed, today)
        if clock is None:
            return _ms(datetime.combine(first, time(), zone)), _ms(datetime.combine(after, time(), zone))
        if (after - first).days > 1:
            raise ValueError
        start = datetime.combine(first, _time_of_day(clock, zone))
    except BadPeriod:
        raise
    except ValueError, OverflowError:
        raise BadPeriod(f"{typed[:_LENGTH_MAX]!r} is no date: {_EXAMPLES}.") from None
    # Where daylight saving repeats or skips an hour, both readings count.
    readings = [_ms(start.replace(fold=fold)) for fold in (0, 1)]
    return min(readings), max(readings) + (1000 if clock["second"] else 60_000)


def _ms(moment: datetime) -> int:
    return round(moment.timestamp()) * 1000


def _time_of_day(clock: re.Match[str], zone: tzinfo) -> time:
    hour = int(clock["hour"])
    if clock["half"]:
        if not 1 <= hour <= 12:
            raise ValueError
        hour = hour % 12 + 12 * (clock["half"] == "pm")
    offset = clock["offset"]
    named = zone if offset is None else UTC if offset.isalpha() else time.fromisoformat(f"00:00{offset}").tzinfo
    return time(hour, int(clock["minute"]), int(clock["second"] or 0), tzinfo=named)


def _days(text: str, typed: str, today: date) -> tuple[date, date]:
    """Return the first day of a day, month or year, and the first one after it. Raises ValueError."""
    if text in ("today", "yesterday"):
        day = today - timedelta(days=text == "yesterday")
        return day, day + timedelta(days=1)
    year, *rest = _numbers(text, typed)
    if year not in _YEARS:
        raise ValueError
    match rest:
        case []:
            return date(year, 1, 1), date(year + 1, 1, 1)
        case [month]:
            return date(year, month, 1), date(year + month // 12, month % 12 + 1, 1)
        case [month, number]:
            return (day := date(year, month, number)), day + timedelta(days=1)
    raise ValueError


def _numbers(text: str, typed: str) -> list[int]:
    """Return the year, then the month and the day if they were typed. Raises ValueError."""
    if re.fullmatch(r"\d{8}", text):
        return [int(text[:4]), int(text[4:6]), int(text[6:])]
    words = [word for word in re.split(r"(?<=\d)(?:st|nd|rd|th)\b|[-/., ]", text) if word]
    months = [number for word in words if (number := _month_named(word))]
    digits = [word for word in words if not _month_named(word)]
    if not words or len(months) > 1 or not all(word.isdecimal() for word in digits):
        raise ValueError
    years, rest = ([int(word) for word in digits if (len(word) == 4) == is_year] for is_year in (True, False))
    if not years and len(words) > 1:
        raise BadPeriod(f"{typed!r} needs a year of four digits: {_EXAMPLES}.")
    if len(years) != 1:
        raise ValueError
    if months or len(rest) != 2 or len(words[0]) == 4:
        return [*years, *months, *rest]
    (year,), (one, two) = years, rest
    if "." in text or one > 12 or one == two:
        return [year, two, one]
    if two > 12 or 0 in rest:
        return [year, one, two]
    raise BadPeriod(f"{typed!r} is ambiguous: write {year}-{two:02}-{one:02} or {year}-{one:02}-{two:02}.")


def _month_named(word: str) -> int:
    """Return the number of the month whose English name begins with the word, or 0."""
    return next((at for at, name in enumerate(_MONTHS.split(), 1) if len(word) > 2 and name.startswith(word)), 0)
