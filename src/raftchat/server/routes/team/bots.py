"""`/team/bots`: administrators create, list, change and delete bots. Tokens are shown once."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Any, Self
from urllib.parse import quote

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import By, requester
from raftchat.chat.bots.bots import BOTS_MAX, COMMANDS_MAX, Bot, ChangeBot, Tokens, create_bot
from raftchat.chat.bots.command_names import COMMAND_RULE, checked_commands
from raftchat.server.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import TOKEN_SIZE_BYTES, caller_of, digest_of, session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.http import api
from raftchat.server.http.body import read_shape
from raftchat.server.http.problems import Problem
from raftchat.server.http.query import user_of_segment
from raftchat.server.http.shape import Rule, Shape, given
from raftchat.server.routes.own_account import check_name
from raftchat.server.routes.request import query_of
from raftchat.server.services.link.pending import rfc3339
from raftchat.server.services.services import Services
from raftchat.server.views.accounts import Token, UserName

_ERRORS = (400, 401, 403, 404, 503, 507)
_BODY_ERRORS = (409, 413, 415, 422)
_SHOWN_ONCE = f"{api.ADMINISTRATORS} An API token may not do this. The tokens are shown only once, and do not expire."

_Commands = Annotated[list[str], Meta(max_length=COMMANDS_MAX)]
_COMMANDS = Rule(
    f"Its slash commands. {COMMAND_RULE} Only one bot can have each (409 `command_taken`).",
    check=lambda commands, config: checked_commands(commands),
    schema={"items": {"type": "string", "pattern": "^/[^ /A-Z]{1,32}$"}},
)


class NewBot(Shape):
    name: Annotated[UserName, Rule(check=check_name)]
    commands: Annotated[_Commands | UnsetType, _COMMANDS] = UNSET


class BotChange(Shape):
    commands: Annotated[_Commands | UnsetType, _COMMANDS] = UNSET
    disabled: Annotated[bool | UnsetType, Rule("Its tokens do not work meanwhile.", restricts=True)] = UNSET


class BotShape(Shape):
    id: Annotated[int, Rule("The ID of the bot's account.")]
    name: UserName
    commands: Sequence[str]
    disabled: bool
    has_tokens: Annotated[bool, Rule("False after a restore, an import or a revocation.")]
    created_at: api.Time

    @classmethod
    def of(cls, bot: Bot, **more: Any) -> Self:
        account, created_at = bot.account, rfc3339(bot.account.created_ms).decode()
        return cls(bot.id, account.name, bot.commands, account.disabled, bot.tokens is not None, created_at, **more)


class BotWithTokens(BotShape):
    token: Token
    app_token: Annotated[str, Rule("For Slack's Socket Mode. It is shown only once.")]


@api.Route(
    "GET /team/bots",
    "getBots",
    "The bots in order of name, without their tokens",
    answers=api.answer(api.array(BotShape)),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_bots(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    bots = sorted(services.replica.state.bots.by_id.values(), key=lambda bot: bot.account.name)
    return json_response(services, [BotShape.of(bot) for bot in bots])


@api.Route(
    "POST /team/bots",
    "createBot",
    "Create a bot",
    answers=api.answer(BotWithTokens, status=201),
    errors=(*_ERRORS, *_BODY_ERRORS),
    description=(
        f"{_SHOWN_ONCE} A bot is an account without a password, so its name must be free (409 `name_taken`). A team has"
        f" at most {BOTS_MAX:,} (409 `too_many_bots`)."
    ),
    body=api.json_body(NewBot),
)
async def _create_bot(services: Services, request: Request) -> Response:
    by = administrator(services, caller_of(request.scope))
    require_password_login(by, caller_of(request.scope))
    new = await read_shape(request, services.config, NewBot)
    shown, tokens = _new_tokens(services)
    command = create_bot(new.name, given(new.commands) or (), tokens, by)
    bot = services.replica.state.bots.by_id.get(
        await commit_account_change(services, session_of(request.scope), command)
    )
    if bot is None:
        raise Problem("bot_not_found", "The bot was created, but somebody else deleted it at once.")
    location = (b"location", f"/users/{quote(new.name, safe='')}".encode())
    return json_response(services, BotWithTokens.of(bot, **shown), 201, [location])


@api.Route(
    "PATCH /team/bots/{user}",
    "changeBot",
    "Set a bot's slash commands, or disable or enable it",
    answers=api.answer(BotShape),
    errors=(*_ERRORS, *_BODY_ERRORS),
    description=f"{api.ADMINISTRATORS} Fields that are left out keep their values.",
    body=api.json_body(BotChange),
)
async def _change_bot(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    change = await read_shape(request, services.config, BotChange)
    by, bot = await _admin_and_bot(services, request)
    commands = None if change.commands is UNSET else tuple(change.commands)
    command = ChangeBot(bot.id, commands, given(change.disabled), **requester(by)).command()
    await commit_account_change(services, session_of(request.scope), command)
    return json_response(services, BotShape.of(bot))


@api.Route(
    "POST /team/bots/{user}/tokens",
    "renewBotTokens",
    "Replace both tokens of a bot",
    answers=api.answer(BotWithTokens, status=201),
    errors=(*_ERRORS, 409),
    description=f"{_SHOWN_ONCE} The old ones end at once, and their sockets are closed.",
)
async def _renew_tokens(services: Services, request: Request) -> Response:
    by, bot = await _admin_and_bot(services, request)
    require_password_login(by, caller_of(request.scope))
    shown, tokens = _new_tokens(services)
    command = ChangeBot(bot.id, tokens=tokens, **requester(by)).command()
    await commit_account_change(services, session_of(request.scope), command)
    return json_response(services, BotWithTokens.of(bot, **shown), 201)


@api.Route(
    "DELETE /team/bots/{user}",
    "deleteBot",
    "Delete a bot",
    answers=api.COMMITTED,
    errors=_ERRORS,
    description=f"{api.ADMINISTRATORS} Its name and its commands are free again. Its messages stay.",
)
async def _delete_bot(services: Services, request: Request) -> Response:
    by, bot = await _admin_and_bot(services, request)
    await commit_account_change(services, session_of(request.scope), account_commands.delete(bot.id, by))
    return no_content(services)


async def _admin_and_bot(services: Services, request: Request) -> tuple[By, Bot]:
    by = await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    state = services.replica.state
    account = state.accounts.named(user_of_segment(request.path_params["user"]))
    if account is None or account.id not in state.bots.by_id:
        raise Problem("bot_not_found")
    return by, state.bots.by_id[account.id]


def _new_tokens(services: Services) -> tuple[dict[str, str], Tokens]:
    """The members of `BotWithTokens`, and their digests. Slack's libraries tell a token's use by its prefix."""
    token, app_token = (prefix + services.random_bytes(TOKEN_SIZE_BYTES).hex() for prefix in ("xoxb-", "xapp-"))
    digests = Tokens(digest_of(token.encode()).hex(), digest_of(app_token.encode()).hex())
    return {"token": token, "app_token": app_token}, digests
