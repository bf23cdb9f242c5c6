"""Tracks whether a leader is reachable, and when waiting posts and reads may be retried."""

from __future__ import annotations

from raftchat.config import Config
from raftchat.node.driver_interfaces import Network
from raftchat.raft import Raft


class LeaderContact:
    def __init__(self, config: Config, node_id: int, raft: Raft, network: Network) -> None:
        self._config = config
        self._node_id = node_id
        self._raft = raft
        self._network = network
        self.now_ms = 0.0
        """Start of the current iteration; set by the driver."""
        self.stopping = False
        """Set at shutdown: nothing is retried."""
        self._tried = (0, 0)
        """Leader and term of the last attempt."""
        self._not_before_ms = 0.0
        """End of the back-off after the presumed leader answered that it does not lead."""

    def update(self) -> None:
        """End the back-off if the leader or the term changed."""
        leads = self._raft.leader, self._raft.term
        if leads != self._tried:
            self._tried, self._not_before_ms = leads, self.now_ms

    def has_leader(self) -> bool:
        """Whether a leader can be asked now."""
        leader = self._raft.leader
        if leader == 0 or self.now_ms < self._not_before_ms:
            return False
        return leader == self._node_id or self._network.connected(leader)

    def may_wait(self, deadline_ms: float) -> bool:
        """Whether a request that the leader refused may be retried. If so, start a back-off."""
        if self.stopping or self.now_ms >= deadline_ms:
            return False
        self._not_before_ms = self.now_ms + self._config.heartbeat_interval_ms
        return True

    def next_try_ms(self, waits: float) -> float:
        """When to look again at a waiting request whose deadline is `waits`."""
        return min(waits, self._not_before_ms) if self._not_before_ms > self.now_ms else waits
