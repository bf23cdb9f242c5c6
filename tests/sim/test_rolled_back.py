"""Simulates disks that are rolled back in place to an earlier state, in clusters with no other fault."""

from __future__ import annotations

from collections import Counter

import pytest

from .faults.rolled_back import RolledBack
from .run import run_seed

pytestmark = pytest.mark.deep

SEEDS = 8


def test_who_was_rolled_back_is_found_out_and_recovers() -> None:
    reached = Counter[str]()
    for seed in range(SEEDS):
        result = run_seed(seed, faults=(RolledBack,))
        assert not result.violation, f"seed {seed}: {result.violation}"
        reached.update(result.reached)
    assert reached["disk rolled back"] > SEEDS
    assert reached["recovering member healed"] == reached["disk rolled back"]
