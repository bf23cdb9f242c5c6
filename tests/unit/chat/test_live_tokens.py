"""Which of an assistant's refresh tokens keep working over days, and at the bound."""

from itertools import count

import pytest

from raftchat.chat.accounts import live_tokens
from raftchat.chat.accounts.live_tokens import SPARE_AGE_MS, USED_AGE_MS, LiveTokens, Unused
from raftchat.chat.events import TimeSetBack

HOUR_MS = 3_600_000


class Login:
    def __init__(self):
        self.tokens, self.time_ms, self._numbers = LiveTokens((), (Unused("first", "code"),), (), ()), 1, count()

    def works(self, token):
        return self.tokens.can_refresh(token, self.time_ms)

    def refresh(self, token, at_once=1):
        """Return the last answer's refresh token, as a client keeps it."""
        for _ in range(at_once):
            assert self.works(token)
            issued = str(next(self._numbers))
            self.tokens = self.tokens.refreshed(token, f"access {issued}", issued, self.time_ms)
        return issued


@pytest.mark.slow
def test_two_chains_last_a_week_of_races_although_one_forks_and_then_sleeps_over_a_weekend():
    login, busy, sleeper = Login(), "first", "first"
    for hour in range(168):
        login.time_ms += HOUR_MS
        if not 100 < hour < 165:
            sleeper = login.refresh(busy if hour == 100 else sleeper, 5)
        busy = login.refresh(busy, 5)
    assert len(login.tokens.access) == 10
    assert len(login.tokens.used) <= 48


def test_the_end_of_a_chain_never_expires_but_the_loser_of_a_race_does():
    login = Login()
    loser, winner = login.refresh("first"), login.refresh("first")
    last = login.refresh(winner)
    login.time_ms += SPARE_AGE_MS - 1
    assert (login.works(loser), login.works(winner)) == (True, False)
    login.time_ms += 1
    assert (login.works(loser), login.works(last)) == (False, True)
    login.refresh(last)
    assert [len(each) for each in login.tokens] == [1, 1, 0, 1]


def test_a_spare_token_works_only_for_a_day_once_it_is_used():
    login = Login()
    spare = login.refresh("first")
    login.refresh(login.refresh("first"))
    login.refresh(spare)
    login.time_ms += USED_AGE_MS
    assert not login.works(spare)


def test_at_the_bound_the_oldest_tokens_end_but_not_the_end_of_an_idle_chain(monkeypatch):
    monkeypatch.setattr(live_tokens, "TOKENS_MAX", 10)
    login = Login()
    spare, busy = login.refresh("first"), login.refresh("first")
    idle = login.refresh(login.refresh("first"))
    for _ in range(20):
        busy = login.refresh(busy, 3)
    assert [login.works(each) for each in ("first", spare, idle, busy)] == [False, False, True, True]
    login.refresh(busy, 20)
    assert [len(each) for each in login.tokens] == [10] * 4


def test_a_set_back_of_the_logs_time_extends_no_token():
    login = Login()
    login.time_ms = 10 * USED_AGE_MS
    login.refresh("first")
    login.tokens = login.tokens.shifted(TimeSetBack(1, login.time_ms, 1000, True))
    assert login.tokens.access_expires_ms("access 0") == 1000 + HOUR_MS
    assert [login.tokens.can_refresh("first", at) for at in (1000, 1000 + USED_AGE_MS)] == [True, False]
