"""A node's description of its cluster, for nodes that want to join it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from raftchat.datadir.histories import History


class Standing(NamedTuple):
    """What `raft-chat recover` must know of a node: how far its log goes, and whether it could help to elect."""

    last_term: int
    last_index: int
    is_recovering: bool = False
    has_leader: bool = False

    @property
    def log_end(self) -> tuple[int, int]:
        """Greater for a more recent log, as in an election."""
        return self.last_term, self.last_index


@dataclass(frozen=True, slots=True)
class ClusterView:
    cluster_id: str
    epoch: int
    members_at: int
    """The committed index at which `members` is valid."""
    members: dict[int, str]
    """Node id → URL."""
    api: str
    """URL of the node's HTTP API."""
    is_new: bool | None = None
    """The node has taken part in nothing: its cluster has not started. None: an older version, which does not say."""
    founders: dict[int, str] = field(default_factory=dict)
    """The initial members. Empty: the node does not know them, or is of an older version."""
    ended_epochs: tuple[int, ...] = ()
    """The cluster's earlier epochs that `raft-chat recover` has ended."""
    standing: Standing | None = None
    """None: the node is of an older version."""
    is_serving: bool | None = None
    """The node has caught up with a leader, and answers clients. None: it is older than 0.5.0, and does not say."""
    history: History | None = None
    """The node's description of its history. None: the node is older than 0.6.0."""

    @property
    def has_begun(self) -> bool:
        """Whether the cluster is running or has ever run."""
        return bool(self.members) and (self.members_at > 0 if self.is_new is None else not self.is_new)


def latest(views: Sequence[ClusterView]) -> ClusterView:
    """The most recent of several views of one cluster, with the founders if any of them knows these."""
    # Only the initial members are valid at index 0.
    known = (view.founders or (view.members if view.members_at == 0 else {}) for view in views)
    return replace(max(views, key=lambda view: view.members_at), founders=next(filter(None, known), {}))
