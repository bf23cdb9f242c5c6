"""Voluntary leadership transfers: when this node is unfit to lead, and before it shuts down.

If a transfer fails, the node keeps leading. Transfers for the same reason are rate-limited, because the other nodes may
have the same problem.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from enum import Enum
from math import inf

from raftchat.config import Config
from raftchat.node.leader_contact import LeaderContact
from raftchat.node.membership import rules
from raftchat.raft import Raft, Role, Status
from raftchat.raft.quorum import majority

log = logging.getLogger(__name__)


FILES_INTERVAL_MS = 3_600_000


class StepDownReason(Enum):
    """Why a leader steps down. The value appears in the log."""

    DISK_FULL = "its disk is full"
    CLOCK = "its wall clock leapt, or differs from the others'"
    FILES = "its files are damaged"
    WORKER = "the worker that does the leader's tasks keeps crashing"


class StepDownPolicy:
    def __init__(self, config: Config, raft: Raft, contact: LeaderContact) -> None:
        self._timeout_ms = config.election_timeout_ms
        self._interval_ms = {
            StepDownReason.DISK_FULL: config.store_retry_ms,
            StepDownReason.CLOCK: config.store_retry_ms,
            StepDownReason.FILES: FILES_INTERVAL_MS,
            StepDownReason.WORKER: config.store_retry_ms,
        }
        self._raft = raft
        self._leader_contact = contact
        self._not_before_ms: dict[StepDownReason, float] = {}
        self._settled_ms = 2 * config.clock_settle_ms
        """A node that has led for half of this time trusts its clock again."""
        self._handed = 0, -inf
        """Term and time in which leadership was last handed over because of the clock."""
        self._stays_in = 0
        """The term in which this node keeps leading despite its clock."""

    def ask(self, reason: StepDownReason) -> bool:
        """Try to transfer leadership, and return whether a transfer is in progress. A leader may call this often."""
        if self._raft.is_transferring:
            return True
        now_ms = self._leader_contact.now_ms
        if reason is StepDownReason.CLOCK and self._leadership_returned(now_ms):
            return False
        if now_ms < self._not_before_ms.get(reason, 0.0) or self._leader_contact.stopping:
            return False
        status = self._raft.status()
        successor = rules.successor(status, now_ms, self._timeout_ms)
        if not successor or (reason is StepDownReason.DISK_FULL and not self._others_have_space(status)):
            # Check again soon, but not for every post.
            self._not_before_ms[reason] = now_ms + self._timeout_ms
            return False
        self._not_before_ms[reason] = now_ms + self._interval_ms[reason]
        if reason is StepDownReason.CLOCK:
            self._handed = self._raft.term, now_ms
        log.error("This node hands leadership over: %s", reason.value, extra={"to": successor})
        self._raft.transfer_leadership(successor)
        return True

    def _leadership_returned(self, now_ms: float) -> bool:
        """Whether leadership came back soon after a transfer, which means that the other clocks are no better.

        This node then stays. Otherwise leadership would rotate for ever, and no node would lead long enough to trust
        its clock again.
        """
        term, handed_ms = self._handed
        if self._raft.term not in (term, self._stays_in) and now_ms - handed_ms < self._settled_ms:
            self._stays_in = self._raft.term
        return self._raft.term == self._stays_in

    def _others_have_space(self, status: Status) -> bool:
        """Whether a majority without this node can store posts. Otherwise leadership would only rotate."""
        voters = status.membership.voters
        with_space = [
            voter
            for voter in voters
            if rules.answers(status, voter, self._leader_contact.now_ms, self._timeout_ms)
            and not status.followers[voter].full
        ]
        return len(with_space) >= majority(len(voters))


class ShutdownTransfer:
    """Transfers leadership to the most up-to-date reachable voter before shutdown (Raft thesis, 3.10)."""

    def __init__(
        self, config: Config, raft: Raft, later: Callable[[float, Callable[[], None]], object], done: Callable[[], None]
    ) -> None:
        """`later(seconds, call)` sets a timer. `done()` is called once per `begin`, with or without a successor."""
        self._timeout_ms = config.election_timeout_ms
        self._raft = raft
        self._later = later
        self._done = done
        self._under_way = False

    def begin(self, now_ms: float) -> bool:
        """Return whether a transfer started. If so, an iteration must follow. If not, `done` was already called."""
        status = self._raft.status()
        successor = rules.successor(status, now_ms, self._timeout_ms)
        self._under_way = True
        if status.role is not Role.LEADER or not successor:
            self._end()
            return False
        log.info("Handing leadership over", extra={"to": successor})
        self._raft.transfer_leadership(successor)
        self._later(self._timeout_ms / 1000, self._end)
        return True

    def check(self) -> None:
        """Called after each iteration."""
        if self._under_way and self._raft.role is not Role.LEADER:
            self._end()

    def _end(self) -> None:
        if self._under_way:
            self._under_way = False
            self._done()
