"""`Retry-After` as nodes and proxies write it: seconds, or a date of any of three forms, or something else."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from email.utils import format_datetime

import httpx2
import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.client.timing import RETRY_AFTER_MAX_S, retry_after_s
from tests.unit.client.support import Clock, Rest, client, created, problem, run

DATE = "Sun, 06 Nov 1994 08:49:37 GMT"


@pytest.mark.parametrize(
    ("retry_after", "seconds"),
    [
        ("7", 7.0),
        (" 7 ", 7.0),
        ("0", 0.0),
        ("Sun, 06 Nov 1994 08:49:44 GMT", 7.0),
        ("Sunday, 06-Nov-94 08:49:44 GMT", 7.0),
        ("Sun Nov  6 08:49:44 1994", 7.0),
        ("Sun, 06 Nov 1994 08:49:30 GMT", 0.0),
        ("Fri, 31 Dec 9999 23:59:59 GMT", RETRY_AFTER_MAX_S),
        ("9" * 400, RETRY_AFTER_MAX_S),
        *[(odd, 0.0) for odd in ("", "soon", "-7", "7.5", "7 s", "²", "٣", "Sun, 99 Nov 1994 08:49:44 GMT", "nan")],
    ],
)
def test_it_is_read_as_it_is_meant(retry_after: str, seconds: float) -> None:
    assert retry_after_s(retry_after, DATE) == seconds


def test_without_a_date_of_the_answer_it_counts_from_now() -> None:
    soon = format_datetime(datetime.now(UTC) + timedelta(seconds=100), usegmt=True)
    assert 90 < retry_after_s(soon, None) <= 100
    assert 90 < retry_after_s(soon, "some day") <= 100
    assert retry_after_s(None, DATE) == 0


@pytest.mark.slow
@given(st.text(max_size=40), st.text(max_size=40))
def test_whatever_it_says_the_wait_has_a_bound(retry_after: str, date: str) -> None:
    assert 0 <= retry_after_s(retry_after, date) <= RETRY_AFTER_MAX_S


def test_a_post_waits_until_that_date() -> None:
    late = problem(429, "slow_down", retryable=True, retry_after="Sun, 06 Nov 1994 08:49:46 GMT", date=DATE)
    assert run(client(Rest(late, created(3)), clock := Clock()).post("r", "x", user="u")).id == 3
    assert clock.slept == [9.0]


@pytest.mark.parametrize("code", ["lists_busy", "search_busy"])
def test_a_busy_node_is_left_alone_for_that_time_and_a_random_part_of_it(code: str) -> None:
    busy = [problem(503, code, retryable=True, retry_after="3") for _ in range(4)]
    assert run(client(Rest(*busy, httpx2.Response(200, json=[])), clock := Clock()).people("o")) == ()
    assert clock.slept == [6.0] * 4  # This client's random numbers are the highest.
