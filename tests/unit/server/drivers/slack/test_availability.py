"""When a person's status and quiet times end, as Slack's Web API tells it."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from raftchat.chat.attention.quiet import Quiet, day_bits
from raftchat.server.drivers.slack.methods.dnd import next_quiet_span
from tests.support.server.slack_workspace import Workspace, error_of

NIGHTS = Quiet("19:00", "08:00")
END, END_S = "2100-01-01T00:00:00Z", 4_102_444_800


def march(day_and_time: str) -> int:
    """In Berlin, summer time begins on Sunday the 28th."""
    return int(datetime.fromisoformat(f"2027-03-{day_and_time}").timestamp())


@pytest.mark.parametrize(
    ("quiet", "now", "span"),
    [
        (Quiet(paused_until_ms=1000), "24T12:00+01", None),
        (NIGHTS, "24T08:00+01", ("24T19:00+01", "25T08:00+01")),
        (NIGHTS, "24T07:59+01", ("23T19:00+01", "24T08:00+01")),
        (NIGHTS._replace(quiet_days=day_bits(["saturday", "sunday"])), "27T12:00+01", ("26T19:00+01", "29T08:00+02")),
        (Quiet(quiet_days=day_bits(["tuesday"])), "24T12:00+01", ("30T00:00+02", "31T00:00+02")),
        (NIGHTS._replace(paused_until_ms=march("24T20:00+01") * 1000), "24T12:00+01", ("24T11:59+01", "25T08:00+01")),
    ],
)
def test_hours_days_and_a_pause_join_into_one_span(quiet: Quiet, now: str, span: tuple[str, str] | None) -> None:
    assert next_quiet_span(quiet, "Europe/Berlin", march(now)) == (span and tuple(map(march, span)))


def test_quiet_times_are_told_only_to_their_owner_and_to_bots(space: Workspace) -> None:
    zoe = space.user("zoe")
    assert space.bot.dnd_info(user=zoe)["dnd_enabled"] is False
    assert space.ask("PUT", "/me/settings", space.zoe, {"PausedUntil": END}).is_success
    told = space.bot.dnd_info(user=zoe).data
    assert (told["dnd_enabled"], told["next_dnd_end_ts"], "snooze_enabled" in told) == (True, END_S, False)
    assert space.client(space.zoe).dnd_info()["snooze_endtime"] == END_S
    assert error_of(space.client(space.yan).dnd_info, user=zoe) == "missing_scope"
    assert error_of(space.bot.dnd_info, user="U0") == "user_not_found"


def test_status_expiration_is_the_end_of_the_status(space: Workspace) -> None:
    end = datetime.now(UTC).replace(microsecond=0) + timedelta(hours=1)
    space.ask("PUT", "/me/profile", space.zoe, {"Status": "away", "StatusUntil": end.isoformat()}).raise_for_status()
    profiles = [space.bot.users_profile_get(user=space.user(name))["profile"] for name in ("zoe", "yan")]
    assert [each["status_expiration"] for each in profiles] == [end.timestamp(), 0]
