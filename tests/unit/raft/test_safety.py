"""Safety and recovery of three to five cores under random delivery, loss, duplication, slow disks, crashes and time.

A small, fast relative of the simulator: it explores iterations of single cores rather than hours of a cluster.
"""

from __future__ import annotations

import pytest

from tests.unit.raft.chaos import Chaos


@pytest.mark.deep
@pytest.mark.parametrize("start", range(0, 200, 20))
def test_safety_and_healing(start: int) -> None:
    for seed in range(start, start + 20):
        try:
            Chaos(seed).run(3000)
        except BaseException as error:
            error.add_note(f"seed {seed}")
            raise
