"""`POST /users/{user}/rename` (`chat/accounts/renames.py`)."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.renames import FORMER_NAMES_MAX, rename
from raftchat.server.core.access.administration import administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.accounts import UserName
from raftchat.server.drivers.routes.own_account import check_name
from raftchat.server.drivers.routes.user_admin import admin_and_account

declare("account_busy", Kind(409, False, "This account's messages are still being renamed or deleted. Try later."))
declare("too_many_names", Kind(409, False, "This account was renamed too often. It can return to a former name."))


class NewAccountName(Shape):
    name: Annotated[UserName, Rule(check=check_name)]


@api.Route(
    "POST /users/{user}/rename",
    "renameUser",
    "Rename an account",
    call=api.Call("rename_user(user, name)", is_repeatable=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Its messages and the mentions of it show the new name at once. Logins, tokens and rooms"
        " stay, and the person is told. A former name stays reserved and leads to the account: in paths, at login, in"
        f" a mention, and as `User` of a post. An account keeps at most {FORMER_NAMES_MAX}.\n\n"
        "The leader then amends the stored messages. A stream tells them as `Changed`, and no hook or bot is called."
        " Until that is done, `GET /users/{user}` has `Renaming`, and the account cannot be deleted"
        " (409 `account_busy`)."
    ),
    body=api.json_body(NewAccountName),
)
async def _rename(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    name = (await read_shape(request, services.config, NewAccountName)).name
    by, account = await admin_and_account(services, request)
    # Older accounts lack some stored skeletons, so applying the entry would miss a lookalike of their names.
    if services.replica.state.accounts.guards(name) not in (None, account):
        raise Problem("name_taken")
    await commit_account_change(services, session_of(request.scope), rename(account.id, name, by))
    return no_content(services)
