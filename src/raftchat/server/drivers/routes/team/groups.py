"""`/team/groups`: the groups that one `@name` mentions."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from msgspec.structs import replace
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.conversation.mentions import means_everybody
from raftchat.chat.errors import Refused
from raftchat.chat.migrations import rules
from raftchat.chat.rooms.owners import unfit_owner
from raftchat.chat.team import groups
from raftchat.chat.team.groups import GROUPS_MAX, USERS_MAX, audited_change, names_of, set_group
from raftchat.server.core.access.administration import Manager, cluster_manager
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.writers import admit, logged_in
from raftchat.server.core.feeds.team_lists import GroupsFeed
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_command, refused_name
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.shape import Rule, Shape, given, missing
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import account_session, settle_read

declare("too_many_groups", Kind(409, False, "The team has {max:,} groups.", max=GROUPS_MAX))
declare("group_owner_only", Kind(403, False, "Only owners of this group, and administrators, may do this."))

_OWNERS_LEVEL = rules.OWNERS_OF_PUBLIC_ROOMS.since_level
_NAME_PATTERN = "^(?!.*[@/])" + api.NAME_PATTERN.removeprefix("^")


_Names = Annotated[list[str], Meta(max_length=USERS_MAX)]


class GroupUsers(Shape):
    users: Annotated[_Names | UnsetType, Rule("The names of accounts. A new group needs it.")] = UNSET
    owners: Annotated[
        _Names | UnsetType, Rule("Who may change the group. They need not be in it. A new group's default: you.")
    ] = UNSET


class Group(Shape):
    name: str
    users: list[str]
    owners: Annotated[list[str] | UnsetType, Rule("Left out if it has none.")] = UNSET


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
    "Create a group, or replace its people or owners",
    call=None,
    answers=api.answer(Group, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 503, 507),
    description=(
        "For administrators, and for the owners of an existing group. Fields that are left out keep their values."
        " `@name` in a message mentions those of its people who may read the room. A group gives no"
        " rights. No account and no other group may have its name, or one that looks like it (409 `name_taken`)."
    ),
    parameters=[api.path("name", {"type": "string", "pattern": _NAME_PATTERN}, "As for an account, without `@`.")],
    body=api.json_body(GroupUsers),
)
async def _put_group(services: Services, request: Request) -> Response:
    caller, typed = caller_of(request.scope), user_of_segment(request.path_params["name"])
    if caller.session is None:
        cluster_manager(services, caller)
    new = await read_shape(request, services.config, GroupUsers)
    await services.wait_current()
    state = services.replica.state
    manager = _administrator_unless_owner(services, caller, old := state.groups.resolve(typed))
    if new.users is UNSET and (old is None or new.owners is UNSET):
        raise missing("Users", {})
    name = old.name if old else _free_name(services, typed)
    accounts, owners = (_accounts(services, given(names)) for names in (new.users, new.owners))
    for id in set(owners or ()) - set(old.owners if old else ()):
        if refusal := unfit_owner(state.accounts.by_id[id]):
            raise refused_command(refusal)
    if owners is None and old is None and caller.session is not None and state.level >= _OWNERS_LEVEL:
        owners = [caller.session.account.id]
    change = set_group(name, accounts, owners)
    values = audited_change(state, old, change)
    if owners is not None:
        await services.require_level(_OWNERS_LEVEL)
    if manager is None:
        by = caller.acting_as(logged_in(admit(services, caller)).account.id)
        await commit_account_change(
            services, caller.session, replace(change, by=by.account, address=by.address).command()
        )
    else:
        await manager.audit(services, "set group", name, values)
        await commit_account_change(services, caller.session, change.command(), principal=manager.principal())
    group = state.groups.named(name) or groups.Group(name, (), ())  # Somebody else may have removed it meanwhile.
    return json_response(services, Group(name, names_of(state, group.accounts), names_of(state, group.owners) or UNSET))


def _administrator_unless_owner(services: Services, caller: Caller, group: groups.Group | None) -> Manager | None:
    """Require an administrator or an owner of the group. Return the administrator, or None for a mere owner."""
    session = caller.session
    if session is None or session.account.is_admin or session.rooms is not None or session.account.is_external:
        return cluster_manager(services, caller)
    if group is None or not group.owners:
        return cluster_manager(services, caller)
    if session.account.id not in group.owners:
        raise Problem("group_owner_only")
    return None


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


def _accounts(services: Services, users: list[str] | None) -> list[int] | None:
    return None if users is None else [_account(services, user).id for user in users]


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
