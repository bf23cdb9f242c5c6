"""Handles proposed batches of records, from this node's workers and from followers.

The leader appends them, and a follower forwards them. Without a leader they wait, limited in time and size. An answer
is not an acknowledgement: it only names the entries whose commit the worker must wait for.

Cython twin: `node/_short_iterations.pyx`.
"""

from __future__ import annotations

import logging
from collections.abc import Callable

from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Buffer, Refusal
from raftchat.node.driver_interfaces import Network, NodeLog
from raftchat.node.forward import Forwards
from raftchat.node.full_disk import FullDisk
from raftchat.node.group_commit import GroupCommit
from raftchat.node.idempotency_keys import KeyTable
from raftchat.node.leader_contact import LeaderContact
from raftchat.node.request_queue import Client, Proposal, RequestQueue
from raftchat.node.step_down import StepDownPolicy, StepDownReason
from raftchat.peers.codec import Forward, ForwardAccepted, ForwardRefused, WireMessage
from raftchat.raft import NotLeader, Overloaded, Raft

log = logging.getLogger(__name__)


class Proposals:
    def __init__(
        self,
        config: Config,
        node_id: int,
        raft: Raft,
        node_log: NodeLog,
        network: Network,
        contact: LeaderContact,
        full_disk: FullDisk,
        step_down: StepDownPolicy,
        forwards: Forwards,
        keys: KeyTable | None,
        check_unstamped: Callable[[Buffer, int], int],
    ) -> None:
        """`keys` and `check_unstamped`: as `Driver` takes them."""
        self._config = config
        self._node_id = node_id
        self._raft = raft
        self._log = node_log
        self._network = network
        self._leader_contact = contact
        self._full_disk = full_disk
        self._step_down = step_down
        self._forwards = forwards
        self._keys = keys
        self._check_unstamped = check_unstamped
        self._new: list[tuple[Client, int, Buffer, bytes]] = []
        self._forwarded: list[tuple[int, Forward]] = []
        self.group = GroupCommit(config)
        self._queue: RequestQueue[Proposal] = RequestQueue(config.leader_wait_max_bytes)
        self._arrivals = 0
        self.batches = 0
        """Number of batches that this node appended as the leader."""

    def propose(self, client: Client, batch: int, records: Buffer, others: bytes = b"") -> None:
        """Queue a batch for the next iteration. See `Driver.propose`."""
        self._new.append((client, batch, records, others))
        self.group.arrived(client)

    def forwarded(self, sender: int, forward: Forward) -> None:
        """Queue a follower's batch for the next `submit_pending`."""
        self._forwarded.append((sender, forward))
        self.group.arrived(sender)

    def submit_pending(self, wall_ms: int) -> None:
        """Append or forward the waiting batches, then the new ones. Without a leader they keep waiting.

        A leader may hold new batches for a moment (`group_commit.py`).
        """
        now_ms = self._leader_contact.now_ms
        if self._raft.leader != self._node_id or self._leader_contact.stopping or self._queue.items:
            self.group.reset()
        if self.group.holds(self._raft.commit_index, now_ms):
            return
        if self._forwarded:
            forwarded, self._forwarded = self._forwarded, []
            for sender, forward in forwarded:
                # If the answer cannot be sent, the follower times out and reports LOST.
                self._network.send(sender, self._append_forwarded(sender, forward, wall_ms))
        if self._queue.items:
            self._queue.drain(lambda proposal: self._submit(proposal, wall_ms))
            for late in self._queue.expired(now_ms):
                late.client.refused(late.batch, Refusal.NO_LEADER)
        new, self._new = self._new, []
        for client, batch, records, others in new:
            if not self._valid(records):
                client.refused(batch, Refusal.BAD)
                continue
            if others and self._keys is not None:
                records = self._keys.in_known_form(records, others)
            self._arrivals += 1
            deadline_ms = now_ms + self._config.leader_wait_max_ms
            proposal = Proposal(self._arrivals, deadline_ms, client, len(records), batch, records, self._requeue)
            # Queue behind any waiting batch, to keep the order.
            if (self._queue.items or not self._submit(proposal, wall_ms)) and not self._queue.put(proposal):
                client.refused(batch, Refusal.OVERLOADED)

    def _append_forwarded(self, sender: int, forward: Forward, wall_ms: int) -> WireMessage:
        """Append a batch from a follower, and return the answer."""
        request, records = forward.request, forward.records
        if not self._valid(records):
            return ForwardRefused(request, Refusal.BAD)
        match self._append(sender, records, wall_ms):
            case Accepted(_, first_index, term, time_ms):
                return ForwardAccepted(request, first_index, term, time_ms)
            case Refusal() as reason:
                return ForwardRefused(request, reason)
            case NotLeader():
                # Never forward twice: two nodes that take each other for the leader would loop.
                return ForwardRefused(request, Refusal.NO_LEADER)

    @property
    def deadline_ms(self) -> float:
        """When a waiting batch must be appended or retried, or expires; inf if none waits."""
        if self._queue.items:
            return self._leader_contact.next_try_ms(self._queue.deadline_ms)
        return self.group.deadline_ms

    def _submit(self, proposal: Proposal, wall_ms: int) -> bool:
        """Return True if the proposal was answered or forwarded, False if it must wait for a leader."""
        client, batch = proposal.client, proposal.batch
        match self._append(client, proposal.records, wall_ms):
            case Accepted(_, first_index, term, time_ms):
                client.accepted(Accepted(batch, first_index, term, time_ms))
            case Refusal() as reason:
                client.refused(batch, reason)
            case NotLeader(leader=leader):
                if leader not in (0, self._node_id) and self._full_disk.is_full and self._holds_posts(proposal.records):
                    # The leader might accept it, but this node could not store it and so would never see the commit.
                    client.refused(batch, Refusal.DISK_FULL)
                elif leader in (0, self._node_id) or not self._leader_contact.has_leader():
                    return False
                else:
                    self._forwards.send(
                        proposal, batch, proposal.records, leader, self._leader_contact.now_ms, self._raft.commit_index
                    )
        return True

    def _append(self, sender: object, records: Buffer, wall_ms: int) -> Accepted | Refusal | NotLeader:
        """Append as the leader: the answer without its batch number."""
        if self._leader_contact.stopping:
            return Refusal.SHUTTING_DOWN
        leads = self._raft.leader == self._node_id
        if leads and self._keys is not None and (known := self._keys.find_repeat(records)):
            return known
        if leads and not self._raft.is_transferring:
            # Commands are accepted while any space is left, because some of them free space.
            if not self._full_disk.fits_posts(len(records)):
                if self._holds_posts(records) or not self._full_disk.fits_commands(len(records)):
                    return self._on_disk_full()
            elif not self._raft.majority_has_space and self._holds_posts(records):
                return Refusal.DISK_FULL  # It would be in this log, and never be committed.
        try:
            first_index, last_index = self._raft.propose(records, wall_ms)
        except NotLeader as not_leader:
            return not_leader
        except Overloaded:
            return Refusal.OVERLOADED
        except OSError as error:
            self._full_disk.raise_unless_disk_full(error)
            return self._on_disk_full()
        self.batches += 1
        self.group.appended(sender, first_index, last_index)
        return Accepted(0, first_index, self._raft.term, self._log.last_time_ms)

    def _holds_posts(self, records: Buffer) -> bool:
        return self._keys is None or self._keys.holds_posts(records)

    def _on_disk_full(self) -> Refusal | NotLeader:
        """This leader's disk is full. The batch waits if a node with free space is taking over."""
        return NotLeader(0) if self._step_down.ask(StepDownReason.DISK_FULL) else Refusal.DISK_FULL

    def _valid(self, records: Buffer) -> bool:
        try:
            return self._check_unstamped(records, self._config.record_size_max_bytes) > 0
        except ValueError as error:
            log.error("Refused a batch that is not made of records: %s", error)
            return False

    def _requeue(self, proposal: Proposal) -> bool:
        return self._leader_contact.may_wait(proposal.deadline_ms) and self._queue.put(proposal)
