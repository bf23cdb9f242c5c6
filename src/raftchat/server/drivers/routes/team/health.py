"""`/team/health`: the cluster's verdict and problems, for administrators."""

from __future__ import annotations

from typing import Literal

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.dismissals import Dismiss, Dismissible
from raftchat.server.core.access.administration import cluster_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.cluster import cluster_status
from raftchat.server.jobs.health.ended_histories import EndedHistories
from raftchat.server.jobs.health.report import ClusterHealth, assess, health_of


class Dismissal(Shape):
    code: Literal[Dismissible, "history_ended"]


@api.Route(
    "GET /team/health",
    "getHealth",
    "Whether the cluster is healthy, and what to do if not",
    answers=api.answer(ClusterHealth),
    errors=(401, 403, 503),
    description=(
        "Open until there is an administrator, then for administrators. The status is 200 whatever the verdict. A node"
        " without a leader answers from what it knows."
    ),
)
async def _get_health(services: Services, request: Request) -> Response:
    return json_response(services, health_of(services, assess(services, await cluster_status(services, request))))


@api.Route(
    "POST /team/health/dismiss",
    "dismissHealth",
    "Dismiss a hint or a problem that is intended",
    call=api.Call("dismiss_health(code) -> None", is_repeatable=True),
    answers=api.answer(Dismissal, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} It holds for all of them, until the next restore, and turns nothing on. Only"
        " `paused_since_recover` has an effect: retention and the trash remove messages again."
    ),
    body=api.json_body(Dismissal),
)
async def _dismiss(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    given = await read_shape(request, services.config, Dismissal)
    await manager.audit(services, "dismiss", given.code, {"Code": given.code})
    if given.code == "history_ended":
        EndedHistories.of(services).dismiss()
    else:
        await commit_account_change(services, manager.session, Dismiss(manager.by.account, given.code).command())
    return json_response(services, given)
