"""Decides whether damage leads to another restart with a repair, so that no damage makes a node restart for ever."""

from __future__ import annotations

from msgspec import Struct

from raftchat.console.exits import Damaged
from raftchat.ipc.control import RepairOutcome

INTERVAL_S = 3600.0
"""After this time, an earlier attempt holds no other one back."""


class RepairAttempt(Struct):
    """A run of the node that began with a repair."""

    damage: Damaged
    began_s: float
    outcome: RepairOutcome = RepairOutcome.FAILED
    """As the Raft process reports it."""

    def holds_back(self, damage: Damaged, now_s: float) -> bool:
        """Whether a restart for this damage would only repeat the attempt."""
        if self.outcome is RepairOutcome.REPAIRED or now_s - self.began_s >= INTERVAL_S:
            return False
        if self.outcome is RepairOutcome.FAILED:
            # A node that could still run has tried only once. Now it can wait for the other members.
            return self.damage.is_fatal or not damage.is_fatal
        paths = self.damage.path, damage.path
        return self.damage.is_fatal and damage.is_fatal and (paths[0] == paths[1] or not all(paths))
