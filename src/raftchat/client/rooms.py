"""The client's hand-written calls about rooms and their members."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from raftchat.client.connection import read_params
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.lazy import answers, events
from raftchat.client.paging import Pages, paged
from raftchat.client.paths import room_path, segment


@dataclass(frozen=True, slots=True)
class RoomPage:
    """Rooms by name, in order of code points."""

    rooms: tuple[answers.Room, ...]
    more: bool


@dataclass(frozen=True, slots=True)
class RoomCall:
    participants: tuple[str, ...]
    """Their names, in the order of joining."""
    ringing: tuple[str, ...]
    """In a direct room, at the call's beginning: who has neither joined nor declined."""
    declined: tuple[str, ...]
    started_at: datetime


class RoomCalls(PlainCalls):
    async def rooms(self, *, prefix: str = "", after: str = "", limit: int = 1000, local: bool = False) -> RoomPage:
        """One page of the list of rooms."""
        given = {"prefix": prefix or None, "after": after or None}
        params = {"details": "true", "limit": limit, **read_params(given, local)}
        response = await self._request("GET", "/rooms", params=params)
        more = 'rel="next"' in response.headers.get("link", "")
        return RoomPage(tuple(answers.Room.from_json(value) for value in response.json()), more)

    @paged
    async def all_rooms(self, *, prefix: str = "") -> Pages[answers.Room]:
        """Every room, in order of names, page by page."""
        after = ""
        while True:
            page = await self.rooms(prefix=prefix, after=after)
            yield page.rooms
            if not page.more or not page.rooms:
                return
            after = page.rooms[-1].name

    @paged
    async def my_rooms(self, *, prefix: str = "") -> Pages[events.MyRoom]:
        """Every room as your account has it, in order of names."""
        async for page in self._pages("/me/rooms", {"prefix": prefix}):
            yield map(events.MyRoom.from_json, page)

    async def create_room(self, room: str) -> None:
        """Create a public room that stays without messages."""
        await self._request("PUT", room_path(room), json={"Create": True})

    async def direct(self, *users: str) -> str:
        """The name of the room of exactly you and these people. Post to it and read it like any other.

        Your own name alone gives the room of your notes.
        """
        return str((await self._request("POST", "/direct", json={"Users": users})).json()["Name"])

    async def room_people(self, room: str) -> tuple[str, ...]:
        """The names of those who joined a public room, or are in a private one."""
        names: list[str] = []
        while True:
            params = {"after": names[-1]} if names else {}
            page = (await self._request("GET", f"{room_path(room)}/people", params=params)).json()
            names += page["Users"]
            if not page["Users"] or len(names) >= page["Count"]:
                return tuple(names)

    async def set_private(self, room: str, private: bool = True, *, keep: list[str] | None = None) -> None:
        """Make a room private and become its owner, or make an empty room public again.

        The people of a public room stay in it. With `keep`, only those named there do.
        """
        await self._request("PUT", room_path(room), json=only_given({"Private": private, "Keep": keep}))

    async def add_member(self, room: str, user: str, *, owner: bool | None = None) -> None:
        """Make an account a member of a private room, or an owner. An owner stays one, unless `owner` is False."""
        role = {} if owner is None else {"Role": "owner" if owner else "member"}
        await self._request("PUT", f"{room_path(room)}/members/{segment(user)}", json=role)

    async def room_call(self, room: str) -> RoomCall | None:
        """Return who is in a room's built-in call, or None if there is no call. It needs a login."""
        value = await self._get(f"{await self._room_path(room)}/call")
        if "StartedAt" not in value:
            return None
        started_at = datetime.fromisoformat(value["StartedAt"])
        participants = tuple(each["User"] for each in value["Participants"])
        return RoomCall(participants, tuple(value["Ringing"]), tuple(value["Declined"]), started_at)
