"""The leader's side of AppendEntries (3.5), including follower catch-up by entries, and the commit rule (3.6.2).

A follower gets InstallSnapshot instead if the log lacks its next entry, or if it is below the threshold that
`node/catch_up.py` sets.

`replicate` runs once per iteration, so all proposals of an iteration leave together. Does not know elections or the
disk, whose progress arrives as `State.durable_index`.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable
from dataclasses import replace
from math import inf

from raftchat.raft import promotion, read_index, recovery
from raftchat.raft.append import commit, highest_up_to_term
from raftchat.raft.errors import Contradiction
from raftchat.raft.messages import AppendEntries, AppendReply
from raftchat.raft.progress import Flow, Progress
from raftchat.raft.quorum import majority, reached_by_majority
from raftchat.raft.state import Leadership, State

# AppendEntries of this iteration by (next index, bytes allowed; 0: none): followers at one place get one object.
MessageCache = dict[tuple[int, int], AppendEntries]


def replicate(s: State, lead: Leadership, waiting: Container[int] = ()) -> None:
    """Send everybody what is due: entries, else the commit index if it moved, else a heartbeat if it is time.

    Those in `waiting` get theirs with the next heartbeat, or when they no longer wait.

    Cython twin: `raft/_steady.pyx::replicate`.
    """
    cache: MessageCache = {}
    beat, lead.beat = lead.beat, False
    for node, p in lead.progress.items():
        if node in waiting and not (beat or lead.transfer_to or lead.leaving):
            continue
        if s.snapshot is not None and p.flow is not Flow.SNAPSHOT and _needs_snapshot(s, p):
            p.snapshot(s.snapshot.last_index)
        if p.flow is Flow.REPLICATE:
            if not _send_entries(s, lead, node, p, cache) and (beat or p.commit_sent < s.commit_index):
                _send(s, lead, node, p, p.next_index, 0, cache)
        elif p.flow is Flow.PROBE:
            _probe(s, lead, node, p, beat, cache)
        elif beat or not p.probe_sent:
            _send_snapshot(s, lead, node, p)
        if beat and p.recovering:
            recovery.send_recovered(s, node, p)


def spare_voters(s: State, lead: Leadership, is_needed: Callable[[int], bool]) -> list[int]:
    """The voters that keep up, beyond those that `is_needed` names and the fastest that complete a majority."""
    voters = s.membership.voters
    ranked = sorted(
        (not is_needed(node), -p.match_index, p.contact_ms, node)
        for node, p in lead.progress.items()
        if node in voters and p.counts and not p.full and p.flow is Flow.REPLICATE and p.next_index > s.commit_index
    )
    return [node for may_wait, _, _, node in ranked[majority(len(voters)) - (s.id in voters) :] if may_wait]


def _needs_snapshot(s: State, p: Progress) -> bool:
    """Whether the log no longer has the member's next entry, or so much is missing that a snapshot is faster.

    The second case also applies if the snapshot was made after catching up began. It does not apply to a member that
    had caught up once: that one is slow or busy, and installing a snapshot would disconnect its clients.
    """
    if p.next_index < s.log.first_index:
        return True
    if p.flow is Flow.PROBE:
        return p.next_index < s.snapshot_better_below and p.takes_snapshot
    return p.match_index + 1 < s.snapshot_better_below and p.match_index < p.target_index and p.takes_snapshot


def _send_entries(s: State, lead: Leadership, node: int, p: Progress, cache: MessageCache) -> bool:
    """Pipelining (10.2.1): send batches without waiting for replies, as far as the window allows.

    Cython twin: `raft/_steady.pyx::replicate`.
    """
    config, last_index = s.config, s.log.last_index
    sent = False
    while p.next_index <= last_index and len(p.inflight) < config.inflight_max_messages:
        window_bytes = config.inflight_max_bytes - p.inflight_bytes
        if p.inflight and window_bytes < config.append_size_max_bytes:
            break  # A record is never larger than one AppendEntries, so what is sent always fits into the window.
        message = _send(s, lead, node, p, p.next_index, config.append_size_max_bytes, cache)
        assert message.batch is not None
        p.sent(message.batch.last_index, len(message.batch.data))
        sent = True
    return sent


def _probe(s: State, lead: Leadership, node: int, p: Progress, beat: bool, cache: MessageCache) -> None:
    """The first probe carries entries, as it usually matches. Repeats do not, as the member is usually down."""
    if p.next_index < s.log.first_index:
        # Neither the entries nor a snapshot are available: send heartbeats only.
        if beat:
            _send(s, lead, node, p, s.log.first_index, 0, cache)
    elif not p.probe_sent:
        p.probe_sent = True
        _send(s, lead, node, p, p.next_index, s.config.append_size_max_bytes, cache)
    elif beat:
        _send(s, lead, node, p, p.next_index, 0, cache)


def _send(
    s: State, lead: Leadership, node: int, p: Progress, next_index: int, max_bytes: int, cache: MessageCache
) -> AppendEntries:
    """Cython twin: `raft/_steady.pyx::append_entries`."""
    message = cache.get((next_index, max_bytes))
    if message is None:
        prev_index = next_index - 1
        prev_term = s.log.term_at(prev_index)
        batch = s.log.slice(next_index, max_bytes) if max_bytes else None
        message = AppendEntries(s.id, s.term, prev_index, prev_term, s.commit_index, lead.round, batch)
        cache[next_index, max_bytes] = message
    s.messages.append((node, message))
    p.commit_sent = s.commit_index
    return message


def _send_snapshot(s: State, lead: Leadership, node: int, p: Progress) -> None:
    """Chapter 5. Repeated with every heartbeat until the follower has it; it is also the heartbeat."""
    snapshot = s.snapshot
    assert snapshot is not None
    assert snapshot.last_index >= s.log.first_index - 1, "the log goes on where the snapshot ends"
    p.probe_sent = True
    s.send(node, replace(snapshot, term=s.term, round=lead.round))


def receive_append_reply(s: State, lead: Leadership, m: AppendReply) -> None:
    """Cython twin: `raft/_steady.pyx::receive_reply`."""
    assert m.term == s.term
    p = lead.progress.get(m.sender)
    if p is None:
        return  # Not a member any more.
    if not m.success and not m.conflict_index:
        return  # It refuses an earlier term's message, maybe ours, and has no incarnation or round.
    if m.success and m.match_index > s.log.last_index:
        raise Contradiction(
            f"it says that it holds entry {m.match_index} of this log, which ends at {s.log.last_index}"
        )
    counts_now = recovery.note_incarnation(s, p, m)
    p.contact_ms = s.now_ms
    p.full = m.full
    if m.success:
        _accepted(s, lead, p, m.match_index)
    else:
        recovery.detect_rollback(s, p, m)
        _refused(s, p, m)
    promotion.observe(s, m.sender, p)
    if counts_now:
        advance_commit(s, lead)
    if m.round > p.round or counts_now:
        p.round = max(m.round, p.round)
        read_index.confirm(s, lead)


def may_wait(s: State, lead: Leadership, m: AppendReply) -> bool:
    """Whether the reply is no news and no read waits for it."""
    return not lead.rounds and is_redundant(s, lead, m)


def is_redundant(s: State, lead: Leadership, m: AppendReply) -> bool:
    """Whether the reply's only news is its round, and nothing is left to send to the member."""
    p = lead.progress.get(m.sender)
    return (
        p is not None
        and m.success
        and m.match_index <= s.commit_index
        and is_idle(s, p)
        and p.catching_up is None
        and m.incarnation == p.incarnation
        and p.counts
        and not m.recovering
        and m.full == p.full
        and not lead.transfer_to
    )


def is_idle(s: State, p: Progress) -> bool:
    """Whether the whole log was sent to the member."""
    return p.flow is Flow.REPLICATE and p.next_index > s.log.last_index


def beat(s: State, lead: Leadership, nodes: Iterable[int]) -> None:
    """Send a heartbeat to each of these idle members."""
    cache: MessageCache = {}
    for node in nodes:
        p = lead.progress[node]
        _send(s, lead, node, p, p.next_index, 0, cache)


def _accepted(s: State, lead: Leadership, p: Progress, match_index: int) -> None:
    if p.lost_entries and match_index >= p.match_index:
        p.lost_entries = False  # An old refusal was taken for a new one.
    moved = p.acknowledged(match_index)
    if p.flow is Flow.PROBE or (
        p.flow is Flow.SNAPSHOT and p.match_index >= max(s.log.first_index - 1, p.snapshot_index)
    ):
        p.replicate(s.log.last_index)
    if moved:
        advance_commit(s, lead)


def _refused(s: State, p: Progress, m: AppendReply) -> None:
    """3.5: probe further back. Whole terms are skipped, since terms never decrease in either log."""
    stale = m.conflict_index <= p.match_index or (p.flow is Flow.PROBE and m.conflict_index != p.next_index - 1)
    if stale or p.flow is Flow.SNAPSHOT:
        return
    lowest = max(p.match_index, s.log.first_index - 1)
    common_index = highest_up_to_term(s.log, lowest, min(m.hint_index, s.log.last_index), m.hint_term)
    if m.hint_index < s.log.first_index - 1:
        common_index = max(m.hint_index, p.match_index)
    p.probe(min(common_index, m.conflict_index - 1) + 1)


def advance_commit(s: State, lead: Leadership) -> None:
    """3.6.2: only entries of the current term are committed by counting. Earlier entries are committed with them.

    Cython twin: `raft/_steady.pyx::advance_commit`.
    """
    index = durable_on_majority(s, lead, s.durable_index)
    if index <= s.commit_index or index < lead.term_start_index:
        return
    commit(s, index)
    uncommitted = lead.uncommitted
    while uncommitted and uncommitted[0][0] <= index:
        lead.uncommitted_bytes -= uncommitted.popleft()[1]
    if not s.is_voter and s.history[-1][0] <= index:
        lead.leaving = True  # 4.2.2: once its removal is committed, a leader steps down.


def durable_on_majority(s: State, lead: Leadership, own_index: int) -> int:
    """The highest index that is durable on a majority, if the leader's log is durable up to `own_index`.

    Cython twin: `raft/_steady.pyx::advance_commit`.
    """
    progress = lead.progress
    return reached_by_majority(
        [own_index if v == s.id else progress[v].match_index if progress[v].counts else 0 for v in s.membership.voters]
    )


def majority_has_space(s: State, lead: Leadership) -> bool:
    """Whether a majority of the voters has disk space, by their last replies. The leader counts as having it."""
    voters, progress = s.membership.voters, lead.progress
    full = sum([v != s.id and progress[v].full for v in voters])
    return len(voters) - full >= majority(len(voters))


def has_quorum_contact(s: State, lead: Leadership) -> bool:
    """6.2: a leader steps down if an election timeout passes without a majority answering."""
    progress = lead.progress
    contact_ms = reached_by_majority([inf if v == s.id else _contact_ms(progress[v]) for v in s.membership.voters])
    return s.now_ms - contact_ms < s.config.election_timeout_ms


def _contact_ms(p: Progress) -> float:
    return max(p.contact_ms, p.since_ms) if p.counts else -inf
