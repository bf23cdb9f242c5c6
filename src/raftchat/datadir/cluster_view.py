"""A node's description of its cluster, for nodes that want to join it."""

from __future__ import annotations

from dataclasses import dataclass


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

    @property
    def has_begun(self) -> bool:
        """Whether the cluster is running or has ever run."""
        return bool(self.members) and (self.members_at > 0 if self.is_new is None else not self.is_new)
