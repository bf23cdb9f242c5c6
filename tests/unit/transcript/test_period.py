"""Dates are read as people type them, and a period includes its last day."""

from datetime import UTC, datetime

import pytest

from raftchat.chat.time_zones import zone_named
from raftchat.transcript.period import BadPeriod, period_of

NOW_MS = 1_900_000_000_000  # 2030-03-17 17:46 UTC


def span(typed, zone=UTC):
    return [f"{datetime.fromtimestamp(ms / 1000, UTC):%Y-%m-%d %H:%M}" for ms in period_of(typed, typed, zone, NOW_MS)]


@pytest.mark.parametrize(
    "typed",
    [
        "2030-03-16",
        "2030/3/16",
        "20300316",
        "16.3.2030",
        "16/03/2030",
        "3/16/2030",
        "16 March 2030",
        "Mar 16th, 2030",
        " Yesterday",
    ],
)
def test_day_is_read_in_its_usual_spellings(typed):
    assert span(typed) == ["2030-03-16 00:00", "2030-03-17 00:00"]


@pytest.mark.parametrize(
    ("typed", "first", "after"),
    [
        ("2030", "2030-01-01 00:00", "2031-01-01 00:00"),
        ("2030-12", "2030-12-01 00:00", "2031-01-01 00:00"),
        ("August 2030", "2030-08-01 00:00", "2030-09-01 00:00"),
        ("03.04.2030", "2030-04-03 00:00", "2030-04-04 00:00"),
        ("2030-03-16T18:05", "2030-03-16 18:05", "2030-03-16 18:06"),
        ("2030-03-16 12:05 am", "2030-03-16 00:05", "2030-03-16 00:06"),
        ("today 9:00+02:00", "2030-03-17 07:00", "2030-03-17 07:01"),
    ],
)
def test_date_stands_for_all_of_its_year_month_or_minute(typed, first, after):
    assert span(typed) == [first, after]


def test_day_and_hour_follow_daylight_saving():
    berlin = zone_named("Europe/Berlin")
    assert span("2030-03-31", berlin) == ["2030-03-30 23:00", "2030-03-31 22:00"]
    assert span("2030-10-27 02:30", berlin) == ["2030-10-27 00:30", "2030-10-27 01:31"]


@pytest.mark.parametrize(
    ("typed", "cause"),
    [
        ("03/04/2030", "ambiguous: write 2030-04-03 or 2030-03-04"),
        ("1.2.30", "needs a year"),
        ("March 3", "needs a year"),
        *((typed, "is no date") for typed in ("", "2030-02-30", "soon", "18:00", "2030-03 18:00", "9999", "9" * 5000)),
    ],
)
def test_unclear_date_is_refused_with_its_cause(typed, cause):
    with pytest.raises(BadPeriod, match=cause):
        span(typed)


def test_period_that_ends_before_it_begins_is_refused():
    with pytest.raises(BadPeriod, match="ends"):
        period_of("2030-03-02", "2030-03-01", UTC, NOW_MS)
