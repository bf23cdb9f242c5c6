"""The client's calls with which administrators manage bots."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from raftchat.client.connection import Connection, names, only_given
from raftchat.client.paths import segment


@dataclass(frozen=True, slots=True)
class RequestUrls:
    """Where a bot's program is called by HTTP. A slash command without its own URL goes to `interactivity`."""

    events: str = ""
    interactivity: str = ""
    commands: Mapping[str, str] = field(default_factory=dict, hash=False)


@dataclass(frozen=True, slots=True)
class Bot:
    id: int
    """Of its account."""
    name: str
    commands: tuple[str, ...]
    disabled: bool
    has_tokens: bool
    """False after a restore, an import or a revocation."""
    token: str | None = field(repr=False)
    """Only `create_bot` and `renew_bot_tokens` return it."""
    app_token: str | None = field(repr=False)
    """Likewise. It is for Slack's Socket Mode."""
    invited_only: bool = False
    reads_emails: bool = False
    request_urls: RequestUrls | None = None
    address: str | None = None
    """The chat's base URL as the bot's program reaches it, if that is stored."""
    signing_secret: str | None = field(default=None, repr=False)
    """Returned once with its first `request_urls`, and from then on by `renew_bot_tokens`."""
    warning: str | None = None
    """Which parts of the manifest were not set, and which subscriptions it removed."""
    subscriptions: tuple[str, ...] | None = None
    """The only events that it gets, such as "app_mention". None: all."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Bot:
        state, tokens = (value["Disabled"], value["HasTokens"]), (value.get("Token"), value.get("AppToken"))
        options = value.get("InvitedOnly", False), value.get("ReadsEmails", False)
        listed = value.get("RequestURLs")
        urls = RequestUrls(listed["Events"], listed["Interactivity"], listed["Commands"]) if listed else None
        http = urls, value.get("Address"), value.get("SigningSecret"), value.get("Warning")
        events = tuple(value["Subscriptions"]) if "Subscriptions" in value else None
        later = (*state, *tokens, *options, *http, events)
        return cls(value["ID"], value["Name"], tuple(value["Commands"]), *later)


@dataclass(frozen=True, slots=True)
class BotStatus:
    connected: bool
    waiting: int
    """How many events of Slack's API wait for the bot. At most 1,000 are counted."""
    unacknowledged: int
    refused: tuple[Mapping[str, str], ...] = field(hash=False)
    """`At`, `Call`, `Error` and `Detail` of its last refused calls, newest first."""
    sockets: Mapping[str, int] = field(default_factory=dict, hash=False)
    """How many sockets the bot has open: `SocketMode`, `Interactions` and `Other`."""
    warnings: tuple[str, ...] = ()
    http: Mapping[str, Any] | None = field(default=None, hash=False)
    """`State`, `Detail` and `NotAllowed`, if it has request URLs."""


class BotCalls(Connection):
    async def bots(self) -> tuple[Bot, ...]:
        """In order of name."""
        return tuple(map(Bot.from_json, await self._get("/team/bots")))

    async def create_bot(
        self,
        name: str,
        *,
        commands: Sequence[str] = (),
        invited_only: bool = False,
        manifest: Mapping[str, Any] | None = None,
        request_urls: RequestUrls | None = None,
        address: str | None = None,
        subscriptions: Sequence[str] | Literal["all"] | None = None,
    ) -> Bot:
        """`commands`: such as "/deploy". `manifest`: of a Slack app. `invited_only`: it begins in no room.

        After Unknown, the bot may exist: then `renew_bot_tokens` gives its tokens.
        """
        listed = names(commands) if commands or manifest is None else None
        body = only_given({"Name": name, "Commands": listed, "InvitedOnly": invited_only or None, "Manifest": manifest})
        body |= _http_members(request_urls, address) | _subscriptions(subscriptions)
        return Bot.from_json((await self._request("POST", "/team/bots", json=body, idempotent=False)).json())

    async def set_bot(
        self,
        name: str,
        *,
        commands: Sequence[str] | None = None,
        disabled: bool | None = None,
        invited_only: bool | None = None,
        reads_emails: bool | None = None,
        manifest: Mapping[str, Any] | None = None,
        request_urls: RequestUrls | None = None,
        address: str | None = None,
        subscriptions: Sequence[str] | Literal["all"] | None = None,
    ) -> Bot:
        """Change a bot. What is None stays as it is. A disabled bot's tokens work again once it is enabled.

        `RequestUrls()` removes its URLs. After Unknown, `renew_bot_tokens` gives a signing secret.
        """
        body = only_given({"Commands": None if commands is None else names(commands), "Disabled": disabled})
        body |= only_given({"InvitedOnly": invited_only, "ReadsEmails": reads_emails, "Manifest": manifest})
        body |= _http_members(request_urls, address) | _subscriptions(subscriptions)
        # A repeat would succeed without the signing secret.
        may_set_urls = request_urls is not None or _lists_urls(manifest or {})
        answer = await self._request("PATCH", _bot_path(name), json=body, idempotent=not may_set_urls)
        return Bot.from_json(answer.json())

    async def bot_status(self, name: str) -> BotStatus:
        value = await self._get(f"{_bot_path(name)}/status")
        newer = value.get("Sockets", {}), tuple(value.get("Warnings", ())), value.get("HTTP")
        return BotStatus(value["Connected"], value["Waiting"], value["Unacknowledged"], tuple(value["Refused"]), *newer)

    async def renew_bot_tokens(self, name: str) -> Bot:
        """The old tokens end at once."""
        # A first attempt that is committed late would end the tokens of a second.
        return Bot.from_json((await self._request("POST", f"{_bot_path(name)}/tokens", idempotent=False)).json())

    async def delete_bot(self, name: str) -> None:
        """Its messages stay."""
        await self._request("DELETE", _bot_path(name))


def _lists_urls(part: object) -> bool:
    """Whether a manifest, or a part of one, has a request URL."""
    if isinstance(part, Mapping):
        return "request_url" in part or "url" in part or any(map(_lists_urls, part.values()))
    return isinstance(part, list) and any(map(_lists_urls, part))


def _http_members(urls: RequestUrls | None, address: str | None) -> dict[str, Any]:
    listed = urls and {"Events": urls.events, "Interactivity": urls.interactivity, "Commands": dict(urls.commands)}
    return only_given({"RequestURLs": listed, "Address": address})


def _subscriptions(given: Sequence[str] | None) -> dict[str, Any]:
    return {} if given is None else {"Subscriptions": None if given == "all" else names(given)}


def _bot_path(name: str) -> str:
    return f"/team/bots/{segment(name)}"
