"""Passes a worker's signal to all workers of all nodes, the sender included. Does not read it.

Signals are for what matters only now, such as typing. They are never stored, and are dropped on a slow or broken
connection. An *ordered* one goes through the leader, so all workers get these in the same order while it leads.
"""

from __future__ import annotations

from collections.abc import Callable

from raftchat.peers.codec import Signal
from raftchat.peers.transport import Peers
from raftchat.raft import Raft


class SignalRelay:
    def __init__(self, raft: Raft, peers: Peers, to_workers: Callable[[bytes], None]) -> None:
        self._raft = raft
        self._peers = peers
        self._to_workers = to_workers

    def from_worker(self, ordered: bool, payload: bytes) -> None:
        if ordered and self._send(self._raft.leader, Signal(True, payload)):
            self._peers.flush()
        else:
            self._spread(payload)

    def from_peer(self, signal: Signal) -> None:
        if signal.ordered:
            self._spread(signal.payload)
        else:
            self._to_workers(signal.payload)

    def _spread(self, payload: bytes) -> None:
        for member in self._raft.possible_members:
            self._send(member, Signal(False, payload))
        self._peers.flush()
        self._to_workers(payload)

    def _send(self, member: int, signal: Signal) -> bool:
        """Send a signal to a member. Returns False for this node itself, and for a member that is unreachable."""
        return self._peers.send(member, signal)
