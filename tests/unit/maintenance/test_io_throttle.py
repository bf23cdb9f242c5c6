"""The snapshot send rate: as high as allowed, lower while flushes are unusually slow, and never below a minimum."""

from __future__ import annotations

import pytest

from raftchat.config import MIB
from raftchat.maintenance.io_throttle import FlushTimes, IoThrottle

RATES = 1024 * MIB, 64 * MIB


class Clock:
    def __init__(self) -> None:
        self.now_s = 100.0

    def __call__(self) -> float:
        return self.now_s


def flush(clock: Clock, flushes: FlushTimes, took_s: float) -> None:
    flushes.began()
    clock.now_s += took_s
    flushes.ended()


def rate_mib_per_s(clock: Clock, throttle: IoThrottle, chunks: int) -> float:
    """At which so many chunks leave, if sending itself takes no time."""
    clock.now_s += throttle.pause_s(0)
    began_s = clock.now_s
    for _ in range(chunks):
        clock.now_s += throttle.pause_s(MIB)
    return chunks / (clock.now_s - began_s)


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def flushes(clock: Clock) -> FlushTimes:
    flushes = FlushTimes(clock)
    for _ in range(20):
        flush(clock, flushes, 0.005)
    return flushes


def test_nothing_is_held_back_beyond_the_limit_while_flushes_take_as_long_as_they_did(
    clock: Clock, flushes: FlushTimes
) -> None:
    throttle = IoThrottle(flushes, *RATES, clock)
    assert rate_mib_per_s(clock, throttle, 100) == pytest.approx(1024)
    flush(clock, flushes, 0.015)
    assert rate_mib_per_s(clock, throttle, 100) == pytest.approx(1024)


def test_a_time_in_which_nothing_could_be_sent_is_not_made_up_for(clock: Clock, flushes: FlushTimes) -> None:
    throttle = IoThrottle(flushes, *RATES, clock)
    rate_mib_per_s(clock, throttle, 10)
    clock.now_s += 60
    assert rate_mib_per_s(clock, throttle, 100) == pytest.approx(1024)


def test_a_slow_flush_halves_the_rate_also_before_it_has_ended_and_then_it_grows_again(
    clock: Clock, flushes: FlushTimes
) -> None:
    throttle = IoThrottle(flushes, *RATES, clock)
    flushes.began()
    clock.now_s += 0.03
    assert rate_mib_per_s(clock, throttle, 1) == pytest.approx(512, rel=0.03)
    flushes.ended()
    flush(clock, flushes, 0.005)
    assert rate_mib_per_s(clock, throttle, 8) < 700
    assert rate_mib_per_s(clock, throttle, 100) > 900


def test_flushes_that_stay_slow_leave_the_least_rate_and_no_less(clock: Clock, flushes: FlushTimes) -> None:
    throttle = IoThrottle(flushes, *RATES, clock)
    for _ in range(50):
        flush(clock, flushes, 0.2)
        rate_mib_per_s(clock, throttle, 4)
    flush(clock, flushes, 0.2)
    assert rate_mib_per_s(clock, throttle, 1) == pytest.approx(64, rel=0.03)


def test_a_disk_that_is_always_slow_is_no_reason(clock: Clock) -> None:
    flushes = FlushTimes(clock)
    for _ in range(20):
        flush(clock, flushes, 0.05)
    throttle = IoThrottle(flushes, *RATES, clock)
    flush(clock, flushes, 0.15)
    assert rate_mib_per_s(clock, throttle, 10) == pytest.approx(1024)
    flush(clock, flushes, 0.25)
    assert rate_mib_per_s(clock, throttle, 1) == pytest.approx(512, rel=0.03)


def test_one_slow_flush_is_held_against_it_once(clock: Clock, flushes: FlushTimes) -> None:
    """It was as long as the next one had not ended: for ever, if nobody posted any more."""
    throttle = IoThrottle(flushes, *RATES, clock)
    flush(clock, flushes, 0.03)
    assert rate_mib_per_s(clock, throttle, 1) == pytest.approx(512, rel=0.03)
    clock.now_s += 0.1
    assert rate_mib_per_s(clock, throttle, 1) > 512
    assert rate_mib_per_s(clock, throttle, 100) > 900


def test_nothing_gets_faster_while_a_slow_flush_goes_on(clock: Clock, flushes: FlushTimes) -> None:
    throttle = IoThrottle(flushes, *RATES, clock)
    flushes.began()
    clock.now_s += 0.03
    assert rate_mib_per_s(clock, throttle, 100) == pytest.approx(512)
    flushes.ended()
    assert rate_mib_per_s(clock, throttle, 100) > 700


def test_a_pause_is_at_most_its_share_of_the_work_before_it(clock: Clock, flushes: FlushTimes) -> None:
    """A disk that is slow because of the transfer itself made it take twice as long as without pauses, and longer."""
    throttle = IoThrottle(flushes, *RATES, clock, pause_share_max=0.5)
    paused_s = 0.0
    for _ in range(100):
        clock.now_s += 0.001
        flush(clock, flushes, 0.2)
        pause_s = throttle.pause_s(64 * MIB)
        clock.now_s += pause_s
        paused_s += pause_s
    assert paused_s == pytest.approx(100 * 0.201 / 2, rel=0.05)


def test_the_limit_holds_however_short_the_work_was(clock: Clock, flushes: FlushTimes) -> None:
    throttle = IoThrottle(flushes, *RATES, clock, pause_share_max=0.5)
    assert rate_mib_per_s(clock, throttle, 100) == pytest.approx(1024)
