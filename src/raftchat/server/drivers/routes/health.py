"""Health checks and monitoring: `/livez`, `/readyz` and `/metrics`. Does not know rooms or messages."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from importlib import import_module
from typing import Any

from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from raftchat.config import Config
from raftchat.net.public_ports import HTTPS_PORT
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.monitoring.counters import Sums
from raftchat.server.core.monitoring.resource_gauges import HealthGauges
from raftchat.server.core.services.services import AWAITS_LEADER, BEHIND, Services
from raftchat.server.drivers.routes.cluster import raft_status
from raftchat.server.jobs.health.checks import CODES
from raftchat.server.jobs.health.report import assess
from raftchat.server.jobs.reachability.probing import HISTORY_HEADER, history_header

LAG_MAX = 1000
"""A node with more committed but unapplied entries than this is not ready: its answers would be late."""


class Probes:
    def __init__(self, services: Services, sums: Sums, read_vitals: Callable[[], dict[str, Any]]) -> None:
        """`read_vitals()`: disk space and certificates (`monitoring/resource_gauges.py`). It blocks."""
        self._services = services
        self._sums = sums
        self._read_vitals = read_vitals
        self._reading: asyncio.Task[dict[str, Any]] | None = None

    @api.Route(
        "GET /livez",
        "livez",
        "Whether this process answers",
        answers=api.answer({"type": "object"}, "OK", headers={}),
        description=(
            "The answer never depends on a quorum, because restarting a node would not bring one back. Its header"
            f" `{HISTORY_HEADER}` names the cluster and the epoch, or is empty while the node has no entries."
        ),
        access=api.Access.STATELESS,
    )
    async def livez(self, request: Request) -> Response:
        headers = {"Cache-Control": "no-store", HISTORY_HEADER: history_header(self._services)}
        return JSONResponse({"Live": True}, headers=headers)

    @api.Route(
        "GET /readyz",
        "readyz",
        "Whether this node serves",
        answers=api.answer(api.ref("Ready"), "OK", headers={}),
        errors=(503,),
        description=(
            "503 `not_ready` until the log is read, a leader is known and the node has caught up, with the"
            " reason in `detail`. The Raft process must answer within an election timeout."
        ),
        access=api.Access.STATELESS,
    )
    async def readyz(self, request: Request) -> Response:
        replica, link = self._services.replica, self._services.link
        if not link.connected:
            raise Problem("not_ready", "The Raft process is not connected.")
        if replica.failed:
            raise Problem("not_ready", "The log cannot be read.")
        if replica.awaits_level:
            raise Problem("not_ready", AWAITS_LEADER)
        if not replica.replayed:
            raise Problem(
                "not_ready", f"Replaying: {replica.applied_index} of {replica.committed_index} entries are applied."
            )
        if not link.leader.node_id:
            raise Problem("not_ready", "No leader is known.")
        # `link.leader` is only the Raft process's last report. If the process hangs, its peers elect another leader
        # after an election timeout. So check that it still answers.
        status = await raft_status(self._services, self._services.config.election_timeout_ms, "not_ready")
        if link.leader.behind:
            raise Problem("not_ready", f"This node takes no posts. {BEHIND}")
        lag = replica.committed_index - replica.applied_index
        if not link.leader.ready or lag > LAG_MAX:
            raise Problem("not_ready", "Catching up with the leader, or this node's disk is full.")
        return JSONResponse(
            {
                "Ready": True,
                "Leader": link.leader.node_id,
                "Term": link.leader.term,
                "CommitIndex": replica.committed_index,
                "AppliedIndex": replica.applied_index,
                # A node with a full disk leads only if no other can. Sending readers elsewhere would not help.
                "DiskFull": status.get("DiskFull", False),
            },
            # Web clients served by the cluster's other nodes also call this (`server/core/http/security.py`).
            headers={"Cache-Control": "no-store", "Access-Control-Allow-Origin": "*"},
        )

    @api.Route(
        "GET /metrics",
        "metrics",
        "Metrics in Prometheus' text format",
        answers=api.answer({"type": "string"}, "OK", headers={}, media_type="text/plain"),
        description=(
            "All workers' counters together. `process_cpu_seconds_total` and `process_start_time_seconds`"
            " are those of the node, other `process_…` those of the worker that answers. `raftchat_raft_up`"
            " is 0 if the Raft process does not answer within an election timeout; then its numbers are"
            " missing. No label has the name of a room or user. Port 443 of `--domain` answers 404."
        ),
        access=api.Access.STATELESS,
    )
    async def metrics(self, request: Request) -> Response:
        """Answers even if the Raft process hangs: then without its counters, and with `raftchat_raft_up 0`."""
        services = self._services
        if services.config.domain and request.scope["server"][1] == HTTPS_PORT:
            raise Problem("not_found", "Metrics are not public. Ask the node's --port.")
        status: dict[str, Any] | None
        try:
            status = await raft_status(services, services.config.election_timeout_ms, "not_ready")
        except Problem:
            status = None
        health = None if status is None else await _health_gauges(services)
        # This is an eighth of a worker's imports. Loaded late and in a thread, it delays neither start nor requests.
        await asyncio.to_thread(import_module, "raftchat.server.core.monitoring.metrics")
        from raftchat.server.core.monitoring import metrics

        vitals = await self._vitals()
        self._sums.update(services.counted())
        counters = {**(status["Counters"] if status is not None else {}), **self._sums.read()}
        body = metrics.render(status, counters, services.replica.state, vitals, health)
        return Response(body, headers={"Cache-Control": "no-store", "Content-Type": metrics.CONTENT_TYPE})

    async def _vitals(self) -> dict[str, Any]:
        """Empty while the disk hangs. Requests share one reading, so that such a disk holds one thread only."""
        if self._reading is None or self._reading.done():
            self._reading = asyncio.create_task(asyncio.to_thread(self._read_vitals))
        done, _ = await asyncio.wait([self._reading], timeout=self._services.config.status_timeout_ms / 1000)
        return done.pop().result() if done else {}


async def _health_gauges(services: Services) -> HealthGauges | None:
    """None if the Raft process has stopped answering."""
    try:
        assessment = assess(services, await services.link.status(services.config.status_timeout_ms, view=True))
    except TimeoutError, ConnectionError:
        return None
    facts, found = assessment.facts, Counter(finding.code for finding in assessment.findings)
    backups_ms = {node: backup.time_ms for node, backup in facts.kept_backups.items()}
    return HealthGauges(assessment.verdict, facts.survives, {code: found[code] for code in CODES}, backups_ms)


@api.schemas
def _schemas(config: Config) -> Json:
    number = {"type": "integer"}
    ready = {
        "Ready": {"const": True},
        "Leader": number,
        "Term": number,
        "CommitIndex": number,
        "AppliedIndex": number,
        "DiskFull": {
            "type": "boolean",
            "description": "This node leads, because no other node has space either. It takes no posts; reads go on.",
        },
    }
    return {"Ready": api.shape(ready)}
