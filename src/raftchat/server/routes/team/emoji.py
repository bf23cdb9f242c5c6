"""`/team/emoji`: the team's own emoji."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.team.emoji import EMOJI_MAX, LEVEL, NAME_PATTERN, SetEmoji, is_name
from raftchat.server.access.administration import cluster_manager
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.feeds.team_lists import EmojiFeed
from raftchat.server.files.shapes import HASH, RAW_BODY
from raftchat.server.http import api
from raftchat.server.http.problems import Kind, Problem, declare
from raftchat.server.http.query import user_of_segment
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.routes.pictures import formats, stored_picture
from raftchat.server.routes.request import settle_read
from raftchat.server.services.services import Services
from raftchat.slack_text.emoji_names import emoji_of

declare("too_many_emoji", Kind(409, False, f"The team has {EMOJI_MAX:,} emoji of its own."))
declare(
    "emoji_name_invalid",
    Kind(422, False, "An emoji's name has 1 to 60 of a-z, 0-9, _, + and -, and begins with a letter or digit."),
)

_NAME = api.path("name", {"type": "string", "pattern": f"^{NAME_PATTERN}$"}, "Without colons.")


class Emoji(Shape):
    name: str
    hash: Annotated[str, Rule("`GET /files/{hash}/{name}` serves the picture.", schema=HASH)]


@api.Route(
    "GET /team/emoji",
    "getEmoji",
    "The team's own emoji",
    answers=api.answer(api.array(Emoji), "In order of name"),
    errors=(400, 401, 503),
    description="Texts and reactions have them as `:name:`.",
    parameters=api.CONSISTENCY,
)
async def _get_emoji(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    return json_response(services, EmojiFeed.of(services).body())


@api.Route(
    "PUT /team/emoji/{name}",
    "putEmoji",
    "Add an emoji, or replace its picture",
    answers=api.answer(Emoji, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description=lambda config: f"{api.ADMINISTRATORS} {formats(config)} A standard name gets 409 `name_taken`.",
    parameters=[_NAME],
    body=RAW_BODY,
)
async def _put_emoji(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    manager, name = cluster_manager(services, caller_of(request.scope)), _name_of(request)
    if (standard := emoji_of(name)) is not None:
        raise Problem("name_taken", f":{name}: is the standard emoji {standard}. Choose another name.")
    await services.require_level(LEVEL)
    async with stored_picture(services, request, manager, ("set emoji", name)) as picture:
        await commit_account_change(services, manager.session, SetEmoji(name, picture).command())
    return json_response(services, Emoji(name, picture[0]))


@api.Route(
    "DELETE /team/emoji/{name}",
    "deleteEmoji",
    "Remove an emoji",
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} Texts and reactions then show its name. 204 also if there is no such emoji.",
    parameters=[_NAME],
)
async def _delete_emoji(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    manager, name = cluster_manager(services, caller_of(request.scope)), _name_of(request)
    if name in services.replica.state.emoji.by_name:
        await manager.audit(services, "remove emoji", name)
        await commit_account_change(services, manager.session, SetEmoji(name).command())
    return no_content(services)


def _name_of(request: Request) -> str:
    if not is_name(name := user_of_segment(request.path_params["name"])):
        raise Problem("emoji_name_invalid")
    return name
