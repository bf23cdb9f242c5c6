"""The values that the client returns: messages, rooms, pages and stream events."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, astuple, dataclass, field
from datetime import datetime
from typing import Any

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
class Reaction:
    emoji: str
    users: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Message:
    id: int
    """Index in the Raft log: ascending, with gaps, the same on every node."""
    user: str
    text: str
    posted_at: datetime
    """Timezone-aware UTC, from the servers' clocks. It goes back only after they were ahead."""
    edited_at: datetime | None = None
    """When it was edited last; None: never."""
    _: KW_ONLY
    reply_to: int | None = None
    thread: int | None = None
    """Of a reply: the ID of its thread's first message."""
    mentions: tuple[str, ...] = ()
    """Names of accounts, `here`, `all`."""
    files: tuple[File, ...] = ()
    pinned: bool = False
    replies: int = 0
    """Of a thread's first message."""
    last_reply_id: int | None = None
    reactions: tuple[Reaction, ...] = ()
    hook: Mapping[str, Any] | None = field(default=None, hash=False)
    """If an incoming hook posted it: its `ID`, and perhaps `Icon` and `IconURL`."""
    guest: bool = False
    """It was posted without a login, in a team that had an administrator. Then `user` proves nothing."""
    thread_only: bool = False
    """This reply stays in its thread: it does not make its room unread, and the web client shows it only there."""
    scheduled: int | None = None
    """The ID that it had in `Client.scheduled`."""
    reminder: Mapping[str, Any] | None = field(default=None, hash=False)
    """`RoomName` and `ID` of the saved message that it reminds of."""
    call: str | None = None
    """The URL of the meeting that it invites to."""
    layout: tuple[Mapping[str, Any], ...] = field(default=(), hash=False)
    """A bot's blocks with their controls, as JSON."""
    fallback: bool = False
    """`layout` is shown in place of `text`."""
    source: str | None = None
    """JSON: what was given to Slack's API."""
    streaming: str | None = None
    """Of a streamed answer: `open`, `ended` or `interrupted`. While it is open, `text` is only its beginning."""
    assistant: Mapping[str, Any] | None = field(default=None, hash=False)
    """It begins a conversation with an assistant."""
    gone: str | None = None
    """Of a placeholder for a thread's first message: `deleted` or `expired`. Its user and text are empty."""
    keep_unread: bool = False
    """This reply did not mark its thread as read for its author."""
    link_preview: Mapping[str, Any] | None = field(default=None, hash=False)
    """`URL`, `Host` and `Title` of a link in the text, and perhaps `Description` and `Picture`."""
    poll: Mapping[str, Any] | None = field(default=None, hash=False)
    """`Question`, `Options`, `Multiple`, and perhaps `Closed`. An option has a `Text`, and the `Emoji` of its votes."""
    bot: bool = False
    """A bot's account posted it. To avoid loops, a bot should not answer a message with `bot` or `hook`."""
    by_assistant: bool = False
    """An AI assistant posted it, in the name of `user`."""
    preview_requested: str | None = None
    """The link whose preview its author asked for. It stays if the link has none."""
    built_in_call: Mapping[str, Any] | None = field(default=None, hash=False)
    """Of a built-in call's line: `State`, and perhaps `People`, `Seconds` and `Declined`."""

    @property
    def votes(self) -> dict[str, tuple[str, ...]]:
        """Who voted for each option, by the option's text. It is empty unless the message is a poll."""
        users = {reaction.emoji: reaction.users for reaction in self.reactions}
        return {each["Text"]: users.get(each["Emoji"], ()) for each in self.poll["Options"]} if self.poll else {}

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Message:
        posted, edited = value["PostedAt"], value.get("EditedAt")
        return cls(
            value["ID"],
            value["User"],
            value["Message"],
            datetime.fromisoformat(posted),
            datetime.fromisoformat(edited) if edited else None,
            reply_to=value.get("ReplyTo"),
            thread=value.get("Thread"),
            mentions=tuple(value.get("Mentions", ())),
            files=tuple(map(File.from_json, value.get("Files", ()))),
            hook=value.get("Hook"),
            by_assistant=value.get("ByAssistant", False),
            bot=value.get("Bot", False),
            guest=value.get("Guest", False),
            thread_only=value.get("ThreadOnly", False),
            keep_unread=value.get("KeepUnread", False),
            scheduled=value.get("Scheduled"),
            reminder=value.get("Reminder"),
            call=value.get("Call"),
            built_in_call=value.get("BuiltInCall"),
            poll=value.get("Poll"),
            link_preview=value.get("LinkPreview"),
            preview_requested=value.get("PreviewRequested"),
            layout=tuple(value.get("Layout", ())),
            fallback=value.get("Fallback", False),
            source=value.get("Source"),
            streaming=value.get("Streaming"),
            assistant=value.get("Assistant"),
            gone=value.get("Gone"),
            pinned=value.get("Pinned", False),
            replies=value.get("Replies", 0),
            last_reply_id=value.get("LastReplyID"),
            reactions=tuple(Reaction(each["Emoji"], tuple(each["Users"])) for each in value.get("Reactions", ())),
        )

    def to_json(self) -> dict[str, Any]:
        """The message in the API's JSON form."""
        value = {"ID": self.id, "PostedAt": _rfc3339(self.posted_at), "User": self.user, "Message": self.text}
        optional = {
            "ReplyTo": self.reply_to,
            "Thread": self.thread,
            "ThreadOnly": self.thread_only,
            "KeepUnread": self.keep_unread,
            "Mentions": list(self.mentions),
            "Files": [file.to_json() for file in self.files],
            "LinkPreview": self.link_preview,
            "PreviewRequested": self.preview_requested,
            "Hook": self.hook,
            "Scheduled": self.scheduled,
            "Reminder": self.reminder,
            "Call": self.call,
            "BuiltInCall": self.built_in_call,
            "Poll": self.poll,
            "Layout": list(self.layout),
            "Fallback": self.fallback,
            "Source": self.source,
            "Streaming": self.streaming,
            "Assistant": self.assistant,
            "ByAssistant": self.by_assistant,
            "Bot": self.bot,
            "Guest": self.guest,
            "Gone": self.gone,
            "Pinned": self.pinned,
            "Replies": self.replies,
            "LastReplyID": self.last_reply_id,
            "Reactions": [{"Emoji": r.emoji, "Count": len(r.users), "Users": list(r.users)} for r in self.reactions],
        }
        value |= {name: member for name, member in optional.items() if member}
        return value if self.edited_at is None else {**value, "EditedAt": _rfc3339(self.edited_at)}


def time_or_none(text: str | None) -> datetime | None:
    return datetime.fromisoformat(text) if text else None


def time_text(at: datetime) -> str:
    """For a request. A naive time is this machine's local time."""
    return at.astimezone().isoformat()


def _rfc3339(at: datetime) -> str:
    return at.isoformat(timespec="milliseconds").replace("+00:00", "Z")


@dataclass(frozen=True, slots=True)
class Posted:
    """A message that is committed: on disk on a majority."""

    id: int
    posted_at: datetime
    key: str
    """The Idempotency-Key that it was posted under."""
    before: bool = field(default=False, compare=False)
    """An earlier request with this key had already posted the message. A repeated post still equals the first."""
    dropped_preview: bool = field(default=False, compare=False)
    """Whether this request posted the message without its `link_preview`, as it does with a stale token."""


@dataclass(frozen=True, slots=True)
class Page:
    """Messages of one room, oldest first."""

    messages: tuple[Message, ...]
    older: bool
    """There are messages before the first."""
    newer: bool
    """There are messages after the last."""


@dataclass(frozen=True, slots=True)
class Room:
    name: str
    messages: int
    size_bytes: int
    first_id: int
    """0: no message is left."""
    last_id: int
    last_posted_at: datetime | None
    private: bool = False
    role: str | None = None
    """Your role in a private room: `owner` or `member`."""
    topic: str = ""
    direct: tuple[str, ...] = ()
    """The people of a direct room, you included."""
    title: str = ""
    """To show instead of the name. Empty: none."""
    archived: bool = False
    announcements: bool = False
    external: bool = False
    """An external person may read it."""
    retention: Mapping[str, Any] | None = field(default=None, hash=False)
    """The limits that remove its messages or files, as JSON has them. None: it has none."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Room:
        at = value["LastPostedAt"]
        return cls(
            value["Name"],
            value["Messages"],
            value["Bytes"],
            value["FirstID"],
            value["LastID"],
            datetime.fromisoformat(at) if at else None,
            value.get("Private", False),
            value.get("Role"),
            value.get("Topic", ""),
            tuple(value.get("Direct") or ()),
            value.get("Title", ""),
            value.get("Archived", False),
            value.get("Announcements", False),
            value.get("External", False),
            value.get("Retention"),
        )


@dataclass(frozen=True, slots=True)
class RoomSettings:
    """As an event: they have changed."""

    room: str
    title: str
    archived: bool
    announcements: bool
    """Only owners and administrators begin messages."""

    @classmethod
    def from_json(cls, room: str, value: Mapping[str, Any]) -> RoomSettings:
        return cls(room, value["Title"], value["Archived"], value["Announcements"])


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
class Section:
    """One of the sections into which your account sorts its rooms."""

    id: int
    name: str
    collapsed: bool
    rooms: tuple[str, ...]
    position: int = 0
    """From 1, if `order_sections` has given it one."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Section:
        return cls(value["ID"], value["Name"], value["Collapsed"], tuple(value["Rooms"]), value.get("Position", 0))


@dataclass(frozen=True, slots=True)
class RoomMember:
    """An account in a private room."""

    user: str
    role: str
    """`owner` or `member`."""
    since: datetime

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> RoomMember:
        return cls(value["User"], value["Role"], datetime.fromisoformat(value["Since"]))


@dataclass(frozen=True, slots=True)
class RoomPage:
    """Rooms by name, in order of code points."""

    rooms: tuple[Room, ...]
    more: bool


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
    """With its slash: `/deploy`."""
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
    """Of its first message."""
    following: bool
    read_id: int


@dataclass(frozen=True, slots=True)
class AllRead:
    """Your account marked everything as read, up to this ID. It is not repeated after a reconnect."""

    up_to: int


@dataclass(frozen=True, slots=True)
class Settings:
    """Your account's own. An empty text is one that is not set. As an event: they or your profile have changed."""

    time_zone: str
    quiet_from: str
    quiet_to: str
    paused_until: datetime | None
    quiet_days: tuple[str, ...] = ()
    keywords: tuple[str, ...] = ()
    notify: str = "mentions"
    name_in_muted: bool = False
    sound: str = "system"
    language: str = ""
    browser_language: str = ""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Settings:
        hours = value["QuietFrom"], value["QuietTo"]
        lists = tuple(value.get("QuietDays", ())), tuple(value.get("Keywords", ()))
        choices = value.get("Notify", "mentions"), value.get("NameInMuted", False), value.get("Sound", "system")
        languages = value.get("Language", ""), value.get("BrowserLanguage", "")
        return cls(value["TimeZone"], *hours, time_or_none(value["PausedUntil"]), *lists, *choices, *languages)


@dataclass(frozen=True, slots=True)
class Profile:
    """An empty text is one that is not set."""

    id: int
    user: str
    role: str
    display_name: str
    title: str
    status: str
    time_zone: str
    email: str
    """Only for its owner and for administrators."""
    disabled: bool
    ambiguous: bool
    """The name could pass for another's, or for a program's."""
    bot: bool = False
    status_until: datetime | None = None

    @property
    def shown_name(self) -> str:
        """For a message of this account, but not for one of a guest or a hook."""
        name = self.display_name or self.user
        return f"{name} (@{self.user})" if self.ambiguous else name

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Profile:
        def text(member: str) -> str:
            return str(value.get(member, ""))

        texts = text("Role"), text("DisplayName"), text("Title"), text("Status"), text("TimeZone"), text("Email")
        flags = "Disabled" in value, "Ambiguous" in value, "Bot" in value
        return cls(value.get("ID", 0), value["User"], *texts, *flags, time_or_none(value.get("StatusUntil")))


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
