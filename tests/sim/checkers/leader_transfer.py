"""Checks that a leader tells the target of a transfer to campaign only when it has the leader's whole log (3.10).

Too early a TimeoutNow breaks no safety property, so no other checker sees it. It costs the entries that the target
lacks, or an election that the target cannot win.
"""

from __future__ import annotations

from collections import Counter

from raftchat.raft.messages import AppendReply, PeerMessage, Role, TimeoutNow

from ..node import SimNode
from ..simulation import Simulation
from . import Checker


class LeaderTransfer(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._acknowledged = Counter[tuple[int, int]]()
        """(Node, term) → the last entry that it acknowledged. Not its log: the leader cannot know of a lost disk."""

    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None:
        if type(message) is AppendReply:
            if message.success and message.match_index > self._acknowledged[node.id, message.term]:
                self._acknowledged[node.id, message.term] = message.match_index
        # A leader that steps down cannot wait, and names the best successor that it has.
        elif type(message) is TimeoutNow and node.raft.role is Role.LEADER:
            has, last_index = self._acknowledged[target, message.term], node.view.last_index
            self.require(has >= last_index, f"leader {node.id} hands over to {target} at entry {has} of {last_index}")
