"""`/team/emoji`: the team's own emoji."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.commands import Command
from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.team.emoji import (
    EMOJI_MAX,
    NAME_MAX_BYTES,
    NAME_PATTERN,
    SetEmoji,
    is_new_name,
    normal_name,
)
from raftchat.chat.team.member_rights import OWN_EMOJI_MAX, SetOwnEmoji
from raftchat.server.core.access.administration import Manager, administrator_or_member, cluster_manager
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.feeds.team_lists import EmojiFeed
from raftchat.server.core.files.shapes import HASH, RAW_BODY
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.pictures import formats, stored_picture
from raftchat.server.drivers.routes.request import settle_read

declare("too_many_emoji", Kind(409, False, "The team has {max:,} emoji of its own.", max=EMOJI_MAX))
declare(
    "emoji_name_invalid",
    Kind(
        422,
        False,
        f"An emoji's name has up to {NAME_MAX_BYTES} bytes of lowercase letters, digits, _, + and -, and begins with a"
        " letter or digit. It may be in any script, but a word cannot mix scripts.",
    ),
)
declare("emoji_not_yours", Kind(403, False, "Somebody else added this emoji. Only administrators can change it."))
declare("too_many_own_emoji", Kind(409, False, "You have added {max} emoji: remove one first.", max=OWN_EMOJI_MAX))

_WHO = f"{api.ADMINISTRATORS} With `Emoji` of `/team/member-rights`, also for members and their own emoji."
_NAME = api.path(
    "name", {"type": "string", "pattern": f"^{NAME_PATTERN}$"}, "Without colons. It is normalised to NFKC."
)


class Emoji(Shape):
    name: str
    hash: Annotated[str, Rule("`GET /files/{hash}/{name}` serves the picture.", schema=HASH)]


@api.Route(
    "GET /team/emoji",
    "getEmoji",
    "The team's own emoji",
    call=api.Call(only="javascript"),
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
    description=lambda config: f"{_WHO} {formats(config)} A standard name gets 409 `name_taken`.",
    parameters=[_NAME],
    body=RAW_BODY,
)
async def _put_emoji(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    by, is_member = administrator_or_member(services, caller := caller_of(request.scope), "emoji")
    manager, name = None if is_member else cluster_manager(services, caller), _name_of(services, request)
    if (standard := emoji_of(name)) is not None:
        raise Problem(
            "name_taken",
            ":{name}: is the standard emoji {emoji}. Choose another name.",
            cause="standard_emoji",
            name=name,
            emoji=standard,
        )
    if is_member:
        _admit_member(services, caller, by.account, name)
    async with stored_picture(services, request, manager, ("set emoji", name)) as picture:
        change = SetOwnEmoji(*by, name, picture) if is_member else SetEmoji(name, picture)
        await _commit(services, caller, manager, change.command())
    return json_response(services, Emoji(name, picture[0]))


@api.Route(
    "DELETE /team/emoji/{name}",
    "deleteEmoji",
    "Remove an emoji",
    call=None,
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 422, 429, 503, 507),
    description=f"{_WHO} Texts and reactions then show its name. 204 also if there is no such emoji.",
    parameters=[_NAME],
)
async def _delete_emoji(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    by, is_member = administrator_or_member(services, caller := caller_of(request.scope), "emoji")
    manager, name = None if is_member else cluster_manager(services, caller), _name_of(services, request)
    if name in services.replica.state.emoji.by_name:
        if manager is None:
            _admit_member(services, caller, by.account, name)
        else:
            await manager.audit(services, "remove emoji", name)
        change = SetOwnEmoji(*by, name) if is_member else SetEmoji(name)
        await _commit(services, caller, manager, change.command())
    return no_content(services)


async def _commit(services: Services, caller: Caller, manager: Manager | None, command: Command) -> None:
    """Commit an emoji command. `manager` is None for a member, because the command itself checks a member's right."""
    principal = manager.principal() if manager else b""
    await commit_account_change(services, caller.session, command, principal=principal)


def _admit_member(services: Services, caller: Caller, account: int, name: str) -> None:
    """Apply the rate of posts to a member, and refuse early what the log would refuse, before a picture is stored."""
    admit(services, caller)
    state = services.replica.state
    if refusal := state.member_rights.emoji_refusal(state, account, name):
        raise Problem(refusal)


def _name_of(services: Services, request: Request) -> str:
    name = normal_name(user_of_segment(request.path_params["name"]))
    # A node with a newer Python may have taken letters that this one does not know.
    if name not in services.replica.state.emoji.by_name and not is_new_name(name):
        raise Problem("emoji_name_invalid")
    return name
