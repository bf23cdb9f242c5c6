"""What a worker learns from the Raft process about a wrong clock. `test_doubted_clock.py` fakes that status."""

import asyncio
from types import SimpleNamespace

import pytest

from raftchat.config import Config
from raftchat.maintenance.trusted_time import TrustedTime
from raftchat.server.core.services.trusted_time import trusted_time

LOG_MS = 1_700_000_000_000
DAY_MS = 86_400_000


class Leader:
    """A leader that starts with its wall clock `ahead_ms` after the last entry of its log."""

    def __init__(self, ahead_ms, members=1):
        self.uptime_ms, self._ahead_ms, self._members = 0, ahead_ms, members
        self._time = TrustedTime(Config(), self, LOG_MS)

    def wall_ms(self):
        return LOG_MS + self._ahead_ms + self.uptime_ms

    def monotonic_ms(self):
        return self.uptime_ms

    async def status(self, timeout_ms):
        return {"Clock": self._time.as_status(LOG_MS), "Members": [{}] * self._members}

    def time_in_worker(self):
        return asyncio.run(trusted_time(SimpleNamespace(link=self, config=Config())))


def test_clock_far_ahead_of_the_log_is_doubted_until_the_settling_time_is_over():
    leader = Leader(10 * DAY_MS)
    time = leader.time_in_worker()
    assert (time.now_ms, time.doubts(LOG_MS + DAY_MS), time.doubts(leader.wall_ms() + 1)) == (LOG_MS, True, False)
    leader.uptime_ms = Config().clock_settle_ms
    time = leader.time_in_worker()
    assert (time.now_ms, time.doubts(LOG_MS + DAY_MS), time.is_log_ahead) == (leader.wall_ms(), False, False)


def test_wall_clock_is_trusted_when_the_log_is_dated_ahead_of_it():
    time = Leader(-DAY_MS).time_in_worker()
    assert (time.now_ms, time.is_log_ahead) == (LOG_MS - DAY_MS, True)


@pytest.mark.parametrize("members", [1, 3])
def test_doubted_clock_postpones_committing_the_end_of_access_only_on_a_single_node(members):
    assert Leader(10 * DAY_MS, members).time_in_worker().spares_access(LOG_MS + DAY_MS, LOG_MS) == (members == 1)
