"""The values that calls take, and that answers may also hold."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import astuple, dataclass, field
from datetime import date, datetime
from typing import Any, Literal

from raftchat.client.json_values import only_given, time_text

_FILE_MEMBERS = (
    *("Hash", "Name", "Type", "Size", "Alt", "Width", "Height"),
    *("Preview", "PreviewSize", "Thumbnail", "ThumbnailSize", "DurationMs", "Waveform"),
)

Layout = Sequence[Mapping[str, Any]]
"""Blocks with buttons, menus and fields, as the API's JSON."""


@dataclass(frozen=True, slots=True)
class File:
    """An uploaded file. Set the optional fields with `dataclasses.replace` before you post it."""

    hash: str
    """The SHA-256 of its bytes, in hexadecimal."""
    name: str
    media_type: str
    size_bytes: int
    alt: str | None = None
    width: int | None = None
    height: int | None = None
    preview: str | None = None
    """The hash of a smaller picture."""
    preview_size_bytes: int | None = None
    thumbnail: str | None = None
    """The hash of a picture of about 20 KB, for lists of messages."""
    thumbnail_size_bytes: int | None = None
    duration_ms: int | None = None
    """The length of a sound."""
    waveform: Sequence[int] | None = field(default=None, hash=False)
    """The loudness of up to 100 equal stretches, from 0 to 100. The page shows such a file as a voice note."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> File:
        members: list[Any] = [value.get(name) for name in _FILE_MEMBERS]
        return cls(*members)

    def to_json(self) -> dict[str, Any]:
        return {name: value for name, value in zip(_FILE_MEMBERS, astuple(self), strict=True) if value is not None}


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


@dataclass(frozen=True, slots=True)
class RequestUrls:
    """Where a bot's program is called by HTTP. A slash command without its own URL goes to `interactivity`."""

    events: str = ""
    interactivity: str = ""
    commands: Mapping[str, str] = field(default_factory=dict, hash=False)

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> RequestUrls:
        return cls(value["Events"], value["Interactivity"], value["Commands"])

    def to_json(self) -> dict[str, Any]:
        return {"Events": self.events, "Interactivity": self.interactivity, "Commands": self.commands}
