"""Routes a peer's message: checks its term (figure 3.1, "Rules for Servers"), then calls the rule for its type.

A message that contradicts this node's state is recorded and ignored. Either node may be the one with altered files, and
the cluster needs both to keep running as far as they can.
"""

from __future__ import annotations

from raftchat.raft import append, election, leader_transfer, read_index, recovery, replication, roles, snapshot
from raftchat.raft.errors import Contradiction
from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    PeerMessage,
    ReadIndexReply,
    ReadIndexRequest,
    Recovered,
    RequestVote,
    RolledBack,
    TimeoutNow,
    VoteReply,
)
from raftchat.raft.state import State

TERM_LEAP_MAX = 1 << 32
"""Largest accepted jump in terms. An election adds only one, and a peer must not be able to exhaust the range."""


def receive(s: State, m: PeerMessage) -> None:
    before = roles.timers(s)
    try:
        if _check_term(s, m):
            _dispatch(s, m)
    except Contradiction as contradiction:
        s.contradictions[m.sender] = str(contradiction), s.now_ms
        if s.lead is None and isinstance(m, AppendEntries | InstallSnapshot | ReadIndexReply):
            roles.reject_leader(s, m.sender, before)
    else:
        if s.contradictions and isinstance(m, AppendEntries | AppendReply) and m.sender != s.following.rejected_leader:
            s.contradictions.pop(m.sender, None)


def _check_term(s: State, m: PeerMessage) -> bool:
    """Adopt a later term, refuse an earlier one. False if the message needs no further handling.

    Cython twin: `raft/_steady.pyx::step`.
    """
    if m.term == s.term:
        return True
    if m.term > s.term + TERM_LEAP_MAX:
        raise Contradiction(f"its term {m.term} is too far ahead of this node's term {s.term}")
    # A PreVote's term is that of an election that has not begun, so neither it nor its grant changes ours; and a
    # refusal may come from a voter that is behind (9.6).
    if (isinstance(m, RequestVote) and m.pre) or (isinstance(m, VoteReply) and m.pre and m.granted):
        return True
    if m.term > s.term:
        if isinstance(m, RequestVote) and election.is_disturbance(s, m):
            return False
        leads = isinstance(m, AppendEntries | InstallSnapshot)
        roles.become_follower(s, m.term, m.sender if leads else 0)
        return True
    if isinstance(m, AppendEntries | InstallSnapshot):
        append.receive_from_old_leader(s, m.sender)
    elif isinstance(m, RequestVote):
        s.hold(m.sender, VoteReply(s.id, s.term, False))
    elif isinstance(m, ReadIndexRequest):
        s.send(m.sender, ReadIndexReply(s.id, s.term, m.context, 0))
    return isinstance(m, VoteReply) and m.pre


def _dispatch(s: State, m: PeerMessage) -> None:
    if isinstance(m, AppendEntries):
        append.receive_append_entries(s, m)
    elif isinstance(m, AppendReply):
        if s.lead is not None:
            replication.receive_append_reply(s, s.lead, m)
    elif isinstance(m, RequestVote):
        election.receive_request_vote(s, m)
    elif isinstance(m, VoteReply):
        election.receive_vote_reply(s, m)
    elif isinstance(m, ReadIndexRequest):
        read_index.receive_request(s, m)
    elif isinstance(m, ReadIndexReply):
        read_index.receive_reply(s, m)
    elif isinstance(m, TimeoutNow):
        leader_transfer.receive_timeout_now(s, m)
    elif isinstance(m, Recovered):
        recovery.receive_recovered(s, m)
    elif isinstance(m, RolledBack):
        recovery.receive_rolled_back(s, m)
    else:
        snapshot.receive_install_snapshot(s, m)
