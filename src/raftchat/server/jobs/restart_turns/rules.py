"""Decides when a node may take the turn to restart, and when a turn ends. No I/O, no clock."""

from __future__ import annotations

from collections.abc import Callable

from raftchat.chat.cluster.restart_turns import Claim, EndTurn, RestartTurns
from raftchat.server.jobs.health.members import ClusterStatus, Member

USABLE_SHARE = 1 / 4
"""The share of `restart_turn_ms` within which the restart must begin. The rest is for the node to stop."""
_UNUSED_SHARE = 2 / 3
"""The share of `restart_turn_ms` after which a node that has not restarted gives its turn back."""


def why_needed(status: ClusterStatus, index: int, election_timeout_ms: int) -> str:
    """Say why the cluster cannot spare the node of `status`. Empty: all other voters are up and complete to `index`."""
    reasons = {each.id: _why_unfit(each, index, election_timeout_ms) for each in status.voters if each.id != status.id}
    return " ".join(f"Node {node} {reason}." for node, reason in reasons.items() if reason)


def _why_unfit(member: Member, index: int, election_timeout_ms: int) -> str:
    if member.is_down(election_timeout_ms):
        return "is down: start it, or remove it if it is lost"
    if not member.version:
        return "does not answer"
    if member.recovering:
        return "is still fetching its data"
    if member.disk_full:
        return "has a full disk"
    return "is catching up" if min(member.match_index or 0, member.files.complete_index) < index else ""


class TurnTimer:
    """Times turns for one run of one node. It uses that node's monotonic clock, as log time may jump at an election."""

    def __init__(self, turn_ms: int, start_id: str, runs_version: Callable[[Claim], bool]) -> None:
        """`runs_version(claim)`: whether this node runs the version that the claim names."""
        self._turn_ms = turn_ms
        self._start_id = start_id
        self._runs_version = runs_version
        self._seen_id, self._seen_ms = 0, 0.0

    def due(self, turns: RestartTurns, node: int, is_member: Callable[[int], bool], now_ms: float) -> EndTurn | None:
        """Return the command that this node should propose now, if any. Call it only while the node is ready."""
        for failure in turns.failures.values():
            if failure.claim.node == node:
                end = self._own_end(failure.id, failure.claim)
                if not (failure.is_reverted and end.outcome == "reverted"):
                    return end
        if (turn := turns.current) is None:
            return None
        if turn.id != self._seen_id:
            self._seen_id, self._seen_ms = turn.id, now_ms
        share = (now_ms - self._seen_ms) / self._turn_ms
        if turn.claim.node != node:
            return EndTurn(turn.id, "overdue") if share >= 1 or not is_member(turn.claim.node) else None
        end = self._own_end(turn.id, turn.claim)
        return end if end.outcome != "unused" or share >= _UNUSED_SHARE else None

    def _own_end(self, id: int, claim: Claim) -> EndTurn:
        if claim.start_id == self._start_id:
            return EndTurn(id, "unused")
        return EndTurn(id, "ready" if not claim.version or self._runs_version(claim) else "reverted")
