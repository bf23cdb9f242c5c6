"""`/team/bots`: administrators create, list, change and delete bots. Tokens are shown once."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from typing import Annotated, Any, Self, TypeGuard
from urllib.parse import quote

from msgspec import UNSET, Meta, UnsetType, ValidationError, convert, field, to_builtins
from msgspec.structs import astuple, replace
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import By, requester
from raftchat.chat.bots.bots import BOTS_MAX, CHANGED_OPTIONS_LEVEL, COMMANDS_MAX, Bot, ChangeBot, Tokens, create_bot
from raftchat.chat.bots.command_names import COMMAND_RULE, checked_commands
from raftchat.chat.bots.options import SHORTCUTS_MAX, Options
from raftchat.chat.bots.subscriptions import EVENT_NAMES, EventName, known_names
from raftchat.server.core.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import TOKEN_SIZE_BYTES, caller_of, digest_of, session_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.feeds.interactions import BotShortcut, shortcuts_of
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.accounts import Token, UserName
from raftchat.server.drivers.routes.own_account import check_name
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.team.bot_status import BotStatus, bot_status
from raftchat.server.drivers.routes.team.bot_urls import (
    BotUrls,
    BotUrlsChange,
    HttpChange,
    check_address,
    http_change,
    urls_after,
    urls_kept,
    with_new_secret,
)
from raftchat.slack_text.manifest import read_manifest

_ERRORS = (400, 401, 403, 404, 503, 507)
_BODY_ERRORS = (409, 413, 415, 422)
_SHOWN_ONCE = f"{api.ADMINISTRATORS} An API token may not do this. The tokens are shown only once, and do not expire."

_Commands = Annotated[list[str], Meta(max_length=COMMANDS_MAX)]
_COMMANDS = Rule(
    f"Its slash commands. {COMMAND_RULE} Only one bot can have each (409 `command_taken`).",
    check=lambda commands, config: checked_commands(commands),
    schema={"items": {"type": "string", "pattern": "^/[^ /A-Z]{1,32}$"}},
)


_MANIFEST = Rule(
    "Of a Slack app, as an object. It sets `Commands`, `Home`, `Assistant` and `Shortcuts`, unless they are given."
    " One that is not for Socket Mode sets `RequestURLs` too. Its events become the `Subscriptions` of a new bot"
    " or of one that has some, unless it is for Socket Mode and the bot has no URL for events.",
    check=lambda manifest, config: read_manifest(manifest),
    schema=api.shape({"display_information": {"type": "object"}}) | {"additionalProperties": True},
    sent_as=dict[str, Any],
)
_INVITED_ONLY = Rule("It is only in the public rooms that it was added to, or has joined.")
_READS_EMAILS = Rule("Slack's API shows it everybody's e-mail address, and finds people by it.")
_SUBSCRIPTIONS = Rule("The only events that it gets, by HTTP and by Socket Mode. null: all, as at first.")
_URLS = Rule(
    "Its program is called at these, as by Slack, once `PUT /hooks/outgoing` allows their origins. Those that are"
    ' left out stay. `{}` removes them all, and so does `{"Commands":{}}`.'
    " An API token may not set them."
)
_ADDRESS = Rule(
    "Where its program reaches the chat, for `SLACK_API_URL` and `response_url`. An API token cannot set it. With the"
    " first `RequestURLs`, the default is where this request went.",
    check=check_address,
)


class BotSettings(Shape, kw_only=True):
    commands: Annotated[_Commands | UnsetType, _COMMANDS] = UNSET
    invited_only: Annotated[bool | UnsetType, _INVITED_ONLY] = UNSET
    reads_emails: Annotated[bool | UnsetType, _READS_EMAILS] = UNSET
    home: Annotated[bool | UnsetType, Rule("It shows a home to each person who asks.")] = UNSET
    assistant: Annotated[bool | UnsetType, Rule("Each conversation in its direct rooms is a thread.")] = UNSET
    shortcuts: Annotated[list[BotShortcut], Meta(max_length=SHORTCUTS_MAX)] | UnsetType = UNSET
    subscriptions: Annotated[list[EventName] | UnsetType | None, _SUBSCRIPTIONS] = UNSET
    manifest: Annotated[Any, _MANIFEST] = UNSET
    request_urls: Annotated[BotUrlsChange | UnsetType, _URLS] = field(default=UNSET, name="RequestURLs")
    address: Annotated[str | UnsetType, _ADDRESS] = UNSET


class NewBot(BotSettings):
    name: Annotated[UserName, Rule(check=check_name)]


class BotChange(BotSettings):
    disabled: Annotated[bool | UnsetType, Rule("Its tokens do not work meanwhile.")] = UNSET


class BotShape(Shape, kw_only=True):
    id: Annotated[int, Rule("The ID of the bot's account.")]
    name: UserName
    commands: Sequence[str]
    disabled: bool
    has_tokens: Annotated[bool, Rule("Whether the bot has tokens, which a restore, an import or a revocation ends.")]
    created_at: api.Time
    invited_only: Annotated[bool, _INVITED_ONLY]
    reads_emails: Annotated[bool, _READS_EMAILS]
    home: bool
    assistant: bool
    shortcuts: Sequence[BotShortcut]
    subscriptions: Annotated[
        Sequence[EventName] | UnsetType, Rule("The only events that the bot gets. Missing if it gets all.")
    ] = UNSET
    request_urls: BotUrls | UnsetType = field(default=UNSET, name="RequestURLs")
    address: Annotated[str | UnsetType, Rule("Where its program reaches the chat, if that is stored.")] = UNSET
    signing_secret: Annotated[
        str | UnsetType, Rule("Shown only once: with its first `RequestURLs`, and from then on with new tokens.")
    ] = UNSET
    warning: Annotated[str | UnsetType, Rule("What the `Manifest` did not set, or has removed.")] = UNSET

    @classmethod
    def of(cls, services: Services, bot: Bot, change: HttpChange | None = None, **more: Any) -> Self:
        if (endpoint := services.replica.state.bot_endpoints.by_bot.get(bot.id)) is not None:
            more |= {"request_urls": BotUrls(*astuple(endpoint.urls)), "address": endpoint.address}
        elif address := services.replica.state.bot_endpoints.address_of(bot.id):
            more |= {"address": address}
        if change is not None:
            more |= {"signing_secret": change.secret or UNSET, "warning": change.warning or UNSET}
        return cls(
            id=bot.id,
            name=bot.account.name,
            commands=bot.commands,
            disabled=bot.account.disabled,
            has_tokens=bot.tokens is not None,
            created_at=rfc3339(bot.account.created_ms).decode(),
            invited_only=bot.options.invited_only,
            reads_emails=bot.options.reads_emails,
            home=bot.options.home,
            assistant=bot.options.assistant,
            shortcuts=shortcuts_of(bot.options),
            subscriptions=UNSET if bot.options.subscriptions is None else bot.options.subscriptions,
            **more,
        )


class BotWithTokens(BotShape, kw_only=True):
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
    return json_response(services, [BotShape.of(services, bot) for bot in bots])


@api.Route(
    "POST /team/bots",
    "createBot",
    "Create a bot",
    call=api.Call("create_bot(name, *, requestURLs: RequestURLs)", only="javascript"),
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
    commands, options = _settings(services, new, None)
    called = await _http(services, request, new, None)
    command = create_bot(new.name, commands or (), tokens, by, options, called.http)
    bot = services.replica.state.bots.by_id.get(
        await commit_account_change(services, session_of(request.scope), command)
    )
    if bot is None:
        raise Problem("bot_not_found", "The bot was created, but somebody else deleted it at once.")
    location = (b"location", f"/users/{quote(new.name, safe='')}".encode())
    return json_response(services, BotWithTokens.of(services, bot, called, **shown), 201, [location])


@api.Route(
    "PATCH /team/bots/{user}",
    "changeBot",
    "Set a bot's slash commands, options, subscriptions and request URLs, or disable or enable it",
    call=api.Call("set_bot(name: user, *, requestURLs: RequestURLs)", only="javascript"),
    answers=api.answer(BotShape),
    errors=(*_ERRORS, *_BODY_ERRORS),
    description=f"{api.ADMINISTRATORS} Fields that are left out keep their values.",
    body=api.json_body(BotChange),
)
async def _change_bot(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    change = await read_shape(request, services.config, BotChange)
    by, bot = await _admin_and_bot(services, request)
    old = bot.options
    commands, options = _settings(services, change, bot)
    called = await _http(services, request, change, bot)
    command = ChangeBot(bot.id, commands, given(change.disabled), None, options, called.http, **requester(by))
    if services.replica.state.level >= CHANGED_OPTIONS_LEVEL:
        if options is not None:
            command.changed_options = options.changed_from(old)
        if (urls := given(change.request_urls)) is not None:
            command.kept_urls = urls_kept(urls) or None
    await commit_account_change(services, session_of(request.scope), command.command())
    return json_response(services, BotShape.of(services, bot, called))


@api.Route(
    "POST /team/bots/{user}/tokens",
    "renewBotTokens",
    "Replace both tokens of a bot, and its signing secret if it has one",
    call=api.Call("renew_bot_tokens(name: user)"),
    answers=api.answer(BotWithTokens, status=201),
    errors=(*_ERRORS, 409),
    description=f"{_SHOWN_ONCE} The old ones end at once, and their sockets are closed.",
)
async def _renew_tokens(services: Services, request: Request) -> Response:
    by, bot = await _admin_and_bot(services, request)
    require_password_login(by, caller_of(request.scope))
    shown, tokens = _new_tokens(services)
    endpoint = services.replica.state.bot_endpoints.by_bot.get(bot.id)
    called = await with_new_secret(services, request, None, endpoint.address) if endpoint else HttpChange()
    command = ChangeBot(bot.id, tokens=tokens, http=called.http, **requester(by)).command()
    await commit_account_change(services, session_of(request.scope), command)
    return json_response(services, BotWithTokens.of(services, bot, called, **shown), 201)


@api.Route(
    "DELETE /team/bots/{user}",
    "deleteBot",
    "Delete a bot",
    call=api.Call("delete_bot(name: user)"),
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
    call=api.Call("bot_status(name: user)"),
    answers=api.answer(BotStatus),
    errors=(400, 401, 403, 404, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_status(services: Services, request: Request) -> Response:
    _, bot = await _admin_and_bot(services, request)
    return json_response(services, await bot_status(services, request, bot))


async def _http(services: Services, request: Request, new: BotSettings, bot: Bot | None) -> HttpChange:
    listed = None if new.manifest is UNSET else new.manifest.urls
    change = await http_change(services, request, bot, given(new.request_urls), listed, given(new.address) or "")
    warnings = [change.warning, "" if new.manifest is UNSET else new.manifest.warning]
    if _manifest_lists_http_events(services, new, bot):
        if _keeps_all_events(bot):
            warnings.append(_all_events_warning(bot, new.manifest.options))
        elif bot is not None:
            warnings.append(_removed_events_warning(bot.options, new.manifest.options))
    return change._replace(warning=" ".join(filter(None, warnings)))


def _keeps_all_events(bot: Bot | None) -> TypeGuard[Bot]:
    """Whether the bot exists and has no subscriptions, so that a manifest must not set any.

    Before 0.6.0, every bot got all events. Its program may rely on that, and a deploy script resends the manifest.
    """
    return bot is not None and bot.options.subscriptions is None


def _all_events_warning(bot: Bot, listed: Options) -> str:
    events = " ".join(listed.subscriptions or ["--none"])
    return (
        "The bot still gets all events. To get only those of this and later manifests, run"
        f" `raft-chat bot events {shlex.quote(bot.account.name)} {events}`."
    )


def _removed_events_warning(old: Options, new: Options) -> str:
    """Return a warning that names the subscriptions which a manifest removes, or an empty text."""
    removed = ", ".join(name for name in EVENT_NAMES if old.subscribes_to(name) and not new.subscribes_to(name))
    return removed and (
        f"The bot no longer gets these events: {removed}. If it needs them, add them to the manifest, or use"
        " `raft-chat bot events`."
    )


def _manifest_lists_http_events(services: Services, new: BotSettings, bot: Bot | None) -> bool:
    """Whether the body's manifest lists events for a bot by HTTP, and the body has no `Subscriptions` of its own.

    The list of a Socket Mode bot is ignored: its program may rely on all events, and unwanted ones cost it nothing.
    """
    if new.manifest is UNSET or new.subscriptions is not UNSET or new.manifest.options.subscriptions is None:
        return False
    events, *_ = urls_after(services, bot, given(new.request_urls))
    return bool(events) or not new.manifest.is_for_socket_mode


def _settings(services: Services, new: BotSettings, bot: Bot | None) -> tuple[tuple[str, ...] | None, Options | None]:
    """The commands and the options. None: they stay. Raises Problem."""
    old = Options() if bot is None else bot.options
    commands, members = given(new.commands), to_builtins(old)
    if new.manifest is not UNSET:
        offers = new.manifest.options
        commands = new.manifest.commands if commands is None else commands
        members |= {"Home": offers.home, "Assistant": offers.assistant, "Shortcuts": to_builtins(offers.shortcuts)}
    chosen = to_builtins(replace(new, manifest=UNSET, subscriptions=UNSET))
    try:
        options = convert(
            members | {name: chosen[name] for name in Options.__struct_encode_fields__ if name in chosen}, Options
        )
    except ValidationError as error:
        raise Problem("shortcuts_invalid", str(error), kind="invalid_body") from None
    if new.subscriptions is not UNSET:
        options.subscriptions = None if new.subscriptions is None else known_names(new.subscriptions)
    elif _manifest_lists_http_events(services, new, bot) and not _keeps_all_events(bot):
        options.subscriptions = new.manifest.options.subscriptions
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
