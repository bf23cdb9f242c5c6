"""A bot's streamed answers, and its hints. `server/core/actions/streamed_answers.py` has the rules."""

from __future__ import annotations

from typing import Annotated, Any

from msgspec import UNSET, UnsetType, structs
from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.message_fields import layout_members
from raftchat.server.core.actions.new_post import Draft, Layout, reply_to
from raftchat.server.core.actions.streamed_answers import OPEN_MAX, add_to_answer, give_hint, start_answer
from raftchat.server.core.actions.writers import admit, admit_piece, logged_in_bot
from raftchat.server.core.feeds.answers import Hint, NewHint
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.post_warnings import REQUIRE_THREAD
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import addressed_room_of, destination_of

_ERRORS = (400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507)
_Piece = Annotated[str, Rule("Markdown. It may be empty. All pieces together have the limits of a message.")]


class NewAnswer(Shape):
    text: _Piece = ""
    reply_to: api.Id | None = None
    thread_only: bool = False
    require_thread: Annotated[bool, Rule(REQUIRE_THREAD)] = False


class AnswerPiece(Shape):
    text: _Piece = ""
    end: Annotated[bool, Rule("This piece is the last, and ends the message.")] = False
    layout: Annotated[list[Any] | UnsetType, Rule("With `End`: shown below the text.", schema=api.ref("Layout"))] = (
        UNSET
    )


@api.Route(
    "POST /rooms/{room}/answers",
    "startAnswer",
    "Begin a message that grows",
    call=api.Call("start_answer(room, text='') -> ID", takes_address=True),
    answers=api.answer(api.ref("Posted"), "Committed", status=201),
    errors=_ERRORS,
    description=(
        "For bots. It posts a message whose `Streaming` is `open`, and notifies as any other. Sockets with"
        f" `answers=true` get its further text. A bot has at most {OPEN_MAX} open answers."
    ),
    parameters=lambda config: [key_parameter(config)],
    body=api.json_body(NewAnswer),
)
async def _start(services: Services, request: Request) -> Response:
    logged_in_bot(writer := admit(services, caller_of(request.scope)))
    key, room = _key(services, request), await destination_of(services, request)
    new = await read_shape(request, services.config, NewAnswer)
    reply = reply_to(new.reply_to, new.thread_only)
    posted = await start_answer(services, writer, room, reply, new.text, key)
    return json_response(services, {"ID": posted.id, "PostedAt": posted.posted_at.decode()}, 201)


@api.Route(
    "POST /rooms/{room}/answers/{id}",
    "addToAnswer",
    "Add a piece to a growing message, or end it",
    call=api.Call("add_to_answer(room, message_id: id, text='')", takes_address=True),
    answers={"204": {"description": "A majority of the nodes has it", "headers": api.INDEX_HEADER}},
    errors=_ERRORS,
    description=(
        "For the bot that began it, on any node. Send one piece at a time. Pieces do not count for `--post-rate`. The"
        " end is one edit, without `EditedAt`. An answer that gets no piece for a minute ends as `interrupted`; so does"
        " one whose nodes have mostly restarted since its last piece. While the bot has a socket of Slack's Socket"
        " Mode, it has five minutes. No answer stays open for more than 30 minutes."
    ),
    parameters=lambda config: [MESSAGE_ID, key_parameter(config)],
    body=api.json_body(AnswerPiece),
)
async def _add(services: Services, request: Request) -> Response:
    logged_in_bot(writer := admit_piece(caller_of(request.scope)))
    key, (room, id) = _key(services, request), message_in_path(services, request)
    piece = await read_shape(request, services.config, AnswerPiece)
    members = layout_members(writer.session, Layout(piece.layout) if piece.layout else None)

    async def finish(text: str) -> Draft:
        return Draft(text, members=members)

    await add_to_answer(services, writer, room, id, piece.text, key, finish if piece.end else None)
    return no_content(services)


@api.Route(
    "POST /rooms/{room}/hints",
    "giveHint",
    "Show a status, or suggest prompts",
    call=api.Call(takes_address=True, only="javascript"),
    answers={"202": {"description": "Sent", "headers": api.INDEX_HEADER}},
    errors=_ERRORS,
    description="For bots. It reaches the sockets with `answers=true` that are open. It counts for `--post-rate`.",
    body=api.json_body(NewHint),
)
async def _hint(services: Services, request: Request) -> Response:
    session = logged_in_bot(writer := admit(services, caller_of(request.scope)))
    room, new = addressed_room_of(services, request), await read_shape(request, services.config, NewHint)
    await give_hint(services, writer, room, Hint(room.decode(), session.account.name, **structs.asdict(new)))
    return no_content(services, status=202)


def _key(services: Services, request: Request) -> bytes | None:
    return idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
