"""What a reader finds in an export, in one form for all formats."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import IO, Any, Literal, NamedTuple, Protocol, TypedDict

import msgspec

from raftchat.datadir.errors import StorageError

MALFORMED = (ValueError, KeyError, IndexError, TypeError, AttributeError, ArithmeticError)
"""What reading JSON of an unexpected shape raises."""
# The losses that `gaps.py` counts.
UNREADABLE = "unreadable record"
UNREADABLE_FILE = "unreadable file of messages"
CUT = "export that has fewer messages than its head line says"
WITHOUT_ROOM = "message of a room that could not be made"
WRONG_DATE = "message dated before 1970 or in the future"
SAME_ID = "message with the ID of another one"
UNKNOWN_LINE = "line of the type "
LOST_FILE = "file: "
"""Begins the loss of an attached file. The reason follows."""
DELETED = "it was deleted"
"""Why a file is `Missing` that no older export may bring back."""
NAMELESS_BOT = "bot"
MISSING_FILE = "(file not imported: "
"""Begins the line that stands for a file in a message's text."""
_FIELD_MAX_CHARACTERS = 60

Lose = Callable[[str, str], None]
"""Reports a `Loss`, given its members."""


class BadExport(StorageError):
    """The export as a whole cannot be used."""


class Link(TypedDict):
    """A span of text that refers to a room or message of the same export. It is rewritten if its target is imported."""

    span: tuple[int, int]
    form: Literal["url", "place", "tag", "code"]
    """What it becomes: a whole URL, the `room/ID` at a URL's end, a `#room`, or a `#room` within code."""
    room: str
    """A room's `ref`, or a `RoomName`."""
    ref: str
    """A message's `ref`. Empty for a link to the room."""
    is_named: bool
    """The text has the room's name already, so the new link gives nothing away."""


@dataclass(slots=True)
class Team:
    name: str = ""
    logo: dict[str, Any] | None = None
    """Like one of `Message.files`."""
    retention: dict[str, Any] | None = None
    ref: str = ""
    """Identifies it within an export that can hold several teams."""
    is_open: bool = False
    """Everybody on its server could join it."""
    is_opened: bool = False
    """Somebody had opened it to guests on purpose. Any other team is closed."""
    call_url: str = ""
    built_in_calls: Any = None
    """The settings of built-in calls, as the field `BuiltInCalls` of an export has them. They are not checked yet."""
    assistants_oauth: bool = False
    settings: dict[str, Any] = field(default_factory=dict)
    """Declared settings, by name. Their limits are not checked yet."""
    audit_max_days: int | None = None
    default_rooms: list[str] | None = None
    """The refs of the rooms in which new people start. None: all public rooms."""
    usage: dict[str, list[int]] = field(default_factory=dict)
    """By month: its active people and its messages."""
    require_factor: str = ""
    barred_sign_ons: list[str] = field(default_factory=list)
    """As `SignOn.barred`."""
    link_previews: Any = None
    """The settings of link previews, as the field `LinkPreviews` of an export has them. They are not checked yet."""
    member_rights: Any = None
    """The switches for members, as the field `MemberRights` of an export has them. They are not checked yet."""
    push: Any = None
    """The settings of pushes, as the field `Push` of an export has them. They are not checked yet."""
    mail: Any = None
    """The mail server, as the field `Mail` of an export has it. It is not checked yet."""
    after_id: int = 0
    last_id: int = 0
    """The export has each message that exists with an ID above `after_id`, and up to this one. 0: it does not say."""
    messages: int = 0
    """How many messages the export had when it was written. 0: it does not say."""
    is_partial: bool = False
    """The export has only the rooms and people that one reader sees."""


@dataclass(slots=True)
class Person:
    name: str
    admin: bool = False
    disabled: bool = False
    password_hash: str = ""
    avatar: dict[str, Any] | None = None
    """Like one of `Message.files`."""
    teams: list[str] = field(default_factory=list)
    """The `ref` of each team whose public rooms the person could read."""
    profile: dict[str, str] = field(default_factory=dict)
    """Fields of `Profile`, as the export has them."""
    sign_on: list[str] = field(default_factory=list)
    """Issuer and subject at a provider of single sign-on, or nothing."""
    quiet_hours: list[str] = field(default_factory=list)
    """Their beginning and end, or nothing."""
    bot_commands: list[str] | None = None
    """The slash commands of a bot. None for a person."""
    bot_urls: Any = None
    bot_options: dict[str, Any] = field(default_factory=dict)
    """As raft-chat's export has them. They may be malformed."""
    paused_until_ms: int = 0
    quiet_days: int = 0
    """As from `quiet.day_bits`."""
    settings: dict[str, Any] = field(default_factory=dict)
    """Declared settings, by name. They may be malformed."""
    status_until_ms: int = 0
    sections: Any = None
    """The person's sidebar sections, as raft-chat's export has them. They may be malformed."""
    types_slack_marks: bool = False
    last_active_day: int = 0
    """In days since 1970. 0: unknown."""
    is_cluster: bool = False
    """The bot that sends notices and reminders."""
    external: bool = False
    until_ms: int = 0
    """When an external person's access ends."""
    mail: Any = None
    """The confirmed address and the choices about mail, as raft-chat's export has them. They may be malformed."""
    former_names: list[str] = field(default_factory=list)
    suspended: Any = None
    """What a reset has suspended, as raft-chat's export has it. It may be malformed."""
    factors: dict[str, Any] | None = None
    """As raft-chat's export has them. They may be malformed."""


@dataclass(slots=True)
class Room:
    ref: str
    """Identifies it within its export."""
    name: str
    kind: str = "public"
    """`public`, `private` or `direct`; `implied` if only a message names it."""
    topic: str = ""
    retention: dict[str, Any] | None = None
    is_confidential: bool = False
    """It is `implied`, by a message that was not public."""
    team: str = ""
    """A team's `ref`."""
    settings: dict[str, Any] = field(default_factory=dict)
    """Declared settings, by name. Their limits are not checked yet."""
    aliases: list[str] = field(default_factory=list)
    """The present and former titles that lead to it, oldest first."""
    is_notes: bool = False
    """A direct room of one person with themselves."""
    deleted_members: int = 0
    """How many people of a direct room have no account any more."""
    has_all_owners: bool = False
    """The export names its owners, so nobody else becomes one."""
    retention_by_owner: bool | None = False
    """As `Policy.by_owner`. None: the export does not say."""
    is_reserved: bool = False
    """There is no such room, but its name is still private or has settings."""
    creator: str = ""
    """The name of the person who created a public room or a canvas, if the export has it."""
    archived_by_creator: bool = False
    owners: list[str] = field(default_factory=list)
    """Of a public room in an export of this program. Other chats name them as `Member.owner`."""
    links: list[Link] = field(default_factory=list)
    """In its topic."""
    note: str = ""
    note_user: str = ""
    """The name of the person who changed the note last."""
    note_ms: int = 0

    @property
    def archived(self) -> bool:
        return bool(self.settings.get("Archived"))


@dataclass(slots=True)
class Line:
    """A line (`chat/rooms/lines.py`) of the room whose `ref` is `room`, or else of the account named `account`."""

    room: str
    account: str
    kind: str
    time_ms: int
    by: str
    users: list[str]
    as_admin: bool
    after: str
    """The `ref` of the message before it."""
    target: str
    target_ref: str
    count: int


@dataclass(slots=True)
class RoomName:
    """A current or former name of a room. Slack's old links to messages have it in place of the room's ID."""

    room: str
    name: str


@dataclass(slots=True)
class Member:
    room: str
    """A room's `ref`."""
    user: str
    owner: bool = False
    joined: bool = True
    starred: bool = False
    notify: str = "mentions"
    read_ms: int = 0
    """The room's later messages are unread. 0: all are read."""
    by_default: bool | None = False
    """The person has never used the public room, so its external people do not see them. None: unknown."""


class Message(msgspec.Struct, omit_defaults=True):
    """A message to import. A `Struct` is quick to create, and staging stores it without the fields at their default."""

    room: str
    """A room's `ref`."""
    ref: str
    """Identifies it within its room. Of several messages with one `ref`, the text of the last edited one counts."""
    time_ms: int
    user: str
    text: str
    links: list[Link] = msgspec.field(default_factory=list)
    """In `text`, in order."""
    reply_to: str = ""
    thread: str = ""
    """The `ref` of the thread's first message, if that is not `reply_to`."""
    thread_only: bool = False
    """A reply that was not sent to its room too."""
    edited_ms: int = 0
    pinned: bool = False
    hook: dict[str, Any] | None = None
    """Set if a program wrote it."""
    guest: bool = False
    bot: bool = False
    """A bot's account wrote it."""
    by_assistant: bool = False
    written_ms: int = 0
    """When it was written, if it has been moved since."""
    urgent: bool = False
    """It keeps that mark, and rings nobody."""
    not_urgent: str = ""
    call: str = ""
    built_in_call: Any = None
    """The member `BuiltInCall` as it is served. It is not checked yet."""
    poll: Any = None
    """The member `Poll` as it is served. It is not checked yet."""
    confirm: bool = False
    """It asks for confirmation."""
    link_preview: Any = None
    """The link preview as the API serves it, with a `Path` in its picture. Staging checks it."""
    of_bot: dict[str, Any] = msgspec.field(default_factory=dict)
    """For `bot_members.py`."""
    reminds_of: tuple[str, str] | None = None
    """The `ref` of a room, and of a message in it."""
    no_account: bool = False
    """It has the member `NoAccount`."""
    by_namesake: bool = False
    """The export's account of this name did not exist yet."""
    mentions: list[str] | None = None
    """None: they follow from the text."""
    reactions: list[tuple[str, str]] = msgspec.field(default_factory=list)
    """(emoji, user)"""
    files: list[dict[str, Any]] = msgspec.field(default_factory=list)
    """As they are served, but with `Path` for `Reader.open` in place of `Hash` and `Size`. `ID` identifies a file
    whose path differs between exports. `Missing` says why there are no bytes, and `Excerpt` is then shown instead."""
    followers: list[str] | None = None
    """Of the thread that it begins: all who follow it. None: the export has no such list."""
    first_unread_for: list[str] = msgspec.field(default_factory=list)
    """The followers who have read its thread up to this reply, and no further."""
    others: dict[str, Any] = msgspec.field(default_factory=dict)
    """Members of raft-chat's own export that a part of the chat state reads (`MessageImported`)."""
    is_partial: bool = False
    """It comes from an edit or a quotation, which may lack reactions and files."""
    archive: int = 0
    """The number of its archive, among those of one Slack workspace."""
    covered_by: list[int] = msgspec.field(default_factory=list)
    """The other archives that are no older, and cover its room and time. If one lacks it, it was perhaps deleted."""
    day_in: list[int] = msgspec.field(default_factory=list)
    """Those of them that have a file for its room and day. If one of these lacks it, it was deleted."""


@dataclass(slots=True)
class Group:
    name: str
    users: list[str]
    owners: list[str] = field(default_factory=list)


@dataclass(slots=True)
class Emoji:
    name: str
    picture: dict[str, Any] | None
    """Like one of `Message.files`."""
    added_by: str = ""
    """The name of the member who added it. Empty for an administrator's emoji."""


@dataclass(slots=True)
class Scheduled:
    """A scheduled message or a reminder."""

    id: int
    """In its export. It keeps equal ones apart."""
    user: str
    at_ms: int
    text: str
    is_reminder: bool
    room: str = ""
    """A room's `ref`."""
    ref: str = ""
    """Of the message that it replies to, or reminds of."""
    thread_only: bool = False
    files: list[dict[str, Any]] = field(default_factory=list)
    confirm: bool = False
    failure: str = ""
    link_preview: Any = None
    """The link preview, in the form of `Message.link_preview`."""
    is_told: bool = False
    """Its writer has had the notice of that failure."""
    for_room: bool = False
    """It is a reminder for its room. `is_reminder` is only for those to oneself."""
    repeat: dict[str, Any] | None = None
    links: list[Link] = field(default_factory=list)
    of_bot: dict[str, Any] = field(default_factory=dict)


@dataclass(slots=True)
class Alias:
    """The name of an author whom some messages give only by an ID."""

    id: str
    name: str
    rank: int
    """The lowest counts."""


@dataclass(slots=True)
class Deletion:
    """A message that the export still holds, although it was deleted."""

    room: str
    ref: str


@dataclass(slots=True)
class GoneMessage:
    """The first message of a thread, which only its replies still name."""

    room: str
    ref: str
    time_ms: int
    """When it was posted, if somebody deleted it. 0: retention removed it."""


@dataclass(slots=True)
class Loss:
    """Something that cannot come along, or not as it was."""

    what: str
    """The same words for all of its kind."""
    where: str


Item = (
    Team
    | Person
    | Room
    | Line
    | RoomName
    | Member
    | Message
    | Group
    | Emoji
    | Scheduled
    | Alias
    | Deletion
    | GoneMessage
    | Loss
)


class Counts(NamedTuple):
    people: int
    rooms: int
    messages: int
    files: int

    def __str__(self) -> str:
        return f"{self.people} people, {self.rooms} rooms, {self.messages} messages, {self.files} files"


class Part(NamedTuple):
    """A piece of an export. An interrupted import skips the pieces that it has."""

    size_bytes: int
    read: Callable[[], Iterable[Item]]


class Reader(Protocol):
    size_bytes: int

    def parts(self) -> Iterator[Part]:
        """The same each time. Raises BadExport."""

    def open(self, path: str) -> IO[bytes]:
        """An attached file. Raises OSError."""

    def unused(self, opened: Iterable[str]) -> Iterable[str]:
        """The files of the export that were not read, given the paths that `open` has opened."""


def text(value: Any) -> str:
    """A JSON string; null counts as empty. Raises TypeError."""
    if value is not None and type(value) is not str:
        raise TypeError(f"expected a string, found {str(value)[:40]}")
    return value or ""


def profile_of(**given: Any) -> dict[str, str]:
    """For `Person.profile`. A value that is no text is left out: it must not cost a person the account."""
    return {name: printable(value) for name, value in given.items() if type(value) is str and value}


def unused_field(path: str, where: str) -> Loss:
    """Report a field by its name alone, since the value may be a secret."""
    return Loss(f"field {path[:_FIELD_MAX_CHARACTERS]}", where)


def topic_of(topic: str, purpose: str) -> str:
    """Other chats have two lines about a channel."""
    return " · ".join(dict.fromkeys(filter(None, (topic.strip(), purpose.strip()))))


def printable(name: str) -> str:
    """A file's name, whose bytes need not be UTF-8."""
    return name.encode(errors="replace").decode()


def checked(items: Iterable[Item], where: str) -> list[Item]:
    """All items of one record, or a loss if the record is malformed."""
    try:
        return list(items)
    except MALFORMED as error:
        return [Loss(UNREADABLE, f"{where}: {f'{error} is missing' if type(error) is KeyError else error}")]
