"""`POST /team/setup`: the setup link makes an existing account the first administrator."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import LOOPBACK, Role, set_role
from raftchat.chat.team.commands import set_closed
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import own_session
from raftchat.server.drivers.routes.team.closing import Closing, closed_of, commit_closing
from raftchat.server.drivers.routes.team.invite_links import require_valid


class SetupCode(Shape):
    setup: Annotated[str, Rule("The end of the setup link.")]


@api.Route(
    "POST /team/setup",
    "setUpWithAccount",
    "Make one's own account the first administrator",
    call=api.Call("set_up_team(setup)", only="javascript"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description=(
        "With a login, not an API token. It closes the team, unless `Closed` is false. `POST /users` takes the same"
        " code for a new account."
    ),
    body=api.json_body(SetupCode, Closing),
)
async def _set_up(services: Services, request: Request) -> Response:
    session = own_session(request, login=True)
    body, by = await read_object(request, services.config), caller_of(request.scope).acting_as(LOOPBACK)
    await require_valid(services, {"Setup": parse(SetupCode, body, services.config).setup})
    closed = closed_of(services, body)
    # LOOPBACK loses its right with the first administrator, so only one of several requests succeeds.
    try:
        if closed is not None:
            await commit_account_change(services, session, set_closed(by, closed=closed))
        await commit_closing(services, session, set_role(session.account.id, Role.ADMIN, by))
    except Problem as problem:
        raise Problem("setup_done") if problem.code == "admin_only" else problem from None
    return no_content(services)
