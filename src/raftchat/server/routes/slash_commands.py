"""The slash commands that bots offer in a room, and using one."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.actions.commanding import bots_in, run_command
from raftchat.server.actions.reach import find_room
from raftchat.server.actions.writing import admit
from raftchat.server.http import api
from raftchat.server.http.body import read_shape
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.routes.interactions import Trigger
from raftchat.server.routes.request import own_session, query_of, room_of
from raftchat.server.services.services import Services


class SlashCommand(Shape):
    command: str
    bot: str


class CommandUse(Shape):
    command: Annotated[str, Rule("With its slash: `/deploy`.")]
    text: Annotated[str, Rule("What was typed after it. It has the limits of a message, but may be empty.")] = ""
    thread: Annotated[api.Id | None, Rule("A message of the thread in which the bot's answers should appear.")] = None
    trigger: Trigger = ""


@api.Route(
    "GET /rooms/{room}/commands",
    "getCommands",
    "The slash commands of a room",
    answers=api.answer({"type": "array", "items": api.ref(SlashCommand)}, "In order of name"),
    errors=(400, 401, 403, 422, 503),
    description="For accounts. Those of the enabled bots that can read the room, connected or not.",
    parameters=api.CONSISTENCY,
)
async def _get_commands(services: Services, request: Request) -> Response:
    session, room = own_session(request), room_of(services, request)
    found = await find_room(services, caller_of(request.scope), room, query_of(services, request))
    bots = [] if found is None else bots_in(services, session, room)
    commands = sorted((name, bot.account.name) for bot in bots for name in bot.commands)
    return json_response(services, [SlashCommand(*each) for each in commands])


@api.Route(
    "POST /rooms/{room}/commands",
    "runCommand",
    "Use a slash command",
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
    writer, room = admit(services, caller_of(request.scope)), room_of(services, request)
    use = await read_shape(request, services.config, CommandUse)
    await run_command(services, writer, room, use.command, use.text, use.thread or 0, use.trigger)
    return no_content(services, status=202)
