"""Finds the room that `@bob` or `#general` means. JavaScript twin: `web/raftchat-addresses.js`.

A node takes the name in a path literally. Nothing is cached, so an address follows a login, and the creation or removal
of a room.
"""

from __future__ import annotations

import re
from dataclasses import replace

from raftchat.client.connection import Connection
from raftchat.client.errors import Refused, Unknown, Unreachable
from raftchat.client.paths import message_path, room_path

_PERSON = re.compile(r"[\s#]*[@\N{FULLWIDTH COMMERCIAL AT}]")
"""What a node takes for a person, in `server/core/services/room_addresses.py`."""
_UNSEEN = ("room_not_found", "room_forbidden")
_HIDDEN = ("room_private", "room_in_trash")


class AddressCalls(Connection):
    async def resolve_room(self, address: str) -> str:
        """Return the name of the room that an address means. All calls that write or read messages do this.

        `@bob` means your direct room with bob, which is opened if needed, and `#general` means `general`, unless a
        room has exactly that name. Any other name is returned without a request. Raises Refused if there is no such
        account, or if you cannot open direct rooms.
        """
        if not isinstance(address, str) or not address:
            raise ValueError(f"a room is given by its name, not by {address!r}")
        has_hash = address[0] == "#" and address != "#"
        if not (has_hash or _PERSON.match(address)) or await self._sees(address):
            return address
        try:
            if not has_hash:
                return await self._direct_room(_PERSON.sub("", address, count=1).strip())
            room = await self.resolve_room(address[1:])
            # What was meant for a private room that you have lost must not begin a public one.
            return room if await self._sees(room) or not await self._is_hidden(address) else address
        except Unknown as error:
            # The caller's own request was not sent.
            raise Unreachable(error.why) from None

    async def _direct_room(self, user: str) -> str:
        try:
            return str((await self._request("POST", "/direct", json={"Users": [user]})).json()["Name"])
        except Refused as refused:
            detail = f"Cannot open the direct room with @{user}. {refused.problem.detail}"
            raise Refused(replace(refused.problem, detail=detail)) from None

    async def _require_room(self, room: str) -> None:
        """Raise Refused unless you see this room. Unlike the list of rooms, its topic is open to every token."""
        await self._get(f"{room_path(room)}/topic")

    async def _sees(self, room: str) -> bool:
        try:
            await self._require_room(room)
        except Refused as refused:
            if refused.problem.code in _UNSEEN:
                return False
            raise
        return True

    async def _is_hidden(self, room: str) -> bool:
        """Whether a private or trashed room has this name. Only a post tells, and one without a text is refused."""
        try:
            await self._request("POST", room_path(room), json={})
        except Refused as refused:
            return refused.problem.code in _HIDDEN
        return False

    async def _room_path(self, address: str, *, create: bool = True) -> str:
        room = await self.resolve_room(address)
        if not create:
            await self._require_room(room)
        return room_path(room)

    async def _message_path(self, address: str, message_id: int) -> str:
        return message_path(await self.resolve_room(address), message_id)
