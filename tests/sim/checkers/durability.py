"""Checks that every committed entry is durable on a majority, and that durable entries survive every crash.

The simulated disk decides what is durable. The node's own view is not used.
"""

from __future__ import annotations

from ..node import SimNode
from ..simulation import Simulation
from . import Checker


class Durability(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._committed = 0

    def turned(self, node: SimNode) -> None:
        commit = node.commit_index
        if commit <= self._committed:
            return
        # Whoever knows it first: a leader may have stepped down in the iteration in which it committed.
        digest = node.view.digests[commit]
        nodes = self.simulation.nodes.values()
        holders = {holder.id for holder in nodes if holder.storage.has_durable(commit, digest)}
        # The last configuration may have been appended in this iteration, after the commit.
        self.require(
            any(2 * len(holders & m.voters.keys()) > len(m.voters) for m in node.raft.memberships),
            f"node {node.id} knows entry {commit} to be committed; only {holders} hold it durably",
        )
        self._committed = commit

    def booted(self, node: SimNode) -> None:
        index, digest = node.storage.durable_before_crash
        view = node.view
        self.require(
            view.last_index >= index and view.digests[index] == digest,
            f"node {node.id} had entries durable up to {index}; after the restart its log ends at {view.last_index}"
            + (" with other entries" if view.last_index >= index else ""),
        )
