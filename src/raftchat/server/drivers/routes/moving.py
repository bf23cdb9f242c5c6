"""Moving a message with its thread, and following an old link to it."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.errors import Refused
from raftchat.chat.text import room_key
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.moving import Whereabouts, move, whereabouts
from raftchat.server.core.actions.read_access import find_room, message_not_found
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem, refused_name
from raftchat.server.core.http.query import INDEX_MAX
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.room_addresses import find_room_meant
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import own_session, query_of


class Move(Shape):
    room: Annotated[str | None, Rule("The room to move it to. The default is its own.")] = None
    reply_to: Annotated[
        Annotated[int, Meta(ge=1, le=INDEX_MAX)] | None,
        Rule("A message in that room, whose thread it joins. Without it, it becomes a first message."),
    ] = None
    show_to_more: Annotated[
        bool, Rule("Agrees that people can read it who could not before. Without it: 409 `move_shows_more`.")
    ] = False


class MovedMessage(Shape):
    room_name: str
    id: Annotated[api.Id, Rule("Its new ID.")]
    thread: Annotated[api.Id, Rule("The first message of its thread, which may be itself.")]
    left: Annotated[int, Rule("How many of its replies are still on their way.")]


def _answer(services: Services, there: Whereabouts) -> Response:
    return json_response(services, MovedMessage(there.key.decode(), there.id, there.thread, there.left))


@api.Route(
    "POST /rooms/{room}/messages/{id}/move",
    "moveMessage",
    "Move a message with its replies to another room or thread",
    call=api.Call("move(room: room, message_id: id, *, to_room: Room)", takes_address=True, is_repeatable=True),
    answers=api.answer(MovedMessage, "The message has moved. Its replies follow, also if the leader changes."),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For its author, the room's owners and administrators, if they can read it and may write at the target. As"
        " its author alone, you take other people's replies only to a room that they can read and you do not own."
        " Nothing moves into or out of a direct room. Each message gets a new ID and `Moved`, and keeps its author,"
        " files, reactions, pin, saved marks and followers. Nobody is notified, and no hook or bot is called. A later"
        " reply to an old ID is posted at the new place. Repeating the request is safe. It counts for `--post-rate`."
    ),
    parameters=[MESSAGE_ID],
    body=api.json_body(Move),
)
async def _move(services: Services, request: Request) -> Response:
    session = own_session(request)
    writer, (room, id) = admit(services, caller_of(request.scope)), message_in_path(services, request)
    given = await read_shape(request, services.config, Move)
    if given.room is None and given.reply_to is None:
        raise Problem("room_missing", "Say where it should go, with Room, ReplyTo or both.", kind="invalid_body")
    try:
        target = room if given.room is None else room_key(given.room, services.config)
    except Refused as refused:
        raise refused_name(refused) from None
    target = await find_room_meant(services, session, target)
    there = await move(services, writer, room, id, target, given.reply_to or 0, may_show_more=given.show_to_more)
    return _answer(services, there)


@api.Route(
    "GET /rooms/{room}/messages/{id}/moved",
    "getMoved",
    "Where a moved message is now",
    call=api.Call("moved(room, message_id: id)", takes_address=True),
    answers=api.answer(MovedMessage, "Its present place, also after several moves"),
    errors=(400, 401, 403, 404, 422, 503),
    description="404 if it was not moved, is gone, or is in a room that the caller cannot read.",
    parameters=[MESSAGE_ID, *api.CONSISTENCY],
)
async def _get_moved(services: Services, request: Request) -> Response:
    caller, (room, id) = caller_of(request.scope), message_in_path(services, request)
    await find_room(services, caller, room, query_of(services, request))
    if (there := whereabouts(services, caller.session, room, id)) is None:
        raise message_not_found(room, id)
    return _answer(services, there)
