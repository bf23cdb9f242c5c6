"""The log clock follows a jump of the wall clock only if the jump persists."""

from __future__ import annotations

import pytest

from raftchat.config import Config
from raftchat.node.log_clock import LogClock

CONFIG = Config()
MINUTE_MS, HOUR_MS, DAY_MS, YEAR_MS = 60_000, 3_600_000, 86_400_000, 365 * 86_400_000
WALL_MS = 1_700_000_000_000
SETTLE_MS = CONFIG.clock_settle_ms


@pytest.fixture
def clock() -> LogClock:
    """It was read first when the machine had been up for 5 s."""
    clock = LogClock(CONFIG)
    assert clock.read(WALL_MS, 5000, leads=True) == WALL_MS
    return clock


@pytest.mark.parametrize("step_ms", [-MINUTE_MS, -1, 0, MINUTE_MS])
def test_small_steps_are_followed(clock: LogClock, step_ms: int) -> None:
    assert clock.read(WALL_MS + step_ms, 5000, leads=True) == WALL_MS + step_ms
    assert not clock.jump_ms


def test_the_wall_clock_is_believed_as_it_is_at_the_start() -> None:
    """The log may be a month old: the node was off, or nobody posted."""
    assert LogClock(CONFIG).read(WALL_MS + 30 * DAY_MS, 5000, leads=True) == WALL_MS + 30 * DAY_MS


def test_a_leap_ahead_is_not_followed_and_told_once(clock: LogClock, caplog: pytest.LogCaptureFixture) -> None:
    for passed_ms in range(0, SETTLE_MS, 1000):
        assert clock.read(WALL_MS + YEAR_MS + passed_ms, 5000 + passed_ms, leads=True) == WALL_MS + passed_ms
    assert clock.jump_ms == YEAR_MS
    assert [record.levelname for record in caplog.records] == ["ERROR"]


def test_once_it_is_right_again_it_is_believed(clock: LogClock) -> None:
    clock.read(WALL_MS + YEAR_MS, 5000, leads=True)
    assert clock.read(WALL_MS + 2000, 7000, leads=True) == WALL_MS + 2000
    assert not clock.jump_ms


def test_what_lasts_is_believed_by_who_leads_with_it(clock: LogClock, caplog: pytest.LogCaptureFixture) -> None:
    """The only voter, after its machine had been suspended for a month: it must not stay behind for ever."""
    assert clock.read(WALL_MS + 30 * DAY_MS, 5000, leads=True) == WALL_MS
    ahead_ms = WALL_MS + 30 * DAY_MS + SETTLE_MS
    assert clock.read(ahead_ms, 5000 + SETTLE_MS, leads=True) == ahead_ms
    assert [record.levelname for record in caplog.records] == ["ERROR", "WARNING"]
    assert clock.read(ahead_ms + 10, 5010 + SETTLE_MS, leads=True) == ahead_ms + 10
    assert not clock.jump_ms


def test_who_follows_meanwhile_does_not_come_to_believe_it(clock: LogClock) -> None:
    clock.read(WALL_MS + YEAR_MS, 5000, leads=True)
    clock.read(WALL_MS + YEAR_MS + DAY_MS, 5000 + DAY_MS, leads=False)
    assert clock.read(WALL_MS + YEAR_MS + 2 * DAY_MS, 5000 + 2 * DAY_MS, leads=True) == WALL_MS + 2 * DAY_MS


def test_a_second_leap_has_to_last_by_itself(clock: LogClock) -> None:
    clock.read(WALL_MS + HOUR_MS, 5000, leads=True)
    clock.read(WALL_MS + YEAR_MS + SETTLE_MS - 1, 5000 + SETTLE_MS - 1, leads=True)
    assert clock.read(WALL_MS + YEAR_MS + SETTLE_MS, 5000 + SETTLE_MS, leads=True) == WALL_MS + SETTLE_MS


def test_a_leap_back_is_told_and_stamps_nothing_ahead_of_the_wall_clock(clock: LogClock) -> None:
    """The log raises what would go back to the time of its last entry."""
    assert clock.read(WALL_MS - DAY_MS, 5000, leads=True) == WALL_MS - DAY_MS
    assert clock.jump_ms == -DAY_MS


def test_clocks_that_drift_apart_for_months_are_believed(clock: LogClock) -> None:
    """By 500 ppm, what NTP makes up for at most; but a leap of some minutes is one in the last month as well."""
    for hour in range(60 * 24):
        wall_ms = WALL_MS + hour * HOUR_MS + hour * HOUR_MS // 2000
        assert clock.read(wall_ms, 5000 + hour * HOUR_MS, leads=True) == wall_ms
    assert clock.read(wall_ms + 5 * MINUTE_MS, 5000 + hour * HOUR_MS, leads=True) < wall_ms + MINUTE_MS
