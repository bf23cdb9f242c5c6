"""`/team/bots`: administrators create, list, change and delete bots. Tokens are shown once."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Annotated, Any, Self
from urllib.parse import quote

from msgspec import UNSET, Meta, UnsetType, ValidationError, convert, to_builtins
from msgspec.structs import replace
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import By, requester
from raftchat.chat.bots.bots import BOTS_MAX, COMMANDS_MAX, Bot, ChangeBot, Tokens, create_bot
from raftchat.chat.bots.command_names import COMMAND_RULE, checked_commands
from raftchat.chat.bots.options import LEVEL as OPTIONS_LEVEL
from raftchat.chat.bots.options import SHORTCUTS_MAX, Options
from raftchat.server.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import TOKEN_SIZE_BYTES, caller_of, digest_of, session_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.feeds.interactions import BotShortcut, holder_of_clicks, shortcuts_of
from raftchat.server.http import api
from raftchat.server.http.body import read_shape
from raftchat.server.http.problems import Problem
from raftchat.server.http.query import user_of_segment
from raftchat.server.http.shape import Rule, Shape, given
from raftchat.server.routes.own_account import check_name
from raftchat.server.routes.request import client_of, query_of
from raftchat.server.services.bot_calls import BotCalls
from raftchat.server.services.bot_refusals import KEPT_MAX, BotRefusals
from raftchat.server.services.link.pending import rfc3339
from raftchat.server.services.services import Services
from raftchat.server.views.accounts import Token, UserName
from raftchat.slack_text.manifest import read_manifest

_ERRORS = (400, 401, 403, 404, 503, 507)
_COUNTED_MAX = 1000
_BODY_ERRORS = (409, 413, 415, 422)
_SHOWN_ONCE = f"{api.ADMINISTRATORS} An API token may not do this. The tokens are shown only once, and do not expire."

_Commands = Annotated[list[str], Meta(max_length=COMMANDS_MAX)]
_COMMANDS = Rule(
    f"Its slash commands. {COMMAND_RULE} Only one bot can have each (409 `command_taken`).",
    check=lambda commands, config: checked_commands(commands),
    schema={"items": {"type": "string", "pattern": "^/[^ /A-Z]{1,32}$"}},
)


_MANIFEST = Rule(
    "Of a Slack app, as an object. It sets `Commands`, `Home`, `Assistant` and `Shortcuts`, unless they are given.",
    check=lambda manifest, config: read_manifest(manifest),
    schema={"required": ["display_information"], "properties": {"display_information": {"type": "object"}}},
    sent_as=dict[str, Any],
)
_INVITED_ONLY = Rule("It is only in the public rooms that it was added to, or has joined.", restricts=True)
_READS_EMAILS = Rule("Slack's API shows it everybody's e-mail address, and finds people by it.")


class BotSettings(Shape, kw_only=True):
    commands: Annotated[_Commands | UnsetType, _COMMANDS] = UNSET
    invited_only: Annotated[bool | UnsetType, _INVITED_ONLY] = UNSET
    reads_emails: Annotated[bool | UnsetType, _READS_EMAILS] = UNSET
    home: Annotated[bool | UnsetType, Rule("It shows a home to each person who asks.")] = UNSET
    assistant: Annotated[bool | UnsetType, Rule("Each conversation in its direct rooms is a thread.")] = UNSET
    shortcuts: Annotated[list[BotShortcut], Meta(max_length=SHORTCUTS_MAX)] | UnsetType = UNSET
    manifest: Annotated[Any, _MANIFEST] = UNSET


class NewBot(BotSettings):
    name: Annotated[UserName, Rule(check=check_name)]


class BotChange(BotSettings):
    disabled: Annotated[bool | UnsetType, Rule("Its tokens do not work meanwhile.", restricts=True)] = UNSET


class BotShape(Shape):
    id: Annotated[int, Rule("The ID of the bot's account.")]
    name: UserName
    commands: Sequence[str]
    disabled: bool
    has_tokens: Annotated[bool, Rule("False after a restore, an import or a revocation.")]
    created_at: api.Time
    invited_only: Annotated[bool, _INVITED_ONLY]
    reads_emails: Annotated[bool, _READS_EMAILS]
    home: bool
    assistant: bool
    shortcuts: Sequence[BotShortcut]

    @classmethod
    def of(cls, bot: Bot, **more: Any) -> Self:
        account, created_at = bot.account, rfc3339(bot.account.created_ms).decode()
        about, options = (bot.id, account.name, bot.commands, account.disabled, bot.tokens is not None), bot.options
        flags = options.invited_only, options.reads_emails, options.home, options.assistant
        return cls(*about, created_at, *flags, shortcuts_of(options), **more)


class BotWithTokens(BotShape):
    token: Token
    app_token: Annotated[str, Rule("For Slack's Socket Mode. It is shown only once.")]


class RefusedCall(Shape):
    at: api.Time
    call: Annotated[str, Rule("A method of Slack's API, or a request.")]
    error: str
    detail: str


class BotStatus(Shape):
    connected: Annotated[bool, Rule("It has a socket of Slack's Socket Mode, or one with `interactions=true`.")]
    waiting: Annotated[int, Rule(f"Events of Socket Mode that it has not received. At most {_COUNTED_MAX:,}.")]
    unacknowledged: Annotated[int, Rule("Events that it has received, and will get again.")]
    refused: Annotated[list[RefusedCall], Rule(f"The last {KEPT_MAX} since this node started, newest first.")]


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
    commands, options = await _settings(services, new, Options())
    command = create_bot(new.name, commands or (), tokens, by, options)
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
    "Set a bot's slash commands and options, or disable or enable it",
    answers=api.answer(BotShape),
    errors=(*_ERRORS, *_BODY_ERRORS),
    description=f"{api.ADMINISTRATORS} Fields that are left out keep their values.",
    body=api.json_body(BotChange),
)
async def _change_bot(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    change = await read_shape(request, services.config, BotChange)
    by, bot = await _admin_and_bot(services, request)
    commands, options = await _settings(services, change, bot.options)
    command = ChangeBot(bot.id, commands, given(change.disabled), options=options, **requester(by)).command()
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


@api.Route(
    "GET /team/bots/{user}/status",
    "getBotStatus",
    "Whether a bot is connected, what waits for it, and its refused calls",
    answers=api.answer(BotStatus),
    errors=(400, 401, 403, 404, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_status(services: Services, request: Request) -> Response:
    _, bot = await _admin_and_bot(services, request)
    place, waiting = services.replica.state.bot_places.by_bot.get(bot.id), 0
    # The log still names the socket of a node that has failed.
    holder = place.holder if place is not None and place.holder else holder_of_clicks(bot.id)
    connected = await BotCalls.of(services).call(holder, {}, attempts=1)
    if place is not None and (session := bot.session) is not None:
        from raftchat.server.slack.delivery.events import count_waiting

        waiting = await services.searches.run(
            client_of(request), partial(count_waiting, services, session, _COUNTED_MAX)
        )
    refusals = reversed(BotRefusals.of(services).by_bot.get(bot.id, ()))
    refused = [RefusedCall(rfc3339(time_ms).decode(), *rest) for time_ms, *rest in refusals]
    return json_response(services, BotStatus(connected, waiting, len(place.unacknowledged) if place else 0, refused))


async def _settings(
    services: Services, new: BotSettings, old: Options
) -> tuple[tuple[str, ...] | None, Options | None]:
    """The commands and the options. None: they stay. Raises Problem."""
    commands, members = given(new.commands), to_builtins(old)
    if new.manifest is not UNSET:
        listed, offers = new.manifest
        commands = listed if commands is None else commands
        members |= {"Home": offers.home, "Assistant": offers.assistant, "Shortcuts": to_builtins(offers.shortcuts)}
    chosen = to_builtins(replace(new, manifest=UNSET))
    try:
        options = convert(
            members | {name: chosen[name] for name in Options.__struct_encode_fields__ if name in chosen}, Options
        )
    except ValidationError as error:
        raise Problem("shortcuts_invalid", str(error), kind="invalid_body") from None
    if options != old:
        await services.require_level(OPTIONS_LEVEL)
    return None if commands is None else tuple(commands), None if options == old else options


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
