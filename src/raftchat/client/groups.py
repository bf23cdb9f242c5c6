"""The client's calls about the team's groups, its emoji, and calls."""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.client.addresses import AddressCalls
from raftchat.client.paths import segment


class GroupCalls(AddressCalls):
    async def groups(self) -> dict[str, tuple[str, ...]]:
        """The accounts that `@name` mentions, by that name."""
        return {group["Name"]: tuple(group["Users"]) for group in await self._get("/team/groups")}

    async def set_group(self, name: str, users: Iterable[str] | None) -> None:
        """Create a group or replace its people. None removes it. For administrators."""
        path = f"/team/groups/{segment(name)}"
        await (self._request("DELETE", path) if users is None else self._request("PUT", path, json={"Users": [*users]}))

    async def emoji(self) -> dict[str, str]:
        """The hash of each of the team's own emoji, by its name."""
        return {each["Name"]: each["Hash"] for each in await self._get("/team/emoji")}

    async def set_emoji(self, name: str, picture: bytes | None) -> None:
        """A PNG, JPEG, GIF or WebP. None removes it. For administrators."""
        await self._request("DELETE" if picture is None else "PUT", f"/team/emoji/{segment(name)}", content=picture)

    async def call_service(self) -> str:
        """The template of the URLs of calls. Empty: there are no calls. For administrators."""
        return str((await self._get("/team/calls"))["URL"])

    async def set_call_service(self, url: str) -> None:
        """Such as `https://meet.example.org/{id}`. For administrators."""
        await self._request("PUT", "/team/calls", json={"URL": url})

    async def start_call(self, room: str) -> str:
        """Invite a room to a new meeting. Returns its URL."""
        return str(
            (await self._request("POST", f"{await self._room_path(room)}/calls", key=self._new_key())).json()["URL"]
        )
