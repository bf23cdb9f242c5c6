"""Using a bot's controls, forms, shortcuts and home. `server/core/actions/bot_interactions.py` has the rules."""

from __future__ import annotations

import json
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta, field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.bots.layout import Layout
from raftchat.config import Config
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions import bot_interactions
from raftchat.server.core.actions.writers import Writer, admit
from raftchat.server.core.feeds.interactions import Choices
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.shape import REFERENCE, Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.message_by_id import MESSAGE_ID, message_in_path
from raftchat.server.drivers.routes.request import own_session

_ERRORS = (400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507)
_TAKEN = {"204": {"description": "The bot has it", "headers": api.INDEX_HEADER}}
_WAITS = (
    "It waits for the bot, and is never kept for later: 409 `bot_offline` or `bot_silent`. A repeated request counts"
    " again. It counts for `--post-rate`."
)

Trigger = Annotated[
    str,
    Meta(pattern="^[0-9A-Za-z]{0,32}$"),
    Rule("A random name. A form that the bot opens in return comes as a `View` frame with this `Trigger`."),
]


class ControlUse(Shape, kw_only=True):
    block: Annotated[str, Rule("The `Name` of the block.")] = ""
    control: Annotated[str, Rule("The `Name` of the control.")] = ""
    values: Annotated[list[str], Rule("What was chosen or typed. A button needs none.")] = field(default_factory=list)
    state: Choices = field(default_factory=dict)
    trigger: Trigger = ""


class OfferUse(ControlUse):
    offer: Annotated[str, Rule("The `Offer` that came in a `View` or an `Ephemeral` frame.")]
    operation: Literal["click", "submit", "close"] = "click"


class OfferResult(Shape):
    mistakes: Annotated[dict[str, str], Rule("After `submit`: what is wrong, by the names of the blocks.")]
    closes: Annotated[Literal["", "form", "all"], Rule("After `submit`: this form is done, or its whole stack.")]


class ShortcutUse(Shape):
    name: str
    room_name: Annotated[str, Rule("With `ID`, for a shortcut on messages.")] = ""
    id: api.Id | None = None
    trigger: Trigger = ""


class AssistantVisit(Shape):
    context: Annotated[str, Rule("The room that you come from. The bot is told if it can read that too.")] = ""
    thread: Annotated[api.Id | None, Rule("The conversation to which you return. Without it, one begins.")] = None


class AssistantThread(Shape):
    room_name: str
    id: api.Id


@api.Route(
    "POST /rooms/{room}/messages/{id}/clicks",
    "click",
    "Use a control of a bot's message",
    call=api.Call(takes_address=True, only="javascript"),
    answers=_TAKEN,
    errors=_ERRORS,
    description=f"For accounts that may post there. What `Layout` lacks gets 409 `not_offered`. {_WAITS}",
    parameters=[MESSAGE_ID],
    body=api.json_body(ControlUse),
)
async def _click(services: Services, request: Request) -> Response:
    writer, (room, id) = _writer(services, request), message_in_path(services, request)
    await bot_interactions.click(
        services, writer, room, id, _choice(await read_shape(request, services.config, ControlUse))
    )
    return no_content(services)


@api.Route(
    "POST /me/offers",
    "useOffer",
    "Use a bot's form, home or ephemeral message",
    call=api.Call(only="javascript"),
    answers=api.answer(OfferResult),
    errors=_ERRORS,
    description=_WAITS,
    body=api.json_body(OfferUse),
)
async def _use_offer(services: Services, request: Request) -> Response:
    writer, use = _writer(services, request), await read_shape(request, services.config, OfferUse)
    reaction = await bot_interactions.use_offer(services, writer, use.offer, use.operation, _choice(use))
    return json_response(services, OfferResult(reaction.mistakes, reaction.closes))


@api.Route(
    "POST /me/bots/{user}/shortcuts",
    "useShortcut",
    "Use a bot's shortcut",
    call=api.Call("use_shortcut(bot: user, name, *, message_id: ID)", takes_address=True),
    answers=_TAKEN,
    errors=_ERRORS,
    description=f"The `Bots` frame lists them. {_WAITS}",
    body=api.json_body(ShortcutUse),
)
async def _use_shortcut(services: Services, request: Request) -> Response:
    writer, use = _writer(services, request), await read_shape(request, services.config, ShortcutUse)
    message = None if use.id is None else (use.room_name.encode(), use.id)
    await bot_interactions.use_shortcut(services, writer, _bot(request), use.name, message, use.trigger)
    return no_content(services)


@api.Route(
    "POST /me/bots/{user}/home",
    "openBotHome",
    "Ask a bot for its home",
    call=api.Call("open_bot_home(bot: user)", is_repeatable=True),
    answers=_TAKEN,
    errors=(400, 401, 403, 404, 409, 422, 429, 503, 507),
    description=f"It comes as a `View` frame. {_WAITS}",
)
async def _open_home(services: Services, request: Request) -> Response:
    await bot_interactions.open_home(services, _writer(services, request), _bot(request))
    return no_content(services)


@api.Route(
    "POST /me/bots/{user}/threads",
    "openAssistantThread",
    "Begin a conversation with an assistant, or return to one",
    call=api.Call("open_assistant_thread(bot: user)", only="javascript"),
    answers=api.answer(AssistantThread),
    errors=_ERRORS,
    description="A conversation is a thread in your direct room with the bot. It counts for `--post-rate`.",
    body=api.json_body(AssistantVisit),
)
async def _open_thread(services: Services, request: Request) -> Response:
    writer, visit = _writer(services, request), await read_shape(request, services.config, AssistantVisit)
    room, id = await bot_interactions.open_thread(services, writer, _bot(request), visit.context, visit.thread or 0)
    return json_response(services, AssistantThread(room.decode(), id))


def _writer(services: Services, request: Request) -> Writer:
    own_session(request)
    return admit(services, caller_of(request.scope))


def _bot(request: Request) -> str:
    return user_of_segment(request.path_params["user"])


def _choice(use: ControlUse) -> bot_interactions.Choice:
    return bot_interactions.Choice(use.block, use.control, use.values, use.state, use.trigger)


@api.schemas
def _schemas(config: Config) -> Json:
    (layout,), parts = msgspec.json.schema_components([Layout], ref_template=REFERENCE.format(name="Layout{name}"))
    named: dict[str, Any] = {f"Layout{name}": json.loads(json.dumps(schema)) for name, schema in parts.items()}
    return named | {"Layout": layout | {"description": "Texts are Markdown. Labels are plain text."}}
