"""Detects that this node was removed from its cluster, and describes the cluster to other nodes.

A removal is recorded in the data directory and reported to the supervisor. The node then stops and refuses to start
again.
"""

from __future__ import annotations

import logging
from collections.abc import Callable

from raftchat.datadir import removed
from raftchat.datadir.cluster_view import ClusterView, Standing
from raftchat.datadir.histories import History
from raftchat.datadir.identity import Identity
from raftchat.peers import cluster_info
from raftchat.raft import Membership

log = logging.getLogger(__name__)


class RemovalDetector:
    def __init__(
        self,
        identity: Identity,
        data_dir: str,
        api: str,
        committed: Callable[[], tuple[int, Membership]],
        on_removed: Callable[[int], None],
        is_new: Callable[[], bool],
        is_serving: Callable[[], bool] = lambda: False,
    ) -> None:
        """`api`: URL of this node's HTTP API. `committed()`: index and value of the last committed membership.
        `on_removed(index)` is called once. `is_new()`: whether this node has no history yet.
        `is_serving()`: see `ClusterView.is_serving`."""
        self._is_serving = is_serving
        self._is_new = is_new
        self._identity = identity
        self._data_dir = data_dir
        self._api = api
        self._committed = committed
        self._on_removed = on_removed
        self._removed = False

    def members_at(self) -> int:
        return self._committed()[0]

    def describe(self, standing: Standing, history: History) -> bytes:
        """The answer to `GET /raft/cluster`."""
        index, membership = self._committed()
        identity = self._identity
        view = ClusterView(
            identity.cluster_id,
            identity.epoch,
            index,
            membership.members,
            self._api,
            is_new=self._is_new(),
            founders=identity.members,
            ended_epochs=identity.ended_epochs,
            is_serving=self._is_serving(),
            standing=standing,
            history=history,
        )
        return cluster_info.encode(view)

    def on_not_member(self, peer: int, index: int) -> None:
        """A peer says that this node is not a member as of entry `index`. A peer that lags behind is ignored.

        A removal in this node's own log is not enough. A node that was removed and added again, with or without its
        directory, receives both entries in turn.
        """
        known_at, membership = self._committed()
        agreed = index == known_at and self._identity.member_id not in membership
        if index > self._identity.joined_at and (index > known_at or agreed):
            self._end(index)

    def _end(self, index: int) -> None:
        if not self._removed:
            self._removed = True
            try:
                removed.store(self._data_dir, index)
            except OSError as error:
                # A full disk is a common reason for a removal. After another start, the peers tell it again.
                log.error("This node was removed, but cannot record that on disk", extra={"error": str(error)})
            self._on_removed(index)
