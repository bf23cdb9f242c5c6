"""Handles completed flushes and releases the replies that waited for them (3.8).

Votes and acknowledgements leave only through here and `State.hold`. Does not know disks: `Persisted` is a message, and
may be late or refer to truncated entries.
"""

from __future__ import annotations

from math import inf

from raftchat.raft import election, replication
from raftchat.raft.messages import AppendReply, HardState, Persist, Persisted, Role
from raftchat.raft.state import Leadership, State


def receive_persisted(s: State, m: Persisted) -> None:
    """Cython twin: `raft/_steady.pyx::receive_persisted`."""
    if m.hard_state is not None:
        assert m.hard_state.term >= s.durable_hard.term, "the hard state never goes back"
        s.durable_hard = m.hard_state
    # After a truncation an index may mean another entry. A flush begun before it covers only the old one.
    if m.generation == s.log.generation and m.last_index > s.durable_index:
        assert m.last_index <= s.log.last_index
        s.durable_index = m.last_index
    if s.hard_is_durable:
        s.messages += s.held
        s.held.clear()
        if s.role is Role.CANDIDATE:
            election.own_vote_is_durable(s)
    if s.lead is not None:
        replication.advance_commit(s, s.lead)


def may_wait(s: State, lead: Leadership, m: Persisted) -> bool:
    """Whether the leader's flush does not advance the commit index and leaves nothing to write."""
    return (
        s.hard_is_durable
        and m.generation == s.log.generation
        and m.last_index == s.log.last_index
        and replication.durable_on_majority(s, lead, m.last_index) <= s.commit_index
    )


def to_persist(s: State) -> Persist | None:
    """What is not durable yet, if anything."""
    hard_state = None
    if not s.hard_is_durable or s.hint > s.durable_hard.commit:
        hard_state = HardState(s.term, s.vote, s.commit_hint)
    if hard_state is None and s.durable_index == s.log.last_index:
        return None
    return Persist(hard_state, s.log.last_index, s.log.generation)


def acknowledge(s: State) -> None:
    """A follower's success reply, at most one an iteration, since `match_index` covers all before it (10.2.1).

    Nothing is sent without news: an AppendEntries that only moved the commit index needs no answer. The first matching
    one is answered when all of it is durable, because the leader continues from the answer's index.

    Cython twin: `raft/_steady.pyx::acknowledge`.
    """
    f = s.following
    if not f.fits or not s.leader or not s.hard_is_durable:
        return
    match_index = s.match_index
    is_progress = match_index > f.acked_index and (f.acked_index >= 0 or match_index == f.verified_index)
    if is_progress or f.round > f.acked_round:
        f.acked_round = f.round
        f.acked_index = match_index
        reply = AppendReply(
            s.id, s.term, True, match_index, f.round, incarnation=s.incarnation, recovering=s.recovering, full=s.full
        )
        s.send(s.leader, reply)


def commit_hint_due_ms(s: State) -> float:
    """When to write the commit index to the hard state: once nothing was appended for a while. inf: never.

    Cython twin: `raft/_steady.pyx::hint_due_ms`.
    """
    if s.hint >= s.commit_index and s.hint >= s.durable_hard.commit:
        return inf  # Fast path for an idle node: called in every iteration.
    return s.appended_ms + s.config.commit_hint_idle_ms if s.hint < s.commit_hint else inf


def update_commit_hint(s: State) -> bool:
    if s.now_ms < commit_hint_due_ms(s):
        return False
    s.hint = s.commit_hint
    return True
