"""Recovery of a member that may have lost votes or acknowledged entries.

A member with an empty, older or copied directory gets a new random number, its *incarnation*, and is *recovering*. It
follows its leader, but it neither votes nor campaigns, and its answers count in no majority. Recovery ends when

1. a leader has appended an empty entry, the *barrier*, after it heard of this incarnation;
2. the barrier is committed without counting any recovering member; and
3. the member has that leader's log up to the barrier, and its term, on disk.

So a cluster of three needs both other members for this, and a cluster of five any three of the other four. With two
voters, neither can recover.

Why nothing acknowledged can be lost. Let M be the member, L the leader of term t that appended the barrier b, and Q
the majority that committed b. No member of Q was recovering, so M is not in Q.

*Every leader of a later term has b.* Take the first one without b. A majority elected it. Any two majorities share a
member, also if the configurations differ by one server (4.1), so a member of Q voted for it. That voter had b when it
voted, since it accepts nothing of term t after it voted in a later term. It votes only for a log that is at least as
up to date as its own. So the candidate had b, or an entry of a later leader, who had b.

*A vote that M forgot elects nobody.* It was given before b existed, to a candidate whose log ended then. A
candidate's log does not grow. If the vote was for a term after t, that candidate lacks b and is not elected. If it
was for t or an earlier term, M is in term t now, and gives its vote to nobody without b.

*An acknowledgement that M forgot loses nothing.* It went to the leader of some term u. If u > t, that leader of a
later term would lack b, which is impossible. If u < t, the log of L has everything that was committed with M's help,
since M had forgotten nothing when L was elected. If u = t, it went to L, which has its own log. So all of it is in
the log of L before b, and M gets that log.

*Late messages.* What a leader knows of a member's log belongs to one incarnation, and is forgotten when another one
answers. So an old acknowledgement counts only for what it counted for when it was sent.

Viewstamped Replication Revisited (4.3) asks for answers to a random number instead of an entry. That is not enough: a
forgotten vote may still be under way and elect a leader afterwards (Michael et al., "Recovering Shared Objects
Without Stable Storage", DISC 2017).

A disk that was rolled back in place, as by a virtual machine's snapshot, looks like the original, so its member comes
up with the same incarnation. A follower never removes what it acknowledged in a term. If it lacks that, its leader
stops counting it and tells it, and it recovers. Until then, for about one heartbeat, it may vote wrongly. After a
change of leader only the former leader can notice, by a `Contradiction`. So this is no way to put back a member.

In a new cluster all directories are empty. A member is complete as soon as every other member has said, since this
one started, that it has no term and no entry (`Raft-Chat-New` in `peers/handshake.py`). A forgotten vote or
acknowledgement would have given one of them a term.

`Progress.counts` is the one place that decides who counts. This module does not know why a member recovers, nor what
is on its disk (`datadir/incarnation.py`).
"""

from __future__ import annotations

from raftchat.raft.messages import AppendReply, Recovered, RolledBack
from raftchat.raft.progress import Progress
from raftchat.raft.state import State

# The leader's side


def note_incarnation(s: State, p: Progress, m: AppendReply) -> bool:
    """Record a reply's incarnation before it is processed further. True: the member has just recovered.

    Raises OSError from the log; then nothing was changed.
    """
    if m.incarnation == p.incarnation:
        if not p.recovering or m.recovering:
            return False
        p.recovering = False
        return True
    barrier_index = 0
    if m.recovering:
        first, barrier_index = s.log.append(s.noop, s.term, 0)
        assert first == barrier_index, "the no-op is one record"
        s.appended_ms = s.now_ms
    if p.incarnation or m.recovering:
        # Never mix the acknowledgements of two incarnations: the new one may have a different log.
        next_index = s.log.last_index + 1 if m.success else min(m.conflict_index, s.log.last_index) + 1
        p.reset(next_index)
    p.incarnation = m.incarnation
    p.recovering = m.recovering
    p.barrier_index = barrier_index
    return False


def send_recovered(s: State, node: int, p: Progress) -> None:
    """Send `Recovered` if the barrier is committed. Repeated with each heartbeat until the member confirms."""
    assert p.recovering
    if p.barrier_index <= s.commit_index:
        s.send(node, Recovered(s.id, s.term, p.incarnation, p.barrier_index))


def detect_rollback(s: State, p: Progress, m: AppendReply) -> None:
    """Check whether a refusal shows that the member has lost acknowledged entries.

    A follower never truncates what it acknowledged in a term. The refusal is newer than the acknowledgement if it
    answers a later round. Only a restart of the member together with reordered messages can cause a false alarm. The
    member then ignores `RolledBack`, and its next reply corrects the leader.
    """
    if m.match_index < p.match_index and (p.lost_entries or m.round > p.round):
        p.lost_entries = True
        p.lost_index = p.match_index
        s.send(m.sender, RolledBack(s.id, s.term, m.incarnation, p.match_index))


# The side of the member that recovers


def receive_recovered(s: State, m: Recovered) -> None:
    assert m.term == s.term
    if s.recovering and m.incarnation == s.incarnation and m.sender == s.leader:
        s.following.barrier_index = m.index


def receive_rolled_back(s: State, m: RolledBack) -> None:
    assert m.term == s.term
    if m.incarnation == s.incarnation and m.sender == s.leader and s.log.last_index < m.index:
        s.recovering = s.rolled_back = True


def begin(s: State, incarnation: int) -> None:
    assert s.rolled_back
    assert incarnation not in (0, s.incarnation), "each incarnation has a new number"
    s.incarnation = incarnation
    s.rolled_back = False
    s.following.barrier_index = 0  # It belonged to the previous incarnation.


def may_end(s: State) -> bool:
    """Whether the log up to the committed barrier, and the term, are durable here."""
    return s.recovering and 0 < s.following.barrier_index <= s.match_index and s.hard_is_durable


def is_new(s: State) -> bool:
    return s.term == 0 and s.log.last_index == 0


def end(s: State) -> None:
    assert may_end(s) or is_new(s)
    s.recovering = False
    # Force a reply, so that the leader learns of the recovery.
    s.following.acked_index = -1
    if not s.leader:
        # A new cluster: nobody is disturbed by an early election, and it saves a time-out.
        s.election_deadline_ms = s.now_ms + s.election_timeout() - s.config.election_timeout_ms
