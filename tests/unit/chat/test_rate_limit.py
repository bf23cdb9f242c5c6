"""Token buckets allow no more than a burst plus the refill, and no less to a client that waits."""

from __future__ import annotations

import random

import pytest

from raftchat.chat.rate_limit import RateLimit


def test_a_burst_at_once_then_the_rate() -> None:
    limit = RateLimit(2.0, 5)
    assert [limit.take("a", 100.0) for _ in range(5)] == [0.0] * 5
    assert limit.take("a", 100.0) == pytest.approx(0.5)
    assert limit.take("a", 100.25) == pytest.approx(0.25)
    assert limit.take("b", 100.25) == 0.0, "another key"
    assert limit.take("a", 100.5) == 0.0, "who asked too early does not wait longer for it"
    assert limit.take("a", 100.5) == pytest.approx(0.5)
    assert [limit.take("a", 1000.0) for _ in range(6)].count(0.0) == 5, "what is saved is a burst and no more"


@pytest.mark.parametrize("uptime_s", [100.0, 4e4, 7e4 + 0.1, 1e6, 1e7, 3e8])
@pytest.mark.parametrize(("rate", "burst"), [(20, 400), (0.2, 10), (1 / 60, 7), (3000, 900)])
def test_the_burst_and_the_wait_do_not_depend_on_the_machines_uptime(uptime_s: float, rate: float, burst: int) -> None:
    limit = RateLimit(rate, burst)
    assert [limit.take("a", uptime_s) for _ in range(burst + 1)].count(0.0) == burst
    assert limit.take("a", uptime_s + limit.take("a", uptime_s)) == 0.0


@pytest.mark.parametrize("seed", range(10))
def test_no_stretch_of_time_has_more_than_burst_and_rate_and_waiting_always_helps(seed: int) -> None:
    rng = random.Random(seed)
    rate, burst = rng.choice([0.1, 1.0, 7.5]), rng.choice([1, 3, 20])
    limit = RateLimit(rate, burst)
    now, taken = 0.0, []
    for _ in range(600):
        now += rng.choice([0, 0, 0.01, 1 / rate, 3 / rate, rng.random() * burst / rate])
        cost = rng.choice([1, 1, 1, min(burst, 2)])
        wait = limit.take("k", now, cost)
        if wait:
            assert wait <= cost / rate + 1e-9
            if rng.random() < 0.3:
                now += wait
                assert limit.take("k", now, cost) == 0.0
                taken.append((now, cost))
        else:
            taken.append((now, cost))
    for first in range(len(taken)):
        sum_ = 0
        for at, cost in taken[first:]:
            sum_ += cost
            assert sum_ <= burst + rate * (at - taken[first][0]) + 1e-6


def test_what_did_not_count_is_given_back() -> None:
    limit = RateLimit(1.0, 2)
    assert limit.take("a", 0.0) == limit.take("a", 0.0) == 0.0
    limit.refund("a", 0.0)
    assert limit.take("a", 0.0) == 0.0
    assert limit.take("a", 0.0) > 0
    limit.refund("a", 50.0)
    assert len(limit) == 0


def test_memory_follows_who_is_active_and_never_more_than_is_allowed() -> None:
    limit = RateLimit(1.0, 5, keys_max=100)
    for number in range(10_000):
        limit.take(number, number * 0.001)
        assert len(limit) <= 100
    for number in range(200):
        limit.take("one", 1000.0 + number)
    assert len(limit) == 1, "full buckets are forgotten"


def test_who_refills_the_memory_does_not_get_a_fresh_bucket_before_others() -> None:
    """Made up keys push out those used longest ago, not the one that is in use."""
    limit = RateLimit(1.0, 2, keys_max=50)
    for number in range(1000):
        limit.take(("made up", number), 0.0)
        if number % 10 == 0:
            limit.take("busy", 0.0)
    assert limit.take("busy", 0.0) > 0


@pytest.mark.parametrize("arguments", [(0, 1), (1, 0.5), (-1, 1), (1, 1, 0)])
def test_what_makes_no_sense_is_refused(arguments: tuple[float, ...]) -> None:
    with pytest.raises(ValueError, match="rate above 0"):
        RateLimit(*arguments)  # type: ignore[arg-type]
