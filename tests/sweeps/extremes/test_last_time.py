"""The end of the year 9999: what would pass it is refused, and what version 0.4.0 has stored is served."""

import json

import pytest

from raftchat.chat.attention.quiet import SetQuiet
from raftchat.common.units import TIME_MAX_MS, rfc3339
from raftchat.import_export.mattermost_people import read_ms
from tests.support.server.fixtures import worker
from tests.support.server.team import Office

__all__ = ["worker"]

LAST = "9999-12-31T23:59:59.999Z"


@pytest.fixture
def team(worker):
    team = Office(worker)
    return team


def test_rfc3339_clamps_times_to_the_years_1970_to_9999():
    assert {rfc3339(time_ms).decode() for time_ms in (TIME_MAX_MS, TIME_MAX_MS + 1, 2**64)} == {LAST}
    assert {rfc3339(time_ms).decode() for time_ms in (0, -1, -(2**64))} == {"1970-01-01T00:00:00.000Z"}


def test_pause_that_would_round_to_the_year_10000_is_refused_and_not_committed(team):
    before = team.state.applied_index
    for time in ("9999-12-31T23:59:59.999999Z", "9999-12-31T22:59:59.999999-01:00", "9999-12-31T23:59:59-01:00"):
        answer = team.ask("PUT", "/me/settings", team.bob, {"PausedUntil": time, "TimeZone": "Europe/Berlin"})
        assert (answer.status_code, answer.json()["code"]) == (422, "paused_until_invalid")
    assert team.state.applied_index == before
    answer = team.ask("PUT", "/me/settings", team.bob, {"PausedUntil": LAST})
    assert answer.json()["PausedUntil"] == "9999-12-31T23:59:59.000Z"


def test_stored_pause_beyond_the_year_9999_is_served_as_the_latest_valid_time(team):
    bob = team.account("bob")
    with team.socket(team.bob, "?settings=true") as stream:
        team.wait_subscribed(1)
        team.commit(SetQuiet(bob, paused_until_ms=TIME_MAX_MS + 1).command())
        assert json.loads(stream.recv(10))["Settings"]["PausedUntil"] == LAST
    assert team.ask("GET", "/me/settings", team.bob).json()["PausedUntil"] == LAST
    assert team.state.quiet.of(bob).paused_until_ms == TIME_MAX_MS + 1


def test_imported_read_mark_is_clamped_to_the_year_9999():
    """The import's staging holds no number above 64 bits."""
    assert [read_ms(time_ms, 0) for time_ms in (-1, 5, 1e300)] == [0, 5, TIME_MAX_MS]
