"""Limits password attempts across the cluster. The leader decides, and every node keeps a copy of the counts.

A node checks its own counts first, then asks the leader. The leader counts each allowed attempt and tells the other
nodes. So a new leader has the counts, and a node can decide alone if the leader does not answer. Counts are in memory
only and are lost at a restart. This module sees digests of names and addresses, and no passwords.
"""

from __future__ import annotations

import logging
import math
from asyncio import TimerHandle
from collections.abc import Callable

from raftchat.chat.accounts.attempts import Attempts, LoginSource
from raftchat.config import Config
from raftchat.node.driver_interfaces import Network
from raftchat.peers.codec import Attempt, AttemptAnswer, AttemptEvent
from raftchat.raft import Raft

log = logging.getLogger(__name__)

Reply = Callable[[int], None]
"""Receives the milliseconds to wait; 0: the attempt is allowed and was counted."""
LOG_INTERVAL_MS = 10_000


class LoginLimiter:
    def __init__(
        self,
        config: Config,
        node_id: int,
        raft: Raft,
        transport: Network,
        call_later: Callable[[float, Callable[[], None]], TimerHandle],
        now_ms: Callable[[], float],
    ) -> None:
        """`call_later(seconds, function)`. `now_ms()` never goes back."""
        self._timeout_s = config.attempt_timeout_ms / 1000
        self._node_id = node_id
        self._raft = raft
        self._transport = transport
        self._call_later = call_later
        self._now_ms = now_ms
        self._attempts = Attempts(config.login_attempts_max, config.login_window_ms / 1000)
        self._request = 0
        self._asked: dict[int, tuple[int, LoginSource, Reply, TimerHandle]] = {}
        """Request → (node asked, name and address, callback, timeout)."""
        self._logged_ms = -math.inf

    # From this node's workers

    def ask(self, who: LoginSource, reply: Reply) -> None:
        """Decide on an attempt, and call `reply` once with the result."""
        leader = self._raft.leader
        # If the local counts already refuse the attempt, the leader need not be asked.
        if not self._wait_ms(who) and leader not in (0, self._node_id):
            self._request += 1
            request = self._request
            if self._transport.send(leader, Attempt(request, AttemptEvent.ASKED, who)):
                self._transport.flush()
                timer = self._call_later(self._timeout_s, lambda: self._time_out(request))
                self._asked[request] = (leader, who, reply, timer)
                return
        reply(self._decide(who))

    def right(self, who: LoginSource) -> None:
        """An allowed attempt had the right password."""
        self._attempts.succeeded(who)
        self._broadcast(AttemptEvent.RIGHT, who)

    # From other nodes

    def take(self, sender: int, message: Attempt | AttemptAnswer) -> None:
        match message:
            case Attempt(request, AttemptEvent.ASKED, who):
                # A former leader answers too, because it has the same counts.
                self._transport.send(sender, AttemptAnswer(request, self._decide(who, sender)))
                self._transport.flush()
            case Attempt(_, AttemptEvent.COUNTED, who):
                self._attempts.count(who, self._now_s())
            case Attempt(_, AttemptEvent.RIGHT, who):
                self._attempts.succeeded(who)
            case AttemptAnswer(request, wait_ms):
                self._answered(sender, request, wait_ms)

    def _answered(self, sender: int, request: int, wait_ms: int) -> None:
        if request not in self._asked or self._asked[request][0] != sender:
            return  # Too late.
        _, who, reply, timer = self._asked.pop(request)
        timer.cancel()
        if not wait_ms:
            self._attempts.count(who, self._now_s())
        reply(wait_ms)

    def _time_out(self, request: int) -> None:
        _, who, reply, _ = self._asked.pop(request)
        reply(self._decide(who))

    def _decide(self, who: LoginSource, sender: int = 0) -> int:
        """Return the milliseconds to wait, or 0. `sender` learns the result from the answer, so it is not notified."""
        wait_ms = self._wait_ms(who)
        if wait_ms:
            self._log_refused(wait_ms)
        else:
            self._attempts.count(who, self._now_s())
            self._broadcast(AttemptEvent.COUNTED, who, sender)
        return wait_ms

    def _wait_ms(self, who: LoginSource) -> int:
        return math.ceil(self._attempts.wait_s(who, self._now_s()) * 1000)

    def _broadcast(self, event: AttemptEvent, who: LoginSource, but: int = 0) -> None:
        for member in self._raft.possible_members:
            if member not in (self._node_id, but):
                self._transport.send(member, Attempt(0, event, who))
        self._transport.flush()

    def _log_refused(self, wait_ms: int) -> None:
        """The name is not logged: it may be a password typed into the wrong field."""
        now_ms = self._now_ms()
        if now_ms - self._logged_ms >= LOG_INTERVAL_MS:
            self._logged_ms = now_ms
            log.warning("Too many wrong passwords: more are refused", extra={"for_ms": wait_ms})

    def _now_s(self) -> float:
        return self._now_ms() / 1000
