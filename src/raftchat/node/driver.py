"""Drives the Raft core in iterations: all pending input goes in, then all resulting output goes out.

    driver.short.propose(…), step(…)                                  take input at once, in the steady state
    driver.receive(…), propose(…), read(…), persisted(…), broken(…)   queue input, or take raft/fast_path.py
    driver.iterate(now_ms, wall_ms, boot_ms)                             processes the queued input
    driver.deadline_ms                                                when the next iteration is due without input

All I/O is behind the interfaces of `driver_interfaces.py`, and the clocks are arguments. So the simulator runs the same
code as production.

Cython twin: `node/_short_iterations.pyx`.
"""

from __future__ import annotations

from collections.abc import Callable
from math import inf

from raftchat.config import Config
from raftchat.ipc.frames import Buffer, Leader
from raftchat.ipc.membership_requests import Change
from raftchat.node._short_iterations import ShortIterations
from raftchat.node.cluster_clock import ClusterClock
from raftchat.node.commit_notices import CommitNotices
from raftchat.node.driver_interfaces import Clients, Disk, IncarnationStore, Network, NodeLog, Snapshots
from raftchat.node.forward import Forwards
from raftchat.node.full_disk import FullDisk
from raftchat.node.idempotency_keys import KeyTable
from raftchat.node.leader_contact import LeaderContact
from raftchat.node.membership.requests import MembershipRequests, Requester
from raftchat.node.proposals import Proposals
from raftchat.node.reads import Reads
from raftchat.node.request_queue import Client
from raftchat.node.spare_voters import SpareVoters
from raftchat.node.step_down import StepDownPolicy, StepDownReason
from raftchat.peers.codec import (
    CLIENT_MESSAGES,
    ChangeAnswer,
    ChangeRequest,
    ClientMessage,
    Forward,
    ForwardAccepted,
    ForwardRefused,
    WireMessage,
)
from raftchat.raft import Persisted, Raft, Ready, Role
from raftchat.raft.fast_path import FAST_PATH_MESSAGES
from raftchat.raft.messages import AppendReply, FastPathOutput, InstallSnapshot, Message


class Driver:
    def __init__(
        self,
        config: Config,
        node_id: int,
        raft: Raft,
        node_log: NodeLog,
        disk: Disk,
        network: Network,
        snapshots: Snapshots,
        clients: Clients,
        check_unstamped: Callable[[Buffer, int], int],
        request: int = 0,
        keys: KeyTable | None = None,
        incarnations: IncarnationStore | None = None,
        own_url: str = "",
        on_short_iteration: Callable[[float, float, bool], None] | None = None,
    ) -> None:
        """`check_unstamped`: see `_log.check_unstamped`; raises ValueError. `request`: see `Forwards`. Without `keys`,
        idempotency keys are ignored. `incarnations`: required if the member may recover.
        `own_url`: see `MembershipRequests`. `on_short_iteration`: `on_end` of `ShortIterations`."""
        self._incarnations = incarnations
        self._node_id = node_id
        self._raft = raft
        self._disk = disk
        self._network = network
        self._snapshots = snapshots
        self._snapshot_wanted: InstallSnapshot | None = None
        self._clients = clients
        self._keys = keys
        self._notices = CommitNotices(config, network)
        self._spare = SpareVoters(config, raft, self._notices.is_active)
        self.clock = ClusterClock(config, node_id, lambda: raft.membership.voters, lambda: node_log.last_time_ms)
        self._forwards = Forwards(config, network, request)
        self._membership_requests = MembershipRequests(config, node_id, raft, node_log, network, request, own_url)
        self._leader_contact = LeaderContact(config, node_id, raft, network)
        self._full_disk = FullDisk(config, node_log, self._leader_contact)
        self._step_down = StepDownPolicy(config, raft, self._leader_contact)
        self._reads = Reads(config, raft, self._leader_contact)
        self._proposals = Proposals(
            config,
            node_id,
            raft,
            node_log,
            network,
            self._leader_contact,
            self._full_disk,
            self._step_down,
            self._forwards,
            keys,
            check_unstamped,
        )
        pacing = self._notices, self._spare, self._proposals.group
        checks = keys, check_unstamped, self._full_disk.usable_bytes
        self.short = ShortIterations(
            config, raft, node_log, disk, network, clients, *pacing, *checks, on_short_iteration
        )
        self._messages: list[tuple[int, WireMessage]] = []
        self._persisted: list[Persisted] = []
        self._broken: list[int] = []
        self._now_ms = 0.0
        self.log_time_ms = 0
        """The timestamp of entries appended in this iteration."""
        self._leader = Leader(0, 0, False)
        self._memberships = raft.memberships
        self.iterations = 0
        self.fast_path_inputs = 0
        """Number of inputs handled without an iteration."""
        self.syncs = 0

    # Input

    def receive(self, sender: int, message: WireMessage, now_ms: float | None = None) -> bool:
        """Take a peer's message. Return whether it needs an iteration now.

        With `now_ms` (the clock of `iterate`), the message may be handled at once. Without, it is always queued.
        """
        if now_ms is not None and isinstance(message, FAST_PATH_MESSAGES):
            done = self._raft.try_fast_path(now_ms, message)
            if done is not None:
                self._emit_fast_path(done, now_ms)
                # A read that was just answered may need the entries that its node waits for.
                return self._raft.has_ready or sender in self._spare.waiting
        self.short.suspend()
        self._messages.append((sender, message))
        return type(message) is not AppendReply or not self._raft.may_wait(message)

    def propose(self, client: Client, batch: int, records: Buffer, others: bytes = b"") -> None:
        """Answered by `accepted` or `refused` of that client, once. `others`: as for `KeyTable.in_known_form`."""
        self.short.suspend()
        self._proposals.propose(client, batch, records, others)

    def read(self, client: Client, context: int, now_ms: float | None = None) -> bool:
        """Answered by `read_at` of that client, once. False: it needs no iteration. `now_ms`: as for `receive`."""
        done = None if now_ms is None else self._reads.try_fast_path(client, context, now_ms)
        if done is None or now_ms is None:
            self.short.suspend()
            self._reads.read(client, context)
            return True
        self._emit_fast_path(done, now_ms)
        return self._raft.has_ready

    def change(self, client: Requester, context: int, change: Change) -> None:
        """Change the members or the leader. `client.changed` is called once with the result."""
        self.short.suspend()
        self._membership_requests.ask(client, context, change)

    def persisted(self, persisted: Persisted, now_ms: float | None = None) -> bool:
        """Take a completed disk write. Result and `now_ms`: as for `receive`."""
        done = None if now_ms is None or self._persisted else self._raft.try_fast_path(now_ms, persisted)
        if done is not None and now_ms is not None:
            self._emit_fast_path(done, now_ms)
            return False
        self.short.suspend()
        self._persisted.append(persisted)
        return not self._raft.may_wait(persisted)

    def broken(self, peer: int) -> None:
        """A connection to or from this peer broke. Messages in flight may be lost."""
        self.short.suspend()
        self._broken.append(peer)

    # One iteration

    def iterate(self, now_ms: float, wall_ms: int, boot_ms: float | None = None) -> None:
        """`now_ms`: monotonic; `wall_ms`: since 1970; `boot_ms`: as `LogClock` takes it, None: the same as `now_ms`."""
        self.iterations += 1
        self._now_ms = self._leader_contact.now_ms = now_ms
        raft = self._raft
        leads = raft.leader == self._node_id
        self.log_time_ms = self.clock.stamp(wall_ms, now_ms if boot_ms is None else boot_ms, leads=leads)
        try:
            raft.tick(now_ms)
        except OSError as error:
            self._full_disk.raise_unless_disk_full(error)
        if self._persisted:
            durable, self._persisted = self._persisted, []
            for persisted in durable:
                # A durable vote may win the election, and appending the no-op may hit a full disk.
                self._step_core(persisted)
        if self._broken:
            broken, self._broken = self._broken, []
            for peer in broken:
                self._forwards.broken(peer)
                self._membership_requests.broken(peer)
                if peer == self._leader.node_id:
                    self._reads.leader_lost()
        if self._messages:
            messages, self._messages = self._messages, []
            for sender, message in messages:
                if isinstance(message, CLIENT_MESSAGES):
                    self._step(sender, message)
                else:
                    self._step_core(message)
        self._leader_contact.update()
        if raft.leader == self._node_id:
            self._step_down_if_unfit()
        self._proposals.submit_pending(self.log_time_ms)
        self._reads.submit_pending()
        self._membership_requests.stopping = self.stopping
        self._membership_requests.iterate(now_ms, self.log_time_ms)
        self._reads.request_own_index()
        if raft.recovering:
            self._recover()
        self._emit(raft.ready(self._spare.choose(now_ms, self.batches)))
        waits = min(self._membership_requests.deadline_ms, self._proposals.deadline_ms, self._reads.deadline_ms) < inf
        is_usual = self._leader.ready and not (waits or self.stopping or self.clock.is_wrong)
        until_ms = self._forwards.deadline_ms if is_usual else -inf
        self.short.allow(until_ms, wall_ms - now_ms, raft.leader == self._node_id, self._proposals.batches)

    @property
    def deadline_ms(self) -> float:
        """When the next iteration is due, on the clock of `iterate`; inf if only input requires one."""
        return min(
            self._raft.deadline_ms,
            self._forwards.deadline_ms,
            self._membership_requests.deadline_ms,
            self._notices.deadline_ms,
            self._spare.deadline_ms,
            self._proposals.deadline_ms,
            self._reads.deadline_ms,
            self.short.deadline_ms,
        )

    @property
    def stopping(self) -> bool:
        """Set at shutdown: nothing more is appended or retried."""
        return self._leader_contact.stopping

    @stopping.setter
    def stopping(self, stopping: bool) -> None:
        self.short.suspend()
        self._leader_contact.stopping = stopping

    @property
    def disk_state(self) -> tuple[bool, bool]:
        """Whether the disk is full, and whether the last append failed because of that."""
        return self._full_disk.is_full, self._full_disk.is_stuck

    def probe_disk(self, size_bytes: int) -> bool:
        """Update `disk_state` as a post of this size would. Return whether an iteration must follow."""
        self.short.suspend()
        was_full = self._full_disk.is_full
        return not self.stopping and (not self._full_disk.fits_posts(size_bytes) or was_full)

    def pause_posts(self, wait: bool) -> None:
        """Suspend or resume posts while disk space is reclaimed. An iteration must follow."""
        self.short.suspend()
        self._full_disk.pause_posts(wait)

    @property
    def batches(self) -> int:
        """Number of batches that this node appended as the leader."""
        return self._proposals.batches + self.short.batches

    @property
    def keys_forgotten_early(self) -> int:
        """Number of idempotency keys evicted early since this process started."""
        return self._keys.forgotten_early if self._keys is not None else 0

    def find_post(self, meta: bytes, other: bytes) -> tuple[int, int, bool] | None:
        """See `KeyTable.find_post`."""
        return None if self._keys is None else self._keys.find_post(meta, other)

    @property
    def caught_up(self) -> bool:
        """A leader is known, and this node has reached the commit index that it last asked for."""
        return self._leader.ready

    def is_in_past(self, index: int) -> bool:
        """Whether a leader is known, and `index` is not known to cover all that it had committed when first asked."""
        return self._leader.node_id != 0 and not self._reads.has_caught_up(index)

    def _step(self, sender: int, message: ClientMessage) -> None:
        match message:
            case Forward():
                self._proposals.forwarded(sender, message)
                self._notices.asked(sender, self._now_ms)
            case ForwardAccepted():
                self._forwards.accepted(message)
            case ForwardRefused(request, reason):
                self._forwards.refused(request, reason)
            case ChangeRequest(request, change):
                self._membership_requests.forwarded(sender, request, change)
            case ChangeAnswer(request, result):
                self._membership_requests.answered(request, result)

    def _step_core(self, message: Message) -> None:
        try:
            self._raft.step(message)
        except OSError as error:
            self._full_disk.raise_unless_disk_full(error)

    def _recover(self) -> None:
        """Advance recovery after all input of the iteration. Each step is made durable before the core learns of it.

        `raft/recovery.py` has the rule. A member of a new cluster has nothing to lose and no leader to confirm it. It
        counts as soon as all other members report that they have no history either.
        """
        raft, store = self._raft, self._incarnations
        assert store is not None, "a recovering member needs an IncarnationStore"
        if raft.rolled_back:
            if incarnation := store.begin_incarnation():
                raft.begin_incarnation(incarnation)
        elif (raft.recovered or (raft.is_new and store.is_new_cluster())) and store.end_recovery():
            raft.end_recovery()

    def _step_down_if_unfit(self) -> None:
        if self._full_disk.is_full:
            self._step_down.ask(StepDownReason.DISK_FULL)
        if self.clock.is_wrong:
            self._step_down.ask(StepDownReason.CLOCK)

    def step_down(self, why: StepDownReason) -> bool:
        """If this node leads, try to transfer leadership. Return whether a transfer is in progress."""
        return self._raft.leader == self._node_id and self._step_down.ask(why)

    # Output

    def _emit(self, ready: Ready) -> None:
        self._full_disk.check()
        self._raft.set_disk_full(full=self._full_disk.is_full)
        if ready.messages or self._notices.deadline_ms < inf:
            self._notices.send(ready.messages, self._now_ms, leads=ready.role is Role.LEADER)
        self._membership_requests.committed()
        if self._raft.memberships != self._memberships:
            self._memberships = self._raft.memberships
            # A removed member must still get the messages queued for it.
            self._network.flush()
            self._network.refresh()
        self._network.flush()
        if ready.persist is not None and not self._disk.busy:
            self.syncs += 1
            self._disk.start(ready.persist.hard_state)
        if ready.snapshot is not self._snapshot_wanted:
            self._snapshot_wanted = ready.snapshot
            self._snapshots.want(ready.snapshot)
        for read in ready.reads:
            self._reads.answer(read.context, read.index)
        self._publish(ready)
        if self._keys is not None:
            self._keys.keep_up()
        self._forwards.set_leader(ready.leader, self._now_ms)
        self._clients.flush()

    def _emit_fast_path(self, done: FastPathOutput, now_ms: float) -> None:
        """Send the output of an input that needed no iteration."""
        self.fast_path_inputs += 1
        if done.messages:
            self._notices.send(done.messages, now_ms, leads=self._raft.leader == self._node_id)
            self._network.flush()
        if done.reads:
            for read in done.reads:
                self._reads.answer(read.context, read.index)
            self._clients.flush()

    def _publish(self, ready: Ready) -> None:
        self.short.announce_segments()
        if (ready.leader, ready.term) != self._leader[:2]:
            self._reads.leader_changed()
        behind = self._reads.is_behind(ready.commit_index)
        follows = ready.leader not in (0, self._node_id)
        keeps_up = not (behind or (follows and self._full_disk.is_full))
        is_ready = keeps_up and self._reads.has_caught_up(ready.commit_index)
        leader = (ready.leader, ready.term, is_ready, behind or (follows and self._full_disk.is_stuck))
        if leader != self._leader:
            self._leader = Leader(*leader)
            self._reads.set_leader(ready.leader)
            self._clients.leader(self._leader)
        self.short.announce_commit(ready.commit_index)
