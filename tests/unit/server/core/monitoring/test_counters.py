"""A worker's counters."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat.server.core.monitoring.counters import COUNTERS, GAUGES, SECONDS_BOUNDS, Counters


@pytest.mark.slow
@given(st.lists(st.sampled_from(SECONDS_BOUNDS) | st.floats(0, 20)))
def test_a_batch_of_posts_is_counted_like_its_posts_one_by_one(seconds: list[float]) -> None:
    together, singly = Counters(), Counters()
    together.observe_posts(seconds)
    for each in seconds:
        singly.observe_post(each)
    others = {name: 0 for name in (*COUNTERS, *GAUGES) if name != "posts_committed"}
    counted = [counters.snapshot(**others) for counters in (together, singly)]
    assert abs(counted[0].pop("post_seconds_sum") - counted[1].pop("post_seconds_sum")) < 1e-9
    assert counted[0] == counted[1]
