"""A read-only copy of a node's Raft state, for `GET /raft`, logs and tests."""

from __future__ import annotations

from dataclasses import dataclass
from math import inf

from raftchat.raft import promotion
from raftchat.raft.membership import Membership
from raftchat.raft.messages import Role
from raftchat.raft.state import State


@dataclass(frozen=True, slots=True)
class FollowerStatus:
    """The leader's view of one other member."""

    match_index: int
    """Durable there and equal to the leader's log up to here."""
    next_index: int
    state: str
    """probe, replicate, snapshot."""
    inflight_bytes: int
    inflight_messages: int
    last_contact_ms: float
    """When it last answered, on the clock of `tick`; -inf: not since this leader was elected."""
    learner: bool
    promoting: bool
    """The leader will promote it automatically."""
    caught_up: bool
    """A learner keeps up well enough to vote (4.2.1). Always true for a voter."""
    rounds: int
    """A learner's completed rounds of replication."""
    last_round_ms: float
    """How long the last of them took; inf: there was none."""
    round_ms: float
    """How long the present one has been going on."""
    recovering: bool = False
    """It counts in no majority yet (`recovery.py`)."""
    barrier_index: int = 0
    """While recovering: the entry that must be committed, and reach it, before it counts; 0: there is none yet."""
    full: bool = False
    """Its disk has no room for more than a few entries."""
    lost_index: int = 0
    """The last entry that it acknowledged to this leader and then lost; 0: none."""


@dataclass(frozen=True, slots=True)
class Status:
    node_id: int
    role: Role
    term: int
    vote: int
    leader: int
    commit_index: int
    last_index: int
    durable_index: int
    """Of this node's own log."""
    membership: Membership
    membership_index: int
    """Index of the membership's entry; not committed yet if above `commit_index`. 0: bootstrap."""
    transfer_to: int
    """Leadership is being handed to this node; 0: it is not."""
    uncommitted_bytes: int
    followers: dict[int, FollowerStatus]
    """Empty unless leader."""
    heard_ms: float = -inf
    """When the leader was last heard from, on the clock of `tick`; -inf: there is none, or it is this node."""
    incarnation: int = 0
    recovering: bool = False
    """It neither votes nor counts."""
    barrier_index: int = 0
    """The entry that ends this node's recovery; 0: not recovering, or no leader has named one yet."""
    full: bool = False
    """This node's disk has no room for more than a few entries."""


def of(s: State, role: Role) -> Status:
    membership_index, membership = s.history[-1]
    progress = s.lead.progress if s.lead is not None else {}
    return Status(
        node_id=s.id,
        role=role,
        term=s.term,
        vote=s.vote,
        leader=s.leader,
        commit_index=s.commit_index,
        last_index=s.log.last_index,
        durable_index=s.durable_index,
        membership=membership,
        membership_index=membership_index,
        transfer_to=s.lead.transfer_to if s.lead is not None else 0,
        uncommitted_bytes=s.lead.uncommitted_bytes if s.lead is not None else 0,
        heard_ms=s.heard_ms if s.leader not in (0, s.id) else -inf,
        incarnation=s.incarnation,
        recovering=s.recovering,
        barrier_index=s.following.barrier_index if s.recovering else 0,
        full=s.full,
        followers={
            node: FollowerStatus(
                match_index=p.match_index,
                next_index=p.next_index,
                state=str(p.flow),
                inflight_bytes=p.inflight_bytes,
                inflight_messages=len(p.inflight),
                last_contact_ms=p.contact_ms,
                learner=node in membership.learners,
                promoting=node in membership.promoting,
                caught_up=node not in membership.learners or promotion.is_caught_up(s, p),
                rounds=p.catching_up.rounds if p.catching_up else 0,
                last_round_ms=p.catching_up.last_round_ms if p.catching_up else inf,
                round_ms=s.now_ms - p.catching_up.began_ms if p.catching_up else 0.0,
                recovering=not p.counts,
                barrier_index=p.barrier_index if p.recovering else 0,
                full=p.full,
                lost_index=p.lost_index,
            )
            for node, p in progress.items()
        },
    )
