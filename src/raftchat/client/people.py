"""The client's calls about profiles, and about people who leave."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import quote

from raftchat.client.connection import Connection, only_given
from raftchat.client.paths import user_path
from raftchat.client.types import Profile, time_text


@dataclass(frozen=True, slots=True)
class UserHook:
    id: int
    room: str
    label: str
    target: str | None
    """The origin of the receiver. None: an incoming hook."""
    may_take: bool
    """False in a private room that you are not a member of."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> UserHook:
        return cls(value["ID"], value["RoomName"], value["Label"], value["Target"], value["MayTake"])


@dataclass(frozen=True, slots=True)
class Grant:
    """Something that an account made, and that gives access."""

    id: str
    kind: str
    """`token`, `invite`, `reset-link`, `hook`, `bot`, `request-urls`, `sign-on`, `mail`, `mail-server` or `account`."""
    description: str
    created_at: datetime | None
    stopped_by: tuple[str, ...]
    """The changes of the account after which it does not work: `reset`, `demote`, `disable`, `delete`."""
    orphaned: bool
    """Its maker is unknown or deleted, so it is listed with every administrator."""
    suspended: bool = False
    """A reset has suspended it, until `confirm_grant`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Grant:
        created_at = datetime.fromisoformat(value["CreatedAt"]) if value["CreatedAt"] else None
        facts = created_at, tuple(value["StoppedBy"]), value["Orphaned"], value.get("Suspended", False)
        return cls(value["ID"], value["Kind"], value["Description"], *facts)


@dataclass(frozen=True, slots=True)
class SoleRoom:
    room: str
    messages: int
    direct: bool


class PeopleCalls(Connection):
    async def profile(self) -> Profile:
        """Your own."""
        return Profile.from_json(await self._get("/me/profile"))

    async def set_profile(
        self,
        *,
        display_name: str | None = None,
        title: str | None = None,
        status: str | None = None,
        email: str | None = None,
        user: str | None = None,
        status_until: datetime | None = None,
    ) -> Profile:
        """None leaves a text as it is, and an empty one removes it. `user` and `email` are for administrators.

        Your own status is removed at `status_until`. A new one without that has no end.
        """
        if status_until is not None and user is not None:
            raise ValueError("only your own status can have an end")
        if email is not None and user is None:
            raise ValueError("only an administrator sets an e-mail address: name the user")
        body = only_given({"DisplayName": display_name, "Title": title, "Status": status, "Email": email})
        if status_until is not None:
            body["StatusUntil"] = time_text(status_until)
        path = "/me/profile" if user is None else f"{user_path(user)}/profile"
        return Profile.from_json((await self._request("PUT", path, json=body)).json())

    async def find_people(self, contains: str = "", *, limit: int = 100) -> tuple[Profile, ...]:
        """Those whose name, display name or title contains this text. Disabled accounts are left out."""
        return tuple(map(Profile.from_json, await self._get("/me/people", contains=contains, limit=limit)))

    async def all_people(self) -> tuple[Profile, ...]:
        """Everybody, without e-mail addresses. `stream(people=True)` tells of changes."""
        return tuple(map(Profile.from_json, (await self._get("/team/people"))["People"]))

    async def grants(self, *, user: str | None = None, language: str | None = None) -> tuple[Grant, ...]:
        """What you made that gives access. Administrators may name another `user`. Descriptions are in `language`."""
        path = f"{'/me' if user is None else user_path(user)}/grants"
        return tuple(map(Grant.from_json, await self._get(path, **only_given({"language": language}))))

    async def revoke_grant(self, grant_id: str) -> None:
        """End one of `grants`. A bot loses its tokens, and an account is disabled. It needs `login`."""
        await self._request("DELETE", f"/team/grants/{quote(grant_id, safe='')}")

    async def confirm_grant(self, grant_id: str) -> None:
        """Let one of `grants` work again after a reset has suspended it. It needs `login`."""
        await self._request("POST", f"/team/grants/{quote(grant_id, safe='')}/confirm")

    async def sole_rooms(self, user: str) -> tuple[SoleRoom, ...]:
        """The private rooms that `delete_user` would remove. For administrators."""
        rooms = await self._get(f"{user_path(user)}/sole-rooms")
        return tuple(SoleRoom(room["RoomName"], room["Messages"], room["Direct"]) for room in rooms)

    async def user_hooks(self, user: str) -> tuple[UserHook, ...]:
        """The hooks of an account, in all rooms. For administrators."""
        return tuple(map(UserHook.from_json, await self._get(f"{user_path(user)}/hooks")))

    async def take_over_hook(self, user: str, hook_id: int) -> None:
        """Make one of `user_hooks` your own. Its URL and its secret stay."""
        await self._request("POST", f"{user_path(user)}/hooks/{int(hook_id)}/take-over")

    async def delete_user_messages(self, user: str) -> None:
        """Disable an account and have all its messages deleted, which goes on afterwards. For administrators."""
        await self._request("DELETE", f"{user_path(user)}/messages")
