"""The client's calls about the team: its profile, invite links, and joining it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from raftchat.client.connection import Connection, names, only_given


@dataclass(frozen=True, slots=True)
class TeamProfile:
    name: str
    """Empty if the team has none."""
    closed: bool
    logo: str | None
    """The hash of the picture."""
    keep_on_devices: bool = False
    """The web client may keep recent messages on people's devices."""
    mail: bool = False
    """The chat sends mail."""


@dataclass(frozen=True, slots=True)
class DefaultRooms:
    rooms: tuple[str, ...] | None
    """The rooms in which new people start. None: all public rooms."""
    skipped: tuple[str, ...]
    """Those of `rooms` that nobody joins now, because they are archived or deleted."""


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
    external: bool = False
    """It creates external accounts."""
    mail: str | None = None
    """The address to which it was mailed, until it is used."""
    mail_waits: bool = False
    """The mail server has not taken its mail yet."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Invite:
        expires_at, rooms = datetime.fromisoformat(value["ExpiresAt"]), tuple(value["Rooms"])
        return cls(
            value["ID"],
            value.get("URL"),
            expires_at,
            value["Uses"],
            value["Used"],
            rooms,
            value["State"],
            value.get("Role") == "external",
            value.get("Mail"),
            value.get("MailWaits", False),
        )


class TeamCalls(Connection):
    async def team_profile(self) -> TeamProfile:
        """Needs no login."""
        value = await self._get("/team/profile")
        switches = value.get("KeepOnDevices", False), value.get("Mail", False)
        return TeamProfile(value["Name"], value.get("Closed", False), value.get("Logo"), *switches)

    async def rename_team(self, name: str) -> None:
        await self._request("PUT", "/team/profile", json={"Name": name})

    async def set_closed(self, closed: bool) -> None:
        """In a closed team, only accounts read and post, and only administrators create or invite them."""
        await self._request("PUT", "/team/profile", json={"Closed": closed})

    async def set_keep_on_devices(self, keep: bool) -> None:
        """Allow or forbid that the web client keeps recent messages on people's devices."""
        await self._request("PUT", "/team/devices", json={"KeepOnDevices": keep})

    async def default_rooms(self) -> DefaultRooms:
        """Return the rooms in which new people start. For administrators."""
        value = await self._get("/team/default-rooms")
        return DefaultRooms(None if value["Rooms"] is None else tuple(value["Rooms"]), tuple(value["Skipped"]))

    async def set_default_rooms(self, rooms: Sequence[str] | None) -> None:
        """Choose the public rooms in which new people start. None: all of them. Existing members keep their rooms."""
        await self._request("PUT", "/team/default-rooms", json={"Rooms": None if rooms is None else names(rooms)})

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

        `closed`, with `setup`: false leaves the team open. Otherwise the setup closes it.
        """
        if closed is not None and setup is None:
            raise ValueError("closed needs a setup link; an administrator calls set_closed")
        body = {"User": user, "Password": password, **_codes(invite, setup), "Closed": closed}
        await self._request("POST", "/users", json=only_given(body))

    async def check_link(self, *, invite: str | None = None, setup: str | None = None) -> Mapping[str, Any]:
        """Who invites and to which rooms, as JSON has it. Raises Refused if `register` would not take the link."""
        return dict((await self._request("POST", "/team/check", json=_codes(invite, setup))).json())

    async def set_up_team(self, setup: str, *, closed: bool | None = None) -> None:
        """Make the account that is logged in the first administrator. `setup`: the setup link, or its code.

        That closes the team, unless `closed` is false.
        """
        await self._request("POST", "/team/setup", json=only_given({**_codes(None, setup), "Closed": closed}))

    async def create_invite(
        self,
        *,
        expires_in: str | int | None = None,
        uses: int | None = None,
        rooms: Sequence[str] = (),
        external: bool = False,
        until: datetime | None = None,
    ) -> Invite:
        """`expires_in`: seconds, or a text such as "30d". A retry may leave another invite whose link nobody has.

        `external`: its accounts see only `rooms`, and are disabled at `until`. Without `uses`, an invite for external
        people or a private room works once.
        """
        body = invite_body(expires_in, uses, rooms, external, until)
        return Invite.from_json((await self._request("POST", "/invites", json=body)).json())

    async def invites(self) -> tuple[Invite, ...]:
        """Newest first."""
        return tuple(map(Invite.from_json, (await self._request("GET", "/invites", params={"list": True})).json()))

    async def revoke_invite(self, invite_id: int) -> None:
        await self._request("DELETE", f"/invites/{int(invite_id)}")


def invite_body(
    expires_in: str | int | None, uses: int | None, rooms: Sequence[str], external: bool, until: datetime | None
) -> dict[str, Any]:
    body = {"ExpiresIn": expires_in, "Uses": uses, "Rooms": names(rooms)}
    return body | only_given({"Role": "external" if external else None, "Until": until and until.isoformat()})


def _codes(invite: str | None, setup: str | None) -> dict[str, str]:
    return {member: link.rpartition("/")[2] for member, link in only_given({"Invite": invite, "Setup": setup}).items()}
