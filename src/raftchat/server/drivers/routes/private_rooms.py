"""Private rooms: `PUT /rooms/{room}` creates a room or sets its privacy; `/rooms/{room}/members` has its members.

Of a public room, those routes have the owners.

Does not know the effects on reads, posts and streams (`server/core/services/visibility.py`,
`server/drivers/websocket/audience.py`), nor the checks made when a change is applied (`chat/rooms/access.py`).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, ClassVar
from urllib.parse import quote

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from raftchat.chat.accounts.account_commands import By
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.rooms import access_commands as commands
from raftchat.chat.rooms import my_rooms
from raftchat.chat.rooms.access import MADE_MAX, Member
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.owners import SetOwner
from raftchat.server.core.access.administration import administers_by_socket, administrator, owner_only, room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import (
    auth_open,
    login_required,
    refuse_external,
    require_all_rooms,
    require_room,
    require_visible,
)
from raftchat.server.core.actions.rooms import add_colleague, create_private, create_public, leave_private
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_object, read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import Rule, Shape, given, missing, parse
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.room_addresses import room_called
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of, room_of

_MANAGERS = "For owners of the room and for administrators; else 403 `owner_only`."
_IN_TRASH = "Administrators can also do this while the room is in the trash."


class Privacy(Shape):
    private: bool | UnsetType = UNSET
    create: Annotated[bool | UnsetType, Rule("`true`: create a public room.")] = UNSET
    keep: Annotated[
        list[str] | UnsetType,
        Rule(
            "Who stays, besides you, in a public room that becomes private. Default: all who are in it. But a bot, and"
            " anybody in a room without messages, must have joined it or been added."
        ),
    ] = UNSET

    extra_schema: ClassVar[Json] = {
        "if": {"required": ["Private"]},
        "else": {"required": ["Create"], "properties": {"Create": {"const": True}}},
    }


class RoomPrivacy(Shape):
    name: str
    private: bool
    role: Annotated[RoomRole | UnsetType, Rule("The client's role, if the room is private.")] = UNSET
    kept: Annotated[int | UnsetType, Rule("How many others stayed in a room that was public, if any did.")] = UNSET


class NewRoomMember(Shape):
    role: Annotated[RoomRole | UnsetType, Rule("Missing: an owner stays one, and anybody else is a member.")] = UNSET


class RoomMember(Shape):
    user: str
    role: RoomRole
    since: api.Time


@api.Route(
    "PUT /rooms/{room}",
    "putRoom",
    "Create a room, make it private, or make it public again",
    call=None,
    answers={
        **api.answer(RoomPrivacy, "The room is public, or you are a member already"),
        **api.answer(RoomPrivacy, "Created; or private from now on, and you are its owner", status=201),
    },
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "With `Create`, everybody who may post under this name creates a public room. The room is listed until it is"
        " removed, even without messages. A private room stays as it is. A cluster has at most"
        f" {my_rooms.CREATED_MAX:,} created rooms and creates none beyond its `MaxRooms` (409 `too_many_rooms`)."
        " No new room may have an account's address, such as `@ada`, as its name (422 `room_is_person`), or a name"
        " that begins with `#` (422 `room_lookalike`).\n\n"
        'If the body also has `Private`, `Create` is ignored. `"Private":true` needs a name that is not in use (409'
        " `room_in_use`); only administrators can make an existing public room private. Its people become its"
        " members. Whoever `Keep` leaves out loses their hooks, saved messages and marks there, and an unknown name in"
        " it gets 404 `account_not_found`. Non-members are answered as if"
        " the room did not exist: reads get `[]` or 404, and lists and streams leave it out. But their posts get 403"
        " `room_private`.\n\n"
        '`"Private":false` is for owners and administrators, and works only while the room has no message and no'
        " note (409 `room_not_empty`).\n\n"
        "With `--auth open`, no room can be made private (403 `auth_open`). Rooms that are private already stay"
        f" closed, and administrators can remove them. One account can make {MADE_MAX:,} private rooms (409"
        " `too_many_private_rooms`). Retention changes neither members nor privacy."
    ),
    body=api.json_body(Privacy),
    extra_slashes=True,
)
async def _put_room(services: Services, scope: Scope, receive: Receive, send: Send, segment: bytes) -> None:
    """`segment`: the raw path segment that names the room. Raises Problem."""
    services.post_limit.check(scope.get("client"), session_of(scope))
    key = services.room_of_segment(segment)
    body = await read_object(Request(scope, receive), services.config)
    privacy = parse(Privacy, body, services.config)
    private, create = given(privacy.private), given(privacy.create)
    if private is None and not create:
        raise missing("Private", body)
    if privacy.keep is not UNSET and not private:
        raise Problem(
            "keep_invalid", 'Keep needs "Private":true: everybody can read a public room.', kind="invalid_body"
        )
    session = session_of(scope)
    # A request that may create a room takes the name literally, and is refused if it is a title.
    if not (private or create):
        key = room_called(services, session, key)
    require_room(session, key)
    if services.auth == "open" and (private or not create):
        raise auth_open()
    await services.wait_current()
    refuse_external(session)
    if private:
        response = await _make_private(services, scope, key, session, given(privacy.keep))
    elif create and (private is None or key not in services.replica.state.access.rooms):
        response = await _create(services, key, session)
    elif services.auth == "open":
        raise auth_open()
    else:
        response = await _make_public(services, scope, key, session)
    await response(scope, receive, send)


async def _create(services: Services, key: bytes, session: Session | None) -> Response:
    require_visible(services, session, key)
    if (role := services.visibility.role(session, key)) is not None:
        return _room_response(services, key, role, private=True)
    made = not services.replica.state.is_listed(key)
    await create_public(services, session, key)
    return _room_response(services, key, private=False, is_new=made)


async def _make_private(
    services: Services, scope: Scope, key: bytes, session: Session | None, keep: list[str] | None
) -> Response:
    if session is None:
        raise login_required()
    require_all_rooms(session)
    made = services.visibility.role(session, key) is None
    if made:
        access = services.replica.state.access
        if key in access.rooms and not access.is_vacant(key):
            raise Problem("room_private")
        await create_private(services, caller_of(scope), session, key, keep)
    elif keep is not None:
        # A repeated request finds what it asked for. Any other must not look as if it had put somebody out.
        kept = map(services.replica.state.accounts.resolve, keep)
        if _members(services, key).keys() - {session.account.id, *(account.id for account in kept if account)}:
            detail = "This room is private already, so Keep does not apply. Use DELETE /rooms/{room}/members/{user}."
            raise Problem("keep_invalid", detail, kind="invalid_body")
    return _room_response(services, key, services.visibility.role(session, key), private=True, is_new=made)


def _room_response(
    services: Services, key: bytes, role: RoomRole | None = None, *, private: bool, is_new: bool = False
) -> Response:
    headers: Headers = [(b"location", b"/rooms/" + quote(key, safe="").encode())] if is_new else []
    kept = len(_members(services, key)) - 1 if is_new and role else 0
    privacy = RoomPrivacy(key.decode(), private, role or UNSET, kept or UNSET)
    return json_response(services, privacy, 201 if is_new else 200, headers)


async def _make_public(services: Services, scope: Scope, key: bytes, session: Session | None) -> Response:
    if key in services.replica.state.access.rooms:
        by = _owner_or_admin(services, scope, key, session, refusal=Problem("room_private"))
        had_members = not services.replica.state.access.is_vacant(key)
        await commit_account_change(services, session, commands.open_to_all(key, by))
        if had_members and services.auth == "required":  # No post could bring the empty room back.
            await create_public(services, session, key)
    elif session is None and not administers_by_socket(services, caller_of(scope)):
        raise login_required()
    return _room_response(services, key, private=False)


@api.Route(
    "GET /rooms/{room}/members",
    "getRoomMembers",
    "The members of a private room, or the owners of a public one",
    call=api.Call("members(room)"),
    answers=api.answer(api.array(RoomMember), "In order of name"),
    errors=(400, 401, 403, 404, 422, 503),
    description=f"For its members and for administrators. For others there is no such room. {_IN_TRASH}",
    parameters=api.CONSISTENCY,
)
async def _get_room_members(services: Services, request: Request) -> Response:
    key = await _visible_room(services, request)
    state = services.replica.state
    seen = services.visibility.people(session_of(request.scope)) if _is_public(services, key) else None
    members = _members(services, key).items()
    shown = [_shown(state.accounts.by_id[id], member) for id, member in members if seen is None or id in seen]
    return json_response(services, sorted(shown, key=lambda member: member.user))


@api.Route(
    "GET /rooms/{room}/members/{user}",
    "getRoomMember",
    "One member of a private room, or one owner of a public one",
    call=api.Call("member(room, user)"),
    answers=api.answer(RoomMember, "The member"),
    errors=(400, 401, 403, 404, 422, 503),
    description="An account that is not in the room: 404 `not_a_member`.",
    parameters=api.CONSISTENCY,
)
async def _get_room_member(services: Services, request: Request) -> Response:
    key = await _visible_room(services, request)
    account = _account(services, request)
    member = _members(services, key).get(account.id)
    if member is None:
        raise Problem("not_a_member", "This account is not in the room.")
    return json_response(services, _shown(account, member))


@api.Route(
    "PUT /rooms/{room}/members/{user}",
    "putRoomMember",
    "Add an account to a private room, or change its role in any room",
    call=None,
    answers=api.answer(RoomMember, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        f"{_MANAGERS} The last owner stays one (409 `last_owner`). A disabled owner does not count as another owner."
        f" If all owners are disabled, an administrator can name a new one. {_IN_TRASH}\n\n"
        "A public room needs `Role`, and may be left without an owner. Its new owner joins it, and must not be external"
        " (409 `owner_external`). Its owners change its settings, post announcements, name owners and add external"
        " people. Unlike those of a private room, they delete neither the room nor other people's messages."
    ),
    body=api.json_body(NewRoomMember) | {"required": False},
)
async def _put_room_member(services: Services, request: Request) -> Response:
    services.post_limit.check(request.scope.get("client"), session_of(request.scope))
    role = (await read_shape(request, services.config, NewRoomMember, is_optional=True)).role
    key, session = await _prepare_change(services, request)
    if _is_public(services, key) and services.visibility.sees(session, key):
        return await _set_role_in_public(services, request, key, given(role))
    by = _owner_or_admin(services, request.scope, key, session, refusal=Problem("room_not_found"))
    account = services.replica.state.accounts.resolve(user_of_segment(request.path_params["user"]))
    if account is None or not services.visibility.sees_person(session, account):
        raise Problem("account_not_found")
    _require_changeable(services, key)
    if role is not UNSET or account.id not in _members(services, key):
        await commit_account_change(
            services, session, commands.set_member(key, account.id, role or RoomRole.MEMBER, by)
        )
    if (member := _members(services, key).get(account.id)) is None:
        raise Problem("not_a_member", "This account was added, but somebody else removed it at once.")
    return json_response(services, _shown(account, member))


async def _set_role_in_public(services: Services, request: Request, key: bytes, role: RoomRole | None) -> Response:
    session, state = session_of(request.scope), services.replica.state
    if role is None:  # Without a role, the caller has mistaken the room for a private one.
        raise Problem(
            "room_not_found",
            'This room is public, so it has no members. Use PUT /rooms/{room}/people/{user}, or "Role":"owner".',
        )
    by = (await room_manager(services, caller_of(request.scope), key)).by
    if (account := state.accounts.resolve(user_of_segment(request.path_params["user"]))) is None:
        raise Problem("account_not_found")
    if role is RoomRole.MEMBER and not state.may_read(account.id, key):
        raise Problem("not_a_member", "This external person is not in the room. Use PUT /rooms/{room}/people/{user}.")
    await commit_account_change(services, session, SetOwner(account.id, role is RoomRole.OWNER, *by).command(key))
    if role is RoomRole.OWNER and session is not None and not account.disabled:
        await add_colleague(services, session, key, account)
    since_ms = state.owners.of(key).get(account.id, state.applied_time_ms)
    return json_response(services, _shown(account, Member(role, since_ms)))


@api.Route(
    "DELETE /rooms/{room}/members/{user}",
    "removeRoomMember",
    "Remove an account from a private room, or leave it",
    call=api.Call("remove_member(room, user)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=(
        f"{_MANAGERS} Everybody may leave, except the last owner. Within a second, all nodes stop showing the room to"
        f" the former member. {_IN_TRASH}"
    ),
)
async def _remove_room_member(services: Services, request: Request) -> Response:
    """Answers 204 even if the account is not a member: it is out of the room either way."""
    writer = admit(services, caller_of(request.scope))
    key, session = await _prepare_change(services, request)
    if services.visibility.role(session, key) is None:
        _owner_or_admin(services, request.scope, key, session, refusal=Problem("room_not_found"))
    account = _account(services, request)
    if session is not None and session.account is account and services.visibility.role(session, key) is not None:
        await leave_private(services, writer, key)
        return no_content(services)
    by = _owner_or_admin(services, request.scope, key, session, refusal=Problem("room_not_found"))
    _require_changeable(services, key)
    if account.id in _members(services, key):
        await commit_account_change(services, session, commands.remove_member(key, account.id, by))
    return no_content(services)


def _is_public(services: Services, key: bytes) -> bool:
    state = services.replica.state
    return key not in state.access.rooms and state.is_listed(key)


def _members(services: Services, key: bytes) -> Mapping[int, Member]:
    """Return a private room's members, or a public one's owners. For a private room in the trash, those who get it
    back when it is restored."""
    state = services.replica.state
    if _is_public(services, key):
        return {id: Member(RoomRole.OWNER, since_ms) for id, since_ms in state.owners.of(key).items()}
    room = state.trash.rooms.get(key) or state.access.rooms.get(key)
    return (room and room.members) or {}


def _require_changeable(services: Services, key: bytes) -> None:
    """Raises Problem if the room is in the trash, and has no members that can be changed there."""
    trash = services.replica.state.trash
    if trash.holds_public(key):
        raise Problem("room_not_found", "This room in the trash is public, so it has no members.")


def _account(services: Services, request: Request) -> Account:
    account = services.replica.state.accounts.named(user_of_segment(request.path_params["user"]))
    if account is None or not services.visibility.sees_person(session_of(request.scope), account):
        raise Problem("account_not_found")
    return account


async def _prepare_change(services: Services, request: Request) -> tuple[bytes, Session | None]:
    """Catch up with the leader, and return the room key and the client's session. Raises Problem."""
    key = room_of(services, request)
    session = session_of(request.scope)
    require_room(session, key)
    if services.auth == "open":
        raise auth_open()
    await services.wait_current()
    return key, session


async def _visible_room(services: Services, request: Request) -> bytes:
    """The key of the room in the path. Raises Problem unless the client may see its members."""
    query = query_of(services, request)
    key = room_of(services, request)
    session = session_of(request.scope)
    require_room(session, key)
    await services.wait_readable(query.local(), query.min_index())
    is_public = _is_public(services, key)
    if not (services.visibility.sees(session, key) if is_public else key in services.replica.state.access.rooms):
        raise Problem("room_not_found")
    if session is None if is_public else services.visibility.role(session, key) is None:
        try:
            administrator(services, caller_of(request.scope))
        except Problem:
            raise Problem("room_not_found") from None
    return key


def _owner_or_admin(services: Services, scope: Scope, key: bytes, session: Session | None, refusal: Problem) -> By:
    """Require an owner of the private room or an administrator. Raises `owner_only` for members, else `refusal`."""
    role = services.visibility.role(session, key)
    if session is not None and role is not None:
        require_all_rooms(session)
        if key in services.replica.state.directs.people:
            raise Problem("room_direct")
        if role is RoomRole.OWNER or session.account.is_admin:
            return caller_of(scope).acting_as(session.account.id)
        raise owner_only()
    try:
        by = administrator(services, caller_of(scope))
    except Problem:
        raise refusal from None
    if key not in services.replica.state.access.rooms:
        raise refusal
    return by


def _shown(account: Account, member: Member) -> RoomMember:
    return RoomMember(account.name, member.role, rfc3339(member.since_ms).decode())
