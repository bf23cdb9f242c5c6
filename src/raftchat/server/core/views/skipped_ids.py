"""Recognises the IDs that `recover` or a restore has skipped. A client that has one has seen a lost history."""

from __future__ import annotations

from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.server.core.services.applying.replica import Replica


def kept_before(replica: Replica, id: int) -> int | None:
    """Return the last index before the gap that this ID lies in, or None. Raises the log's read errors."""
    state = replica.state
    ends = (*state.takeovers.kept.values(), *state.restores.kept.values())
    kept = max((end for end in ends if end < id), default=None)
    if kept is None or state.applied_index - kept < SKIPPED_IDS:
        return None
    following = replica.entries(kept + 1, state.applied_index, 0)
    missing = (following[0].index - 1 if following else state.applied_index) - kept
    # A gap is a multiple of SKIPPED_IDS. The other entries were compacted away.
    return kept if id <= kept + missing - missing % SKIPPED_IDS else None
