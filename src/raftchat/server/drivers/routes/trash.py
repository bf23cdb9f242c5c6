"""The trash: deleting a room so that an administrator can restore it, listing such rooms, and restoring one."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated

from msgspec import UNSET, UnsetType, to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.trash import (
    KEPT_MS,
    UNDATED,
    RestoreRoom,
    Trashed,
    TrashRoom,
    message_count,
)
from raftchat.chat.state import ChatState
from raftchat.common.units import rfc3339
from raftchat.server.core.access.administration import cluster_manager, room_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of, room_of

_ERRORS = (401, 403, 404, 409, 422, 503, 507)


class TrashedRoomPerson(Shape):
    user: str
    owner: bool | UnsetType = UNSET
    external: bool | UnsetType = UNSET
    bot: bool | UnsetType = UNSET


class TrashedRoom(Shape):
    name: str
    private: bool
    messages: int
    deleted_at: str
    deleted_by: Annotated[str | None, Rule("null: a client without an account, or a deleted account.")]
    expires_at: Annotated[
        str, Rule("When it is removed with all its messages, at the earliest. In the year 9999: it has no end.")
    ]
    people: Annotated[
        list[TrashedRoomPerson],
        Rule("Who gets it back: the members of a private room, or the external people and bots of a public one."),
    ]


@api.Route(
    "POST /rooms/{room}/trash",
    "trashRoom",
    "Delete a room so that it can be restored",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=(
        f"{api.ADMINISTRATORS} Owners may delete their private room, too. For {KEPT_MS // 86_400_000} days, the room is"
        " hidden from everybody, and posts to its name get 403 `room_in_trash`. Retention still applies to it. Then it"
        " is removed as by `DELETE /rooms/{room}`, which also removes it from the trash at once. Not for direct rooms."
    ),
)
async def _trash_room(services: Services, request: Request) -> Response:
    key, caller = room_of(services, request), caller_of(request.scope)
    await services.wait_current()
    state = services.replica.state
    if (trashed := state.trash.rooms.get(key)) and caller.session and trashed.by == caller.session.account.id:
        return no_content(services)  # A repeated request of an owner, who has no role any more.
    manager = await room_manager(services, caller, key, erases=True)
    if (refusal := state.trash.refusal(state, key)) is not None:
        raise Problem(refusal)
    if key not in state.trash.rooms:
        await manager.audit(services, "move room to trash", key.decode())
        await commit_account_change(
            services, None, TrashRoom(manager.by.account).command(key), principal=manager.principal()
        )
    return no_content(services)


@api.Route(
    "POST /rooms/{room}/restore",
    "restoreRoom",
    "Restore a room from the trash",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=(
        f"{api.ADMINISTRATORS} It has its messages, members, settings and hooks again. 204 also if the room exists"
        " outside the trash."
    ),
)
async def _restore_room(services: Services, request: Request) -> Response:
    key, manager = room_of(services, request), cluster_manager(services, caller_of(request.scope))
    await services.wait_current()
    state = services.replica.state
    if key in state.trash.rooms:
        await manager.audit(services, "restore room", key.decode())
        await commit_account_change(services, None, RestoreRoom().command(key), principal=manager.principal())
    elif not state.is_listed(key) or state.access.is_vacant(key):
        raise Problem("room_not_found", "The trash has no such room.")
    return no_content(services)


@api.Route(
    "GET /team/trash",
    "getTrash",
    "The deleted rooms that can be restored",
    answers=api.answer(api.array(TrashedRoom), "The latest first"),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_trash(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    rooms = services.replica.state.trash.rooms
    return json_response(services, to_builtins([_shown(services, key, rooms[key]) for key in reversed(rooms)]))


def _shown(services: Services, key: bytes, trashed: Trashed) -> TrashedRoom:
    state = services.replica.state
    by = state.accounts.by_id.get(trashed.by)
    return TrashedRoom(
        name=key.decode(),
        private=trashed.members is not None,
        messages=message_count(state, key),
        deleted_at=rfc3339(trashed.time_ms).decode(),
        deleted_by=None if by is None else by.name,
        expires_at=rfc3339(_end_ms(services, trashed)).decode(),
        people=sorted(_people(state, key, trashed), key=lambda person: person.user),
    )


def _end_ms(services: Services, trashed: Trashed) -> int:
    """Return when a room leaves the trash. If that is not fixed yet, the time that it would get now."""
    now_ms = max(services.time_ms(), services.replica.state.applied_time_ms)
    return now_ms + KEPT_MS if trashed.until_ms == UNDATED else trashed.expires_ms


def _people(state: ChatState, key: bytes, trashed: Trashed) -> Iterator[TrashedRoomPerson]:
    members = trashed.members or {}
    externals = (id for id, keys in state.externals.rooms.items() if key in keys)
    bots = (id for id in state.bots.by_id if state.my_rooms.record(id, key).joined)
    for id in members or (*externals, *bots):
        account, is_owner = state.accounts.by_id[id], id in members and members[id].role is RoomRole.OWNER
        yield TrashedRoomPerson(account.name, is_owner or UNSET, account.is_external or UNSET, account.is_bot or UNSET)
