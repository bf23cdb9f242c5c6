"""The client's hand-written calls with which administrators manage bots."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import NULL, names
from raftchat.client.lazy import answers
from raftchat.client.paths import segment
from raftchat.client.values import RequestUrls


class BotCalls(PlainCalls):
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
    ) -> answers.Bot:
        """Create a bot, and return it with its tokens.

        `commands`: such as "/deploy". `manifest`: of a Slack app. `invited_only`: it begins in no room.
        After Unknown, the bot may exist: then `renew_bot_tokens` gives its tokens.
        """
        listed = names(commands) if commands or manifest is None else None
        body = {"Name": name, "Commands": listed, "InvitedOnly": invited_only or None, "Manifest": manifest}
        body |= _for_program(request_urls, address, subscriptions)
        return answers.Bot.from_json(await self._call("POST", "/team/bots", body=body, idempotent=False))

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
    ) -> answers.Bot:
        """Change a bot. What is None stays as it is. A disabled bot's tokens work again once it is enabled.

        `RequestUrls()` removes its URLs. After Unknown, `renew_bot_tokens` gives a signing secret.
        """
        body = {"Commands": names(commands), "Disabled": disabled, "InvitedOnly": invited_only}
        body |= {"ReadsEmails": reads_emails, "Manifest": manifest} | _for_program(request_urls, address, subscriptions)
        # A repeat would succeed without the signing secret.
        may_set_urls = request_urls is not None or _lists_urls(manifest or {})
        path = f"/team/bots/{segment(name)}"
        return answers.Bot.from_json(await self._call("PATCH", path, body=body, idempotent=not may_set_urls))


def _lists_urls(part: object) -> bool:
    """Whether a manifest, or a part of one, has a request URL."""
    if isinstance(part, Mapping):
        return "request_url" in part or "url" in part or any(map(_lists_urls, part.values()))
    return isinstance(part, list) and any(map(_lists_urls, part))


def _for_program(urls: RequestUrls | None, address: str | None, events: Sequence[str] | None) -> dict[str, Any]:
    """The fields that say how the bot's program is reached, and what it gets."""
    subscriptions = NULL if events == "all" else names(events)
    return {"RequestURLs": urls and urls.to_json(), "Address": address, "Subscriptions": subscriptions}
