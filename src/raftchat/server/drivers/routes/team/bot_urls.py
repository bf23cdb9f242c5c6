"""The request URLs in the bodies of `/team/bots`, and the signing secret that comes with them."""

from __future__ import annotations

from contextlib import suppress
from typing import Annotated, NamedTuple, get_args

from msgspec import UNSET, UnsetType, field
from starlette.requests import Request

from raftchat.chat.addresses import target_of
from raftchat.chat.bots.bots import Bot
from raftchat.chat.bots.request_urls import Http, RequestUrls, UrlName, checked_urls
from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.core.access.administration import administrator, require_password_login
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.bot_endpoints.secrets import SigningSecrets
from raftchat.server.core.http.host_and_tls import request_origin
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.slack_text.manifest import ListedUrls

_EVENTS = Rule("It must answer Slack's `url_verification`. Empty: the bot gets no events.")
_INTERACTIVITY = Rule("For clicks, forms and shortcuts. Empty: none.")
_COMMANDS = Rule("By slash command. Any other goes to `Interactivity`, or else to `Events`.")


class BotUrls(Shape):
    events: Annotated[str, _EVENTS] = ""
    interactivity: Annotated[str, _INTERACTIVITY] = ""
    commands: Annotated[dict[str, str], _COMMANDS] = field(default_factory=dict)


class BotUrlsChange(Shape):
    events: Annotated[str | UnsetType, _EVENTS] = UNSET
    interactivity: Annotated[str | UnsetType, _INTERACTIVITY] = UNSET
    commands: Annotated[dict[str, str] | UnsetType, _COMMANDS] = UNSET


def urls_kept(change: BotUrlsChange) -> tuple[UrlName, ...]:
    """The URLs that the change leaves as they are."""
    removes_all = change in (BotUrlsChange(), BotUrlsChange(commands={}))
    return () if removes_all else tuple(name for name in get_args(UrlName) if getattr(change, name) is UNSET)


def urls_after(services: Services, bot: Bot | None, change: BotUrlsChange | None) -> ListedUrls:
    """The bot's request URLs once the change is made."""
    endpoint = None if bot is None else services.replica.state.bot_endpoints.by_bot.get(bot.id)
    removes_all = change is not None and not urls_kept(change)
    old, new = RequestUrls() if endpoint is None or removes_all else endpoint.urls, change or BotUrlsChange()
    return (
        old.events if new.events is UNSET else new.events,
        old.interactivity if new.interactivity is UNSET else new.interactivity,
        old.commands if new.commands is UNSET else new.commands,
    )


class HttpChange(NamedTuple):
    http: Http | None = None
    secret: str = ""
    """A new signing secret, to be shown once."""
    warning: str = ""


def check_address(address: str, config: Config) -> str:
    if "?" in (target := target_of(address)).path:
        raise Refused("target_invalid", "The chat's address cannot have a query.")
    return target.origin + target.path.rstrip("/")


async def http_change(
    services: Services,
    request: Request,
    bot: Bot | None,
    urls: BotUrlsChange | None,
    listed: ListedUrls | None,
    address: str,
) -> HttpChange:
    """What a body changes. `listed`: the URLs of its manifest, which give way to `urls`. Raises Problem."""
    if urls is not None:
        return await _change(services, request, bot, urls_after(services, bot, urls), address)
    warning = ""
    if listed is not None:
        try:
            return await _change(services, request, bot, listed, address)
        except Problem as problem:
            # Releases take a manifest whatever its URLs are, and many have placeholders there.
            warning = f"The manifest's request URLs were not set. {problem.detail}"
    change = await _change(services, request, bot, None, address) if address else HttpChange()
    return change._replace(warning=warning)


async def _change(
    services: Services, request: Request, bot: Bot | None, given: ListedUrls | None, address: str
) -> HttpChange:
    try:
        urls = None if given is None else checked_urls(*given)
    except Refused as refused:
        raise refused_body(refused) from None
    endpoints = services.replica.state.bot_endpoints
    had_urls, stored = (False, "") if bot is None else (bot.id in endpoints.by_bot, endpoints.address_of(bot.id))
    if not (had_urls if urls is None else urls.all()):
        address = address if _may_store_address(services, request) else ""
        return HttpChange(Http(urls, address) if had_urls or address else None)
    # Whoever sets a URL reads the bot's rooms from then on, also after their own token has ended.
    _require_login(services, request)
    if had_urls:
        return HttpChange(Http(urls, address))
    return await with_new_secret(services, request, urls, address or stored)


def _may_store_address(services: Services, request: Request) -> bool:
    """Whether the caller may store the address of a bot without request URLs. If not, it is ignored."""
    with suppress(Problem):
        _require_login(services, request)  # The program would send its next tokens there.
        return True
    return False


def _require_login(services: Services, request: Request) -> None:
    require_password_login(administrator(services, caller_of(request.scope)), caller_of(request.scope))


async def with_new_secret(services: Services, request: Request, urls: RequestUrls | None, address: str) -> HttpChange:
    """Add a new signing secret to a change. Without an `address`, that of the request counts. Raises Problem."""
    secret, digest = await SigningSecrets.of(services).create()
    own = request_origin(services.config, request.scope) + proxy_prefix(request.scope["headers"]).decode()
    return HttpChange(Http(urls, address or own, digest), secret)
