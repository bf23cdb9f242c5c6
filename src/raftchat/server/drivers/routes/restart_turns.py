"""`/raft/turn`: the turn to restart, which `raft-chat restart` takes for the node that it asks."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.restart_turns import Claim, EndTurn, ForgetFailures
from raftchat.server.core.access.administration import cluster_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_writable
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.restart_turns.keeper import TurnKeeper
from raftchat.server.jobs.restart_turns.rules import USABLE_SHARE

_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 503, 507)


class TurnTicket(Shape):
    ticket: Annotated[str, Meta(min_length=1, max_length=64), Rule("Random, and the same in a repeated request.")]


class TurnRequest(TurnTicket):
    version: Annotated[str, Meta(max_length=64), Rule("The version that will start. Empty: it is no upgrade.")] = ""
    folder: Annotated[str, Meta(max_length=1000), Rule("The real path of its code. Empty: its number tells it.")] = ""


class GrantedTurn(Shape):
    usable_ms: Annotated[int, Rule("The restart must begin within this time, counted from sending the request.")]


@api.Route(
    "POST /raft/turn",
    "takeTurn",
    "Take the turn to restart this node",
    call=None,
    answers=api.answer(GrantedTurn, "Committed"),
    errors=_ERRORS,
    description=(
        f"{api.ADMINISTRATORS} It restarts nothing. 409 `turn_unavailable` says what to wait for. The turn ends by"
        " itself when the node has restarted and is ready, or when its time is up."
    ),
    body=api.json_body(TurnRequest),
    exclusive=True,
)
async def _take_turn(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    require_writable(manager.session)
    given, keeper = await read_shape(request, services.config, TurnRequest), TurnKeeper.of(services)
    status = await keeper.status()
    await services.wait_current()
    manager = cluster_manager(services, caller_of(request.scope))
    await keeper.take(Claim(status.id, keeper.start_id, given.ticket, given.version, given.folder))
    # Only now, because a command that waits asks again and again.
    await manager.audit(services, "restart member", str(status.id), {"Version": given.version} if given.version else {})
    return json_response(services, GrantedTurn(int(USABLE_SHARE * services.config.restart_turn_ms)))


@api.Route(
    "POST /raft/turn/release",
    "releaseTurn",
    "Give back a turn without restarting",
    call=None,
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=f"{api.ADMINISTRATORS} Nothing happens unless the turn was taken with this ticket.",
    body=api.json_body(TurnTicket),
)
async def _release_turn(services: Services, request: Request) -> Response:
    require_writable(cluster_manager(services, caller_of(request.scope)).session)
    given = await read_shape(request, services.config, TurnTicket)
    await services.wait_current()
    if (turn := services.replica.state.restart_turns.current) is not None and turn.claim.ticket == given.ticket:
        await commit_account_change(services, None, EndTurn(turn.id, "unused").command())
    return no_content(services)


@api.Route(
    "POST /raft/turn/retry",
    "retryVersions",
    "Allow the versions again that did not get ready",
    call=None,
    answers=api.COMMITTED,
    errors=(401, 403, 409, 503, 507),
    description=f"{api.ADMINISTRATORS} Until then, only the node on which a version failed gets a turn for it.",
)
async def _retry_versions(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    await manager.audit(services, "retry upgrade", "")
    await commit_account_change(services, None, ForgetFailures().command(), principal=manager.principal())
    return no_content(services)
