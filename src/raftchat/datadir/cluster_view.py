"""A node's description of its cluster, for nodes that want to join it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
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
    is_new: bool = False
    """The node has taken part in nothing: its cluster has not started."""
    founders: dict[int, str] = field(default_factory=dict)
    """The initial members. Empty: the node does not know them."""
    ended_epochs: tuple[int, ...] = ()
    """The cluster's earlier epochs that `raft-chat recover` has ended."""
    is_serving: bool = False
    """The node has caught up with a leader, and answers clients."""
    _: KW_ONLY
    standing: Standing
    history: History

    @property
    def has_begun(self) -> bool:
        """Whether the cluster is running or has ever run."""
        return bool(self.members) and not self.is_new


def latest(views: Sequence[ClusterView]) -> ClusterView:
    """The most recent of several views of one cluster, with the founders if any of them knows these."""
    # Only the initial members are valid at index 0.
    known = (view.founders or (view.members if view.members_at == 0 else {}) for view in views)
    return replace(max(views, key=lambda view: view.members_at), founders=next(filter(None, known), {}))
