"""The client's calls about what is posted later: scheduled messages and reminders."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal
from uuid import uuid4

from raftchat.client.connection import Connection, only_given
from raftchat.client.types import File, time_text


@dataclass(frozen=True, slots=True)
class Scheduled:
    id: int
    kind: str
    """`message` or `reminder`."""
    at: datetime
    text: str
    room: str | None
    saved_id: int | None
    """The saved message that it reminds of."""
    reply_to: int | None
    thread_only: bool
    files: tuple[File, ...]
    error: str | None
    """The code of why it was not posted."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Scheduled:
        own = value["ID"], value["Kind"], datetime.fromisoformat(value["At"]), value["Message"]
        place = value.get("RoomName"), value.get("SavedID"), value.get("ReplyTo"), value.get("ThreadOnly", False)
        return cls(*own, *place, tuple(map(File.from_json, value.get("Files", ()))), value.get("Error"))


class ScheduleCalls(Connection):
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
    ) -> int:
        """Have the cluster post a message at that time. Returns its ID in `scheduled`."""
        optional = {
            "ReplyTo": reply_to,
            "LinkPreview": link_preview,
            "ThreadOnly": thread_only or None,
            "Files": [f.to_json() for f in files] or None,
        }
        return await self._add("/me/scheduled", {"RoomName": room, "Message": text, **only_given(optional)}, at)

    async def remind(self, text: str, at: datetime) -> int:
        """Get this note as a direct message at that time. Returns its ID in `scheduled`."""
        return await self._add("/me/reminders", {"Message": text}, at)

    async def _add(self, path: str, body: dict[str, Any], at: datetime) -> int:
        response = await self._request("POST", path, key=uuid4().hex, json={**body, "At": time_text(at)})
        return int(response.json()["ID"])

    async def scheduled(self) -> AsyncIterator[Scheduled]:
        """Your messages and reminders that wait, and the messages that could not be posted."""
        async for value in self._items("/me/scheduled", {}):
            yield Scheduled.from_json(value)

    async def change_scheduled(
        self, id: int, *, text: str | None = None, at: datetime | Literal["now"] | None = None, room: str | None = None
    ) -> None:
        """None leaves a value as it is. A message that has failed is tried again."""
        body = only_given({"Message": text, "RoomName": room})
        if at is not None:
            body["At"] = time_text(at) if isinstance(at, datetime) else None
        await self._request("PATCH", f"/me/scheduled/{int(id)}", json=body, idempotent=at != "now")

    async def delete_scheduled(self, id: int) -> None:
        """Raises Refused if it was posted already."""
        await self._request("DELETE", f"/me/scheduled/{int(id)}", idempotent=False)
