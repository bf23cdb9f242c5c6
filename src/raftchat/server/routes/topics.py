"""`/rooms/{room}/topic`: reads and sets the line that tells what a room is about."""

from __future__ import annotations

from functools import partial

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.errors import Refused
from raftchat.chat.rooms.topics import LEVEL, TOPIC_MAX_BYTES, TOPICS_MAX, set_topic
from raftchat.config import Config
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import session_of
from raftchat.server.access.respond import json_response
from raftchat.server.access.rights import require_room
from raftchat.server.http.body import read_object, text_of
from raftchat.server.http.description import (
    LABEL_PATTERN,
    ROOM,
    Described,
    answer,
    consistency,
    json_body,
    operation,
    ref,
    shape,
)
from raftchat.server.http.problems import refused_body, void_change
from raftchat.server.http.query import Query
from raftchat.server.routes.own_account import own_session
from raftchat.server.services.services import Services

_PATH = "/rooms/{room}/topic"


def routes(services: Services) -> list[Route]:
    return [Route(_PATH, partial(_get, services)), Route(_PATH, partial(_put, services), methods=["PUT"])]


def described(config: Config) -> Described:
    get = operation(
        "getTopic",
        "The topic of a room",
        answer(ref("Topic"), "The topic"),
        (400, 401, 403, 404, 422, 503),
        parameters=consistency(),
    )
    put = operation(
        "putTopic",
        "Set or remove the topic of a room",
        answer(ref("Topic"), "Committed"),
        (400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
        description=(
            "For every account that may post there. The topic ends with its room, or when a private room becomes"
            f" public. At most {TOPICS_MAX:,} rooms have one or had one (409 `too_many_topics`)."
        ),
        body=json_body("Topic"),
    )
    text = {
        "type": "string",
        "maxLength": TOPIC_MAX_BYTES,
        "pattern": LABEL_PATTERN,
        "description": f"One line of at most {TOPIC_MAX_BYTES:,} bytes of UTF-8. Empty: none.",
    }
    return Described({_PATH: {"parameters": [ROOM], "get": get, "put": put}}, {"Topic": shape({"Topic": text})})


async def _get(services: Services, request: Request) -> Response:
    session, query = session_of(request.scope), Query(request.scope["query_string"], services.config)
    key = services.room_of_segment(request.path_params["room"].encode("latin-1"))
    require_room(session, key)
    await services.settle(query.local(), query.min_index())
    if not services.visibility.sees(session, key):
        raise void_change("room_not_found")
    return json_response(services, {"Topic": services.replica.state.topics.text(key)})


async def _put(services: Services, request: Request) -> Response:
    session = own_session(request)
    key = services.room_of_segment(request.path_params["room"].encode("latin-1"))
    require_room(session, key)
    services.post_limit.check(request.scope.get("client"), session)
    text = text_of(await read_object(request, services.config), "Topic")
    try:
        command = set_topic(key, text)
    except Refused as refused:
        raise refused_body(refused) from None
    await services.settle(local=False, min_index=0)
    await services.require_level(LEVEL)
    if not services.visibility.sees(session, key):
        raise void_change("room_not_found")
    if text != services.replica.state.topics.text(key):
        await commit_account_change(services, session, command)
    return json_response(services, {"Topic": text})
