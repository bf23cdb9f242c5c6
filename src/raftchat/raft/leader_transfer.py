"""Handing leadership over (3.10): bring the target up to date, then have it campaign without waiting."""

from __future__ import annotations

from raftchat.raft import roles
from raftchat.raft.messages import Role, TimeoutNow
from raftchat.raft.progress import Progress
from raftchat.raft.state import Leadership, State


def begin(s: State, lead: Leadership, to: int) -> None:
    """3.10, step 1: proposals are refused from now on."""
    if to == s.id or to not in s.membership.voters:
        raise ValueError(f"node {to} is not another voter")
    lead.transfer_to = to
    lead.transfer_sent = False
    lead.transfer_deadline_ms = s.now_ms + s.config.election_timeout_ms


def proceed(s: State, lead: Leadership) -> None:
    """3.10, steps 2 and 3: send TimeoutNow once the target's log matches."""
    if not lead.transfer_sent and lead.progress[lead.transfer_to].match_index == s.log.last_index:
        lead.transfer_sent = True
        s.send(lead.transfer_to, TimeoutNow(s.id, s.term))


def expire(s: State, lead: Leadership) -> None:
    """3.10: abort a transfer that takes longer than an election timeout."""
    if lead.transfer_to and s.now_ms >= lead.transfer_deadline_ms:
        lead.transfer_to = 0


def transfer_on_step_down(s: State, lead: Leadership) -> None:
    """Ask the most advanced other voter to campaign, which saves the cluster an election timeout.

    Recovering voters and those with a full disk come last. Among equals the latest to answer wins, as others may be
    down. Called when the leader was removed (4.2.2) or no longer hears a majority (6.2). If only the replies were lost,
    its heartbeats have kept the others from electing a leader until now.
    """
    progress = lead.progress
    successors = [voter for voter in s.membership.voters if voter != s.id]
    if successors:
        successor = max(successors, key=lambda voter: _fitness(progress[voter]))
        s.send(successor, TimeoutNow(s.id, s.term))


def _fitness(p: Progress) -> tuple[bool, bool, int, float]:
    return p.counts, not p.full, p.match_index, p.contact_ms


def receive_timeout_now(s: State, m: TimeoutNow) -> None:
    """No PreVote: it would be refused, as everybody hears from the leader."""
    assert m.term == s.term
    if s.role is Role.FOLLOWER and s.leader == m.sender and s.is_voter and not s.recovering:
        roles.become_candidate(s, transfer=True)
