"""The client's calls about what is posted later: scheduled messages and reminders."""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime
from typing import Any, Literal

from raftchat.client.addresses import AddressCalls
from raftchat.client.connection import only_given
from raftchat.client.types import File, time_text


@dataclass(frozen=True, slots=True)
class Repeat:
    """When a reminder comes, such as `Repeat("week", "09:00", days=("monday", "friday"))`."""

    every: Literal["day", "week", "month", "year", "days", "weeks", "months"]
    time: str
    time_zone: str | None = None
    """An IANA time zone, or None for the account's current one."""
    days: tuple[str, ...] = ()
    day: int | None = None
    """The day of the month. A shorter month takes its last day."""
    not_before: datetime | None = None
    week: int | None = None
    """In place of `day`: the first to fourth of `days` in the month, or -1 for the last."""
    month: int | None = None
    interval: int | None = None
    """How many `days`, `weeks` or `months`."""
    start: date | None = None
    """The date from which the interval is counted, or None for the next one that fits."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Repeat:
        own = value["Every"], value["Time"], value["TimeZone"], tuple(value.get("Days", ())), value.get("Day")
        start = date.fromisoformat(value["Start"]) if "Start" in value else None
        return cls(*own, None, value.get("Week"), value.get("Month"), value.get("Interval"), start)

    def to_json(self) -> dict[str, Any]:
        days = {"Days": self.days or None, "Day": self.day, "From": self.not_before and time_text(self.not_before)}
        start = self.start and self.start.isoformat()
        rich = {"Week": self.week, "Month": self.month, "Interval": self.interval, "Start": start}
        return only_given({"Every": self.every, "Time": self.time, "TimeZone": self.time_zone, **days, **rich})


def _when(at: datetime | Repeat) -> dict[str, Any]:
    """Return the request's field for a time or a repetition."""
    return {"Repeat": at.to_json()} if isinstance(at, Repeat) else {"At": time_text(at)}


def _repeat_in(value: Mapping[str, Any]) -> Repeat | None:
    return Repeat.from_json(value["Repeat"]) if "Repeat" in value else None


@dataclass(frozen=True, slots=True)
class RoomReminder:
    id: int
    user: str
    """The name of the account that set the reminder."""
    at: datetime
    text: str
    repeat: Repeat | None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> RoomReminder:
        return cls(value["ID"], value["User"], datetime.fromisoformat(value["At"]), value["Message"], _repeat_in(value))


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
    repeat: Repeat | None = None
    for_room: bool = False
    """Whether it is a reminder that is posted to `room`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Scheduled:
        own = value["ID"], value["Kind"], datetime.fromisoformat(value["At"]), value["Message"]
        place = value.get("RoomName"), value.get("SavedID"), value.get("ReplyTo"), value.get("ThreadOnly", False)
        files = tuple(map(File.from_json, value.get("Files", ())))
        return cls(*own, *place, files, value.get("Error"), _repeat_in(value), value.get("ForRoom", False))


class ScheduleCalls(AddressCalls):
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
    ) -> int:
        """Have the cluster post a message at that time. Returns its ID in `scheduled`. `key` is as in `post`."""
        room = await self.resolve_room(room)
        optional = {
            "ReplyTo": reply_to,
            "LinkPreview": link_preview,
            "ThreadOnly": thread_only or None,
            "Files": [f.to_json() for f in files] or None,
        }
        return await self._add("/me/scheduled", {"RoomName": room, "Message": text, **only_given(optional)}, at, key)

    async def remind(self, text: str, at: datetime | Repeat, *, room: str | None = None, key: str | None = None) -> int:
        """Get this note as a direct message, or have it posted to `room`. Returns its ID in `scheduled`."""
        return await self._add(
            f"{'/me' if room is None else await self._room_path(room)}/reminders", {"Message": text}, at, key
        )

    async def room_reminders(self, room: str) -> list[RoomReminder]:
        """The reminders that anybody has set for this room."""
        return [RoomReminder.from_json(value) for value in await self._get(f"{await self._room_path(room)}/reminders")]

    async def stop_room_reminder(self, room: str, id: int) -> None:
        """Stop a reminder of a room in which you may post. Whoever set it is told."""
        await self._request("DELETE", f"{await self._room_path(room)}/reminders/{int(id)}", idempotent=False)

    async def _add(self, path: str, body: dict[str, Any], at: datetime | Repeat, key: str | None) -> int:
        response = await self._request("POST", path, key=self._key(key), json=body | _when(at))
        return int(response.json()["ID"])

    async def scheduled(self, *, language: str = "") -> AsyncIterator[Scheduled]:
        """Your messages and reminders that wait, and those that could not be posted, with why in `language`."""
        async for value in self._items("/me/scheduled", {"language": language} if language else {}):
            yield Scheduled.from_json(value)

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

    async def delete_scheduled(self, id: int) -> None:
        """Raises Refused if it was posted already."""
        await self._request("DELETE", f"/me/scheduled/{int(id)}", idempotent=False)
