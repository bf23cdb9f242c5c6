"""`POST /team/setup`: the setup link makes an existing account the first administrator."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import LOOPBACK, Role, set_role
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import own_session
from raftchat.server.drivers.routes.team.links import require_valid


class SetupCode(Shape):
    setup: Annotated[str, Rule("The end of the setup link.")]


@api.Route(
    "POST /team/setup",
    "setUpWithAccount",
    "Make one's own account the first administrator",
    answers=api.COMMITTED,
    errors=(400, 401, 403, 413, 415, 422, 503, 507),
    description="With a login, not an API token. `POST /users` takes the same code for a new account.",
    body=api.json_body(SetupCode),
)
async def _set_up(services: Services, request: Request) -> Response:
    session = own_session(request, login=True)
    await require_valid(services, {"Setup": (await read_shape(request, services.config, SetupCode)).setup})
    # LOOPBACK loses its right with the first administrator, so only one of several requests succeeds.
    promotion = set_role(session.account.id, Role.ADMIN, caller_of(request.scope).acting_as(LOOPBACK))
    try:
        await commit_account_change(services, session, promotion)
    except Problem as problem:
        raise Problem("setup_done") if problem.code == "admin_only" else problem from None
    return no_content(services)
