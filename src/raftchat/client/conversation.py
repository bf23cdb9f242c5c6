"""The client's requests about single messages, reactions and pins: `Client.conversation`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any
from urllib.parse import quote

from raftchat.client.types import Message


class Conversation:
    """All methods raise Refused or Unreachable. Changes need an account, are idempotent, and also raise Unknown."""

    def __init__(self, request: Callable[..., Awaitable[Any]], room_path: Callable[[str], str]) -> None:
        self._request = request
        self._room_path = room_path

    async def message(self, room: str, message_id: int) -> Message:
        """One message as it is now, such as the one that a reply answers."""
        return Message.from_json((await self._request("GET", f"{self._room_path(room)}/messages/{message_id}")).json())

    async def react(self, room: str, message_id: int, emoji: str, *, on: bool = True) -> None:
        """Add your reaction, or take it back. `emoji`: the character itself; ValueError for ASCII such as `:+1:`."""
        if emoji.isascii():  # With `..`, the request would delete the message.
            raise ValueError("a reaction is an emoji, not its name")
        path = f"{self._room_path(room)}/messages/{message_id}/reactions/{quote(emoji, safe='')}"
        await self._request("PUT" if on else "DELETE", path)

    async def pin(self, room: str, message_id: int, *, on: bool = True) -> None:
        await self._request("PUT" if on else "DELETE", f"{self._room_path(room)}/pins/{message_id}")

    async def pins(self, room: str) -> tuple[Message, ...]:
        """The pinned messages, oldest first."""
        return tuple(map(Message.from_json, (await self._request("GET", f"{self._room_path(room)}/pins")).json()))
