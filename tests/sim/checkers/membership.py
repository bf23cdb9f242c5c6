"""Checks membership changes (dissertation 4.1): one at a time, and only after a commit in the leader's own term."""

from __future__ import annotations

from raftchat.raft import Membership, Role

from ..node import SimNode
from ..simulation import Simulation
from . import Checker


class Memberships(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._led_with: dict[int, tuple[int, Membership]] = {}
        """Leader → its term, and the configuration that it had in force after its last iteration."""

    def booted(self, node: SimNode) -> None:
        self._led_with.pop(node.id, None)

    def turned(self, node: SimNode) -> None:
        if node.role is not Role.LEADER:
            self._led_with.pop(node.id, None)
            return
        memberships = node.raft.memberships
        term, before = self._led_with.get(node.id, (0, None))
        self._led_with[node.id] = node.term, memberships[-1]
        if term != node.term or before == memberships[-1]:
            return
        self.require(
            len(memberships) <= 2,
            f"leader {node.id} changed the members while {len(memberships) - 2} changes were not committed",
        )
        self.require(
            node.view.terms[node.commit_index] == node.term,
            f"leader {node.id} changed the members before it had committed an entry of its term {node.term}",
        )
        self.simulation.trace.reached["membership changed"] += 1
        if before is not None and node.id not in memberships[-1].voters:
            self.simulation.trace.reached["leader left the voters"] += 1
        if (
            before is not None
            and before.promoting - memberships[-1].promoting
            and len(before.voters) < len(memberships[-1].voters)
        ):
            self.simulation.trace.reached["learner promoted"] += 1
        if before is not None and before.members.keys() - memberships[-1].members.keys():
            self.simulation.trace.reached["member removed"] += 1
