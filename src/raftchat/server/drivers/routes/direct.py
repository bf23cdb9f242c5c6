"""`POST /direct`: finds or opens the room of exactly these people. From then on it is used like any private room."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.rooms.direct import OPENED_MAX, PEOPLE_MAX, PEOPLE_MIN
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.rooms import find_direct, open_direct, require_direct_rooms
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import own_session


class DirectPeople(Shape):
    users: Annotated[
        list[str],
        Meta(min_length=1, max_length=PEOPLE_MAX),
        Rule("Your own name is optional. With only your own name, the room is your notes.", code="users_invalid"),
    ]


class DirectRoom(Shape):
    name: str
    direct: Annotated[list[str], Meta(max_length=PEOPLE_MAX), Rule("You included.")]


@api.Route(
    "POST /direct",
    "openDirect",
    "Find or open the room for direct messages with these people",
    call=api.Call("direct(users)", only="javascript"),
    answers=api.answer(DirectRoom, "The same room each time, whoever asks"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        f"For {PEOPLE_MIN} to {PEOPLE_MAX} people, you included. It is a private room without an owner. Nobody"
        " joins or leaves it, and it never becomes public (403 `room_direct`). Administrators can list it, remove"
        f" it and set its retention, but not read it. One account can open {OPENED_MAX:,} (409"
        " `too_many_private_rooms`). A read-only token finds only a room that is open already."
    ),
    body=api.json_body(DirectPeople),
    also_reads=True,
)
async def _open_direct(services: Services, request: Request) -> Response:
    require_direct_rooms(services, session := own_session(request))
    writer = None if session.read_only else admit(services, caller_of(request.scope))
    body = await read_object(request, services.config)

    def read_names() -> list[str]:
        return parse(DirectPeople, body, services.config).users

    key = await (
        find_direct(services, session, read_names) if writer is None else open_direct(services, writer, read_names)
    )
    state = services.replica.state
    return json_response(services, DirectRoom(key.decode(), state.directs.names(key, state.accounts) or []))
