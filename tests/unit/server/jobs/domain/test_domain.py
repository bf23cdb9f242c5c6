"""When a certificate is ordered."""

import pytest

from raftchat.chat.cluster.domain import Attempt, Certificate, Domain, Failed, Issued, Name, _after
from raftchat.chat.journal import Journal
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.health.checks.certificates import _certificate_fault

MINUTE_MS, HOUR_MS, DAY_MS = 60_000, 3_600_000, 86_400_000
AUTHORITY, SHARED = "https://ca.example", "chat.example"


def certificate(begins_ms, days=45):
    return Certificate("chain", "key", begins_ms, begins_ms + days * DAY_MS, AUTHORITY)


def attempts(row, days, is_reachable, outcome=lambda now_ms: Failed("a", "error", False)):
    """The times of the attempts, if the leader looks each minute."""
    times, first_ms = [], schedule.first_pause_ms(Domain(Journal()), AUTHORITY)
    for now_ms in range(MINUTE_MS, days * DAY_MS, MINUTE_MS):
        if schedule.is_due(row, AUTHORITY, first_ms, now_ms, is_reachable=(can := is_reachable(len(times), now_ms))):
            next_ms = now_ms + schedule.pause_ms(row, first_ms, now_ms)
            row = _after(_after(row, Attempt("a", row.attempt_ms, now_ms, next_ms, can)), outcome(now_ms))
            times.append(now_ms)
    return times


def always(number, now_ms):
    return True


def flapping(number, now_ms):
    return number % 2 == 1


@pytest.mark.parametrize("is_reachable", [always, flapping])
@pytest.mark.parametrize("row", [Name(), Name(certificate(-30 * DAY_MS))], ids=["first", "renewal"])
def test_failures_stay_within_five_an_hour_and_slow_down(row, is_reachable):
    times = attempts(row, 30, is_reachable)
    assert min(later - earlier for earlier, later in zip(times, times[4:], strict=False)) >= HOUR_MS
    assert 5 <= sum(time_ms > 20 * DAY_MS for time_ms in times) <= 20


def test_a_renewal_begins_with_the_last_third_and_gets_many_attempts():
    times = attempts(Name(certificate(0)), 45, always)
    assert (times[0], len(times) > 100) == (30 * DAY_MS, True)


def test_a_new_leader_continues_an_attempt_that_has_no_outcome():
    row = _after(Name(), Attempt("a", 0, 1, HOUR_MS, True))
    assert schedule.is_due(row, AUTHORITY, HOUR_MS, 2, is_reachable=True)


def test_health_names_a_missing_or_old_certificate_even_without_an_error():
    rows = [Name(), Name(certificate(-32 * DAY_MS)), Name(certificate(-31 * DAY_MS), error="once")]
    assert [bool(_certificate_fault("a", row, 0)) for row in rows] == [True, True, False]


def test_a_mended_name_does_not_wait_for_its_pause():
    times = attempts(Name(), 3, lambda number, now_ms: now_ms >= 2 * DAY_MS)
    assert (2 * DAY_MS in times, 2 * DAY_MS + MINUTE_MS in times) == (True, False)


def test_a_clock_that_is_far_ahead_orders_no_more_than_one_certificate_a_week():
    assert len(attempts(Name(), 14, always, lambda now_ms: Issued("a", certificate(now_ms - 40 * DAY_MS)))) == 1


def test_another_authority_replaces_a_valid_certificate_at_once():
    row = Name(certificate(0)._replace(directory="https://staging.example"), next_ms=15 * DAY_MS)
    assert attempts(row, 2, always, lambda now_ms: Issued("a", certificate(now_ms))) == [MINUTE_MS]
