"""Which damage leads to another restart after a run that began with a repair."""

from __future__ import annotations

import pytest

from raftchat.console.exits import Damaged
from raftchat.ipc.control import RepairOutcome
from raftchat.supervisor.repair_attempt import INTERVAL_S, RepairAttempt

FATAL, OTHER, OF_A_WORKER = Damaged("", "a.log"), Damaged("", "b.log"), Damaged("")
FOUND_EARLY = Damaged("", "a.table", is_fatal=False)


@pytest.mark.parametrize(
    ("first", "outcome", "second", "is_held_back"),
    [
        (FATAL, RepairOutcome.REPAIRED, FATAL, False),
        (FATAL, RepairOutcome.FAILED, OTHER, True),
        (FATAL, RepairOutcome.FAILED, FOUND_EARLY, True),
        (FOUND_EARLY, RepairOutcome.FAILED, FOUND_EARLY, True),
        (FOUND_EARLY, RepairOutcome.FAILED, FATAL, False),
        (FATAL, RepairOutcome.NOTHING_FOUND, FATAL, True),
        (FATAL, RepairOutcome.NOTHING_FOUND, OF_A_WORKER, True),
        (FATAL, RepairOutcome.NOTHING_FOUND, OTHER, False),
        (FATAL, RepairOutcome.NOTHING_FOUND, FOUND_EARLY, False),
        (FOUND_EARLY, RepairOutcome.NOTHING_FOUND, OF_A_WORKER, False),
    ],
)
def test_only_a_restart_that_would_repeat_the_last_one_is_held_back(first, outcome, second, is_held_back):
    attempt = RepairAttempt(first, 100.0, outcome)
    assert attempt.holds_back(second, 101.0) == is_held_back
    assert not attempt.holds_back(second, 100.0 + INTERVAL_S)
