"""The rules for membership changes and leadership transfers, as pure functions of the leader's status.

A refusal is an `ChangeResult` with an error code of the HTTP API. Of the core's own checks
(`raft/membership_change.py`), only the temporary ones are repeated here.
"""

from __future__ import annotations

from raftchat.common.units import parse_peer_url
from raftchat.ipc.membership_requests import DONE, IN_PROGRESS, Action, Change, ChangeResult
from raftchat.raft import FollowerStatus, Membership, Role, Status
from raftchat.raft.quorum import majority


def step(status: Status, change: Change, now_ms: float, timeout_ms: float) -> Membership | ChangeResult:
    """Return the membership to propose, or a refusal. A member that was silent for `timeout_ms` counts as down."""
    membership, node = status.membership, change.node
    if status.membership_index > status.commit_index:
        # That change may still be overwritten, or may remove this leader.
        return ChangeResult(IN_PROGRESS, "Not now: another membership change is not committed yet.")
    refusal = _refused(membership, change, status, timeout_ms)
    if refusal is not None:
        return refusal
    match change.action:
        case Action.ADD:
            after = membership.add(node, change.url, learner=change.learner, promoting=not change.learner)
        case Action.REMOVE:
            after = membership.remove(node)
        case Action.PROMOTE:
            after = membership.promote(node)
        case Action.DEMOTE:
            after = membership.demote(node)
        case _:
            raise AssertionError(f"{change.action} changes no membership")
    reachable = {
        voter for voter in after.voters if voter == status.node_id or answers(status, voter, now_ms, timeout_ms)
    }
    if after.voters.keys() != membership.voters.keys() and len(reachable) < majority(len(after.voters)):
        silent = ", ".join(str(voter) for voter in sorted(after.voters.keys() - reachable))
        return ChangeResult(
            "would_lose_quorum",
            f"Of the {len(after.voters)} voters there would be, a majority must answer, and {silent} "
            f"{'do' if ',' in silent else 'does'} not. Start it, or remove it first.",
        )
    return after


def _refused(membership: Membership, change: Change, status: Status, timeout_ms: float) -> ChangeResult | None:
    node = change.node
    if change.action is Action.ADD:
        if (problem := _url_problem(change.url, membership)) is not None:
            return ChangeResult("url_invalid", problem)
        if node in membership:
            return ChangeResult("member_exists", f"Node {node} is a member already, at {membership.members[node]}.")
        for other, url in membership.members.items():
            if url == change.url:
                return ChangeResult("url_in_use", f"Node {other} is at {url} already.")
        return None
    if node not in membership:
        return ChangeResult("member_not_found", f"There is no member {node}.")
    if change.action is Action.PROMOTE:
        if node in membership.voters:
            return ChangeResult("already_voter", f"Node {node} is a voter already.")
        follower = status.followers[node]
        if follower.recovering:
            return ChangeResult("not_caught_up", f"Node {node} cannot vote yet: {why_recovering(status, follower)}.")
        if not follower.caught_up:
            return ChangeResult(
                "not_caught_up", f"Node {node} cannot vote yet: {why_not_caught_up(follower, timeout_ms)}."
            )
    elif membership.voters.keys() == {node}:
        return ChangeResult(
            "last_voter", f"Node {node} is the only voter: without it nothing could be committed any more."
        )
    elif change.action is Action.DEMOTE and node in membership.learners and node not in membership.promoting:
        return ChangeResult("already_learner", f"Node {node} is a learner already.")
    return None


def successor(status: Status, now_ms: float, timeout_ms: float) -> int:
    """The most up-to-date voter that answers and has free disk space; 0: none."""
    candidates = [
        (follower.match_index, node)
        for node, follower in status.followers.items()
        if not (follower.learner or follower.full) and answers(status, node, now_ms, timeout_ms)
    ]
    return max(candidates)[1] if candidates else 0


def can_spare(status: Status, node: int, index: int, now_ms: float, timeout_ms: float) -> bool:
    """Whether this node leads, and a majority without `node` answers and holds entry `index`."""
    holding = {
        other
        for other, follower in status.followers.items()
        if other != node and follower.match_index >= index and answers(status, other, now_ms, timeout_ms)
    }
    voters = status.membership.voters
    return status.role is Role.LEADER and len(voters.keys() & {status.node_id, *holding}) >= majority(len(voters))


def transfer_target(status: Status, to: int, now_ms: float, timeout_ms: float) -> int | ChangeResult:
    """Return the node that should get leadership, or a refusal. DONE: `to` already leads."""
    if to == status.node_id:
        return DONE
    if to:
        if to not in status.membership:
            return ChangeResult("member_not_found", f"There is no member {to}.")
        if to not in status.membership.voters:
            return ChangeResult("not_a_voter", f"Node {to} is a learner, and only voters lead.")
        if not answers(status, to, now_ms, timeout_ms):
            return ChangeResult("transfer_failed", f"Node {to} does not answer.")
        if status.followers[to].full:
            return ChangeResult("transfer_failed", f"The disk of node {to} is full.")
        return to
    return successor(status, now_ms, timeout_ms) or ChangeResult(
        "transfer_failed", "There is no other voter that answers and has room on its disk."
    )


def why_recovering(status: Status, follower: FollowerStatus) -> str:
    """Describe what a recovering member waits for."""
    if not follower.barrier_index:
        return "it lacks what it had acknowledged, and has not begun to recover yet"
    if follower.barrier_index > status.commit_index:
        return f"it is recovering: a majority without it must have entry {follower.barrier_index}"
    return f"it is recovering: it must have entry {follower.barrier_index} itself"


def why_not_caught_up(follower: FollowerStatus, timeout_ms: float) -> str:
    """Describe why a learner has not caught up."""
    if follower.last_contact_ms == float("-inf"):
        return "it has not answered yet"
    if follower.rounds == 0:
        return f"it has been fetching the log for {follower.round_ms / 1000:.1f} s"
    took_ms = max(follower.round_ms, follower.last_round_ms)
    return (
        f"it needs {took_ms / 1000:.1f} s to get what was written meanwhile, or does not answer, and "
        f"{timeout_ms / 1000:.1f} s are allowed"
    )


def _url_problem(url: str, membership: Membership) -> str | None:
    """Why `url` is not a valid, normalised peer URL for this cluster; None if it is."""
    try:
        normal = parse_peer_url(url)
    except ValueError as error:
        return f"{error}."
    scheme = next((url.partition(":")[0] for url in membership.members.values()), "http")
    if not normal.startswith(f"{scheme}:"):
        return f"Either all members use TLS, or none: write it as {scheme}://10.0.0.4:12379."
    return None if url == normal else f"{url} must be written as {normal}."


def answers(status: Status, node: int, now_ms: float, timeout_ms: float) -> bool:
    """Whether the member answered recently. A recovering member does not count."""
    follower = status.followers.get(node)
    return follower is not None and not follower.recovering and now_ms - follower.last_contact_ms < timeout_ms
