"""The client's hand-written calls about what is posted later: scheduled messages and reminders."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import Any, Literal

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given, time_text
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged
from raftchat.client.values import File, Repeat


class ScheduleCalls(PlainCalls):
    async def schedule(
        self,
        room: str,
        text: str,
        at: datetime,
        *,
        reply_to: int | None = None,
        thread_only: bool = False,
        files: Sequence[File] = (),
        link_preview: str | None = None,
        key: str | None = None,
        confirm: bool = False,
    ) -> int:
        """Have the cluster post a message at that time. Returns its ID in `scheduled`. `key` is as in `post`."""
        room = await self.resolve_room(room)
        optional = {
            "ReplyTo": reply_to,
            "LinkPreview": link_preview,
            "ThreadOnly": thread_only or None,
            "Files": [f.to_json() for f in files] or None,
            "Confirm": confirm or None,
        }
        return await self._add("/me/scheduled", {"RoomName": room, "Message": text, **only_given(optional)}, at, key)

    async def remind(self, text: str, at: datetime | Repeat, *, room: str | None = None, key: str | None = None) -> int:
        """Get this note as a direct message, or have it posted to `room`. Returns its ID in `scheduled`."""
        return await self._add(
            f"{'/me' if room is None else await self._room_path(room)}/reminders", {"Message": text}, at, key
        )

    async def _add(self, path: str, body: dict[str, Any], at: datetime | Repeat, key: str | None) -> int:
        response = await self._request("POST", path, key=self._key(key), json=body | _when(at))
        return int(response.json()["ID"])

    @paged
    async def scheduled(self, *, language: str = "") -> Pages[answers.Scheduled]:
        """Your messages and reminders that wait, and those that could not be posted, with why in `language`."""
        async for page in self._pages("/me/scheduled", {"language": language} if language else {}):
            yield map(answers.Scheduled.from_json, page)

    async def change_scheduled(
        self,
        id: int,
        *,
        text: str | None = None,
        at: datetime | Repeat | Literal["now"] | None = None,
        room: str | None = None,
        once: bool = False,
    ) -> None:
        """Change a scheduled message or a reminder. None leaves a value as it is, and `once` ends a repetition.

        A message that has failed is tried again.
        """
        room = room and await self.resolve_room(room)
        body = only_given({"Message": text, "RoomName": room}) | ({"Repeat": None} if once else {})
        if at is not None:
            body |= {"At": None} if isinstance(at, str) else _when(at)
        await self._request("PATCH", f"/me/scheduled/{int(id)}", json=body, idempotent=at != "now")


def _when(at: datetime | Repeat) -> dict[str, Any]:
    """Return the request's field for a time or a repetition."""
    return {"Repeat": at.to_json()} if isinstance(at, Repeat) else {"At": time_text(at)}
