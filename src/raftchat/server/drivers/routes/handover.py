"""What an account alone looks after, and handing that over. `chat/handover/` has the rules."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import batched, zip_longest
from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import By
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.commands import Command
from raftchat.chat.handover.handovers import ITEMS_MAX, KIND_HANDOVER, HandOverGroups, HandOverRoom
from raftchat.chat.handover.holdings import (
    TASKS_LISTED_MAX,
    RoomHoldings,
    groups_held,
    heir_of,
    may_inherit,
    members_of,
    rooms_held,
)
from raftchat.chat.state import COMMANDS, ChatState
from raftchat.server.core.access.administration import administrator, require_password_login
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.user_admin import admin_and_account

declare("successor_unfit", Kind(409, False, "The successor must be another enabled person who is not external."))


class Successor(Shape):
    to: Annotated[str, Rule("The successor's name.")]


class HeldInRoom(Shape):
    room_name: str
    private: bool
    in_trash: bool
    owner: Annotated[bool, Rule("No other enabled person of the team owns the room.")]
    hooks: int
    reminders: Annotated[int, Rule("How many reminders it has set for the room.")]
    tasks: Annotated[int, Rule(f"How many open tasks, of the account's newest {TASKS_LISTED_MAX:,}.")]
    to: Annotated[str | UnsetType, Rule("Who gets all this. Left out without a successor, or if nobody can.")] = UNSET


class Holdings(Shape):
    rooms: Annotated[list[HeldInRoom], Rule("In order of name.")]
    groups: Annotated[list[str], Rule("Those that no other enabled person of the team owns. The successor gets them.")]


@api.Route(
    "GET /users/{user}/holdings",
    "getHoldings",
    "What an account alone looks after: rooms, groups, hooks, reminders and open tasks",
    call=api.Call("holdings(user, *, to)"),
    answers=api.answer(Holdings),
    errors=(400, 401, 403, 404, 409, 503),
    description=(
        f"{api.ADMINISTRATORS} It leaves out private reminders, scheduled messages, the tasks and"
        " reminders of direct rooms, and hooks that a reset has suspended. None of these is handed over."
    ),
    parameters=[api.query("to", {"type": "string"}, "A successor, to see who would get what.")],
)
async def _get_holdings(services: Services, request: Request) -> Response:
    to = query_of(services, request).text("to")
    _, account = await admin_and_account(services, request)
    state = services.replica.state
    successor = _successor(state, account, to).id if to else None
    rooms = [
        _shown(state, key, held, successor and heir_of(state, account.id, key, successor))
        for key, held in rooms_held(state, account.id).items()
    ]
    return json_response(services, Holdings(rooms, [group.name for group in groups_held(state, account.id)]))


@api.Route(
    "POST /users/{user}/handover",
    "handOver",
    "Hand over what an account alone looks after",
    call=api.Call("hand_over(user, to)", is_repeatable=True),
    answers=api.answer(Holdings, "What the account held, and who has it now"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. Call it before disabling the account, so that its hooks"
        " miss no post. Nobody is added to a private room: what is in a room where the successor cannot read or post"
        " goes to another owner, or else to the private room's longest-standing member. Whoever gets something is told."
        " Hooks keep their URLs and secrets, so an outgoing one is stopped until somebody retries it."
        " After a failure, repeat the request to hand over the rest."
    ),
    body=api.json_body(Successor),
)
async def _hand_over(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    require_password_login(administrator(services, caller), caller)
    to = (await read_shape(request, services.config, Successor)).to
    await services.require_level(COMMANDS[KIND_HANDOVER].since_level)
    by, account = await admin_and_account(services, request)
    state = services.replica.state
    successor = _successor(state, account, to).id
    groups, rooms = [group.name for group in groups_held(state, account.id)], list[HeldInRoom]()
    if groups:
        await commit_account_change(services, caller.session, HandOverGroups(account.id, successor, *by).command())
    for key, held in rooms_held(state, account.id).items():
        if not may_inherit(state, successor):  # The successor may have been disabled meanwhile.
            raise Problem("successor_unfit")
        heir = heir_of(state, account.id, key, successor)
        rooms.append(_shown(state, key, held, heir))
        for command in _commands(key, held, account.id, heir, by) if heir else ():
            await commit_account_change(services, caller.session, command)
    return json_response(services, Holdings(rooms, groups))


def _commands(key: bytes, held: RoomHoldings, account: int, heir: int, by: By) -> Iterator[Command]:
    lists = (batched(ids, ITEMS_MAX, strict=False) for ids in (held.hooks, held.reminders, held.tasks))
    for hooks, reminders, tasks in list(zip_longest(*lists, fillvalue=())) or [((), (), ())]:
        yield HandOverRoom(account, heir, *by, [*hooks], [*reminders], [*tasks]).command(key)


def _successor(state: ChatState, account: Account, name: str) -> Account:
    if (found := state.accounts.resolve(name)) is None:
        raise Problem("account_not_found", f"There is no account {name[:80]!r}.")
    if found is account or not may_inherit(state, found.id):
        raise Problem("successor_unfit")
    return found


def _shown(state: ChatState, key: bytes, held: RoomHoldings, heir: int | None) -> HeldInRoom:
    counts = len(held.hooks), len(held.reminders), len(held.tasks)
    to = state.accounts.by_id[heir].name if heir else UNSET
    is_private = members_of(state, key) is not None
    return HeldInRoom(key.decode(), is_private, key in state.trash.rooms, held.is_sole_owner, *counts, to)
