"""The client's calls about webhooks."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from raftchat.client.connection import Connection, only_given
from raftchat.client.paths import room_path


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
class HookRequests:
    """The requests to an incoming hook that had the same result and detail."""

    result: str
    """`posted`, `repeated`, `skipped` or `refused`."""
    detail: str
    """The format and the event, or why they were refused."""
    count: int
    last_at: datetime

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> HookRequests:
        return cls(value["Result"], value["Detail"], value["Count"], datetime.fromisoformat(value["LastAt"]))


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
    """Where to post to an incoming hook. Only `create_hook` returns it."""
    secret: str | None = field(repr=False)
    """The signing key of an outgoing hook. Only `create_hook` returns it."""
    waits_for: int | None = None
    """The ID of a streamed answer that must end before the hook goes on."""
    requests: tuple[HookRequests, ...] = ()
    """The log of an incoming hook, newest first."""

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
            value.get("WaitsFor"),
            tuple(map(HookRequests.from_json, value.get("Requests", ()))),
        )


@dataclass(frozen=True, slots=True)
class HookPolicy:
    allowed: tuple[str, ...]
    """Origins and networks that outgoing hooks may send to."""
    enabled: bool


class HookCalls(Connection):
    async def create_hook(self, room: str, label: str = "", *, target: str | None = None, word: str = "") -> Hook:
        """An incoming hook, or with `target` an outgoing one. Needs `login`: an API token is refused."""
        body = {"Label": label, "Word": word} | ({} if target is None else {"Target": target})
        response = await self._request("POST", f"{room_path(room)}/hooks", json=body, idempotent=False)
        return Hook.from_json(response.json())

    async def list_hooks(self, room: str) -> tuple[Hook, ...]:
        return tuple(map(Hook.from_json, (await self._request("GET", f"{room_path(room)}/hooks")).json()))

    async def delete_hook(self, room: str, hook_id: int) -> None:
        await self._request("DELETE", f"{room_path(room)}/hooks/{int(hook_id)}")

    async def retry_hook(self, room: str, hook_id: int) -> None:
        """Let a failing or stopped hook try again now."""
        await self._request("POST", f"{room_path(room)}/hooks/{int(hook_id)}/retry")

    async def hook_policy(self) -> HookPolicy:
        """For administrators."""
        value = (await self._request("GET", "/hooks/outgoing")).json()
        return HookPolicy(tuple(value["Allowed"]), value["Enabled"])

    async def set_hook_policy(self, *, allowed: Sequence[str] | None = None, enabled: bool | None = None) -> None:
        """Change what is given. For administrators."""
        body = only_given({"Allowed": allowed, "Enabled": enabled})
        await self._request("PUT", "/hooks/outgoing", json=body)
