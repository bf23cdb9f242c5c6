"""Posting and closing a poll. Votes are reactions (`conversation.py`)."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.conversation import polls
from raftchat.chat.errors import Refused
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.editing import close_poll
from raftchat.server.core.actions.new_post import Draft, NewPost, reply_to
from raftchat.server.core.actions.posting import post
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import refused_body
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.post_warnings import REQUIRE_THREAD
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import destination_of, own_session

_QUESTION = Rule("Plain text. It mentions nobody.", schema={"minLength": 1, "maxLength": polls.QUESTION_MAX_CHARACTERS})
_OPTIONS = Rule(
    "The answers to choose from, as plain text.",
    schema={
        "items": {"type": "string", "minLength": 1, "maxLength": polls.OPTION_MAX_CHARACTERS},
        "minItems": polls.OPTIONS_MIN,
        "maxItems": polls.OPTIONS_MAX,
        "uniqueItems": True,
    },
)


class NewPoll(Shape):
    question: Annotated[str, _QUESTION]
    options: Annotated[list[str], _OPTIONS]
    multiple: Annotated[bool, Rule("Whether a person may vote for several options.")] = False
    reply_to: Annotated[api.Id | None, Rule("The message that the poll answers, as in a post.")] = None
    thread_only: Annotated[bool, Rule("With `ReplyTo`: the poll stays in its thread.")] = False
    require_thread: Annotated[bool, Rule(REQUIRE_THREAD)] = False


class PollChange(Shape):
    closed: Annotated[bool, Rule("`false` reopens the poll.")]


class PostedPoll(Shape):
    id: Annotated[int, Rule("The ID of the poll's message.")]


@api.Route(
    "POST /rooms/{room}/polls",
    "postPoll",
    "Post a poll",
    call=None,
    answers=api.answer(PostedPoll, "Committed", status=201),
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description="For accounts. It posts a message with `Poll`, which cannot be edited. To vote, react with an option's"
    " `Emoji`. Unless the poll is `Multiple`, that takes back the account's vote for another option.",
    parameters=lambda config: [key_parameter(config)],
    body=api.json_body(NewPoll),
)
async def _post_poll(services: Services, request: Request) -> Response:
    own_session(request)  # Guests cannot vote, so they post no polls either.
    writer, room = admit(services, caller_of(request.scope)), await destination_of(services, request)
    key = idempotency_key(request.scope["headers"], services.config.key_size_max_bytes)
    new = await read_shape(request, services.config, NewPoll)
    try:
        poll = polls.new_poll(new.question, new.options, multiple=new.multiple)
    except Refused as refused:
        raise refused_body(refused) from None
    await services.wait_current()
    draft = Draft(polls.poll_text(poll), mentioning="", members={"Poll": poll.to_member()})
    # Its writer cannot say whether they have seen the thread.
    reply = reply_to(new.reply_to, new.thread_only, keep_unread=new.thread_only)
    posted = await post(services, writer, room, NewPost(draft, reply), key)
    return json_response(services, PostedPoll(posted.id), 201)


@api.Route(
    "PUT /rooms/{room}/polls/{id}",
    "closePoll",
    "Close a poll, or reopen it",
    call=api.Call("close_poll(room, message_id: id, *, closed=True)", takes_address=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description="For its author, the room's owners and administrators. It is an edit that sets `Closed` in `Poll`."
    " From then on, to give or take back a vote answers `poll_closed`.",
    parameters=[MESSAGE_ID],
    body=api.json_body(PollChange),
)
async def _close_poll(services: Services, request: Request) -> Response:
    own_session(request)
    writer, (room, message_id) = admit(services, caller_of(request.scope)), message_in_path(services, request)
    change = await read_shape(request, services.config, PollChange)
    await close_poll(services, writer, room, message_id, closed=change.closed)
    return no_content(services)
