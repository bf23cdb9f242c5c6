"""The log throttle: a repeated event is logged at once, then once an interval with a count, in bounded memory."""

from __future__ import annotations

from raftchat.console.logs import LogThrottle


def test_each_kind_is_told_once_an_interval_with_how_often_it_happened_meanwhile() -> None:
    throttle = LogThrottle(60, 10)
    assert [throttle.seen("a", now_s) for now_s in (0, 1, 59.9)] == [0, None, None]
    assert throttle.seen("b", 2) == 0
    assert [throttle.seen("a", now_s) for now_s in (60, 61)] == [2, None]


def test_a_flood_of_kinds_takes_bounded_memory() -> None:
    throttle = LogThrottle(60, 10)
    assert all(throttle.seen(kind, 0) == 0 for kind in range(1000))
    assert len(throttle._logged) == 10
    assert throttle.seen(999, 1) is None
