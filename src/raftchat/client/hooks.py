"""The client's requests about webhooks: `Client.hooks`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any


@dataclass(frozen=True, slots=True)
class Delivery:
    """The last attempt of an outgoing hook to send one message."""

    message_id: int
    tried_at: datetime
    attempts: int
    status: int | None
    """Of the receiver's answer, if there was one."""
    error: str | None
    """None: the receiver took the message."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Delivery:
        tried_at = datetime.fromisoformat(value["TriedAt"])
        return cls(value["MessageID"], tried_at, value["Attempts"], value["Status"], value["Error"])


@dataclass(frozen=True, slots=True)
class Hook:
    id: int
    label: str
    created_by: str | None
    status: str
    """`active`, or why the hook does not work."""
    target: str | None
    """The receiver's URL; only its origin, if somebody else created the hook. None for an incoming hook."""
    word: str
    deliveries: tuple[Delivery, ...]
    """Newest first."""
    url: str | None = field(repr=False)
    """Where to post to an incoming hook. Only `create` returns it."""
    secret: str | None = field(repr=False)
    """The signing key of an outgoing hook. Only `create` returns it."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Hook:
        return cls(
            value["ID"],
            value["Label"],
            value["CreatedBy"],
            value["Status"],
            value.get("Target"),
            value.get("Word", ""),
            tuple(map(Delivery.from_json, value.get("Deliveries", ()))),
            value.get("URL"),
            value.get("Secret"),
        )


@dataclass(frozen=True, slots=True)
class HookPolicy:
    allowed: tuple[str, ...]
    """Origins and networks that outgoing hooks may send to."""
    enabled: bool


class Hooks:
    """All methods raise Refused or Unreachable. Changes also raise Unknown."""

    def __init__(self, request: Callable[..., Awaitable[Any]], room_path: Callable[[str], str]) -> None:
        self._request = request
        self._room_path = room_path

    async def create(self, room: str, label: str = "", *, target: str | None = None, word: str = "") -> Hook:
        """An incoming hook, or with `target` an outgoing one. Needs `Client.login`: an API token is refused."""
        body = {"Label": label, "Word": word} | ({} if target is None else {"Target": target})
        response = await self._request("POST", f"{self._room_path(room)}/hooks", json=body, idempotent=False)
        return Hook.from_json(response.json())

    async def list(self, room: str) -> tuple[Hook, ...]:
        return tuple(map(Hook.from_json, (await self._request("GET", f"{self._room_path(room)}/hooks")).json()))

    async def remove(self, room: str, hook_id: int) -> None:
        await self._request("DELETE", f"{self._room_path(room)}/hooks/{hook_id}")

    async def retry(self, room: str, hook_id: int) -> None:
        """Let a failing or stopped hook try again now."""
        await self._request("POST", f"{self._room_path(room)}/hooks/{hook_id}/retry")

    async def policy(self) -> HookPolicy:
        """For administrators."""
        value = (await self._request("GET", "/hooks/outgoing")).json()
        return HookPolicy(tuple(value["Allowed"]), value["Enabled"])

    async def set_policy(self, *, allowed: Sequence[str] | None = None, enabled: bool | None = None) -> None:
        """Change what is given. For administrators."""
        body = {name: value for name, value in (("Allowed", allowed), ("Enabled", enabled)) if value is not None}
        await self._request("PUT", "/hooks/outgoing", json=body)
