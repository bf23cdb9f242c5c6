"""The client's requests about direct rooms, topics, typing, presence and notifications: `Client.social`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any


class Social:
    """All methods raise Refused or Unreachable. Changes also raise Unknown."""

    def __init__(self, request: Callable[..., Awaitable[Any]], room_path: Callable[[str], str]) -> None:
        self._request = request
        self._room_path = room_path

    async def direct(self, *users: str) -> str:
        """The name of the room of exactly you and these people. Post to it and read it like any other."""
        return str((await self._request("POST", "/direct", json={"Users": users})).json()["Name"])

    async def topic(self, room: str) -> str:
        """Empty if the room has none."""
        return str((await self._request("GET", f"{self._room_path(room)}/topic")).json()["Topic"])

    async def set_topic(self, room: str, text: str) -> None:
        await self._request("PUT", f"{self._room_path(room)}/topic", json={"Topic": text})

    async def typing(self, room: str) -> None:
        """Tell the room's readers that you are typing. Repeat it every few seconds."""
        await self._request("POST", f"{self._room_path(room)}/typing")

    async def online(self) -> tuple[str, ...]:
        """The names of the accounts that have a stream with `presence`."""
        return tuple(value["User"] for value in (await self._request("GET", "/me/presence")).json())

    async def claim_notification(self, room: str, message_id: int) -> bool:
        """Whether this device should notify of the message: it is unread, and your account has not asked before."""
        response = await self._request("POST", "/me/notifications", json={"RoomName": room, "ID": message_id})
        return bool(response.json()["Show"])
