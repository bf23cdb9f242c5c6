"""Runs a few simulator seeds on the plain sources. `make test-deep` runs 2,000 more on the compiled ones."""

from __future__ import annotations

import pytest

from .run import replay_command, run_seed

pytestmark = pytest.mark.deep

SEEDS = 100
CHUNK = 25


@pytest.mark.parametrize("first", range(0, SEEDS, CHUNK))
def test_no_seed_violates_a_property(first: int) -> None:
    results = [run_seed(seed) for seed in range(first, first + CHUNK)]
    failed = [f"{result.violation}\n    {replay_command(result.seed)}" for result in results if result.violation]
    assert not failed, "\n".join(failed)


def test_a_flush_that_hangs_when_the_faults_stop_does_not_outlast_them() -> None:
    """The only vote that a leader could get was on a disk that took four seconds for it."""
    assert not run_seed(18743).violation
