"""Logs changes of leadership and problems of members.

Each change is logged once. A lasting problem is repeated at intervals, so the last hour of the log always shows it.

    INFO     became leader, stepped down, another leader, standing for election, a member or a leader is back
    WARNING  no leader for two election timeouts; a member that the leader has not heard from for three
    ERROR    a member lacks what it had acknowledged, or contradicts this node

It inspects the core after each iteration and changes nothing.
"""

from __future__ import annotations

import logging
from collections.abc import Callable, Mapping
from math import inf

from raftchat.config import Config
from raftchat.raft import FollowerStatus, Role

log = logging.getLogger(__name__)

LEADERLESS_TIMEOUTS = 2
SILENT_TIMEOUTS = 3
REPEAT_INTERVAL_MS = 600_000
"""Interval at which a lasting problem is logged again."""
NONE: Mapping[int, str] = {}
_CAMPAIGNING = (Role.PRECANDIDATE, Role.CANDIDATE)


class EventLogger:
    def __init__(self, config: Config, node_id: int, now_ms: float) -> None:
        self._election_timeout_ms = config.election_timeout_ms
        self._node_id = node_id
        self._role = Role.FOLLOWER
        self._leader = 0
        self._campaigned = False
        """This node has stood for election since it last knew a leader. Further attempts are not logged."""
        self._leaderless_since_ms = now_ms
        self._leaderless_due_ms = now_ms + LEADERLESS_TIMEOUTS * self._election_timeout_ms
        """When to say that there is no leader; inf: there is one."""
        self._leaderless_logged = False
        self._listens_since_ms = now_ms
        """Silence counts only from this time. Before it, this node did not lead or was stalled itself."""
        self._checked_ms = now_ms
        self._members_due_ms = now_ms
        self._known: dict[int, float] = {}
        """Member → when this node first checked it. A newcomer's silence counts only from then."""
        self._silent: dict[int, float] = {}
        """Silent member → when to log it again."""
        self._forgot: dict[int, int] = {}
        """Member → the highest acknowledged entry that was logged as lost."""
        self._contradicted: dict[int, float] = {}
        """Node → when to say again that it contradicts this one."""

    @property
    def deadline_ms(self) -> float:
        """When the next `check` is due even if nothing happens; inf if not at all."""
        return self._leaderless_due_ms

    def check(
        self,
        now_ms: float,
        role: Role,
        term: int,
        leader: int,
        followers: Callable[[], Mapping[int, FollowerStatus]],
        contradictions: Mapping[int, str] = NONE,
    ) -> None:
        """`followers()` is called once per election timeout, and only on a leader. `contradictions`: from the core."""
        for node, what in contradictions.items():
            if now_ms >= self._contradicted.get(node, 0):
                self._contradicted[node] = now_ms + REPEAT_INTERVAL_MS
                log.error(
                    "Node %d contradicts this node: %s. The files of one of the two are not those that it wrote, as "
                    "after a disk was rolled back. `raft-chat status` names the one to replace. Keep its directory, "
                    "which may hold acknowledged messages that the others lack",
                    node,
                    what,
                )
        if role is not self._role or leader != self._leader:
            self._changed(now_ms, role, term, leader)
        if now_ms >= self._leaderless_due_ms:
            self._leaderless_due_ms, self._leaderless_logged = now_ms + REPEAT_INTERVAL_MS, True
            log.warning(
                "No leader for %s: is a majority of the members running, reachable and not recovering?",
                format_duration(now_ms - self._leaderless_since_ms),
                extra={"term": term},
            )
        if now_ms - self._checked_ms > self._election_timeout_ms:
            self._listens_since_ms = now_ms
        self._checked_ms = now_ms
        if role is Role.LEADER and now_ms >= self._members_due_ms:
            self._members_due_ms = now_ms + self._election_timeout_ms
            self._check_members(now_ms, followers())

    def _changed(self, now_ms: float, role: Role, term: int, leader: int) -> None:
        extra = {"term": term, "node": self._node_id}
        if self._role is Role.LEADER and role is not Role.LEADER:
            log.info("Stepped down", extra=extra)
            self._silent.clear()
            self._forgot.clear()
        if role is Role.LEADER and self._role is not Role.LEADER:
            log.info("Became leader", extra=extra)
            self._listens_since_ms = now_ms
        elif role in _CAMPAIGNING and not self._campaigned:
            self._campaigned = True
            log.info("Standing for election", extra={**extra, "former_leader": self._leader})
        elif leader not in (0, self._leader, self._node_id):
            log.info("Leader is %d", leader, extra={**extra, "leader": leader})
        if leader == 0 and self._leader:
            self._leaderless_since_ms = now_ms
            self._leaderless_due_ms = now_ms + LEADERLESS_TIMEOUTS * self._election_timeout_ms
        elif leader:
            self._campaigned = False
            if self._leaderless_logged:
                log.info("There is a leader again", extra={"term": term, "leader": leader})
            self._leaderless_due_ms, self._leaderless_logged = inf, False
        self._role, self._leader = role, leader

    def _check_members(self, now_ms: float, followers: Mapping[int, FollowerStatus]) -> None:
        self._silent = {member: due_ms for member, due_ms in self._silent.items() if member in followers}
        self._known = {member: self._known.get(member, now_ms) for member in followers}
        for member, follower in followers.items():
            if follower.lost_index > self._forgot.get(member, 0):
                self._forgot[member] = follower.lost_index
                log.error(
                    "A member lacked entries that it had acknowledged, and has to recover: its disk was put back to an "
                    "earlier state, or loses what was flushed",
                    extra={"member": member, "acknowledged_index": follower.lost_index},
                )
            heard_ms = max(follower.last_contact_ms, self._listens_since_ms, self._known[member])
            if now_ms - heard_ms < SILENT_TIMEOUTS * self._election_timeout_ms:
                if member in self._silent and follower.last_contact_ms >= heard_ms:
                    del self._silent[member]
                    log.info("A member answers again", extra={"member": member})
            elif now_ms >= self._silent.get(member, 0):
                self._silent[member] = now_ms + REPEAT_INTERVAL_MS
                log.warning(
                    "A member has been silent for %s: is it running and reachable?",
                    format_duration(now_ms - heard_ms),
                    extra={"member": member},
                )


def format_duration(ms: float) -> str:
    """Format a duration for log lines."""
    hours, minutes = divmod(int(ms / 60_000), 60)
    if not hours and minutes < 2:
        return f"{ms / 1000:.1f} s"
    return " ".join(f"{count} {unit}" for count, unit in ((hours, "h"), (minutes, "min")) if count)
