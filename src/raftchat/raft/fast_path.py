"""Fast path that handles read rounds (6.4) and a follower's completed flush on arrival, without an iteration.

A read round is a few messages between nodes that may be idle otherwise, and an iteration has a fixed cost. Each
function returns whether it handled its input completely. If not, it changed nothing and an iteration must follow. A
message handled here may overtake messages that wait for an iteration. To Raft, those were merely delayed.
"""

from __future__ import annotations

from raftchat.raft import durability, read_index, replication, roles
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    PeerMessage,
    Persisted,
    ReadIndexReply,
    ReadIndexRequest,
    Role,
)
from raftchat.raft.quorum import majority
from raftchat.raft.state import Leadership, State

FAST_PATH_MESSAGES = (AppendEntries, AppendReply, ReadIndexRequest, ReadIndexReply)
"""Messages that may need no iteration."""


def step(s: State, m: PeerMessage | Persisted) -> bool:
    if isinstance(m, Persisted):
        return s.lead is None and _is_durable(s, m)
    if m.term != s.term:
        return False
    lead = s.lead
    if isinstance(m, AppendReply):
        if lead is None or not replication.is_redundant(s, lead, m):
            return False
        replication.receive_append_reply(s, lead, m)
        return True
    if isinstance(m, ReadIndexRequest):
        return lead is not None and read_index.answer_voter(s, lead, m)
    if isinstance(m, AppendEntries):
        return lead is None and _heartbeat(s, m)
    # Only if the read index is known to be committed: workers must learn the commit index first.
    if isinstance(m, ReadIndexReply) and 0 < m.index <= s.commit_index and not read_index.is_below_committed(s, m):
        read_index.receive_reply(s, m)
        return True
    return False


def ask(s: State, context: int) -> bool:
    """Like `read_index.ask`, but also forward the read or begin its round."""
    lead = s.lead
    if lead is None:
        if s.role is not Role.FOLLOWER or not s.leader:
            return False
        s.forward_contexts.append(context)
        read_index.forward(s)
        return True
    if lead.beat or lead.rounds or lead.new_reads or s.commit_index < lead.term_start_index:
        return False
    if lead.transfer_to or lead.leaving:
        return False
    quorum = _read_quorum(s, lead)
    if quorum is None:
        return False
    lead.new_reads.append((s.id, context))
    read_index.begin_round(s, lead)
    lead.beat = False
    replication.beat(s, lead, quorum)
    return True


def _read_quorum(s: State, lead: Leadership) -> list[int] | None:
    """Choose idle voters that make a majority with this node. None: there are too few.

    Each one costs a wake-up there and another here. Voters that answered the last round are preferred, the fastest
    first. If one has gone silent, the next heartbeat to all confirms the round.
    """
    voters, progress = s.membership.voters, lead.progress
    needed = majority(len(voters)) - (s.id in voters)
    idle = [
        node for node in voters if node != s.id and progress[node].counts and replication.is_idle(s, progress[node])
    ]
    if len(idle) > needed:
        idle.sort(key=lambda node: (-progress[node].round, progress[node].contact_ms))
    return idle[:needed] if len(idle) >= needed else None


def _heartbeat(s: State, m: AppendEntries) -> bool:
    """Answer a heartbeat of the current leader whose only news is its round."""
    f = s.following
    if (
        m.batch is not None
        or m.sender != s.leader
        or s.role is not Role.FOLLOWER
        or s.recovering
        or s.snapshot_wanted is not None
        or not f.fits
        or m.round <= f.acked_round
        or m.prev_index > f.verified_index
        or m.commit_index > s.commit_index
        or s.match_index != f.acked_index
        or not s.hard_is_durable
    ):
        return False
    roles.become_follower(s, m.term, m.sender)
    f.round = m.round
    durability.acknowledge(s)
    return True


def _is_durable(s: State, m: Persisted) -> bool:
    """Acknowledge a follower's flush if it covers the whole log and nothing is left to write."""
    if (
        s.role is not Role.FOLLOWER
        or s.recovering
        or s.held
        or not s.hard_is_durable
        or (m.hard_state is not None and m.hard_state != s.durable_hard)
        or s.hint > s.durable_hard.commit
        or m.generation != s.log.generation
        or m.last_index != s.log.last_index
    ):
        return False
    durability.receive_persisted(s, m)
    durability.acknowledge(s)
    return True
