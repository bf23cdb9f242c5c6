"""The client's methods for built-in calls. Only a browser can take part in one."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import names, only_given
from raftchat.client.types import time_or_none


@dataclass(frozen=True, slots=True)
class CallSettings:
    url: str
    """The meeting service, as `call_service` returns it."""
    built_in: bool
    servers: tuple[str, ...]
    """The URLs of STUN and TURN servers."""
    has_secret: bool
    """The node has the TURN servers' secret. After a restore or an import it must be given again."""
    relay_only: bool

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> CallSettings:
        return cls(
            url=value["URL"],
            built_in=value.get("BuiltIn", False),
            servers=tuple(value.get("Servers", ())),
            has_secret=value.get("HasSecret", False),
            relay_only=value.get("RelayOnly", False),
        )


@dataclass(frozen=True, slots=True)
class IceServer:
    urls: tuple[str, ...]
    username: str
    """Empty for STUN servers, like `credential`."""
    credential: str = field(repr=False)


@dataclass(frozen=True, slots=True)
class CallCredentials:
    ice_servers: tuple[IceServer, ...]
    relay_only: bool


@dataclass(frozen=True, slots=True)
class RoomCall:
    participants: tuple[str, ...]
    """Their names, in the order of joining."""
    ringing: tuple[str, ...]
    """In a direct room, at the call's beginning: who has neither joined nor declined."""
    declined: tuple[str, ...]
    started_at: datetime


class BuiltInCallCalls(AddressCalls):
    async def call_settings(self) -> CallSettings:
        """Return the settings of built-in calls, and the meeting service. For administrators."""
        return CallSettings.from_json(await self._get("/team/calls"))

    async def set_calls(
        self,
        *,
        built_in: bool | None = None,
        servers: Sequence[str] | None = None,
        secret: str | None = None,
        relay_only: bool | None = None,
    ) -> CallSettings:
        """Change what is given, with an administrator's login. `set_call_service` sets the meeting service.

        A server is like `turn:turn.example.org:3478`, and then needs `secret`: coturn's `static-auth-secret`.
        """
        listed = None if servers is None else names(servers)
        change = only_given({"BuiltIn": built_in, "Servers": listed, "Secret": secret, "RelayOnly": relay_only})
        if not change:
            return await self.call_settings()
        return CallSettings.from_json((await self._request("PUT", "/team/calls", json=change)).json())

    async def call_credentials(self) -> CallCredentials:
        """Return the STUN and TURN servers with credentials for an hour, to check them. For administrators."""
        value = (await self._request("POST", "/team/calls/credentials")).json()
        servers = (
            IceServer(tuple(each["URLs"]), each.get("Username", ""), each.get("Credential", ""))
            for each in value["IceServers"]
        )
        return CallCredentials(tuple(servers), value["RelayOnly"])

    async def room_call(self, room: str) -> RoomCall | None:
        """Return who is in a room's built-in call, or None if there is no call. It needs a login."""
        value = await self._get(f"{await self._room_path(room)}/call")
        if (started_at := time_or_none(value.get("StartedAt"))) is None:
            return None
        participants = tuple(each["User"] for each in value["Participants"])
        return RoomCall(participants, tuple(value["Ringing"]), tuple(value["Declined"]), started_at)
