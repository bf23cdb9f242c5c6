"""A few seeds of each fuzzer. `make fuzz` runs many more, under AddressSanitizer."""

from __future__ import annotations

import itertools
import time
from collections import Counter

import pytest

from tests.support.fresh import fresh_seeds
from tests.support.sample import sample
from tests.sweeps.differential.fuzzers import FUZZERS

FIRST_SEEDS = (0, 4, 8)
OUTCOMES = {
    "bodies": ("taken", "mentions", "replies", "declined", "left to the skeleton"),
    "requests": ("in C", "in Python", "replies in C", "commands without ASGI"),
    "streams": ("in C", "in Python"),
    "batches": ("whole", "broken"),
    "link": ("whole", "cut"),
    "frames": ("decoded", "refused"),
    "replication": ("proposal", "AppendEntries", "Persisted", "AppendReply", "declined"),
    "keys": ("new", "repeated"),
    "values": ("rich", "plain"),
    "replies": ("followed", "not followed", "batches"),
    "phrases": ("found", "ruled out"),
    "authors": ("in C", "in Python"),
}


@pytest.mark.sampled
@pytest.mark.parametrize("first", [*sample(FIRST_SEEDS, 1, "differential"), *fresh_seeds(1)])
@pytest.mark.parametrize("name", FUZZERS)
def test_c_and_python_agree(name: str, first: int) -> None:
    print(f'To repeat it: make fuzz MINUTES=1 FUZZ_ARGS="--seed {first}"')
    cases = sum((FUZZERS[name](seed) for seed in range(first, first + 4)), Counter[str]())
    assert first not in FIRST_SEEDS or all(cases[outcome] >= 20 for outcome in OUTCOMES[name]), cases


def test_a_stalled_process_is_no_difference_between_the_workers(monkeypatch: pytest.MonkeyPatch) -> None:
    """A request that timed out in only one of the two would be reported as one."""
    usual = FUZZERS["requests"](0)
    with monkeypatch.context() as patch:
        patch.setattr(time, "monotonic", itertools.count(time.monotonic(), 60).__next__)
        assert FUZZERS["requests"](0) == usual
