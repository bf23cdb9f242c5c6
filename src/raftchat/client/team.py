"""`Client.team`: the team's profile, invite links, and new accounts. All calls raise as `Client.set_private` does."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from raftchat.client.errors import Problem, Refused


@dataclass(frozen=True, slots=True)
class Invite:
    id: int
    url: str | None
    """The link. Only the answer to its creation has it."""
    expires_at: datetime
    uses: int | None
    """None: no limit."""
    used: int
    rooms: tuple[str, ...]
    state: str
    """`valid`, `expired`, `used up`, or `void` if its creator no longer administers."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Invite:
        expires_at, rooms = datetime.fromisoformat(value["ExpiresAt"]), tuple(value["Rooms"])
        return cls(value["ID"], value.get("URL"), expires_at, value["Uses"], value["Used"], rooms, value["State"])


class Team:
    def __init__(self, request: Callable[..., Awaitable[Any]]) -> None:
        self._request = request

    async def name(self) -> str:
        """Empty if the team has none."""
        return str((await self._request("GET", "/team/profile")).json()["Name"])

    async def rename(self, name: str) -> None:
        await self._request("PUT", "/team/profile", json={"Name": name})

    async def is_closed(self) -> bool:
        return bool((await self._request("GET", "/team/profile")).json().get("Closed"))

    async def set_closed(self, closed: bool) -> None:
        """In a closed team, only accounts read and post, and only administrators create or invite them."""
        await self._request("PUT", "/team/profile", json={"Closed": closed})

    async def register(
        self,
        user: str,
        password: str,
        *,
        invite: str | None = None,
        setup: str | None = None,
        closed: bool | None = None,
    ) -> None:
        """Create an account. `invite`, `setup`: such a link, or the code at its end.

        `closed`, with `setup`: also close or open the team, in the same step.
        """
        if closed is not None and setup is None:
            raise ValueError("closed needs a setup link; an administrator calls set_closed")
        links = {"Invite": invite, "Setup": setup}
        codes = {member: link.rpartition("/")[2] for member, link in links.items() if link is not None}
        # A node of 0.2.0 would create the administrator and leave the team open.
        if closed and not (await self._request("POST", "/team/check", json=codes)).json().get("MayClose"):
            raise Refused(Problem(409, "upgrade_pending", "A team can be closed once all nodes are upgraded."))
        wish = {} if closed is None else {"Closed": closed}
        await self._request("POST", "/users", json={"User": user, "Password": password, **codes, **wish})

    async def invite(
        self, *, expires_in: str | int | None = None, uses: int | None = None, rooms: Sequence[str] = ()
    ) -> Invite:
        """`expires_in`: seconds, or a text such as "30d". A retry may leave another invite whose link nobody has."""
        wish = {"ExpiresIn": expires_in, "Uses": uses, "Rooms": list(rooms)}
        return Invite.from_json((await self._request("POST", "/invites", json=wish)).json())

    async def invites(self) -> tuple[Invite, ...]:
        """Newest first."""
        return tuple(map(Invite.from_json, (await self._request("GET", "/invites", params={"list": True})).json()))

    async def revoke(self, invite_id: int) -> None:
        await self._request("DELETE", f"/invites/{invite_id}")
