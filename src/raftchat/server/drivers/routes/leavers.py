"""What an account leaves behind: hooks, which an administrator can take over, rooms, and a spammer's messages."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.addresses import target_of
from raftchat.chat.hooks.commands import take_hook
from raftchat.chat.hooks.registry import Hook
from raftchat.server.core.access.administration import cluster_manager, require_password_login
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.hooks.incoming import HOOK_ID
from raftchat.server.drivers.routes.user_admin import admin_and_account, sole_rooms

_ERRORS = (400, 401, 403, 404, 409, 503, 507)


class AccountHook(Shape):
    id: api.Id
    room_name: str
    label: api.Label
    target: Annotated[str | None, Rule("The origin of the receiver. null: an incoming hook.")]
    may_take: Annotated[bool, Rule("Whether you may take it over: not in a private room of which you are no member.")]


class SoleRoom(Shape):
    room_name: str
    messages: int
    direct: Annotated[bool, Rule("The account's notes, or a direct room whose other people were deleted.")]


@api.Route(
    "GET /users/{user}/sole-rooms",
    "getSoleRooms",
    "The private rooms whose only member is this account",
    answers=api.answer(api.array(SoleRoom), "In order of name"),
    errors=(400, 401, 403, 404, 503),
    description=f"{api.ADMINISTRATORS} Deleting the account removes them with their messages, also from the trash.",
)
async def _get_sole_rooms(services: Services, request: Request) -> Response:
    _, account = await admin_and_account(services, request)
    state = services.replica.state
    rooms = [
        SoleRoom(each.name, each.count, each.name.encode() in state.directs.people)
        for each in sole_rooms(state, account)
    ]
    return json_response(services, rooms)


@api.Route(
    "GET /users/{user}/hooks",
    "getUserHooks",
    "The hooks of an account, in all rooms",
    answers=api.answer(api.array(AccountHook), "Oldest first"),
    errors=(400, 401, 403, 404, 503),
    description=f"{api.ADMINISTRATORS} They are suspended while the account is disabled, and end when it is deleted.",
)
async def _get_hooks(services: Services, request: Request) -> Response:
    _, account = await admin_and_account(services, request)

    def shown(hook: Hook) -> AccountHook:
        may_take = not services.visibility.is_hidden(session_of(request.scope), hook.key)
        return AccountHook(hook.id, hook.room, hook.label, target_of(hook.url).origin if hook.url else None, may_take)

    return json_response(services, [shown(hook) for hook in services.replica.state.hooks.of_account(account.id)])


@api.Route(
    "POST /users/{user}/hooks/{id}/take-over",
    "takeOverHook",
    "Make a hook of this account your own",
    call=api.Call("take_over_hook(user, hook_id: id)", is_repeatable=True),
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. In a private room, you must be a member. The hook keeps"
        " its URL and its secret, which its creator may still know."
    ),
    parameters=[HOOK_ID],
)
async def _take_hook(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    by, account = await admin_and_account(services, request)
    require_password_login(by, caller)
    hook = services.replica.state.hooks.by_id.get(whole_number(request.path_params["id"]) or 0)
    # A repeated request finds the hook taken already.
    if hook is None or hook.by not in (account.id, max(by.account, 0)):
        raise Problem("hook_not_found")
    if services.visibility.is_hidden(caller.session, hook.key):
        raise Problem("room_private", "Only a member of its private room can take this hook over.")
    values = hook.audited(services.replica.state)
    await cluster_manager(services, caller).audit(services, "take over hook", f"{hook.room} {hook.id}", values)
    await commit_account_change(services, caller.session, take_hook(hook.key, hook.id, by.account))
    return no_content(services)


@api.Route(
    "DELETE /users/{user}/messages",
    "deleteUserMessages",
    "Disable an account and delete all its messages",
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=(
        f"{api.ADMINISTRATORS} For spam. It covers all rooms, private ones too, and what the account's hooks posted."
        " The answer comes at once. The leader then deletes, and a new leader continues. `GET /users/{user}` has"
        " `DeletingMessages` until it is done. It cannot be stopped or undone. An API token cannot do this to an"
        " administrator."
    ),
)
async def _delete_messages(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    by, account = await admin_and_account(services, request)
    if account.role is Role.ADMIN:
        require_password_login(by, caller)
    if not (account.disabled and services.replica.state.purges.is_purging(account.id)):
        await cluster_manager(services, caller).audit(services, "delete messages", account.name)
        await commit_account_change(services, caller.session, begin_purge(account.id, by))
    return no_content(services)
