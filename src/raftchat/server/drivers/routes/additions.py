"""`POST /rooms/{room}/people`: an owner or an administrator adds many people to a room, or everybody."""

from __future__ import annotations

from itertools import batched
from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.rooms.additions import KIND_ADD_PEOPLE, PEOPLE_MAX, AddPeople, person_refusal, room_refusal
from raftchat.chat.rooms.visibility import is_in_room, takes_part
from raftchat.chat.state import COMMANDS
from raftchat.server.core.access.administration import room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import auth_open, refuse_external
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem, refused_command
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.routes.request import room_of

_ABOUT_PERSON = {
    "account_not_found": "There is no account {name}. Nobody was added.",
    "account_disabled": "The account {name} is disabled. Nobody was added.",
}


class NewPeople(Shape):
    users: Annotated[list[str] | UnsetType, Rule("Names of accounts.")] = UNSET
    everybody: Annotated[
        bool, Rule("`true`, in place of `Users`: all enabled members and administrators. No bot or external person.")
    ] = False


class AddedPeople(Shape):
    added: Annotated[int, Rule("How many were not in the room before.")]


@api.Route(
    "POST /rooms/{room}/people",
    "addRoomPeople",
    "Add many people to a public or private room",
    call=api.Call("add_people(room, *, users, everybody)", is_repeatable=True),
    answers=api.answer(AddedPeople, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For owners of the room and for administrators. If one of the people cannot be added, nobody is. More than"
        f" {PEOPLE_MAX} are added in steps of that many, so repeat a request that got no answer. Those who had left the"
        " room are added again."
    ),
    body=api.json_body(NewPeople),
)
async def _add_people(services: Services, request: Request) -> Response:
    admit(services, caller := caller_of(request.scope))
    key = room_of(services, request)
    new = await read_shape(request, services.config, NewPeople)
    if new.everybody == (new.users is not UNSET):
        raise Problem("people_invalid", 'Give either Users or "Everybody":true.', kind="invalid_body")
    refuse_external(caller.session)
    await services.wait_current()
    by = (await room_manager(services, caller, key)).by
    await services.require_level(COMMANDS[KIND_ADD_PEOPLE].since_level)
    state = services.replica.state
    if services.auth == "open" and key in state.access.rooms:
        raise auth_open()
    if refusal := room_refusal(state, key, by.account):
        raise refused_command(refusal)
    slices, missing, added = TimeSlices(services.clock_s), dict[int, None](), 0
    for each in list(state.accounts.by_id.values()) if new.users is UNSET else new.users:
        await slices.pause_if_due()
        account = _named(services, each) if isinstance(each, str) else each
        if new.everybody and (account.disabled or account.is_bot or account.is_external):
            continue
        # Somebody who is in a public room only by default is hidden from external people, so they are added too.
        is_in = is_in_room(state, account.id, key)
        if account.id not in missing and not (
            is_in and (key in state.access.rooms or takes_part(state, account.id, key))
        ):
            missing[account.id] = None
            added += not is_in
    for ids in batched(missing, PEOPLE_MAX, strict=False):
        await commit_account_change(services, caller.session, AddPeople(by.account, list(ids), by.address).command(key))
    return json_response(services, AddedPeople(added))


def _named(services: Services, name: str) -> Account:
    """Return the account of this name. Raises a Problem that names it if it cannot be added to a room."""
    state = services.replica.state
    account = state.accounts.resolve(name) if len(name) <= services.config.name_size_max_bytes else None
    if refusal := person_refusal(account):
        raise Problem(refusal, _ABOUT_PERSON[refusal].format(name=repr(name[:80])))
    assert account is not None
    return account
