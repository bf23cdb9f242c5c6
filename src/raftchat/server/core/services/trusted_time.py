"""Asks the Raft process which time the leader trusts (`maintenance/trusted_time.py`).

Log time is no safe measure for a step that cannot be undone: one entry with a wrong clock moves it far ahead. So
a leader's worker asks here before it removes, sends or ends something because its time has come.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress

import msgspec

from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services

log = logging.getLogger(__name__)

_LOOK_S = 0.5
_AHEAD_MAX_MS = 6 * 3_600_000


class TrustedTime(msgspec.Struct, rename="pascal"):
    now_ms: int
    """The trusted time: whatever has expired by then has expired by all clocks."""
    doubted_from_ms: int = 0
    """The wall clock's time when this node began to lead far ahead of its log, as long as that is doubted."""
    is_log_ahead: bool = False
    """A former clock has left the log's time ahead of the wall clock."""
    is_alone: bool = False
    """The cluster has no other member."""

    def doubts(self, due_ms: float) -> bool:
        """Whether something that is due at this time has to wait, because the wall clock may be wrong.

        That holds for what fell due before this node began to lead with a clock that is far ahead of its log.
        """
        return self.doubted_from_ms > 0 and due_ms <= self.doubted_from_ms

    def spares_access(self, ends_ms: int, log_time_ms: int) -> bool:
        """Whether access that has ended by the wall clock is only refused for now, so that it can return.

        Other members learn the time only from the log, so with them the end must be committed at once.
        """
        return self.is_alone and ends_ms > log_time_ms and self.doubts(ends_ms)


async def trusted_time(services: Services) -> TrustedTime:
    """Ask the Raft process for the time that it trusts. Raises Problem, also if this node is not the leader."""
    try:
        status = await services.link.status(services.config.status_timeout_ms)
    except TimeoutError, ConnectionError:
        raise Problem("raft_process_silent") from None
    if status["Clock"] is None:
        raise Problem("no_leader")
    return msgspec.convert(status["Clock"] | {"IsAlone": len(status["Members"]) == 1}, TrustedTime)


async def wait_until_stamps_are_safe(services: Services, doing: str) -> None:
    """After a start, hold back background work whose first entry would stamp the log with a doubted clock for good.

    It waits only on a sole node whose clock is hours ahead of its log. That ends when the clock is trusted or set
    right, or when a client has written something. `doing` names the work in the node's log.
    """
    replica, link, domain = services.replica, services.link, services.config.domain
    is_logged = False
    while True:
        if replica.replayed:
            if services.time_ms() - replica.state.applied_time_ms <= _AHEAD_MAX_MS:
                return
            if domain and replica.state.domain.certificate(domain) is None:
                return  # As after an import. Without its first certificate, nobody could reach the node.
            # An expired certificate is no such exception: a clock that is months ahead makes every one look expired.
            if link.leader.node_id and not link.leads:
                return
            with suppress(Problem):
                if link.leads:
                    time = await trusted_time(services)
                    if not (time.is_alone and time.doubted_from_ms):
                        return
                    if not is_logged:
                        log.info("Waiting until the clock is trusted or somebody writes: %s", doing)
                        is_logged = True
        await asyncio.sleep(_LOOK_S)
