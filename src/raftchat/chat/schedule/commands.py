"""The commands about scheduled messages and reminders (kind 61). Their key is the room, if they name one."""

from __future__ import annotations

from typing import Annotated, Any

from msgspec import Meta, field

from raftchat.chat.files.attachments import sizes_of
from raftchat.chat.links.preview import pictures_of
from raftchat.chat.schedule.repeat import Repeat
from raftchat.chat.values import Natural, Omittable, Positive, Requested, Value

KIND_SCHEDULE = 61
FAILURE_PATTERN = "[a-z0-9_]{1,64}"
NOW = 0
"""As the time of a change: the time of its entry."""

_Time = Annotated[int, Meta(ge=0, lt=1 << 48)]
REMINDER_SIGN = "⏰"
"""Begins the direct message of each reminder. Unlike the member `Scheduled`, it outlasts an import."""


class Content(Value):
    """What a post needs besides its room and its author. A reminder has only its text, and `repeat`."""

    message: str = ""
    reply_to: Natural = 0
    thread_only: bool = False
    files: list[dict[str, Any]] = field(default_factory=list)
    layout: list[dict[str, Any]] = field(default_factory=list)
    fallback: bool = False
    source: str = ""
    link_preview: dict[str, Any] = field(default_factory=dict)
    repeat: Omittable[Repeat] = None
    confirm: bool = False

    def __post_init__(self) -> None:
        self.file_sizes()

    def file_sizes(self) -> dict[str, int]:
        """Return the size of each attached file and picture, by digest. Raises ValueError for a malformed file."""
        return sizes_of([*self.files, *pictures_of(self.link_preview)])


class ScheduleAct(Requested, tag_field="Act"):
    kind, in_room = KIND_SCHEDULE, None


class Add(ScheduleAct, tag="add"):
    """Without a session, as in an import, the time may be past."""

    by: Positive
    at_ms: _Time
    content: Content
    saved_id: Natural = 0
    """It is a reminder of this saved message, and replaces an earlier one. Without a room, it is a note."""
    for_room: bool = False
    """Whether it is a reminder that is posted to the entry's room."""
    counted_ms: _Time = 0
    """The clock reading from which a repeating reminder's `at_ms` was computed."""


class Change(ScheduleAct, tag="change"):
    """With a room, the message goes there, and is no reply any more."""

    by: Positive
    id: Positive
    at_ms: Omittable[_Time] = None
    message: Omittable[str] = None
    repeat: Omittable[Repeat] = None
    once: bool = False
    """Whether to end the reminder's repetition."""
    counted_ms: _Time = 0
    drops_preview: bool = False
    """Whether the new text lacks the preview's link. Set by the proposer: versions may parse Markdown differently."""


class Cancel(ScheduleAct, tag="cancel"):
    by: Positive
    id: Positive


class Stop(ScheduleAct, tag="stop"):
    """Somebody stops another person's reminder for this room."""

    by: Positive
    id: Positive


class Plan(ScheduleAct, tag="plan"):
    """The leader sets when a repeating reminder comes after its next post. Has no effect if it has changed since."""

    id: Positive
    changed_at: Natural
    next_ms: Annotated[int, Meta(ge=1, lt=1 << 48)]
    counted_ms: _Time
    skips: bool = False
    """Whether the reminder moves to `next_ms` at once, without being posted."""


class Fail(ScheduleAct, tag="fail"):
    """The leader cannot post the message. Has no effect if its writer has changed it since."""

    id: Positive
    changed_at: Natural
    code: Annotated[str, Meta(pattern=rf"\A{FAILURE_PATTERN}\Z")]
    told: bool = False
    """Whether the writer has already been told of the failure, as in the cluster that an import comes from."""
