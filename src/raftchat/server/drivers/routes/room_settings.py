"""`/rooms/{room}/settings`: a room's settings. `/rooms/{room}/people`: who is in it."""

from __future__ import annotations

from heapq import nsmallest
from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.externals import AddToRoom, RemoveFromRoom
from raftchat.chat.migrations import rules
from raftchat.chat.rooms.settings import ChangeSettings, needs_administrator
from raftchat.chat.settings.declared import RoomSettings
from raftchat.chat.settings.texts import TITLE_MAX_CHARACTERS
from raftchat.server.core.access.administration import administers_by_socket, administrator, room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import refuse_external, require_room, require_unarchived
from raftchat.server.core.actions.read_access import find_room, reach_room
from raftchat.server.core.actions.rooms import add_colleague, remove_bot
from raftchat.server.core.actions.settings import storable
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.setting_shapes import settings_in, with_settings
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.room_addresses import refuse_title, title_has_come_free
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.rooms import people_in
from raftchat.server.drivers.routes.request import own_session, query_of, room_of

_PEOPLE_DEFAULT, _PEOPLE_MAX = 1_000, 10_000
_RULES = {"Title": Rule(schema={"maxLength": TITLE_MAX_CHARACTERS, "pattern": api.LABEL_PATTERN})}


@with_settings(RoomSettings.fields().values(), rules=_RULES)
class RoomSettingsShape(Shape):
    pass


@with_settings(RoomSettings.fields().values(), is_partial=True, rules=_RULES)
class RoomSettingsChange(Shape):
    pass


class RoomPeople(Shape):
    count: Annotated[int, Rule("Of all pages.")]
    users: Annotated[list[str], Rule("In order of code points.")]


@api.Route(
    "GET /rooms/{room}/settings",
    "getRoomSettings",
    "A room's settings, such as its title",
    answers=api.answer(RoomSettingsShape, "The settings"),
    errors=(400, 401, 403, 404, 422, 503),
    parameters=api.CONSISTENCY,
)
async def _get_settings(services: Services, request: Request) -> Response:
    query, key = query_of(services, request), room_of(services, request)
    await reach_room(services, caller_of(request.scope), key, query)
    return json_response(services, services.replica.state.room_settings.get(key))


@api.Route(
    "PUT /rooms/{room}/settings",
    "putRoomSettings",
    "Change a room's settings: give it a title, archive it, or keep it for announcements",
    call=api.Call(only="python"),
    answers=api.answer(RoomSettingsShape, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For administrators, and for the room's owners. Fields that are left out keep their values. From"
        " the answer on, no node takes a post that the settings forbid. A direct room has no settings (403"
        " `room_direct`). They end with their room, or when a private room becomes public."
    ),
    body=api.json_body(RoomSettingsChange),
)
async def _put_settings(services: Services, request: Request) -> Response:
    key, writer = room_of(services, request), admit(services, caller_of(request.scope))
    require_room(writer.session, key)
    values = settings_in(await read_shape(request, services.config, RoomSettingsChange), RoomSettings)
    await services.wait_current()
    state, stored = services.replica.state, await storable(services, RoomSettings, values)
    if key in state.directs.people and services.visibility.sees(writer.session, key):
        raise Problem("room_direct")
    if (
        writer.session
        and not writer.session.account.is_admin
        and state.member_rights.may_change_room(state, writer.session.account.id, key)
    ):
        # Reaching that feature level makes the room's creator its owner.
        await services.require_level(rules.OWNERS_OF_PUBLIC_ROOMS.since_level)
    manager = await room_manager(services, writer, key)
    require_current(services, writer.session)  # If nothing changes, no entry checks the token again.
    if not state.is_listed(key) or state.access.is_vacant(key):
        raise Problem("room_not_found")
    if key in state.directs.people:
        raise Problem("room_direct")
    old = state.room_settings.get(key)
    if stored.get("Archived") and (creator := state.member_rights.creators.get(key)) and creator.has_archived:
        old = old.changed_by({"Archived": False})  # Below feature level 7, this takes the room from its creator.
    changed = old.differences(stored)
    if manager.owner_of and needs_administrator(changed):
        raise Problem("admin_only")
    if "Title" in changed:
        refuse_title(services, writer.session, key, changed["Title"])
    elif title_has_come_free(services, writer.session, key, stored.get("Title", "")):
        changed["Title"] = stored["Title"]
    if changed:
        what, audited = RoomSettings.audited(changed, is_private=key in state.access.rooms)
        await manager.audit(services, what, key.decode(), audited)
        command = ChangeSettings.of(changed).command(key)
        await commit_account_change(services, writer.session, command, principal=manager.principal())
    new = state.room_settings.get(key)
    # Administrators also manage rooms that they may not read.
    is_hidden = services.visibility.is_hidden(writer.session, key)
    return json_response(services, new.public().changed_by(values) if is_hidden else new)


@api.Route(
    "GET /rooms/{room}/people",
    "getRoomPeople",
    "Who is in a room",
    call=api.Call(only="javascript"),
    answers=api.answer(RoomPeople, "One page of names"),
    errors=(400, 401, 403, 404, 422, 503),
    description=(
        "For accounts. Those who joined a public room, or the members of a private one, without disabled accounts."
        " Somebody whom a mention brought to the room counts after reading it."
    ),
    parameters=[
        api.limit(_PEOPLE_DEFAULT, _PEOPLE_MAX),
        api.query("after", {"type": "string"}, "Only names greater than this."),
        *api.CONSISTENCY,
    ],
)
async def _get_people(services: Services, request: Request) -> Response:
    session, query, key = own_session(request), query_of(services, request), room_of(services, request)
    limit, after = query.limit(_PEOPLE_DEFAULT, _PEOPLE_MAX), query.text("after", strict=True) or ""
    await reach_room(services, caller_of(request.scope), key, query)
    names = [account.name for account in people_in(services, session, key)]
    return json_response(services, RoomPeople(len(names), nsmallest(limit, (name for name in names if name > after))))


@api.Route(
    "PUT /rooms/{room}/people/{user}",
    "addRoomPerson",
    "Add a colleague to a public room",
    call=api.Call("add_person(room, user)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=(
        "For accounts. The colleague joins the room as if by choice, and can leave it. Private rooms have"
        " `/rooms/{room}/members` instead (403 `room_private`). It counts for `--post-rate`. Only its owners and"
        " administrators add an external person, who can then read the room's whole history."
    ),
)
async def _add_person(services: Services, request: Request) -> Response:
    session, key, account = await _person_and_public_room(services, request)
    require_unarchived(services, key)
    if account.is_external:
        if session is not None and not (session.account.is_admin or services.visibility.owns(session, key)):
            raise Problem("admin_only", "Only its owners and administrators add an external person to a public room.")
        by = (await room_manager(services, caller_of(request.scope), key)).by
        await commit_account_change(services, session, AddToRoom(account.id, *by).command(key))
    else:
        await add_colleague(services, own_session(request), key, account)
    return no_content(services)


@api.Route(
    "DELETE /rooms/{room}/people/{user}",
    "removeRoomPerson",
    "Take a public room away from an external person or a bot",
    call=api.Call("remove_person(room, user)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=(
        "For administrators, also while the room is in the trash. Its owners may remove an external person."
        " Other people leave by themselves (409 `not_external`)."
    ),
)
async def _remove_person(services: Services, request: Request) -> Response:
    by = (await room_manager(services, caller_of(request.scope), room_of(services, request))).by
    session, key, account = await _person_and_public_room(services, request, in_trash_too=True)
    if account.id in services.replica.state.bots.by_id:
        administrator(services, caller_of(request.scope))
        await remove_bot(services, own_session(request), key, account)
    else:
        await commit_account_change(services, session, RemoveFromRoom(account.id, *by).command(key))
    return no_content(services)


async def _person_and_public_room(
    services: Services, request: Request, *, in_trash_too: bool = False
) -> tuple[Session | None, bytes, Account]:
    """Return the session, and the path's room and account. `in_trash_too` is for administrators. Raises Problem."""
    caller = caller_of(request.scope)
    session = None if administers_by_socket(services, caller) else own_session(request)
    key = room_of(services, request)
    admit(services, caller)
    state = services.replica.state
    if await find_room(services, caller, key) is None and not (in_trash_too and key in state.trash.rooms):
        raise Problem("room_not_found")
    refuse_external(session)
    if key in state.access.rooms and not state.trash.holds_public(key):
        raise Problem("room_private", "This room is private. Its owners add members.")
    if (account := services.replica.state.accounts.resolve(user_of_segment(request.path_params["user"]))) is None:
        raise Problem("account_not_found")
    return session, key, account
