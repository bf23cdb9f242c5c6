"""Tracks the proposals that a follower has forwarded to the leader.

A request ends with the leader's answer, or with LOST if this node cannot know whether it was appended. That happens
when the connection breaks, when the target has not been the leader for an election timeout, or after the request
timeout. The last case is needed because the answer uses another connection, which may be down when the leader sends it.
"""

from __future__ import annotations

from math import inf
from typing import Protocol

from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Buffer, Refusal
from raftchat.node.driver_interfaces import Network
from raftchat.peers.codec import Forward, ForwardAccepted


class Proposer(Protocol):
    """A worker."""

    def accepted(self, accepted: Accepted) -> None: ...
    def refused(self, batch: int, reason: Refusal) -> None: ...


class Forwards:
    def __init__(self, config: Config, transport: Network, request: int = 0) -> None:
        """Request numbers start after `request`, which must differ at each start of the node. Otherwise a late answer
        from before a restart could match a new request, and a client would get another message's ID."""
        self._election_timeout_ms = config.election_timeout_ms
        self._answer_timeout_ms = config.request_timeout_ms
        self._transport = transport
        self._request = request
        self._pending: dict[int, tuple[Proposer, int, int, float, int]] = {}
        """Request → (asker, batch number, target node, deadline, local commit index when sent); oldest first."""
        self._former_leaders: dict[int, float] = {}
        """Former leader → the deadline for its answers."""
        self._leader = 0

    def send(
        self, proposer: Proposer, batch: int, records: Buffer, leader: int, now_ms: float, commit_index: int = 0
    ) -> None:
        """Forward a batch, or refuse it at once if it cannot be sent. `commit_index` is this node's."""
        self._request += 1
        if self._transport.send(leader, Forward(self._request, records)):
            self._pending[self._request] = (proposer, batch, leader, now_ms + self._answer_timeout_ms, commit_index)
        else:
            proposer.refused(batch, Refusal.OVERLOADED if self._transport.connected(leader) else Refusal.NO_LEADER)

    def accepted(self, answer: ForwardAccepted) -> None:
        if pending := self._pending.pop(answer.request, None):
            proposer, batch, _, _, commit_index = pending
            if answer.term and answer.first_index <= commit_index:
                # This node has committed another entry at that index (`raft.Contradiction`): the outcome is unknown.
                proposer.refused(batch, Refusal.LOST)
            else:
                proposer.accepted(Accepted(batch, answer.first_index, answer.term, answer.time_ms))

    def refused(self, request: int, reason: Refusal) -> None:
        if pending := self._pending.pop(request, None):
            proposer, batch, *_ = pending
            proposer.refused(batch, reason)

    def broken(self, peer: int) -> None:
        """The connection to or from this peer is gone: requests or their answers may have been on it."""
        for request, (_, _, to, *_) in list(self._pending.items()):
            if to == peer:
                self.refused(request, Refusal.LOST)

    def set_leader(self, leader: int, now_ms: float) -> None:
        """Called every iteration. A former leader is given an election timeout to answer what it was sent."""
        if leader == self._leader and not (self._pending or self._former_leaders):
            return
        while now_ms >= self._oldest_ms:
            self.refused(next(iter(self._pending)), Refusal.LOST)
        if leader != self._leader:
            self._leader = leader
            for peer in {to for _, _, to, *_ in self._pending.values()}:
                self._former_leaders.setdefault(peer, now_ms + self._election_timeout_ms)
            self._former_leaders.pop(leader, None)
        if self._former_leaders:
            for peer, given_up_ms in list(self._former_leaders.items()):
                if now_ms >= given_up_ms:
                    del self._former_leaders[peer]
                    self.broken(peer)

    @property
    def deadline_ms(self) -> float:
        """When `set_leader` must next expire a request; inf if none is pending."""
        return min([self._oldest_ms, *self._former_leaders.values()]) if self._pending or self._former_leaders else inf

    @property
    def _oldest_ms(self) -> float:
        return next(iter(self._pending.values()))[3] if self._pending else inf

    @property
    def waiting(self) -> int:
        """Number of forwarded batches without an answer."""
        return len(self._pending)
