"""Decides when a member that has recovered its log has its files again, too. No I/O, no clock.

Fetching them may take hours. A voter votes meanwhile, so that the chat survives the failure of another node. But it
still reports that it is recovering, because files may be lost if the operator replaces the next disk. A learner's vote
is not missed, so its recovery does not end, and no leader promotes it.
"""

from __future__ import annotations

from raftchat.node.files.inventory import Inventory
from raftchat.raft import Raft

COMPARING = "it compares its files with the log"


class Completeness:
    def __init__(self, raft: Raft, inventory: Inventory) -> None:
        """Create it when the process starts."""
        self._raft = raft
        self._inventory = inventory
        self._index = max(1, raft.status().last_index)
        """The member needs the files of the entries up to here. Later ones arrive with their posts."""
        self._incarnation: int | None = None
        """The one that recovered in this process, if any."""

    @property
    def has_recovered_log(self) -> bool:
        """Whether a member that is recovering waits only for its files."""
        return self._incarnation is not None and self._raft.recovered

    def may_end_recovery(self) -> bool:
        """Call it once the log is recovered, and again until it says yes."""
        if self._raft.is_new:
            return True
        status = self._raft.status()
        if status.incarnation != self._incarnation:
            self._incarnation, self._index = status.incarnation, max(status.barrier_index, status.commit_index)
        return status.node_id in status.membership.voters or not self.waits_for()

    def waits_for(self) -> str:
        """Why this member is not complete; empty if it is. Its log must have recovered."""
        inventory = self._inventory
        if inventory.complete_index >= self._index:
            return ""
        if count := len(inventory.missing.wanted) + inventory.missing.unlisted:
            return f"it has {count} {'file' if count == 1 else 'files'} left to fetch"
        # After an ordinary start, nothing suggests that files are missing.
        return "" if self._incarnation is None else COMPARING
