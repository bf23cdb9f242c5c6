"""The events of a stream."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from raftchat.client.generated.answers import (
    Message,
    Profile,
    Room,
    RoomSettings,
    Settings,
)


@dataclass(frozen=True, slots=True)
class MyRoom:
    """A room as your account has it. As an event: the record has changed."""

    room: Room
    joined: bool
    starred: bool
    notify: str
    """`all`, `mentions` or `nothing`."""
    read_id: int
    unread: int
    """Messages of others above `read_id`, up to `room.last_id`. At most 1000."""
    mentions: int
    section: str = ""
    """The name of your section that has the room, if any."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MyRoom:
        members = "Joined", "Starred", "Notify", "ReadID", "Unread", "Mentions", "Section"
        value = {"Section": "", **value}
        return cls(Room.from_json(value), *(value[member] for member in members))


@dataclass(frozen=True, slots=True)
class Arrival:
    """A message that came on a stream."""

    room: str
    message: Message


@dataclass(frozen=True, slots=True)
class Edited:
    """A message has a new text. The message may be older than the stream."""

    room: str
    message: Message
    index: int
    """The log index of the edit. Later messages have higher IDs."""


@dataclass(frozen=True, slots=True)
class Changed:
    """A message's reactions, pin or replies have changed. The message may be older than the stream."""

    room: str
    message: Message
    """As it is now."""


@dataclass(frozen=True, slots=True)
class Reacted:
    """With `compact`: people reacted to a message, or took that back. Some reactions still come as `Changed`."""

    room: str
    id: int
    emoji: str
    added: tuple[str, ...]
    removed: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class MarkRefused:
    """A node did not confirm a mark of `Stream.mark_read`. `room` is empty if the name or the ID was invalid."""

    room: str
    id: int
    code: str
    """As of a problem, such as `room_not_found`."""
    retryable: bool


@dataclass(frozen=True, slots=True)
class Deleted:
    """A message was deleted. The stream may never have delivered it."""

    room: str
    id: int
    index: int
    """The log index of the deletion."""


@dataclass(frozen=True, slots=True)
class Access:
    """A room's visibility has changed, or your role in it."""

    room: str
    private: bool
    role: str | None
    """Your role in a private room: `owner` or `member`. None in a private room: this stream has no access."""


@dataclass(frozen=True, slots=True)
class AccountChanged:
    """Your account got another role while the stream was connected."""

    user: str
    role: str
    """`admin` or `member`."""


@dataclass(frozen=True, slots=True)
class NoteChanged:
    """A room's note has changed. `Client.note` gets its text."""

    room: str
    version: int
    """0: the note was removed."""


@dataclass(frozen=True, slots=True)
class TopicChanged:
    room: str
    text: str
    """Empty: the topic was removed."""


@dataclass(frozen=True, slots=True)
class Typing:
    """It is repeated every few seconds while the user types. No event tells the end."""

    room: str
    user: str


@dataclass(frozen=True, slots=True)
class Ephemeral:
    """A bot shows this to your account alone. It is not stored, and not repeated after a reconnect."""

    room: str
    user: str
    text: str
    thread: int | None
    layout: tuple[Mapping[str, Any], ...] = field(default=(), hash=False)
    offer: str | None = field(default=None, repr=False)
    """For `Client.use_offer`, if it has a layout."""


@dataclass(frozen=True, slots=True)
class Growth:
    """More of a streamed answer. An `Edited` ends it."""

    room: str
    id: int
    text: str
    is_whole: bool
    """`text` is all of it so far. Otherwise it follows that of the last event."""


@dataclass(frozen=True, slots=True)
class Click:
    """For a bot: somebody has just used a control of its message. It is not repeated after a reconnect."""

    room: str
    id: int
    user: str
    block: str
    control: str
    values: tuple[str, ...]
    state: Mapping[str, Mapping[str, list[str]]] = field(hash=False)
    """The values of the message's menus and fields, by block and control."""


@dataclass(frozen=True, slots=True)
class UsedCommand:
    """For a bot: somebody has just used one of its slash commands. It is not repeated after a reconnect."""

    room: str
    user: str
    name: str
    """The command's name with its slash, such as `/deploy`."""
    text: str
    thread: int | None


@dataclass(frozen=True, slots=True)
class Saved:
    """Your account saved a message, or took it off its list. It is not repeated after a reconnect."""

    room: str
    id: int
    on: bool


@dataclass(frozen=True, slots=True)
class ThreadChanged:
    """A thread that you follow or have read has a new reply, which comes next; or you changed your place in it.

    It is not repeated after a reconnect.
    """

    room: str
    id: int
    """The ID of the thread's first message."""
    following: bool
    read_id: int


@dataclass(frozen=True, slots=True)
class AllRead:
    """Your account marked everything as read, up to this ID. It is not repeated after a reconnect."""

    up_to: int


@dataclass(frozen=True, slots=True)
class PeopleChanged:
    """Without `changed` and `removed`, as after each connection, call `all_people` unless `version` is the last one."""

    version: str
    changed: tuple[Profile, ...]
    removed: tuple[str, ...]

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> PeopleChanged:
        return cls(
            value["Version"], tuple(map(Profile.from_json, value.get("Changed", ()))), tuple(value.get("Removed", ()))
        )


@dataclass(frozen=True, slots=True)
class Presence:
    user: str
    online: bool


@dataclass(frozen=True, slots=True)
class Reset:
    """The stream cannot resume without a gap. History that you have stored may be out of date."""

    reason: str
    """The server's reason, such as `trimmed` or `epoch`."""
    since: int
    """The stream resumes after this ID."""
    epoch: int | None
    """The cluster epoch of the IDs that follow. A restore starts a new epoch."""
    details: Mapping[str, Any]
    """The server's complete `Reset` object."""


Event = (
    Arrival
    | Edited
    | Changed
    | Reacted
    | MarkRefused
    | Deleted
    | Access
    | Reset
    | MyRoom
    | AccountChanged
    | TopicChanged
    | NoteChanged
    | RoomSettings
    | Typing
    | Presence
    | Saved
    | Ephemeral
    | Growth
    | Click
    | UsedCommand
    | ThreadChanged
    | AllRead
    | Settings
    | PeopleChanged
)
