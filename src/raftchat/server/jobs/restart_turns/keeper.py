"""Takes the turn to restart for this node, and ends turns, so that none depends on the command that asked for it."""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from pathlib import Path

import msgspec

from raftchat import __version__
from raftchat.chat.cluster.restart_turns import Claim, TakeTurn
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.health.members import ClusterStatus
from raftchat.server.jobs.restart_turns.rules import TurnTimer, why_needed

log = logging.getLogger(__name__)

_CODE = Path(__file__).resolve()
"""Where this process's code lies. It is resolved at the start, because an upgrade may change a link in the path."""
_INTERVAL_S = 0.5
_SETTLED_CHECKS = 3
"""A node must be ready at this many checks in a row, so that a version that crashes at once does not count as ready."""
_CATCH_UP_CHECKS = 10
_CATCH_UP_PAUSE_S = 0.2


def _runs_version(claim: Claim) -> bool:
    return _CODE.is_relative_to(claim.folder) if claim.folder else claim.version == __version__


class TurnKeeper(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.start_id = services.signals.worker
        """The random name of this run of the node. The supervisor gives all workers the same."""

    async def status(self, *, view: bool = False) -> ClusterStatus:
        """Return the Raft process's status; with `view`, also what the other members report. Raises Problem."""
        try:
            report = await self._services.link.status(self._services.config.status_timeout_ms, view=view)
        except TimeoutError, ConnectionError:
            raise Problem("raft_process_silent") from None
        return msgspec.convert(report, ClusterStatus)

    async def take(self, claim: Claim) -> None:
        """Commit the turn. Raises Problem: `turn_unavailable`, `version_failed`, and those of a post."""
        services = self._services
        await services.wait_current()
        # Under posts the others are always a little behind, so they need only what is committed by now.
        index, changed_at = services.replica.applied_index, services.replica.state.restart_turns.changed_at
        for _ in range(_CATCH_UP_CHECKS):
            self._require_free(claim)
            if not (reason := why_needed(await self.status(view=True), index, services.config.election_timeout_ms)):
                break
            await asyncio.sleep(_CATCH_UP_PAUSE_S)
        else:
            raise Problem("turn_unavailable", reason)
        try:
            await commit_account_change(services, None, TakeTurn(claim, changed_at).command())
        except Problem:
            self._require_free(claim)  # Its refusal names the node.
            raise

    def _require_free(self, claim: Claim) -> None:
        turns = self._services.replica.state.restart_turns
        if turn := turns.held_by_other(claim):
            raise Problem("turn_unavailable", f"Node {turn.claim.node} has the turn to restart.")
        if failure := turns.failed_elsewhere(claim):
            raise Problem("version_failed", f"Version {claim.version} did not get ready on node {failure.claim.node}.")


class TurnWatch:
    """Ends this node's turn once it has restarted and is ready, and any turn that has lasted too long."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._keeper = TurnKeeper.of(services)

    async def run(self) -> None:
        services, ready_checks = self._services, 0
        timer = TurnTimer(services.config.restart_turn_ms, self._keeper.start_id, _runs_version)
        while True:
            await asyncio.sleep(_INTERVAL_S)
            ready_checks = ready_checks + 1 if services.is_ready and services.replica.replayed else 0
            turns = services.replica.state.restart_turns
            # A reverted upgrade can turn into a success only by a restart, so it is not looked at for ever.
            is_open = turns.current or not all(each.is_reverted for each in turns.failures.values())
            if (ready_checks >= _SETTLED_CHECKS and is_open) or (ready_checks == _SETTLED_CHECKS and turns.failures):
                with suppress(Problem):  # There is no leader, and the next check tries again.
                    await self._end_what_is_due(timer)

    async def _end_what_is_due(self, timer: TurnTimer) -> None:
        services = self._services
        await services.wait_current()
        status, turns = await self._keeper.status(), services.replica.state.restart_turns
        members, turn = {member.id for member in status.members}, turns.current
        if end := timer.due(turns, status.id, members.__contains__, services.clock_s() * 1000):
            await commit_change(services, end.command())
            if turn is not None and end.outcome == "overdue":
                log.warning("Node %d has not come back from its restart, and loses its turn", turn.claim.node)
