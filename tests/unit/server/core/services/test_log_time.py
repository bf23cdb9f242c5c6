"""A worker's estimate of log time: it advances between entries, never goes back, and does not drift away."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.config import Config
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.hub import Hub
from raftchat.server.core.services.link.pending import PendingPosts
from tests.support.chat.memory_log import MemoryLog
from tests.support.server.faults import strict_faults

BEGIN_MS = 1_700_000_000_000


class Reader(MemoryLog):
    def term_at(self, index: int) -> int:
        return 1


class Following:
    """A replica, entries as they come, and a clock that goes on when the test says so."""

    def __init__(self) -> None:
        self.clock_s = 100.0
        self._log = Reader()
        nothing: Callable[..., None] = lambda *_: None  # noqa: E731
        self.replica = Replica(
            Config(),
            cast("Any", SimpleNamespace(call_soon=nothing)),
            lambda: self.clock_s,
            lambda directory: cast("Any", self._log),
            cast("Any", None),
            PendingPosts(),
            Hub(),
            strict_faults(),
            on_fatal=pytest.fail,
            on_replayed=nothing,
        )
        self.replica.open("log", 1, "c", None)

    def comes(self, *times_ms: int) -> float:
        """Entries of these times, in one slice: what it takes log time to be then, since the beginning."""
        for time_ms in times_ms:
            self._log.post(b"r", time_ms=BEGIN_MS + time_ms)
        self.replica.commit(self._log.last_index)
        self.replica.advance()
        return self.now_ms()

    def now_ms(self) -> float:
        return round(self.replica.log_time_ms - BEGIN_MS, 3)


def test_it_goes_on_between_entries_though_these_have_one_time() -> None:
    """As while a leader waits for its clock, which was set back."""
    following = Following()
    assert following.comes(0) == 0
    for second in range(1, 5):
        following.clock_s += 1
        assert following.comes(0) == second * 1000


def test_an_entry_that_was_long_on_its_way_does_not_take_it_back() -> None:
    following = Following()
    following.comes(0)
    following.clock_s += 10
    assert following.comes(3_000) == 10_000
    following.clock_s += 6
    assert following.comes(9_500) == 10_000, "it waits until the log's has come there too"
    following.clock_s += 1
    assert following.now_ms() == 10_500


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 5_000), st.lists(st.integers(0, 5_000), max_size=3)), max_size=20))
def test_it_never_goes_back_and_is_never_behind_the_last_entry(steps: list[tuple[int, list[int]]]) -> None:
    following = Following()
    last_ms = before_ms = following.comes(0)
    for pause_ms, entries in steps:
        following.clock_s += pause_ms / 1000
        assert following.now_ms() >= before_ms
        before_ms = following.now_ms()
        for each in entries:
            last_ms += each
        if entries:
            before_ms = max(before_ms, following.comes(int(last_ms)))
        assert following.now_ms() >= max(last_ms, before_ms) - 0.01
