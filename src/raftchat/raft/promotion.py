"""Promotes learners to voters once they have caught up (4.2.1).

A round ends when the learner has all entries that the leader had when the round began. If a round takes less than an
election timeout, the learner would not delay commits for longer than that as a voter. The dissertation gives up after
ten rounds. Here rounds continue and show in the status, so a temporarily slow learner needs no operator.
"""

from __future__ import annotations

from raftchat.raft import membership_change
from raftchat.raft.errors import ChangeRefused
from raftchat.raft.progress import CatchingUp, Progress
from raftchat.raft.state import Leadership, State


def observe(s: State, node: int, p: Progress) -> None:
    """Begin and end a learner's rounds. Called with each reply and each heartbeat."""
    if node not in s.membership.learners:
        p.catching_up = None
        return
    round_ = p.catching_up
    if round_ is None:
        p.catching_up = CatchingUp(s.log.last_index, s.now_ms)
    elif p.match_index >= round_.target_index:
        round_.rounds += 1
        round_.last_round_ms = s.now_ms - round_.began_ms
        round_.began_ms = s.now_ms
        round_.target_index = s.log.last_index


def is_caught_up(s: State, p: Progress) -> bool:
    """Whether the last and the current round are short enough, and the learner answers and is not recovering."""
    round_, timeout_ms = p.catching_up, s.config.election_timeout_ms
    return (
        round_ is not None
        and p.counts
        and round_.last_round_ms < timeout_ms
        and s.now_ms - round_.began_ms < timeout_ms
        and s.now_ms - p.contact_ms < timeout_ms
    )


def proceed(s: State, lead: Leadership) -> bool:
    """Promote at most one `promoting` learner that has caught up. Called once per heartbeat.

    True if a membership was appended. Raises OSError from the log; then nothing was appended.
    """
    for node, p in lead.progress.items():
        observe(s, node, p)
    for node in sorted(s.membership.promoting):
        p = lead.progress[node]
        if is_caught_up(s, p):
            try:
                membership_change.propose(s, lead, s.membership.promote(node), 0)
            except ChangeRefused:
                return False  # Another change or a transfer is in progress: retry at the next heartbeat.
            return True
    return False
