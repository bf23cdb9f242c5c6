"""`GET /team/check`: whether this node takes posts, for monitors outside the cluster."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import JSONResponse, Response

from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.outage.check import PostCheck
from raftchat.server.jobs.reachability.watch import Reachability


@api.Route(
    "GET /team/check",
    "checkPosting",
    "Whether a post would succeed on this node",
    call=None,
    answers=api.answer({"type": "object"}, "It would", headers={}),
    errors=(401, 503),
    description=(
        "For monitors. It needs no login, writes nothing, and gives no reason for a 503. Unlike `/readyz`, it fails"
        " when full or hanging disks stop the posts. Like a post, it waits for an election to end."
    ),
    access=api.Access.GUESTS,
)
async def _check_posting(services: Services, request: Request) -> Response:
    Reachability.of(services).note_visitor(request.scope)
    if await PostCheck.of(services).obstacle() is not None:
        raise Problem("not_ready", "This node takes no posts now.")
    return JSONResponse({"OK": True}, headers={"Cache-Control": "no-store"})
