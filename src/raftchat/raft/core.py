"""`Raft`: the one public class of the core. Messages, proposals and time in; `Ready` out.

Dispatches and collects; the rules are in the modules named after them. The package's docstring is the caller's loop.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping, Sequence
from math import inf
from random import Random

from raftchat.config import Config
from raftchat.raft import (
    dispatch,
    durability,
    election,
    fast_path,
    leader_transfer,
    membership_change,
    promotion,
    read_index,
    recovery,
    replication,
    roles,
    snapshot,
    status,
)
from raftchat.raft._steady import SteadyState
from raftchat.raft.errors import NotLeader, Overloaded
from raftchat.raft.membership import Membership
from raftchat.raft.messages import (
    AppendReply,
    FastPathOutput,
    HardState,
    InstallSnapshot,
    Log,
    Message,
    PeerMessage,
    Persisted,
    Ready,
    Role,
    SnapshotInstalled,
)
from raftchat.raft.progress import Flow
from raftchat.raft.state import Leadership, State
from raftchat.raft.status import Status

CONTRADICTED_TIMEOUTS = 10
"""How many election timeouts a peer's contradiction is remembered."""


class Raft:
    """One node's part in the consensus. Not thread-safe; never blocks."""

    def __init__(
        self,
        config: Config,
        node_id: int,
        log: Log,
        hard_state: HardState,
        history: Sequence[tuple[int, Membership]],
        random: Random,
        *,
        noop: bytes,
        pack_membership: Callable[[bytes], bytes],
        now_ms: float = 0,
        incarnation: int = 0,
        recovering: bool = False,
    ) -> None:
        """A follower that knows of no leader yet.

        `hard_state` is what is durable. `history` is (index, membership), ascending. It starts with the membership
        before the log (bootstrap at index 0, an empty `Membership()` when joining, or the snapshot's), followed by
        every membership entry of the log. `noop` is an unstamped no-op record. `pack_membership` makes an unstamped
        record of `Membership.encode()`. `now_ms` is monotonic, of any origin. `incarnation` differs from all earlier
        ones of this member. `recovering`: it may have lost data, and `end_recovery` was not called since
        (`recovery.py`).

        Raises ValueError if the arguments disagree, for example if the log ends below the hard state's commit index.
        """
        self._s = State(
            config, node_id, log, hard_state, [*history], random, noop, pack_membership, now_ms, incarnation, recovering
        )
        self.has_ready = True
        """Whether an input since the last `ready()` may have produced output."""
        self._next_iteration_ms = now_ms
        """The time until which read rounds and steady-state inputs can be handled without an iteration."""
        self._steady = SteadyState(self._s)

    # Inputs

    def tick(self, now_ms: float) -> None:
        """Time has passed. `now_ms` is monotonic milliseconds; any distance is allowed, going back is ignored."""
        s = self._s
        if now_ms <= s.now_ms:
            return
        paused = now_ms - s.now_ms > s.config.election_timeout_ms
        s.now_ms = now_ms
        if s.lead is not None:
            self._tick_leader(s.lead, paused)
        elif now_ms >= s.election_deadline_ms:
            self.has_ready = True
            election.time_out(s)
        if s.forwarded and read_index.expire(s):
            self.has_ready = True
        if durability.update_commit_hint(s):
            self.has_ready = True
        # Last, because a promotion appends an entry and the disk may be full.
        if s.lead is not None and s.lead.promotion_due:
            s.lead.promotion_due = False
            if promotion.proceed(s, s.lead):
                self.has_ready = True

    def _tick_leader(self, lead: Leadership, paused: bool) -> None:
        s = self._s
        if paused:
            # Answers may lie unread in our own buffers. Reads are safe all the same: they need a later round.
            for p in lead.progress.values():
                p.since_ms = s.now_ms
        leader_transfer.expire(s, lead)
        if lead.progress and s.now_ms >= lead.heartbeat_at_ms:
            self.has_ready = True
            if replication.has_quorum_contact(s, lead):
                lead.round += 1
                lead.beat = True
                lead.heartbeat_at_ms = s.now_ms + s.config.heartbeat_interval_ms
                lead.promotion_due = bool(s.membership.learners)
            else:
                leader_transfer.transfer_on_step_down(s, lead)
                roles.become_follower(s, s.term, leader=0)

    def step(self, message: Message) -> None:
        """A message from a peer, or `Persisted` or `SnapshotInstalled` from the own disk.

        Raises OSError from the log (then nothing was appended), and AssertionError if this node's state is
        inconsistent. A peer's message never causes the latter: see `contradictions`.
        """
        s = self._s
        self.has_ready = True
        if isinstance(message, Persisted):
            durability.receive_persisted(s, message)
        elif isinstance(message, SnapshotInstalled):
            snapshot.receive_snapshot_installed(s, message)
        else:
            dispatch.receive(s, message)

    def try_fast_path(
        self, now_ms: float, message: PeerMessage | Persisted | None, context: int = 0
    ) -> FastPathOutput | None:
        """Do `step(message)`, or `read_index(context)` without a message, and return the results without a `ready()`.

        None: the input needs an iteration, and nothing has changed. Only the cases of `fast_path.py` need none, and
        only within a heartbeat interval of the last iteration.
        """
        s = self._s
        if self.has_ready or not s.now_ms <= now_ms < self._next_iteration_ms:
            return None
        before_ms, s.now_ms = s.now_ms, now_ms
        if not (fast_path.ask(s, context) if message is None else fast_path.step(s, message)):
            s.now_ms = before_ms
            return None
        if s.lead is not None and s.lead.new_reads:
            self.has_ready = True  # The next round can begin.
        messages, s.messages = s.messages, []
        reads, s.reads = s.reads, []
        return FastPathOutput(messages, reads)

    def steady(self) -> SteadyState | None:
        """Return the `SteadyState`, or None if the node is not in a steady state. Use it only until `has_ready`."""
        return self._steady if self._steady.begin(self._next_iteration_ms) else None

    def may_wait(self, message: AppendReply | Persisted) -> bool:
        """Whether the message has no immediate effect and can wait for the next iteration, a heartbeat at the latest.
        This is typical of a reply that arrives after a majority has answered."""
        s = self._s
        if s.lead is None or not s.lead.progress:
            return False
        if isinstance(message, Persisted):
            return durability.may_wait(s, s.lead, message)
        return message.term == s.term and replication.may_wait(s, s.lead, message)

    def propose(self, records: bytes | bytearray | memoryview, time_ms: int) -> tuple[int, int]:
        """Append unstamped records: first and last index. The term is `term`. Not committed yet.

        Raises NotLeader, Overloaded; OSError from the log (then nothing was appended).

        Cython twin: `raft/_steady.pyx::propose`.
        """
        s, lead = self._s, self._leading()
        size_bytes = len(records)
        if lead.transfer_to:
            raise NotLeader(0)
        if lead.uncommitted_bytes and lead.uncommitted_bytes + size_bytes > s.config.uncommitted_max_bytes:
            raise Overloaded(f"{lead.uncommitted_bytes} bytes wait for a majority")
        first, last = s.log.append(records, s.term, time_ms)
        lead.uncommitted.append((last, size_bytes))
        lead.uncommitted_bytes += size_bytes
        s.appended_ms = s.now_ms
        self.has_ready = True
        return first, last

    def propose_membership(self, membership: Membership, time_ms: int) -> int:
        """Append a configuration, in force at once (4.1): its index. Raises NotLeader, ChangeRefused, OSError."""
        index = membership_change.propose(self._s, self._leading(), membership, time_ms)
        self.has_ready = True
        return index

    def read_index(self, context: int) -> None:
        """Ask for an index to read at (6.4). Answered exactly once, by a `Read` of a later `ready()`, 0 if refused.

        `context` is the caller's; reads asked for within one iteration share a round of heartbeats.
        """
        read_index.ask(self._s, context)
        self.has_ready = True

    def transfer_leadership(self, to: int) -> None:
        """Hand over to a voter (3.10). Proposals are refused until done, or for one election timeout.

        Raises NotLeader; ValueError if `to` is not another voter. No promise: watch `Ready.leader`.
        """
        leader_transfer.begin(self._s, self._leading(), to)
        self.has_ready = True

    def _leading(self) -> Leadership:
        lead = self._s.lead
        if lead is None:
            raise NotLeader(self._s.leader)
        if lead.leaving:
            raise NotLeader(0)
        return lead

    def snapshot_available(
        self, last_index: int, last_term: int, last_time_ms: int, membership: bytes, better_below: int = 0
    ) -> None:
        """Announce a snapshot up to `last_index`, for followers that need entries which the log no longer holds.

        Followers that need entries below `better_below` to catch up also get it, although the log has those.
        """
        s = self._s
        assert last_index <= s.commit_index, "a snapshot holds committed entries only"
        assert better_below <= last_index + 1, "entries behind the snapshot come from the log"
        s.snapshot = InstallSnapshot(s.id, s.term, last_index, last_term, last_time_ms, membership)
        s.snapshot_better_below = better_below

    def needs_snapshot(self, last_index: int, last_term: int) -> bool:
        """Whether this snapshot is still useful: one was requested, and the log does not have its last entry."""
        s = self._s
        return s.snapshot_wanted is not None and not snapshot.holds(s, last_index, last_term)

    def snapshot_failed(self, node: int) -> None:
        """A follower keeps failing to fetch the snapshot: send it entries instead, if the log has them."""
        s = self._s
        p = s.lead.progress.get(node) if s.lead is not None else None
        if p is not None:
            p.takes_snapshot = False
            if p.flow is Flow.SNAPSHOT and p.next_index >= s.log.first_index:
                p.probe(p.next_index)
                self.has_ready = True

    def end_recovery(self) -> None:
        """Let this member vote and count from now on. The caller has persisted that.

        Allowed once `recovered`; or if it `is_new` and the caller knows that it had no earlier incarnation.
        """
        recovery.end(self._s)
        self.has_ready = True

    def begin_incarnation(self, incarnation: int) -> None:
        """After `rolled_back`, start to recover with a new incarnation. The caller has persisted that."""
        recovery.begin(self._s, incarnation)
        self.has_ready = True

    def set_disk_full(self, *, full: bool) -> None:
        """Set whether the disk is nearly full. A full node lets others campaign first, and tells its leader."""
        self._s.full = full

    # Outputs

    def spare_voters(self, is_needed: Callable[[int], bool]) -> list[int]:
        """On a leader, the voters that it does not need for a majority."""
        return [] if self._s.lead is None else replication.spare_voters(self._s, self._s.lead, is_needed)

    def ready(self, waiting: Container[int] = ()) -> Ready:
        """What follows from the inputs so far, as one batch. Messages and reads are given out once.

        `waiting`: members to which a leader sends nothing this time, unless a heartbeat is due.

        Cython twin: `raft/_steady.pyx::ready`.
        """
        s = self._s
        self.has_ready = False
        self._next_iteration_ms = min(s.now_ms + s.config.heartbeat_interval_ms, self._beat_ms)
        if s.lead is None:
            if s.following.fits:
                durability.acknowledge(s)
            if s.forward_contexts:
                read_index.forward(s)
        else:
            self._lead(s.lead, waiting)
        messages, s.messages = s.messages, []
        reads, s.reads = s.reads, []
        persist = durability.to_persist(s)
        return Ready(messages, persist, s.commit_index, reads, s.snapshot_wanted, self.role, s.term, s.leader)

    def _lead(self, lead: Leadership, waiting: Container[int]) -> None:
        s = self._s
        read_index.begin_round(s, lead)
        replication.replicate(s, lead, waiting)
        if lead.transfer_to:
            leader_transfer.proceed(s, lead)
        if lead.leaving:
            # 4.2.2: step down only now, after the others were sent the commit index of the removal.
            leader_transfer.transfer_on_step_down(s, lead)
            roles.become_follower(s, s.term, leader=0)

    @property
    def deadline_ms(self) -> float:
        """When the next `tick` matters, on its clock; inf if nothing is waited for."""
        s = self._s
        deadline_ms = self._beat_ms
        if s.lead is not None and s.lead.transfer_to:
            deadline_ms = min(deadline_ms, s.lead.transfer_deadline_ms)
        if s.forwarded:
            deadline_ms = min(deadline_ms, read_index.deadline_ms(s))
        hint_due_ms = durability.commit_hint_due_ms(s)
        return hint_due_ms if hint_due_ms < deadline_ms else deadline_ms

    @property
    def _beat_ms(self) -> float:
        """When the next heartbeat is due, or overdue."""
        s = self._s
        if s.lead is not None:
            return s.lead.heartbeat_at_ms if s.lead.progress else inf
        return s.election_deadline_ms if s.leader or s.may_campaign else inf

    @property
    def recovering(self) -> bool:
        """Whether this member is recovering: it neither votes nor counts in a majority."""
        return self._s.recovering

    @property
    def recovered(self) -> bool:
        """Whether recovery is complete: `end_recovery` may be called, before any further input."""
        return recovery.may_end(self._s)

    @property
    def majority_has_space(self) -> bool:
        """Whether this node leads and a majority of the voters has disk space, counting this node as having it."""
        s = self._s
        return s.lead is not None and replication.majority_has_space(s, s.lead)

    @property
    def is_transferring(self) -> bool:
        """Whether a leadership transfer is in progress. Proposals are refused meanwhile."""
        lead = self._s.lead
        return lead is not None and lead.transfer_to != 0

    @property
    def rolled_back(self) -> bool:
        """Whether this member's disk was found to be rolled back. The caller must then call `begin_incarnation`."""
        return self._s.rolled_back

    @property
    def is_new(self) -> bool:
        """Whether this member has no term and no entry yet."""
        return recovery.is_new(self._s)

    @property
    def rejected_leader(self) -> int:
        """The leader of this term if it has contradicted this node, which then does not follow it. Otherwise 0."""
        return self._s.following.rejected_leader

    @property
    def contradictions(self) -> Mapping[int, str]:
        """Node → its recent claim that contradicts this node's state. The claim was ignored."""
        s = self._s
        if not s.contradictions:
            return {}  # Fast path: called in every iteration.
        since_ms = s.now_ms - CONTRADICTED_TIMEOUTS * s.config.election_timeout_ms
        return {node: what for node, (what, claimed_ms) in s.contradictions.items() if claimed_ms >= since_ms}

    @property
    def role(self) -> Role:
        s = self._s
        return Role.LEARNER if s.role is Role.FOLLOWER and not s.is_voter else s.role

    @property
    def leader(self) -> int:
        """Node that leads `term`, as far as known; 0: unknown."""
        return self._s.leader

    @property
    def term(self) -> int:
        return self._s.term

    @property
    def commit_index(self) -> int:
        return self._s.commit_index

    @property
    def membership(self) -> Membership:
        """The configuration in force: the log's last, committed or not (4.1)."""
        return self._s.membership

    @property
    def memberships(self) -> tuple[Membership, ...]:
        """The last configuration known to be committed, and later ones, which may yet be rolled back."""
        history = self._s.history
        return (history[0][1],) if len(history) == 1 else tuple([membership for _, membership in history])

    @property
    def possible_members(self) -> dict[int, str]:
        """Node id → URL of the members of all `memberships`."""
        members: dict[int, str] = {}
        for membership in self.memberships:
            members |= membership.members
        return members

    @property
    def node_id(self) -> int:
        return self._s.id

    @property
    def committed_membership(self) -> tuple[int, Membership]:
        """(index of its entry, configuration): the last that is known to be committed."""
        return self._s.history[0]

    @property
    def is_ready(self) -> bool:
        """Whether this node serves reads and membership changes: it leads, has committed in its term and stays."""
        s, lead = self._s, self._s.lead
        return lead is not None and s.commit_index >= lead.term_start_index and not lead.leaving

    @property
    def hard_state(self) -> HardState:
        """What should be durable now, with the commit hint brought up to date: for a last write when stopping."""
        s = self._s
        return HardState(s.term, s.vote, s.commit_hint)

    def status(self) -> Status:
        return status.of(self._s, self.role)
