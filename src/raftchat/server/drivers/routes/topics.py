"""`/rooms/{room}/topic`: reads and sets the line that tells what a room is about."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.rooms.topics import TOPIC_MAX_BYTES
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.actions.rooms import set_topic
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import own_session, query_of, room_of


class Topic(Shape):
    topic: Annotated[
        str,
        Rule(
            f"One line of at most {TOPIC_MAX_BYTES:,} bytes of UTF-8. Empty: none.",
            schema={"maxLength": TOPIC_MAX_BYTES, "pattern": api.LABEL_PATTERN},
        ),
    ]


@api.Route(
    "GET /rooms/{room}/topic",
    "getTopic",
    "The topic of a room",
    call=api.Call("topic(room) -> Topic", only="python"),
    answers=api.answer(Topic, "The topic"),
    errors=(400, 401, 403, 404, 422, 503),
    parameters=api.CONSISTENCY,
)
async def _get_topic(services: Services, request: Request) -> Response:
    query, key = query_of(services, request), room_of(services, request)
    await reach_room(services, caller_of(request.scope), key, query)
    return json_response(services, Topic(services.replica.state.topics.text(key)))


@api.Route(
    "PUT /rooms/{room}/topic",
    "putTopic",
    "Set or remove the topic of a room",
    call=api.Call("set_topic(room, text: Topic) -> None"),
    answers=api.answer(Topic, "Committed"),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For every account that may post there. The topic ends with its room, or when a private room becomes public."
    ),
    body=api.json_body(Topic),
)
async def _put_topic(services: Services, request: Request) -> Response:
    session = own_session(request)
    key = room_of(services, request)
    require_room(session, key)
    writer = admit(services, caller_of(request.scope))
    text = (await read_shape(request, services.config, Topic)).topic
    await set_topic(services, writer, key, text)
    return json_response(services, Topic(text))
