"""Builds the status of a leader and its followers."""

from __future__ import annotations

from raftchat.raft import FollowerStatus, Membership, Role, Status

NOW_MS = 10_000.0


def follower(
    match: int = 9, *, learner: bool = False, heard_ms: float = NOW_MS, caught_up: bool = True
) -> FollowerStatus:
    return FollowerStatus(match, match + 1, "replicate", 0, 0, heard_ms, learner, False, caught_up, 3, 2500.0, 40.0)


def url(node: int) -> str:
    return f"http://node{node}:1"


def status(voters: int = 3, learners: int = 0, **followers: FollowerStatus) -> Status:
    """Node 1 leads; all others answer unless said otherwise (`n2=…`)."""
    membership = Membership(
        {node: url(node) for node in range(1, voters + 1)},
        {node: url(node) for node in range(voters + 1, voters + learners + 1)},
    )
    known = {node: follower(learner=node > voters) for node in membership.members if node != 1}
    known |= {int(name[1:]): value for name, value in followers.items()}
    return Status(1, Role.LEADER, 3, 1, 1, 9, 9, 9, membership, 0, 0, 0, known)
