"""Raft's rule for a follower that gets InstallSnapshot (chapter 5): whether it needs the snapshot, and what stays.

It neither chooses nor moves snapshots. `Ready.snapshot` asks the caller (`node/catch_up.py`) to fetch one, and
`SnapshotInstalled` reports success.
"""

from __future__ import annotations

from raftchat.raft import roles
from raftchat.raft.append import commit, require_committed
from raftchat.raft.membership import Membership
from raftchat.raft.messages import InstallSnapshot, SnapshotInstalled
from raftchat.raft.state import Following, State


def receive_install_snapshot(s: State, m: InstallSnapshot) -> None:
    assert m.term == s.term
    roles.follow(s, m.term, m.sender)
    if s.log.first_index - 1 <= m.last_index <= s.commit_index:
        require_committed(s, m.last_index, m.last_term)
    f = s.following
    f.fits = True
    if m.round > f.round:
        f.round = m.round
    if holds(s, m.last_index, m.last_term):
        # Figure 5.3, step 6: later entries are kept, and all up to the snapshot's last one are committed.
        f.verified_index = max(f.verified_index, m.last_index)
        commit(s, m.last_index)
    else:
        s.snapshot_wanted = m


def receive_snapshot_installed(s: State, m: SnapshotInstalled) -> None:
    """Figure 5.3, steps 6 to 8: the log is kept only if it has the snapshot's last entry."""
    if m.last_index > s.commit_index:
        if holds(s, m.last_index, m.last_term):
            commit(s, m.last_index)
        else:
            s.log.reset(m.last_index, m.last_term, m.last_time_ms)
            s.durable_index = min(s.log.synced_index, s.log.last_index)
            s.commit_index = m.last_index
            s.history = [(m.last_index, Membership.decode(m.membership))]
            old, s.following = s.following, Following(m.last_index)
            s.following.fits, s.following.round = old.fits, old.round
    if s.snapshot_wanted is not None and s.snapshot_wanted.last_index <= s.commit_index:
        s.snapshot_wanted = None


def holds(s: State, index: int, term: int) -> bool:
    """Whether this node has everything up to that entry."""
    return index <= s.commit_index or (index <= s.log.last_index and s.log.term_at(index) == term)
