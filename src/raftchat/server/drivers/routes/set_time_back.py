"""An administrator's word that the servers' clocks are right, and that a wrong one has dated the log ahead.

The cluster never decides that itself. To it, a clock that is behind looks the same, and the correction is for good.
"""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.time_corrections import SetTimeBack
from raftchat.server.core.access.administration import cluster_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.cluster import raft_status
from raftchat.server.jobs.health.checks.agreement import is_log_ahead
from raftchat.server.jobs.health.report import assess

declare("log_time_not_ahead", Kind(409, False, "The chat's time is not far ahead of every member's clock."))


@api.Route(
    "POST /team/time/set-back",
    "setTimeBack",
    "Set the chat's time back to that of the servers' clocks",
    answers=api.COMMITTED,
    errors=(401, 403, 409, 503, 507),
    description=f"{api.ADMINISTRATORS} For the health problem `log_time_ahead`, and only if the clocks are right: later"
    " dates of accounts, members, invites and logins are moved back for good.",
)
async def _set_back(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    report = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
    await services.wait_current()
    if not is_log_ahead(assess(services, report).facts):
        raise Problem("log_time_not_ahead")
    await manager.audit(services, "confirm clocks", "", {})
    command = SetTimeBack(is_certain=True).command()
    await commit_account_change(services, None, command, principal=manager.principal())
    return no_content(services)
