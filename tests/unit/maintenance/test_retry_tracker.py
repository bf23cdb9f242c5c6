"""The retry tracker: when failed work is retried, and when it is forgotten."""

from __future__ import annotations

import errno
import math
import os

from raftchat.maintenance.interfaces import Counters
from raftchat.maintenance.retry_tracker import RetryTracker


class Rounds:
    def __init__(self, error: int = errno.ENOSPC) -> None:
        self.error = error
        self.now_ms = 1000.0
        self.retries = RetryTracker(10_000, lambda: self.now_ms, Counters())

    def round(self, *tried: str, fails: bool = True, takes_ms: float = 0) -> None:
        began_ms = self.now_ms
        for what in tried:
            if self.retries.may_try(what):
                with self.retries.attempt(what):
                    if fails:
                        raise OSError(self.error, os.strerror(self.error))
        self.now_ms += takes_ms
        self.retries.forget(began_ms)


def test_what_fails_is_due_once_its_time_has_come_and_stays_due_until_a_round_has_tried_it() -> None:
    rounds = Rounds()
    rounds.round("snapshot")
    assert rounds.retries.due_ms == 11_000
    rounds.now_ms = 5000
    rounds.round("snapshot")
    assert rounds.retries.due_ms == 11_000
    # Its time comes between two rounds, or within one that began too early: it is due none the less.
    rounds.now_ms = 10_999
    rounds.round("snapshot", takes_ms=100)
    assert rounds.retries.due_ms == 11_000
    rounds.round("snapshot")
    assert rounds.retries.due_ms == 21_099
    rounds.now_ms = 30_000
    rounds.round("snapshot", fails=False)
    assert rounds.retries.due_ms == math.inf


def test_what_has_nothing_left_to_try_is_not_due_for_ever() -> None:
    """Regression: maintenance ran five rounds a second forever."""
    rounds = Rounds()
    rounds.round("snapshot", "index")
    rounds.now_ms = 3_600_000
    rounds.round("index")
    assert rounds.retries.due_ms == 3_610_000
    rounds.now_ms = 7_200_000
    rounds.round()
    assert rounds.retries.due_ms == math.inf
    assert rounds.retries.may_try("snapshot")


def test_what_lacks_room_is_tried_again_once_some_was_won() -> None:
    rounds = Rounds()
    rounds.round("ballast")
    assert not rounds.retries.waits_for_space, "there may be room for all else"
    rounds.round("roll")
    assert rounds.retries.waits_for_space
    assert not rounds.retries.may_try("roll")
    rounds.retries.space_freed()
    assert rounds.retries.may_try("roll")
    rounds.round("roll", fails=False)
    assert not rounds.retries.waits_for_space


def test_a_step_is_stuck_from_its_second_failure_until_it_works_or_has_nothing_left_to_do() -> None:
    stuck = "the indexing of a segment keeps failing: [Errno 5] Input/output error"
    for error, reported in (errno.EIO, stuck), (errno.ENOSPC, ""):
        rounds, seen = Rounds(error), []
        for tried, fails in [("index", True)] * 2 + [("index", False)] + [("index", True)] * 2 + [("other", False)]:
            rounds.now_ms += 10_000
            rounds.round(tried, fails=fails)
            seen.append(rounds.retries.stuck)
        assert seen == ["", reported, "", "", reported, ""]
