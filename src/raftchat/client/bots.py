"""The client's calls with which administrators manage bots."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from raftchat.client.connection import Connection, names, only_given
from raftchat.client.paths import segment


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

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Bot:
        state, tokens = (value["Disabled"], value["HasTokens"]), (value.get("Token"), value.get("AppToken"))
        options = value.get("InvitedOnly", False), value.get("ReadsEmails", False)
        return cls(value["ID"], value["Name"], tuple(value["Commands"]), *state, *tokens, *options)


@dataclass(frozen=True, slots=True)
class BotStatus:
    connected: bool
    waiting: int
    """Events of Slack's Socket Mode. At most 1,000 are counted."""
    unacknowledged: int
    refused: tuple[Mapping[str, str], ...] = field(hash=False)
    """`At`, `Call`, `Error` and `Detail` of its last refused calls, newest first."""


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
    ) -> Bot:
        """`commands`: such as "/deploy". `manifest`: of a Slack app. `invited_only`: it begins in no room.

        After Unknown, the bot may exist: then `renew_bot_tokens` gives its tokens.
        """
        listed = names(commands) if commands or manifest is None else None
        body = only_given({"Name": name, "Commands": listed, "InvitedOnly": invited_only or None, "Manifest": manifest})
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
    ) -> Bot:
        """What is None stays as it is. A disabled bot's tokens work again once it is enabled."""
        body = only_given({"Commands": None if commands is None else names(commands), "Disabled": disabled})
        body |= only_given({"InvitedOnly": invited_only, "ReadsEmails": reads_emails, "Manifest": manifest})
        return Bot.from_json((await self._request("PATCH", _bot_path(name), json=body)).json())

    async def bot_status(self, name: str) -> BotStatus:
        value = await self._get(f"{_bot_path(name)}/status")
        return BotStatus(value["Connected"], value["Waiting"], value["Unacknowledged"], tuple(value["Refused"]))

    async def renew_bot_tokens(self, name: str) -> Bot:
        """The old tokens end at once."""
        # A first attempt that is committed late would end the tokens of a second.
        return Bot.from_json((await self._request("POST", f"{_bot_path(name)}/tokens", idempotent=False)).json())

    async def delete_bot(self, name: str) -> None:
        """Its messages stay."""
        await self._request("DELETE", _bot_path(name))


def _bot_path(name: str) -> str:
    return f"/team/bots/{segment(name)}"
