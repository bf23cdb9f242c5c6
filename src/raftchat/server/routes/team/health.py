"""`/team/health`: the cluster's verdict and problems, for administrators."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.access.respond import json_response
from raftchat.server.health.report import ClusterHealth, assess, health_of
from raftchat.server.http import api
from raftchat.server.routes.cluster import cluster_status
from raftchat.server.services.services import Services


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
