"""The slash commands that bots offer in a room, using one, and answering only the person who used it."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.read_access import find_room, reach_room
from raftchat.server.core.actions.slash_commands import bots_in, run_command, show_to
from raftchat.server.core.actions.writers import admit, logged_in_bot
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.interactions import Trigger
from raftchat.server.drivers.routes.request import addressed_room_of, own_session, query_of


class SlashCommand(Shape):
    command: str
    bot: str


class CommandUse(Shape):
    command: Annotated[str, Rule("The command's name with its slash, such as `/deploy`.")]
    text: Annotated[str, Rule("What was typed after it. It has the limits of a message, but may be empty.")] = ""
    thread: Annotated[api.Id | None, Rule("A message of the thread in which the bot's answers should appear.")] = None
    trigger: Trigger = ""


class EphemeralPost(Shape):
    user: Annotated[str, Rule("The account that sees it. It must be able to read the room.")]
    text: Annotated[str, Rule("Markdown, with the limits of a message.")]
    thread: Annotated[api.Id | None, Rule("A message of the thread in which it should appear.")] = None


@api.Route(
    "GET /rooms/{room}/commands",
    "getCommands",
    "The slash commands of a room",
    call=api.Call(takes_address=True, only="javascript"),
    answers=api.answer({"type": "array", "items": api.ref(SlashCommand)}, "In order of name"),
    errors=(400, 401, 403, 422, 503),
    description="For accounts. Those of the enabled bots that can read the room, connected or not.",
    parameters=api.CONSISTENCY,
)
async def _get_commands(services: Services, request: Request) -> Response:
    session, room = own_session(request), addressed_room_of(services, request)
    found = await find_room(services, caller_of(request.scope), room, query_of(services, request))
    bots = [] if found is None else bots_in(services, session, room)
    commands = sorted((name, bot.account.name) for bot in bots for name in bot.commands)
    return json_response(services, [SlashCommand(*each) for each in commands])


@api.Route(
    "POST /rooms/{room}/commands",
    "runCommand",
    "Use a slash command",
    call=api.Call("run_command(room, command, text='')", takes_address=True),
    answers={"202": {"description": "The bot has it", "headers": api.INDEX_HEADER}},
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "For accounts. Nothing is posted, and the text is not stored. The bot may answer with a message, or with an"
        " `Ephemeral` frame of `/ws`. A repeated request runs the command again. It counts for `--post-rate`."
    ),
    body=api.json_body(CommandUse),
)
async def _run_command(services: Services, request: Request) -> Response:
    own_session(request)
    writer, room = admit(services, caller_of(request.scope)), addressed_room_of(services, request)
    use = await read_shape(request, services.config, CommandUse)
    await run_command(services, writer, room, use.command, use.text, use.thread or 0, use.trigger)
    return no_content(services, status=202)


@api.Route(
    "POST /rooms/{room}/ephemeral",
    "postEphemeral",
    "Show a message to one person",
    call=api.Call(takes_address=True),
    answers={"204": {"description": "It was sent to the person's open sockets, if any", "headers": api.INDEX_HEADER}},
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503),
    description="For bots. It comes as an `Ephemeral` frame of `/ws`, and is not stored. It counts for `--post-rate`.",
    body=api.json_body(EphemeralPost),
)
async def _post_ephemeral(services: Services, request: Request) -> Response:
    own_session(request)
    writer, room = admit(services, caller_of(request.scope)), addressed_room_of(services, request)
    logged_in_bot(writer)
    given = await read_shape(request, services.config, EphemeralPost)
    await reach_room(services, writer, room)
    if (person := services.replica.state.accounts.named(given.user)) is None:
        raise Problem("account_not_found", "That account cannot read this room.")
    await show_to(services, writer, room, person, Draft(given.text), given.thread or 0)
    return no_content(services)
