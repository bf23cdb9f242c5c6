"""`/team/default-rooms`: administrators choose the public rooms in which new people start."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.team.default_rooms import ROOMS_MAX, SetDefaultRooms
from raftchat.chat.text import room_key
from raftchat.config import Config
from raftchat.server.core.access.administration import administrator, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.room_addresses import rooms_called
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of

declare("too_many_default_rooms", Kind(422, False, "A team can have at most {max} default rooms.", max=ROOMS_MAX))


def _checked_rooms(rooms: list[str] | None, config: Config) -> list[str] | None:
    if len(rooms or ()) > ROOMS_MAX:
        raise Problem("too_many_default_rooms")
    return rooms and [room_key(name, config).decode() for name in rooms]


_ROOMS = Rule(
    "Public rooms. `null`: new people start in all public rooms. An empty list: in none.",
    check=_checked_rooms,
    schema=lambda config: {"items": api.room_shape(config), "maxItems": ROOMS_MAX},
)


class DefaultRoomsChoice(Shape):
    rooms: Annotated[list[str] | None, _ROOMS]


class DefaultRooms(DefaultRoomsChoice):
    skipped: Annotated[list[str], Rule("Those of `Rooms` that nobody joins now, because they are archived or deleted.")]


def _default_rooms(services: Services) -> DefaultRooms:
    state = services.replica.state
    names, in_effect = state.default_rooms.names, state.default_rooms.in_effect(state)
    return DefaultRooms(names if state.default_rooms else None, [name for name in names if name not in in_effect])


@api.Route(
    "GET /team/default-rooms",
    "getDefaultRooms",
    "The rooms in which new people start",
    answers=api.answer(DefaultRooms),
    errors=(400, 401, 403, 503),
    description=f"{api.ADMINISTRATORS} A room leaves the list when it becomes private or is removed for good.",
    parameters=api.CONSISTENCY,
)
async def _get_default_rooms(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return json_response(services, _default_rooms(services))


@api.Route(
    "PUT /team/default-rooms",
    "putDefaultRooms",
    "Choose the rooms in which new people start",
    answers=api.answer(DefaultRooms, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} It applies to accounts that are created afterwards, and to external people who become"
        " members. They also join the rooms of their invite. Bots and existing members keep their rooms."
    ),
    body=api.json_body(DefaultRoomsChoice),
)
async def _put_default_rooms(services: Services, request: Request) -> Response:
    by = administrator(services, caller := caller_of(request.scope))
    rooms = (await read_shape(request, services.config, DefaultRoomsChoice)).rooms
    await services.wait_current()
    state = services.replica.state
    rooms = await rooms_called(services, caller.session, rooms)
    for name in rooms or ():
        if not state.default_rooms.may_choose(state, name):
            raise Problem("room_not_found", f"There is no public room {name!r}.")
    await commit_account_change(services, caller.session, SetDefaultRooms(by.account, rooms, by.address).command())
    return json_response(services, _default_rooms(services))
