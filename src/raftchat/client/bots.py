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

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Bot:
        state, tokens = (value["Disabled"], value["HasTokens"]), (value.get("Token"), value.get("AppToken"))
        return cls(value["ID"], value["Name"], tuple(value["Commands"]), *state, *tokens)


class BotCalls(Connection):
    async def bots(self) -> tuple[Bot, ...]:
        """In order of name."""
        return tuple(map(Bot.from_json, await self._get("/team/bots")))

    async def create_bot(self, name: str, *, commands: Sequence[str] = ()) -> Bot:
        """`commands`: such as "/deploy". After Unknown, the bot may exist: then `renew_bot_tokens` gives its tokens."""
        body = {"Name": name, "Commands": names(commands)}
        return Bot.from_json((await self._request("POST", "/team/bots", json=body, idempotent=False)).json())

    async def set_bot(self, name: str, *, commands: Sequence[str] | None = None, disabled: bool | None = None) -> Bot:
        """What is None stays as it is. A disabled bot's tokens work again once it is enabled."""
        body = only_given({"Commands": None if commands is None else names(commands), "Disabled": disabled})
        return Bot.from_json((await self._request("PATCH", _bot_path(name), json=body)).json())

    async def renew_bot_tokens(self, name: str) -> Bot:
        """The old tokens end at once."""
        # A first attempt that is committed late would end the tokens of a second.
        return Bot.from_json((await self._request("POST", f"{_bot_path(name)}/tokens", idempotent=False)).json())

    async def delete_bot(self, name: str) -> None:
        """Its messages stay."""
        await self._request("DELETE", _bot_path(name))


def _bot_path(name: str) -> str:
    return f"/team/bots/{segment(name)}"
