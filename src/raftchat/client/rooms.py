"""The client's calls about rooms and their members."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable, Mapping
from typing import Any

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import only_given, read_params
from raftchat.client.paths import room_path, segment
from raftchat.client.types import MyRoom, Room, RoomMember, RoomPage, RoomSettings, Section


class RoomCalls(AddressCalls):
    async def rooms(self, *, prefix: str = "", after: str = "", limit: int = 1000, local: bool = False) -> RoomPage:
        """One page of the list of rooms."""
        given = {"prefix": prefix or None, "after": after or None}
        params = {"details": "true", "limit": limit, **read_params(given, local)}
        response = await self._request("GET", "/rooms", params=params)
        more = 'rel="next"' in response.headers.get("link", "")
        return RoomPage(tuple(Room.from_json(value) for value in response.json()), more)

    async def all_rooms(self, *, prefix: str = "") -> AsyncIterator[Room]:
        """Every room, in order of names, page by page."""
        after = ""
        while True:
            page = await self.rooms(prefix=prefix, after=after)
            for room in page.rooms:
                yield room
            if not page.more or not page.rooms:
                return
            after = page.rooms[-1].name

    async def my_rooms(self, *, prefix: str = "") -> AsyncIterator[MyRoom]:
        """Every room as your account has it, in order of names."""
        async for value in self._items("/me/rooms", {"prefix": prefix}):
            yield MyRoom.from_json(value)

    async def set_my_room(
        self,
        room: str,
        *,
        joined: bool | None = None,
        starred: bool | None = None,
        notify: str | None = None,
        read_id: int | None = None,
        back: bool = False,
        section: str | None = None,
    ) -> MyRoom:
        """Change what is given. A lower `read_id` counts only with `back`.

        `section`: the name of a section, which is created if needed. An empty one takes the room out of its section.
        """
        body = only_given(
            {"Joined": joined, "Starred": starred, "Notify": notify, "ReadID": read_id, "Section": section}
        )
        response = await self._request("PUT", f"/me{await self._room_path(room)}", json=body, params={"back": back})
        return MyRoom.from_json(response.json())

    async def sections(self) -> tuple[Section, ...]:
        """The sections into which your account has sorted its rooms, oldest first."""
        return tuple(map(Section.from_json, await self._get("/me/sections")))

    async def change_section(self, section_id: int, *, name: str | None = None, collapsed: bool | None = None) -> None:
        """Rename, collapse or expand a section."""
        body = only_given({"Name": name, "Collapsed": collapsed})
        await self._request("PATCH", f"/me/sections/{int(section_id)}", json=body)

    async def order_sections(self, section_ids: Iterable[int]) -> None:
        """Give these sections the positions 1, 2, …, and take those of all others."""
        await self._request("PUT", "/me/section-order", json={"Sections": list(section_ids)})

    async def delete_section(self, section_id: int) -> None:
        """Remove a section. You stay in its rooms."""
        await self._request("DELETE", f"/me/sections/{int(section_id)}")

    async def create_room(self, room: str) -> None:
        """Create a public room that stays without messages."""
        await self._request("PUT", room_path(room), json={"Create": True})

    async def delete_room(self, room: str, *, dry_run: bool = False) -> Mapping[str, Any] | None:
        """Remove a room and all its messages. `dry_run` only returns what would be removed, as JSON has it."""
        response = await self._request("DELETE", room_path(room), params={"dry_run": dry_run})
        return dict(response.json()) if dry_run else None

    async def trash_room(self, room: str) -> None:
        """Delete a room so that an administrator can restore it for seven days."""
        await self._request("POST", f"{room_path(room)}/trash")

    async def restore_room(self, room: str) -> None:
        """Bring a room back from the trash."""
        await self._request("POST", f"{room_path(room)}/restore")

    async def trash(self) -> tuple[Mapping[str, Any], ...]:
        """The deleted rooms that can be restored, the latest first."""
        return tuple(await self._get("/team/trash"))

    async def direct(self, *users: str) -> str:
        """The name of the room of exactly you and these people. Post to it and read it like any other.

        Your own name alone gives the room of your notes.
        """
        return str((await self._request("POST", "/direct", json={"Users": users})).json()["Name"])

    async def topic(self, room: str) -> str:
        """Empty if the room has none."""
        return str((await self._request("GET", f"{room_path(room)}/topic")).json()["Topic"])

    async def set_topic(self, room: str, text: str) -> None:
        await self._request("PUT", f"{room_path(room)}/topic", json={"Topic": text})

    async def room_settings(self, room: str) -> RoomSettings:
        return RoomSettings.from_json(room, await self._get(f"{room_path(room)}/settings"))

    async def set_room_settings(
        self, room: str, *, title: str | None = None, archived: bool | None = None, announcements: bool | None = None
    ) -> RoomSettings:
        """Change what is given, as an owner or administrator. An empty title removes it."""
        body = only_given({"Title": title, "Archived": archived, "Announcements": announcements})
        response = await self._request("PUT", f"{room_path(room)}/settings", json=body)
        return RoomSettings.from_json(room, response.json())

    async def room_people(self, room: str) -> tuple[str, ...]:
        """The names of those who joined a public room, or are in a private one."""
        names: list[str] = []
        while True:
            params = {"after": names[-1]} if names else {}
            page = (await self._request("GET", f"{room_path(room)}/people", params=params)).json()
            names += page["Users"]
            if not page["Users"] or len(names) >= page["Count"]:
                return tuple(names)

    async def add_person(self, room: str, user: str) -> None:
        """Make a colleague join a public room. `add_member` is for private ones."""
        await self._request("PUT", f"{room_path(room)}/people/{segment(user)}")

    async def remove_person(self, room: str, user: str) -> None:
        """Take a public room away from an external person. For administrators."""
        await self._request("DELETE", f"{room_path(room)}/people/{segment(user)}")

    async def set_private(self, room: str, private: bool = True, *, keep: list[str] | None = None) -> None:
        """Make a room private and become its owner, or make an empty room public again.

        The people of a public room stay in it. With `keep`, only those named there do.
        """
        await self._request("PUT", room_path(room), json=only_given({"Private": private, "Keep": keep}))

    async def members(self, room: str) -> tuple[RoomMember, ...]:
        """The members of a private room."""
        return tuple(map(RoomMember.from_json, await self._get(f"{room_path(room)}/members")))

    async def member(self, room: str, user: str) -> RoomMember:
        return RoomMember.from_json(await self._get(_member_path(room, user)))

    async def add_member(self, room: str, user: str, *, owner: bool | None = None) -> None:
        """Make an account a member of a private room, or an owner. An owner stays one, unless `owner` is False."""
        role = {} if owner is None else {"Role": "owner" if owner else "member"}
        await self._request("PUT", _member_path(room, user), json=role)

    async def remove_member(self, room: str, user: str) -> None:
        """Remove an account from a private room. Name yourself to leave."""
        await self._request("DELETE", _member_path(room, user))


def _member_path(room: str, user: str) -> str:
    return f"{room_path(room)}/members/{segment(user)}"
