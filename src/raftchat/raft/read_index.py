"""Linearizable reads without a log entry (6.4): the commit index, once a majority has confirmed that we still lead.

One round of heartbeats serves all waiting reads, local and forwarded. Reads that arrive during a round wait for the
next one. An unanswered round delays that by at most a heartbeat interval. No clock is trusted: a leader that was paused
or cut off gets no majority for a round begun after the read.

A voter's request proves as much as a heartbeat reply: the voter was still in this term after its reads arrived. So if
the leader and one voter are a majority, these reads need no round (`answer_voter`). Proof: if a later leader was
elected before the request was sent, a majority had entered its term, including one of these two. Then the voter would
have asked in that term, or the leader would have stepped down.

Knows neither what is read nor who waits.
"""

from __future__ import annotations

from math import inf

from raftchat.raft.errors import Contradiction
from raftchat.raft.messages import Read, ReadIndexReply, ReadIndexRequest, Role
from raftchat.raft.quorum import majority, reached_by_majority
from raftchat.raft.state import Leadership, State


def ask(s: State, context: int) -> None:
    if s.lead is not None:
        s.lead.new_reads.append((s.id, context))
    elif s.role is Role.FOLLOWER and s.leader:
        s.forward_contexts.append(context)
    else:
        s.reads.append(Read(context, 0))


def begin_round(s: State, lead: Leadership) -> None:
    """6.4, step 1: reads wait until an entry of this term is committed. Until then the commit index may be stale."""
    under_way = lead.rounds and s.now_ms < lead.round_ms + s.config.heartbeat_interval_ms
    if lead.new_reads and not under_way and s.commit_index >= lead.term_start_index:
        lead.round += 1
        lead.round_ms = s.now_ms
        lead.beat = True
        lead.rounds.append((lead.round, s.commit_index, lead.new_reads))
        lead.new_reads = []
        confirm(s, lead)


def confirm(s: State, lead: Leadership) -> None:
    """Answer every read whose round a majority of the voters has answered."""
    if not lead.rounds:
        return
    progress = lead.progress
    confirmed = reached_by_majority(
        [inf if v == s.id else progress[v].round if progress[v].counts else 0 for v in s.membership.voters]
    )
    while lead.rounds and lead.rounds[0][0] <= confirmed:
        _, index, reads = lead.rounds.popleft()
        _answer(s, reads, index)


def fail_waiting(s: State, lead: Leadership) -> None:
    """Fail all waiting reads, because leadership is lost."""
    for _, _, reads in lead.rounds:
        _answer(s, reads, 0)
    lead.rounds.clear()
    _answer(s, lead.new_reads, 0)
    lead.new_reads = []


def receive_request(s: State, m: ReadIndexRequest) -> None:
    if s.lead is None:
        s.send(m.sender, ReadIndexReply(s.id, s.term, m.context, 0))
    elif not answer_voter(s, s.lead, m):
        s.lead.new_reads.append((m.sender, m.context))


def answer_voter(s: State, lead: Leadership, m: ReadIndexRequest) -> bool:
    """Answer at once if the sender and the leader are a majority. False: the reads need a round."""
    voters = s.membership.voters
    p = lead.progress.get(m.sender)
    if p is None or m.recovering or not p.counts or m.sender not in voters:
        return False
    if 1 + (s.id in voters) < majority(len(voters)) or s.commit_index < lead.term_start_index:
        return False
    s.send(m.sender, ReadIndexReply(s.id, s.term, m.context, s.commit_index))
    return True


def forward(s: State) -> None:
    """Send all reads of this iteration to the leader as one request."""
    if s.forward_contexts:
        request = s.forward_next
        s.forward_next += 1
        s.forwarded[request] = (s.now_ms + s.config.election_timeout_ms, s.forward_contexts, s.commit_index)
        s.forward_contexts = []
        s.send(s.leader, ReadIndexRequest(s.id, s.term, request, s.recovering))


def receive_reply(s: State, m: ReadIndexReply) -> None:
    """Duplicate and late replies are ignored. Raises Contradiction; then the reads have failed."""
    contradicts = is_below_committed(s, m)
    if m.context in s.forwarded:
        _, contexts, committed = s.forwarded.pop(m.context)
        s.reads.extend([Read(context, 0 if contradicts else m.index) for context in contexts])
        if contradicts:
            raise Contradiction(f"it says that {m.index} is the last entry committed, and here {committed} is")


def is_below_committed(s: State, m: ReadIndexReply) -> bool:
    """Whether the read index is below this node's commit index at the time of the request. That is a contradiction: a
    leader has all committed entries (3.6.3), and answers only once it knows them to be committed (6.4)."""
    asked = s.forwarded.get(m.context)
    return asked is not None and 0 < m.index < asked[2]


def deadline_ms(s: State) -> float:
    """When the oldest forwarded request expires. The requests are ordered by deadline."""
    return next(iter(s.forwarded.values()))[0] if s.forwarded else inf


def expire(s: State) -> bool:
    """Fail forwarded reads that got no reply in time. True if there were any."""
    expired = False
    while s.now_ms >= deadline_ms(s):
        _, contexts, _ = s.forwarded.pop(next(iter(s.forwarded)))
        s.reads.extend([Read(context, 0) for context in contexts])
        expired = True
    return expired


def fail_forwarded(s: State) -> None:
    """Fail all forwarded reads, because this node no longer follows that leader."""
    for _, contexts, _ in s.forwarded.values():
        s.reads.extend([Read(context, 0) for context in contexts])
    s.forwarded.clear()
    s.reads.extend([Read(context, 0) for context in s.forward_contexts])
    s.forward_contexts = []


def _answer(s: State, reads: list[tuple[int, int]], index: int) -> None:
    for node, context in reads:
        if node == s.id:
            s.reads.append(Read(context, index))
        else:
            s.send(node, ReadIndexReply(s.id, s.term, context, index))
