"""`/team/groups`: the groups that one `@name` mentions."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.audit.record import Values, list_value
from raftchat.chat.conversation.mentions import means_everybody
from raftchat.chat.errors import Refused
from raftchat.chat.team.groups import GROUPS_MAX, USERS_MAX, set_group
from raftchat.server.core.access.administration import cluster_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.feeds.team_lists import GroupsFeed
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_name
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import account_session, settle_read

declare("too_many_groups", Kind(409, False, "The team has {max:,} groups.", max=GROUPS_MAX))

_NAME_PATTERN = "^(?!.*[@/])" + api.NAME_PATTERN.removeprefix("^")


class GroupUsers(Shape):
    users: Annotated[list[str], Meta(max_length=USERS_MAX), Rule("The names of accounts.")]


class Group(Shape):
    name: str
    users: list[str]


@api.Route(
    "GET /team/groups",
    "getGroups",
    "The team's groups",
    call=api.Call(only="javascript"),
    answers=api.answer(api.array(Group), "In order of name"),
    errors=(400, 401, 403, 503),
    description="For every account. External people get an empty list.",
    parameters=api.CONSISTENCY,
)
async def _get_groups(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    require_current(services, session)
    return json_response(services, [] if session.account.is_external else GroupsFeed.of(services).body())


@api.Route(
    "PUT /team/groups/{name}",
    "putGroup",
    "Create a group, or replace its people",
    call=None,
    answers=api.answer(Group, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} `@name` in a message mentions those of them who may read its room. A group gives no"
        " rights. No account and no other group may have its name, or one that looks like it (409 `name_taken`)."
    ),
    parameters=[api.path("name", {"type": "string", "pattern": _NAME_PATTERN}, "As for an account, without `@`.")],
    body=api.json_body(GroupUsers),
)
async def _put_group(services: Services, request: Request) -> Response:
    cluster_manager(services, caller_of(request.scope))
    typed, new = user_of_segment(request.path_params["name"]), await read_shape(request, services.config, GroupUsers)
    await services.wait_current()
    manager, old = cluster_manager(services, caller_of(request.scope)), services.replica.state.groups.resolve(typed)
    name = old.name if old else _free_name(services, typed)
    accounts = {_account(services, user) for user in new.users}
    before, after = set(old.accounts if old else ()), {each.id for each in accounts}
    values: Values = {
        "Users": _names(services, after),
        "Added": _names(services, after - before),
        "Removed": _names(services, before - after),
    }
    await manager.audit(services, "set group", name, values)
    await commit_account_change(
        services, manager.session, set_group(name, after).command(), principal=manager.principal()
    )
    return json_response(services, Group(name, sorted(each.name for each in accounts)))


@api.Route(
    "DELETE /team/groups/{name}",
    "deleteGroup",
    "Remove a group",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 503, 507),
    description=f"{api.ADMINISTRATORS} Earlier messages keep their mentions. 204 also if there is no such group.",
    parameters=[api.path("name", {"type": "string"}, "In any case.")],
)
async def _delete_group(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    manager = cluster_manager(services, caller_of(request.scope))
    if group := services.replica.state.groups.resolve(user_of_segment(request.path_params["name"])):
        await manager.audit(services, "remove group", group.name)
        await commit_account_change(
            services, manager.session, set_group(group.name, None).command(), principal=manager.principal()
        )
    return no_content(services)


def _names(services: Services, ids: set[int]) -> list[str]:
    """Return the accounts' names, sorted, as a value for the audit log."""
    return list_value(sorted(services.replica.state.accounts.by_id[id].name for id in ids))


def _free_name(services: Services, name: str) -> str:
    accounts = services.replica.state.accounts
    try:
        check_account_name(name, services.config)
    except Refused as refused:
        raise refused_name(refused) from None
    if "@" in name or "/" in name:
        raise Problem("user_slash", "A group's name cannot contain @ or /.", kind="invalid_name")
    if means_everybody(name):
        raise Problem(
            "name_taken", "@{name} mentions everybody in a room. Choose another name.", cause="room_mention", name=name
        )
    if (account := accounts.guards(name)) is not None:
        raise Problem(
            "name_taken",
            "The account {name} has this name, or one like it. Choose another.",
            cause="account_name",
            name=account.name,
        )
    if accounts.is_taken(name):
        raise Problem("name_taken", "Another group has a name like this one. Choose another.", cause="group_name")
    return name


def _account(services: Services, user: str) -> Account:
    if (account := services.replica.state.accounts.resolve(user)) is None:
        raise Problem("account_not_found", f"There is no account {user[:80]!r}. A group holds accounts, not groups.")
    return account
