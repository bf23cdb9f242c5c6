"""The compaction schedule staggers members by the clock."""

from __future__ import annotations

import pytest

from raftchat.maintenance.compaction import turn_wait_ms

pytestmark = pytest.mark.deep

TURN_MS = 100


def begins(members: int) -> list[list[int]]:
    """For each member the moments of 1.2 s at which it may begin."""
    return [
        [at for at in range(1200) if not turn_wait_ms(5_000_000 + at, TURN_MS, place, members)]
        for place in range(members)
    ]


def test_who_is_alone_may_always() -> None:
    assert begins(1) == [list(range(1200))]


@pytest.mark.parametrize("members", [2, 3, 4, 5, 7])
def test_a_majority_is_left_alone_at_any_time_also_by_what_was_begun_at_the_end(members: int) -> None:
    for at in range(TURN_MS // 2, 1200):
        busy = [
            place
            for place, moments in enumerate(begins(members))
            if any(at - TURN_MS // 2 <= moment <= at for moment in moments)
        ]
        assert len(busy) <= max(1, (members + 2) // 3)


@pytest.mark.parametrize("members", [2, 3, 5])
def test_each_has_its_turn_and_waits_for_no_longer_than_it_was_told(members: int) -> None:
    for place, moments in enumerate(begins(members)):
        assert len(moments) == 1200 // min(3, members) // 2
        for at in range(0, 1200, 7):
            wait = turn_wait_ms(5_000_000 + at, TURN_MS, place, members)
            assert not turn_wait_ms(5_000_000 + at + wait, TURN_MS, place, members)
            assert wait < 3 * TURN_MS
