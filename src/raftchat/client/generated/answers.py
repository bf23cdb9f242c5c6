"""The answers of the REST API.

`make reference` writes this file from the server's declarations.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import (dataclass, field)
from datetime import datetime
from typing import Any
from raftchat.client.answer_methods import (InviteMethods, MessageMethods, ProfileMethods)
from raftchat.client.json_values import utc_text
from raftchat.client.values import (File, Repeat, RequestUrls)


__all__ = [
    "Account",
    "ActiveThread",
    "AddedPeople",
    "AssistantSettings",
    "Availability",
    "Bot",
    "BotStatus",
    "CallCredentials",
    "CallSettings",
    "DefaultRooms",
    "Delivery",
    "Device",
    "FactorRule",
    "Factors",
    "FileTexts",
    "Grant",
    "HeldInRoom",
    "Holdings",
    "Hook",
    "HookPolicy",
    "HookRequests",
    "IceServer",
    "InboxItem",
    "Invite",
    "Line",
    "LinkPreviewSettings",
    "MailSettings",
    "MailedInvites",
    "MailedLinks",
    "MemberRights",
    "Merged",
    "Message",
    "MissingPeople",
    "MonthOfUse",
    "MovedMessage",
    "MyMail",
    "MyThread",
    "Note",
    "OwnRights",
    "Passkey",
    "Profile",
    "PushAnswer",
    "PushService",
    "PushSettings",
    "Reaction",
    "ResetLink",
    "Room",
    "RoomMember",
    "RoomReminder",
    "RoomSettings",
    "Scheduled",
    "Section",
    "Session",
    "Settings",
    "SoleRoom",
    "Task",
    "TaskItem",
    "TeamProfile",
    "TeamRoom",
    "TeamSettings",
    "TotpSecret",
    "UnreadRoom",
    "UnsentInvite",
    "UrgentAddressee",
    "UserHook",
]


@dataclass(frozen=True, slots=True)
class Account:
    id: int
    user: str
    """At most 255 bytes of UTF-8."""
    role: str
    disabled: bool
    created_at: datetime
    until: datetime | None = None
    """When the external account is disabled. Left out if it has no such end."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Account:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("User", ""),
            get("Role", ""),
            get("Disabled", False),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            None if get("Until") is None else datetime.fromisoformat(value["Until"]),
        )


@dataclass(frozen=True, slots=True)
class ActiveThread:
    id: int
    """The ID of the thread's first message. `Question` is that message, unless it is gone."""
    read_id: int
    """The replies above this ID are new."""
    new_replies: int
    """How many replies came since the account last read the room or the thread."""
    last_reply: Message
    question: Message | None = None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> ActiveThread:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("ReadID", 0),
            get("NewReplies", 0),
            get("LastReply") and Message.from_json(value["LastReply"]),
            None if get("Question") is None else Message.from_json(value["Question"]),
        )


@dataclass(frozen=True, slots=True)
class AddedPeople:
    added: int = 0
    """How many were not in the room before."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> AddedPeople:
        get: Any = value.get
        return cls(get("Added", 0))


@dataclass(frozen=True, slots=True)
class AssistantSettings:
    oauth: bool = False
    """Whether assistants can log in by OAuth."""
    url: str = field(default="", repr=False)
    """What people give their assistant, by the address of this request."""
    connected: int = 0
    """How many assistants people have connected by OAuth."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> AssistantSettings:
        get: Any = value.get
        return cls(get("OAuth", False), get("URL", ""), get("Connected", 0))


@dataclass(frozen=True, slots=True)
class Availability:
    paused: bool = False
    """The person has paused notifications, or is in a quiet time."""
    not_rung: str | None = None
    """Why your urgent message would not ring them, as `State` of `UrgentAddressee`. Not for external people."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Availability:
        get: Any = value.get
        return cls(get("Paused", False), get("NotRung"))


@dataclass(frozen=True, slots=True)
class Bot:
    id: int
    """The ID of the bot's account."""
    name: str
    """At most 255 bytes of UTF-8."""
    commands: tuple[str, ...]
    disabled: bool
    has_tokens: bool
    """Whether the bot has tokens, which a restore, an import or a revocation ends."""
    token: str | None = field(repr=False)
    """For `Authorization: Bearer`. It is shown only once."""
    app_token: str | None = field(repr=False)
    """For Slack's Socket Mode. It is shown only once."""
    subscriptions: tuple[str, ...] | None
    """The only events that the bot gets. Missing if it gets all."""
    created_at: datetime
    invited_only: bool = False
    """It is only in the public rooms that it was added to, or has joined."""
    reads_emails: bool = False
    """Slack's API shows it everybody's e-mail address, and finds people by it."""
    home: bool = False
    assistant: bool = False
    shortcuts: tuple[Mapping[str, Any], ...] = field(default=(), hash=False)
    request_urls: RequestUrls | None = None
    address: str | None = None
    """Where its program reaches the chat, if that is stored."""
    signing_secret: str | None = field(default=None, repr=False)
    """Shown only once: with its first `RequestURLs`, and from then on with new tokens."""
    warning: str | None = None
    """What the `Manifest` did not set, or has removed."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Bot:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Name", ""),
            () if get("Commands") is None else tuple(value["Commands"]),
            get("Disabled", False),
            get("HasTokens", False),
            get("Token"),
            get("AppToken"),
            None if get("Subscriptions") is None else tuple(value["Subscriptions"]),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            get("InvitedOnly", False),
            get("ReadsEmails", False),
            get("Home", False),
            get("Assistant", False),
            () if get("Shortcuts") is None else tuple(value["Shortcuts"]),
            None if get("RequestURLs") is None else RequestUrls.from_json(value["RequestURLs"]),
            get("Address"),
            get("SigningSecret"),
            get("Warning"),
        )


@dataclass(frozen=True, slots=True)
class BotStatus:
    connected: bool
    """It has a socket of any kind, or took its last request by HTTP."""
    waiting: int
    """Events of Slack's API that it has not received. At most 1,000."""
    unacknowledged: int
    """Events that it has received, and will get again."""
    refused: tuple[Mapping[str, Any], ...] = field(hash=False)
    """The bot's last 20 refused calls since this node started, newest first."""
    sockets: Mapping[str, Any] = field(hash=False)
    """How many sockets the bot has open, on all nodes."""
    warnings: tuple[str, ...] = ()
    """Plain text, for example that it has two sockets, or lost events."""
    http: Mapping[str, Any] | None = field(default=None, hash=False)
    """How the calls to its request URLs go, if it has any."""
    suspended_for: str | None = None
    """Only while its tokens or request URLs are suspended: whose grants they are. Empty: a deleted account."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> BotStatus:
        get: Any = value.get
        return cls(
            get("Connected", False),
            get("Waiting", 0),
            get("Unacknowledged", 0),
            () if get("Refused") is None else tuple(value["Refused"]),
            get("Sockets", {}),
            () if get("Warnings") is None else tuple(value["Warnings"]),
            get("HTTP"),
            get("SuspendedFor"),
        )


@dataclass(frozen=True, slots=True)
class CallCredentials:
    ice_servers: tuple[IceServer, ...] = ()
    relay_only: bool = False

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> CallCredentials:
        get: Any = value.get
        return cls(
            () if get("IceServers") is None else tuple([IceServer.from_json(each) for each in value["IceServers"]]),
            get("RelayOnly", False),
        )


@dataclass(frozen=True, slots=True)
class CallSettings:
    url: str = field(default="", repr=False)
    """The meeting service's URL, such as `https://meet.example.org/{id}`. Each call puts 128 random bits in place of
    `{id}`. Empty: there is none.
    """
    built_in: bool = False
    """Up to 8 people can talk in the page itself."""
    servers: tuple[str, ...] = ()
    """STUN and TURN servers for built-in calls, such as `turn:turn.example.org:3478`."""
    has_secret: bool = False
    """The TURN servers' secret or password is stored."""
    relay_only: bool = False
    """Built-in calls go only through a TURN server, so participants do not learn each other's addresses."""
    username: str = ''
    """The name of a fixed login at the TURN servers, as hosted services have. A new one needs `Password`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> CallSettings:
        get: Any = value.get
        return cls(
            get("URL", ""),
            get("BuiltIn", False),
            () if get("Servers") is None else tuple(value["Servers"]),
            get("HasSecret", False),
            get("RelayOnly", False),
            get("Username", ''),
        )


@dataclass(frozen=True, slots=True)
class DefaultRooms:
    rooms: tuple[str, ...] | None = None
    """Public rooms. `null`: new people start in all public rooms. An empty list: in none."""
    skipped: tuple[str, ...] = ()
    """Those of `Rooms` that nobody joins now, because they are archived or deleted."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> DefaultRooms:
        get: Any = value.get
        return cls(
            None if get("Rooms") is None else tuple(value["Rooms"]),
            () if get("Skipped") is None else tuple(value["Skipped"]),
        )


@dataclass(frozen=True, slots=True)
class Delivery:
    message_id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    tried_at: datetime
    attempts: int = 0
    status: int | None = None
    """The HTTP status of the last answer, if there was one."""
    error: str | None = None
    """Why the last attempt failed. null: the message was taken."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Delivery:
        get: Any = value.get
        return cls(
            get("MessageID", 0),
            get("TriedAt") and datetime.fromisoformat(value["TriedAt"]),
            get("Attempts", 0),
            get("Status"),
            get("Error"),
        )


@dataclass(frozen=True, slots=True)
class Device:
    id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    service: str
    """The origin of its endpoint. The rest is a secret."""
    login: str
    """The label of the login with which it ends."""
    current: bool
    """It belongs to the login of this request."""
    created_at: datetime
    tried_at: datetime | None = None
    """When the last push was tried. null: there was none."""
    error: str = ""
    """Why that push failed. Empty if the service took it."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Device:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Service", ""),
            get("Login", ""),
            get("Current", False),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            None if get("TriedAt") is None else datetime.fromisoformat(value["TriedAt"]),
            get("Error", ""),
        )


@dataclass(frozen=True, slots=True)
class FactorRule:
    required: str = ""
    """Who needs a second factor beside a password."""
    missing: tuple[str, ...] = ()
    """The enabled accounts that need one and have none, in order of name."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> FactorRule:
        get: Any = value.get
        return cls(get("Required", ""), () if get("Missing") is None else tuple(value["Missing"]))


@dataclass(frozen=True, slots=True)
class Factors:
    totp: bool = False
    passkeys: tuple[Passkey, ...] = ()
    recovery_codes_left: int = 0
    required: bool = False
    """The team requires a factor of this account."""
    has_password: bool = False
    """False: the account uses only single sign-on, and can have no factor here."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Factors:
        get: Any = value.get
        return cls(
            get("TOTP", False),
            () if get("Passkeys") is None else tuple([Passkey.from_json(each) for each in value["Passkeys"]]),
            get("RecoveryCodesLeft", 0),
            get("Required", False),
            get("HasPassword", False),
        )


@dataclass(frozen=True, slots=True)
class FileTexts:
    searchable: int = 0
    """Documents whose text search finds."""
    waiting: int = 0
    """Documents that are yet to be read."""
    without_text: int = 0
    """Documents that are scans, empty, damaged or encrypted."""
    is_listing: bool = False
    """Older files are still being counted, so `Waiting` may grow."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> FileTexts:
        get: Any = value.get
        return cls(get("Searchable", 0), get("Waiting", 0), get("WithoutText", 0), get("IsListing", False))


@dataclass(frozen=True, slots=True)
class Grant:
    id: str = ""
    """Its kind and a number, such as `token-17`."""
    kind: str = ""
    description: str = ""
    """What the grant is, in words for people, which may change."""
    created_at: datetime | None = None
    """When it was made. null for a reset link, sign-on and mail."""
    stopped_by: tuple[str, ...] = ()
    """After these changes of the account it does not work."""
    orphaned: bool = False
    """Its maker is unknown or deleted, so it is listed with every administrator."""
    suspended: bool = False
    """A reset or its maker's leaving has suspended it until it is confirmed."""
    suspended_by_reset: bool = False
    """An administrator's reset suspends it, and does not end it."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Grant:
        get: Any = value.get
        return cls(
            get("ID", ""),
            get("Kind", ""),
            get("Description", ""),
            None if get("CreatedAt") is None else datetime.fromisoformat(value["CreatedAt"]),
            () if get("StoppedBy") is None else tuple(value["StoppedBy"]),
            get("Orphaned", False),
            get("Suspended", False),
            get("SuspendedByReset", False),
        )


@dataclass(frozen=True, slots=True)
class HeldInRoom:
    room: str = ""
    private: bool = False
    in_trash: bool = False
    owner: bool = False
    """No other enabled person of the team owns the room."""
    hooks: int = 0
    reminders: int = 0
    """How many reminders it has set for the room."""
    tasks: int = 0
    """How many open tasks, of the account's newest 10,000."""
    to: str | None = None
    """Who gets all this. Left out without a successor, or if nobody can."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> HeldInRoom:
        get: Any = value.get
        return cls(
            get("RoomName", ""),
            get("Private", False),
            get("InTrash", False),
            get("Owner", False),
            get("Hooks", 0),
            get("Reminders", 0),
            get("Tasks", 0),
            get("To"),
        )


@dataclass(frozen=True, slots=True)
class Holdings:
    rooms: tuple[HeldInRoom, ...] = ()
    """In order of name."""
    groups: tuple[str, ...] = ()
    """Those that no other enabled person of the team owns. The successor gets them."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Holdings:
        get: Any = value.get
        return cls(
            () if get("Rooms") is None else tuple([HeldInRoom.from_json(each) for each in value["Rooms"]]),
            () if get("Groups") is None else tuple(value["Groups"]),
        )


@dataclass(frozen=True, slots=True)
class Hook:
    id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    label: str
    """At most 255 bytes of UTF-8, without control or invisible characters."""
    created_by: str | None
    """The name of its creator. null: a client on a node's machine."""
    created_at: datetime
    status: str = ""
    """`active`: it works; `suspended`: its creator is disabled or external, cannot see the room, or must confirm it
    or sign on again; `off`: hooks are off after a restore, or outgoing ones were turned off; `not_allowed`: its
    origin was taken off the allow list; `stopped`: its receiver answered 410 or failed for days, or it was handed
    over.
    """
    word: str = ''
    """Outgoing: send only messages that begin with it, in any case."""
    url: str | None = field(default=None, repr=False)
    """Incoming: where to post. Its path works on every node."""
    secret: str | None = field(default=None, repr=False)
    """Outgoing: the key of the signatures."""
    target: str | None = None
    """Outgoing: the receiver's URL. Others than the creator get only its origin."""
    urgent_for: str | None = None
    """Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose `severity` is
    `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
    """
    deliveries: tuple[Delivery, ...] = ()
    """Outgoing: the last deliveries, newest first."""
    waits_for: int | None = None
    """Outgoing: a streamed answer that must end first."""
    requests: tuple[HookRequests, ...] = ()
    """Incoming: the last requests to any node, newest first. They are lost when all nodes stop at once. A node that
    was restarted or cut off gets them from the others.
    """

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Hook:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Label", ""),
            get("CreatedBy"),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            get("Status", ""),
            get("Word", ''),
            get("URL"),
            get("Secret"),
            get("Target"),
            get("UrgentFor"),
            () if get("Deliveries") is None else tuple([Delivery.from_json(each) for each in value["Deliveries"]]),
            get("WaitsFor"),
            () if get("Requests") is None else tuple([HookRequests.from_json(each) for each in value["Requests"]]),
        )


@dataclass(frozen=True, slots=True)
class HookPolicy:
    allowed: tuple[str, ...] = ()
    """Origins of receivers (`https://bot.example.org`), at first none. A name that leads to an internal address also
    needs that address or its network (10.0.0.0/24).
    """
    enabled: bool = False
    """False after a restore. Turning it on skips unsent messages, and resumes incoming hooks."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> HookPolicy:
        get: Any = value.get
        return cls(() if get("Allowed") is None else tuple(value["Allowed"]), get("Enabled", False))


@dataclass(frozen=True, slots=True)
class HookRequests:
    result: str
    """`repeated`: it was posted before. `skipped`: a forge's event that is not shown."""
    detail: str
    """The format and the event, or why they were refused. It quotes no payload."""
    count: int
    last_at: datetime

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> HookRequests:
        get: Any = value.get
        return cls(
            get("Result", ""),
            get("Detail", ""),
            get("Count", 0),
            get("LastAt") and datetime.fromisoformat(value["LastAt"]),
        )


@dataclass(frozen=True, slots=True)
class IceServer:
    urls: tuple[str, ...] = ()
    username: str = ''
    """The name with which to log in to a TURN server."""
    credential: str = field(default='', repr=False)
    """The TURN server's password. Unless the login is fixed, it is valid for 60 minutes."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> IceServer:
        get: Any = value.get
        return cls(() if get("URLs") is None else tuple(value["URLs"]), get("Username", ''), get("Credential", ''))


@dataclass(frozen=True, slots=True)
class InboxItem:
    room: str
    """1 to 255 bytes of UTF-8, without control or invisible characters. Neither `.` nor `..`, and no `/`."""
    message: Message
    reason: str = ""
    read: bool = False
    personal: bool = False
    """A direct message, or a mention of the account's own name. A group's mention only if it is urgent."""
    about_own_task: bool = False
    """A notice whose `Reminder` points to a task that is open now, and assigned to the account."""
    task_reopened: bool = False
    """The reply that has reopened a task of the account's, or a later one. Only until the task is done again."""
    question: Message | None = None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> InboxItem:
        get: Any = value.get
        return cls(
            get("RoomName", ""),
            get("Post") and Message.from_json(value["Post"]),
            get("Reason", ""),
            get("Read", False),
            get("Personal", False),
            get("AboutOwnTask", False),
            get("TaskReopened", False),
            None if get("Question") is None else Message.from_json(value["Question"]),
        )


@dataclass(frozen=True, slots=True)
class Invite(InviteMethods):
    id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    url: str | None = field(repr=False)
    """The invite link, which ends with its secret code."""
    by: str
    created_at: datetime
    expires_at: datetime
    uses: int | None = None
    """How many accounts the invite may create. null: no limit."""
    used: int = 0
    rooms: tuple[str, ...] = ()
    state: str = ""
    """`void`: its creator no longer administers."""
    role: str | None = None
    """`external` for an invite for external people, and otherwise left out."""
    until: datetime | None = None
    """When the external account is disabled. Left out if it has no such end."""
    mail: str | None = None
    """The address to which it was mailed, until it is used."""
    users: tuple[str, ...] = ()
    """The enabled accounts that came by it."""
    mail_waits: bool = False
    """`true` until the mail server has taken the invite's mail."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Invite:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("URL"),
            get("By", ""),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            get("ExpiresAt") and datetime.fromisoformat(value["ExpiresAt"]),
            get("Uses"),
            get("Used", 0),
            () if get("Rooms") is None else tuple(value["Rooms"]),
            get("State", ""),
            get("Role"),
            None if get("Until") is None else datetime.fromisoformat(value["Until"]),
            get("Mail"),
            () if get("Users") is None else tuple(value["Users"]),
            get("MailWaits", False),
        )


@dataclass(frozen=True, slots=True)
class Line:
    id: int
    """It stands after the messages up to this ID. Lines may share one."""
    kind: str
    """So far: `entered`, `added`, `left`, `removed`, `invited`, `made_private`, `made_public`, `restored`, `moved`,
    `merged`, `hook`, `token`, `password`, `reset_link`, `reset`, `bot`, `mail_server`, `known_password`,
    `room_lost`.
    """
    at: datetime
    by: str | None = None
    """Who did it. Left out if no account did, or it is deleted or hidden from you."""
    as_admin: bool = False
    """`true` if that took an administrator's right."""
    users: tuple[str, ...] = ()
    """Whom it is about. null: an account that is deleted, or hidden from you."""
    count: int | None = None
    """How many messages were moved."""
    target: str | None = None
    """The other room. Left out if it is gone, or you may not read it."""
    target_id: int | None = None
    """The first moved message in `Target`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Line:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Kind", ""),
            get("At") and datetime.fromisoformat(value["At"]),
            get("By"),
            get("AsAdmin", False),
            () if get("Users") is None else tuple(value["Users"]),
            get("Count"),
            get("Target"),
            get("TargetID"),
        )


@dataclass(frozen=True, slots=True)
class LinkPreviewSettings:
    on: bool = False
    """Whether links get previews. False at first, and after a restore or an import."""
    allowed: tuple[str, ...] = ()
    """Origins of the intranet (`https://wiki.example.org`), and the networks that their names lead to (10.0.0.0/24).
    Every member can read the titles, descriptions and pictures there. The list of hooks does not count.
    """

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> LinkPreviewSettings:
        get: Any = value.get
        return cls(get("On", False), () if get("Allowed") is None else tuple(value["Allowed"]))


@dataclass(frozen=True, slots=True)
class MailSettings:
    url: str = field(default="", repr=False)
    """Without the password. Empty: mail is not set up."""
    needs_password: bool = False
    """The server has a user whose password this node lacks, as after a restore."""
    sender: str = ""
    address: str = ""
    on: bool = False
    """False after a restore. Messages from while it is off are not mailed, unless it was suspended."""
    suspended: bool = False
    """It is off because the password of whoever set it up was reset. Mails wait until it is on again."""
    texts: bool = False
    """False: mails name only the writer and the room of a message."""
    per_minute: int = 0
    """The most mails in a minute. At first 60. With Microsoft 365, it is at most 30."""
    waiting: int = 0
    """The mails in the queue."""
    sent_at: datetime | None = None
    """When the server last took a mail."""
    error: str = ""
    """Why the last attempt since then failed, or why a waiting mail was refused."""
    failed_at: datetime | None = None
    confirmed: int = 0
    """The accounts with a confirmed address."""
    without_link: int = 0
    """The accounts to which `POST /team/mail/links` would mail a link."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MailSettings:
        get: Any = value.get
        return cls(
            get("URL", ""),
            get("NeedsPassword", False),
            get("From", ""),
            get("Address", ""),
            get("On", False),
            get("Suspended", False),
            get("Texts", False),
            get("PerMinute", 0),
            get("Waiting", 0),
            None if get("SentAt") is None else datetime.fromisoformat(value["SentAt"]),
            get("Error", ""),
            None if get("FailedAt") is None else datetime.fromisoformat(value["FailedAt"]),
            get("Confirmed", 0),
            get("WithoutLink", 0),
        )


@dataclass(frozen=True, slots=True)
class MailedInvites:
    invites: tuple[Invite, ...] = ()
    unsent: tuple[UnsentInvite, ...] = ()
    is_delayed: bool = False
    """The mail server takes no mail at present."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MailedInvites:
        get: Any = value.get
        return cls(
            () if get("Invites") is None else tuple([Invite.from_json(each) for each in value["Invites"]]),
            () if get("Unsent") is None else tuple([UnsentInvite.from_json(each) for each in value["Unsent"]]),
            get("IsDelayed", False),
        )


@dataclass(frozen=True, slots=True)
class MailedLinks:
    users: tuple[str, ...] = ()
    """The accounts whose mail is queued."""
    without_address: tuple[str, ...] = ()
    """Those that cannot log in either, but have no address."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MailedLinks:
        get: Any = value.get
        return cls(
            () if get("Users") is None else tuple(value["Users"]),
            () if get("WithoutAddress") is None else tuple(value["WithoutAddress"]),
        )


@dataclass(frozen=True, slots=True)
class MemberRights:
    invites: bool = False
    """Members may invite people."""
    emoji: bool = False
    """Members may add emoji, and replace or remove their own."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MemberRights:
        get: Any = value.get
        return cls(get("Invites", False), get("Emoji", False))


@dataclass(frozen=True, slots=True)
class Merged:
    room: str = ""
    """The room that remains."""
    people: int = 0
    """How many join it."""
    new_readers: int = 0
    """How many can read the remaining room only by the merge, or will read what a private room's incoming hooks
    post.
    """
    people_left: int = 0
    """External people whom only an administrator can add to a public room."""
    hooks: int = 0
    """How many hooks move. Their URLs stay."""
    hooks_left: int = 0
    """Hooks that stay: their creator cannot read the other room."""
    hooks_refused: int = 0
    """Hooks that move to an announcement room, and cannot post until their creator owns it."""
    tokens_left: int = 0
    """Tokens that are limited to the archived room, and do not cover the other."""
    scheduled_left: int = 0
    """Scheduled messages and room reminders. They fail, and their writers are told."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Merged:
        get: Any = value.get
        return cls(
            get("RoomName", ""),
            get("People", 0),
            get("NewReaders", 0),
            get("PeopleLeft", 0),
            get("Hooks", 0),
            get("HooksLeft", 0),
            get("HooksRefused", 0),
            get("TokensLeft", 0),
            get("ScheduledLeft", 0),
        )


@dataclass(frozen=True, slots=True)
class Message(MessageMethods):
    id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    user: str
    """The author's name: 1 to 255 bytes of UTF-8, without control or invisible characters. Empty only with `Gone`."""
    text: str
    """The text, in Markdown. Empty only with `Files` or `Gone`."""
    posted_at: datetime
    edited_at: datetime | None = None
    """Only of a message that was edited: the time of the last edit."""
    replies: int = 0
    """The number of replies in its thread. Only a thread's first message has it."""
    reply_to: int | None = None
    """The message that this answers. It may be gone by now."""
    thread: int | None = None
    """Of a reply: the first message of its thread. It may be gone by now."""
    thread_only: bool = False
    """The web client shows this reply only in its thread, and it does not make its room unread."""
    keep_unread: bool = False
    """This reply did not mark its thread as read for its author."""
    mentions: tuple[str, ...] = ()
    """`here`, `all`, and the accounts that could read the room, if the text has them after `@`, in any case, outside
    code, links, quotes and paths. `@channel` and `@everyone` are `all`. The first 100 `@` count. A group adds its
    people, up to 48 KiB of names. `Confirm` adds `all`, except in a direct room.
    """
    urgent: bool = False
    """It was sent as urgent. An edit keeps this, and rings nobody."""
    not_urgent: str | None = None
    """Why a hook's critical alert rings nobody. `repeated`: it has rung in the last 4 hours; `no_group`: its group
    is gone, or has nobody who reads this room; `large_group`: its group has more than 10 people; `limit`: too
    many urgent messages were sent.
    """
    hook: Mapping[str, Any] | None = field(default=None, hash=False)
    """An incoming hook posted the message. `Icon` is an emoji. `ID` is 0 after an import."""
    scheduled: int | None = None
    """The cluster posted it for this item of `/me/scheduled`."""
    reminder: Mapping[str, Any] | None = field(default=None, hash=False)
    """The saved message or the task that this notice is about."""
    call: str | None = None
    """The URL of the meeting that it invites to. An edit removes it."""
    built_in_call: Mapping[str, Any] | None = field(default=None, hash=False)
    """The line of a call in the page. `Seconds` is missing if the cluster was down at its end."""
    poll: Mapping[str, Any] | None = field(default=None, hash=False)
    """A poll, which `Message` repeats as text. Its votes are the `Reactions` with these emoji."""
    confirm: bool = False
    """It asks for confirmation. Those who have confirmed are in `Reactions`, with ✅."""
    link_preview: Mapping[str, Any] | None = field(default=None, hash=False)
    preview_requested: str | None = None
    """The link whose preview its author asked for. It stays if the link has none."""
    files: tuple[File, ...] = ()
    """A file stays in this list after `MaxFileBytes` has removed its content."""
    layout: tuple[Mapping[str, Any], ...] = field(default=(), hash=False)
    fallback: bool = False
    """`Layout` is shown in place of the text, not below it."""
    source: str | None = None
    """JSON: the blocks, attachments and metadata given to Slack's API."""
    streaming: str | None = None
    """A bot's streamed answer. While it is open, `Message` is only its beginning."""
    assistant: Mapping[str, Any] | None = field(default=None, hash=False)
    """It begins a conversation with an assistant. `Context` is the room that was open, or empty."""
    moved: Mapping[str, Any] | None = field(default=None, hash=False)
    """It was moved here, and is no news: a bot should not answer it. `PostedAt` is when it was written, and `ID` is
    its ID before the move.
    """
    by_assistant: bool = False
    """An AI assistant posted it through `/mcp`, in the name of `User`. An edit keeps this."""
    bot: bool = False
    """A bot's account posted it. To avoid loops, a bot should not answer a message with `Bot` or `Hook`. Messages
    from before version 0.6.0 lack it.
    """
    no_account: bool = False
    """The account that is now called `User` did not write it: the name was somebody else's."""
    guest: bool = False
    """It was posted without a login, in a team that had an administrator. `User` proves nothing."""
    task: Task | None = None
    pinned: bool = False
    """`true` if the message is pinned, and otherwise left out."""
    last_reply_id: int | None = None
    """The ID of its thread's newest reply. Only with `Replies`."""
    gone: str | None = None
    """Only with `placeholders=true`: why this first message of a thread is gone. If retention removed it, `PostedAt`
    is that of the room's oldest message.
    """
    reactions: tuple[Reaction, ...] = ()
    """Who has reacted with which emoji, in order of each emoji's oldest reaction."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Message:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("User", ""),
            get("Message", ""),
            get("PostedAt") and datetime.fromisoformat(value["PostedAt"]),
            None if get("EditedAt") is None else datetime.fromisoformat(value["EditedAt"]),
            get("Replies", 0),
            get("ReplyTo"),
            get("Thread"),
            get("ThreadOnly", False),
            get("KeepUnread", False),
            () if get("Mentions") is None else tuple(value["Mentions"]),
            get("Urgent", False),
            get("NotUrgent"),
            get("Hook"),
            get("Scheduled"),
            get("Reminder"),
            get("Call"),
            get("BuiltInCall"),
            get("Poll"),
            get("Confirm", False),
            get("LinkPreview"),
            get("PreviewRequested"),
            () if get("Files") is None else tuple([File.from_json(each) for each in value["Files"]]),
            () if get("Layout") is None else tuple(value["Layout"]),
            get("Fallback", False),
            get("Source"),
            get("Streaming"),
            get("Assistant"),
            get("Moved"),
            get("ByAssistant", False),
            get("Bot", False),
            get("NoAccount", False),
            get("Guest", False),
            None if get("Task") is None else Task.from_json(value["Task"]),
            get("Pinned", False),
            get("LastReplyID"),
            get("Gone"),
            () if get("Reactions") is None else tuple([Reaction.from_json(each) for each in value["Reactions"]]),
        )

    def to_json(self) -> dict[str, Any]:
        """In the API's form."""
        value: dict[str, Any] = {}
        value["ID"] = self.id
        value["User"] = self.user
        value["Message"] = self.text
        value["PostedAt"] = utc_text(self.posted_at)
        if self.edited_at:
            value["EditedAt"] = utc_text(self.edited_at)
        if self.replies:
            value["Replies"] = self.replies
        if self.reply_to:
            value["ReplyTo"] = self.reply_to
        if self.thread:
            value["Thread"] = self.thread
        if self.thread_only:
            value["ThreadOnly"] = self.thread_only
        if self.keep_unread:
            value["KeepUnread"] = self.keep_unread
        if self.mentions:
            value["Mentions"] = list(self.mentions)
        if self.urgent:
            value["Urgent"] = self.urgent
        if self.not_urgent:
            value["NotUrgent"] = self.not_urgent
        if self.hook:
            value["Hook"] = self.hook
        if self.scheduled:
            value["Scheduled"] = self.scheduled
        if self.reminder:
            value["Reminder"] = self.reminder
        if self.call:
            value["Call"] = self.call
        if self.built_in_call:
            value["BuiltInCall"] = self.built_in_call
        if self.poll:
            value["Poll"] = self.poll
        if self.confirm:
            value["Confirm"] = self.confirm
        if self.link_preview:
            value["LinkPreview"] = self.link_preview
        if self.preview_requested:
            value["PreviewRequested"] = self.preview_requested
        if self.files:
            value["Files"] = [each.to_json() for each in self.files]
        if self.layout:
            value["Layout"] = list(self.layout)
        if self.fallback:
            value["Fallback"] = self.fallback
        if self.source:
            value["Source"] = self.source
        if self.streaming:
            value["Streaming"] = self.streaming
        if self.assistant:
            value["Assistant"] = self.assistant
        if self.moved:
            value["Moved"] = self.moved
        if self.by_assistant:
            value["ByAssistant"] = self.by_assistant
        if self.bot:
            value["Bot"] = self.bot
        if self.no_account:
            value["NoAccount"] = self.no_account
        if self.guest:
            value["Guest"] = self.guest
        if self.task:
            value["Task"] = self.task.to_json()
        if self.pinned:
            value["Pinned"] = self.pinned
        if self.last_reply_id:
            value["LastReplyID"] = self.last_reply_id
        if self.gone:
            value["Gone"] = self.gone
        if self.reactions:
            value["Reactions"] = [each.to_json() for each in self.reactions]
        return value


@dataclass(frozen=True, slots=True)
class MissingPeople:
    asked: int = 0
    """How many people are asked."""
    missing: tuple[str, ...] = ()
    """The accounts among them that have not answered, in order of name."""
    reminded_at: datetime | None = None
    """Only while it is too early to remind them again."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MissingPeople:
        get: Any = value.get
        return cls(
            get("Asked", 0),
            () if get("Missing") is None else tuple(value["Missing"]),
            None if get("RemindedAt") is None else datetime.fromisoformat(value["RemindedAt"]),
        )


@dataclass(frozen=True, slots=True)
class MonthOfUse:
    month: str = ""
    """Such as `2027-01`, in UTC."""
    active_people: int = 0
    """Those who logged in, or read, joined or left a room. Bots do not count."""
    messages: int = 0
    """How many were posted, also by programs or since removed."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MonthOfUse:
        get: Any = value.get
        return cls(get("Month", ""), get("ActivePeople", 0), get("Messages", 0))


@dataclass(frozen=True, slots=True)
class MovedMessage:
    room: str = ""
    id: int = 0
    """Its new ID."""
    thread: int = 0
    """The first message of its thread, which may be itself."""
    left: int = 0
    """How many of its replies are still on their way."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MovedMessage:
        get: Any = value.get
        return cls(get("RoomName", ""), get("ID", 0), get("Thread", 0), get("Left", 0))


@dataclass(frozen=True, slots=True)
class MyMail:
    on: bool = False
    """The chat sends mail."""
    is_delayed: bool = False
    """The mail server takes no mail at present."""
    confirmed: str = ""
    """The address that gets your mails. Empty: you get none."""
    unconfirmed: str = ""
    """The address whose link you have yet to open."""
    suggested: str = ""
    """The address in your profile. Confirming it needs no password."""
    needs_password: bool = False
    """Confirming another address needs your password."""
    missed: bool = False
    """Mentions and direct messages that stay unread are mailed."""
    error: str = ""
    """Why the last mail to you was given up."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MyMail:
        get: Any = value.get
        return cls(
            get("On", False),
            get("IsDelayed", False),
            get("Confirmed", ""),
            get("Unconfirmed", ""),
            get("Suggested", ""),
            get("NeedsPassword", False),
            get("Missed", False),
            get("Error", ""),
        )


@dataclass(frozen=True, slots=True)
class MyThread:
    room: str = ""
    id: int = 0
    """The ID of the thread's first message."""
    following: bool = False
    read_id: int = 0
    unread: int = 0
    """Replies of others that were not seen, here or in the room. At most 100."""
    replies: int = 0
    last_reply_at: datetime | None = None
    """When the newest reply was posted. null without replies."""
    people: tuple[str, ...] = ()
    """The `User` of the newest replies, the latest first; at most 3."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> MyThread:
        get: Any = value.get
        return cls(
            get("RoomName", ""),
            get("ID", 0),
            get("Following", False),
            get("ReadID", 0),
            get("Unread", 0),
            get("Replies", 0),
            None if get("LastReplyAt") is None else datetime.fromisoformat(value["LastReplyAt"]),
            () if get("People") is None else tuple(value["People"]),
        )


@dataclass(frozen=True, slots=True)
class Note:
    text: str = ""
    """Markdown. Empty: the room has no note."""
    version: int = 0
    """It rises with each change. 0: the room has no note."""
    user: str | None = None
    """Who changed or removed it last. Left out if that account is deleted."""
    changed_at: datetime | None = None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Note:
        get: Any = value.get
        return cls(
            get("Text", ""),
            get("Version", 0),
            get("User"),
            None if get("ChangedAt") is None else datetime.fromisoformat(value["ChangedAt"]),
        )


@dataclass(frozen=True, slots=True)
class OwnRights:
    invites: bool = False
    """Members may invite people."""
    emoji: bool = False
    """Members may add emoji, and replace or remove their own."""
    own_rooms: tuple[str, ...] = ()
    """The public rooms that the account owns."""
    own_emoji: tuple[str, ...] = ()
    """The emoji that it added as a member, and may replace or remove."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> OwnRights:
        get: Any = value.get
        return cls(
            get("Invites", False),
            get("Emoji", False),
            () if get("OwnRooms") is None else tuple(value["OwnRooms"]),
            () if get("OwnEmoji") is None else tuple(value["OwnEmoji"]),
        )


@dataclass(frozen=True, slots=True)
class Passkey:
    id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    label: str
    site: str
    """The host name at which it works, with the names of the nodes below it."""
    created_at: datetime
    used_at: datetime | None = None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Passkey:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Label", ""),
            get("Site", ""),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            None if get("UsedAt") is None else datetime.fromisoformat(value["UsedAt"]),
        )


@dataclass(frozen=True, slots=True)
class Profile(ProfileMethods):
    """What is empty or false is left out."""

    id: int = 0
    """The account's ID. A message with a lower one is of an earlier holder of the name."""
    user: str = ""
    """The name that logs in, is mentioned and signs a message."""
    role: str = ""
    display_name: str = ''
    """Show it in place of `User`, but not for a message with `Hook` or `Guest`."""
    title: str = ''
    """What the person does."""
    status: str = ''
    """A short note, perhaps after an emoji."""
    time_zone: str = ''
    """The person's time zone, as an IANA name."""
    email: str = ''
    """The mail address. Only its owner and administrators get it."""
    status_until: datetime | None = None
    """When the status ends."""
    mailed: str | None = None
    """Only in the answer to a change of `Email`: the mail that is queued for the new address. `not yet`: the account
    waits for `POST /team/mail/links`.
    """
    disabled: bool = False
    """The person has left."""
    bot: bool = False
    """A program uses the account."""
    ambiguous: bool = False
    """The name could pass for another's, or for a program's: show `User` beside it."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Profile:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("User", ""),
            get("Role", ""),
            get("DisplayName", ''),
            get("Title", ''),
            get("Status", ''),
            get("TimeZone", ''),
            get("Email", ''),
            None if get("StatusUntil") is None else datetime.fromisoformat(value["StatusUntil"]),
            get("Mailed"),
            get("Disabled", False),
            get("Bot", False),
            get("Ambiguous", False),
        )


@dataclass(frozen=True, slots=True)
class PushAnswer:
    status: int = 0
    """The HTTP status of the push service's answer. 0: it gave none."""
    error: str = ""
    """Why the push failed. Empty if the service took it."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> PushAnswer:
        get: Any = value.get
        return cls(get("Status", 0), get("Error", ""))


@dataclass(frozen=True, slots=True)
class PushService:
    origin: str = ""
    devices: int = 0
    failing: int = 0
    """The devices whose last push failed."""
    error: str = ""
    """The reason of the latest of these failures."""
    failed_at: datetime | None = None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> PushService:
        get: Any = value.get
        return cls(
            get("Origin", ""),
            get("Devices", 0),
            get("Failing", 0),
            get("Error", ""),
            None if get("FailedAt") is None else datetime.fromisoformat(value["FailedAt"]),
        )


@dataclass(frozen=True, slots=True)
class PushSettings:
    key: str = ""
    """The public VAPID key, for `applicationServerKey`. It never changes."""
    on: bool = False
    """False after a restore. Turning it on skips unsent messages."""
    contact: str = ''
    """The operator's address, for push services. Empty: the domain of the device's page."""
    allowed: tuple[str, ...] = ()
    """Origins of push services, as for outgoing hooks; a host may begin with `*.`. At first those of Apple, Google,
    Microsoft and Mozilla.
    """
    services: tuple[PushService, ...] = ()

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> PushSettings:
        get: Any = value.get
        return cls(
            get("Key", ""),
            get("On", False),
            get("Contact", ''),
            () if get("Allowed") is None else tuple(value["Allowed"]),
            () if get("Services") is None else tuple([PushService.from_json(each) for each in value["Services"]]),
        )


@dataclass(frozen=True, slots=True)
class Reaction:
    emoji: str = ""
    users: tuple[str, ...] = ()
    count: int = 0

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Reaction:
        get: Any = value.get
        return cls(get("Emoji", ""), () if get("Users") is None else tuple(value["Users"]), get("Count", 0))

    def to_json(self) -> dict[str, Any]:
        """In the API's form."""
        value: dict[str, Any] = {}
        value["Emoji"] = self.emoji
        value["Users"] = list(self.users)
        value["Count"] = self.count
        return value


@dataclass(frozen=True, slots=True)
class ResetLink:
    url: str = field(repr=False)
    """The reset link, which ends with its secret code."""
    expires_at: datetime

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> ResetLink:
        get: Any = value.get
        return cls(get("URL", ""), get("ExpiresAt") and datetime.fromisoformat(value["ExpiresAt"]))


@dataclass(frozen=True, slots=True)
class Room:
    name: str
    """1 to 255 bytes of UTF-8, without control or invisible characters. Neither `.` nor `..`, and no `/`."""
    messages: int
    """How many it has. 0: none yet, or retention removed them."""
    size_bytes: int
    """The size of its messages in the log, headers included."""
    first_id: int
    """The ID of its oldest message. 0: it has none."""
    last_id: int
    """The ID of its last post. 0: it never had one."""
    last_posted_at: datetime
    """For a room without posts: when it was created."""
    topic: str = ''
    """Left out if the room has no topic, or you may not read it."""
    direct: tuple[str, ...] = ()
    """The people of a direct room."""
    title: str = ''
    """Shown instead of the name. It then works wherever the name does, and so do former titles. Empty: none. Left
    out at its default, unless that is `true`.
    """
    archived: bool = False
    """The room is read and searched, and its messages can be deleted. Posts, edits, reactions, pins and topics get
    403 `room_archived`. Left out at its default, unless that is `true`.
    """
    announcements: bool = False
    """Only owners, administrators and their hooks can post (403 `announcements_only`). All may reply and react. Left
    out at its default, unless that is `true`.
    """
    task_per_thread: bool = False
    """Each new message that is no reply becomes an open task, except calls and automatic mails. Left out at its
    default, unless that is `true`.
    """
    aliases: tuple[str, ...] = ()
    """The present and former titles that work like `Name`, oldest first. Left out if there are none, or you may not
    read the room.
    """
    external: bool = False
    """`true` if an external person may read the room."""
    retention: Mapping[str, Any] | None = field(default=None, hash=False)
    notes: bool = False
    """`true` for the direct room of one person."""
    new: bool = False
    """In your own list, `true` for 14 days after somebody else began the room, unless you joined or left it."""
    done_id: int | None = None
    """In your own list, the mark of `PUT /me/rooms/{room}/done`, while it is above `ReadID`."""
    invited: bool = False
    """In your own list, `true` if you have joined the room only by an unread message."""
    closed: bool = False
    """In your own list, `true` for a direct room from your `Joined: false` to its next message."""
    open_tasks: int | None = None
    """Left out if no task is open, or you may not read the room."""
    note_version: int | None = None
    """Left out if the room has no note, or you may not read it."""
    lines_version: int | None = None
    """Left out if the room has no lines, or you may not read it."""
    private: bool = False
    """`true` for a private room."""
    role: str | None = None
    """Your role in a private room. null: none."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Room:
        get: Any = value.get
        return cls(
            get("Name", ""),
            get("Messages", 0),
            get("Bytes", 0),
            get("FirstID", 0),
            get("LastID", 0),
            get("LastPostedAt") and datetime.fromisoformat(value["LastPostedAt"]),
            get("Topic", ''),
            () if get("Direct") is None else tuple(value["Direct"]),
            get("Title", ''),
            get("Archived", False),
            get("Announcements", False),
            get("TaskPerThread", False),
            () if get("Aliases") is None else tuple(value["Aliases"]),
            get("External", False),
            get("Retention"),
            get("Notes", False),
            get("New", False),
            get("DoneID"),
            get("Invited", False),
            get("Closed", False),
            get("OpenTasks"),
            get("NoteVersion"),
            get("LinesVersion"),
            get("Private", False),
            get("Role"),
        )


@dataclass(frozen=True, slots=True)
class RoomMember:
    user: str
    role: str
    since: datetime

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> RoomMember:
        get: Any = value.get
        return cls(get("User", ""), get("Role", ""), get("Since") and datetime.fromisoformat(value["Since"]))


@dataclass(frozen=True, slots=True)
class RoomReminder:
    id: int
    user: str
    """Who set it."""
    at: datetime
    """When it comes next."""
    text: str = ""
    repeat: Repeat | None = None

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> RoomReminder:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("User", ""),
            get("At") and datetime.fromisoformat(value["At"]),
            get("Message", ""),
            None if get("Repeat") is None else Repeat.from_json(value["Repeat"]),
        )


@dataclass(frozen=True, slots=True)
class RoomSettings:
    room: str = ""
    title: str = ""
    """Shown instead of the name. It then works wherever the name does, and so do former titles. Empty: none."""
    archived: bool = False
    """The room is read and searched, and its messages can be deleted. Posts, edits, reactions, pins and topics get
    403 `room_archived`.
    """
    announcements: bool = False
    """Only owners, administrators and their hooks can post (403 `announcements_only`). All may reply and react."""
    task_per_thread: bool = False
    """Each new message that is no reply becomes an open task, except calls and automatic mails."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> RoomSettings:
        get: Any = value.get
        return cls(
            get("RoomName", ""),
            get("Title", ""),
            get("Archived", False),
            get("Announcements", False),
            get("TaskPerThread", False),
        )


@dataclass(frozen=True, slots=True)
class Scheduled:
    id: int
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    kind: str
    at: datetime
    text: str = ""
    room: str | None = None
    """Where the message goes, or where the saved message is."""
    saved_id: int | None = None
    """The saved message that it reminds of."""
    for_room: bool = False
    """It is a reminder that is posted to `RoomName`."""
    repeat: Repeat | None = None
    reply_to: int | None = None
    """The message that it will answer."""
    thread_only: bool = False
    confirm: bool = False
    files: tuple[File, ...] = ()
    link_preview: Mapping[str, Any] | None = field(default=None, hash=False)
    layout: tuple[Mapping[str, Any], ...] = field(default=(), hash=False)
    fallback: bool = False
    """`Layout` is shown in place of the text, not below it."""
    source: str | None = None
    """JSON: the blocks, attachments and metadata given to Slack's API."""
    error: str | None = None
    """The code of why it was not posted."""
    error_detail: str | None = None
    """Why it was not posted, in words."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Scheduled:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Kind", ""),
            get("At") and datetime.fromisoformat(value["At"]),
            get("Message", ""),
            get("RoomName"),
            get("SavedID"),
            get("ForRoom", False),
            None if get("Repeat") is None else Repeat.from_json(value["Repeat"]),
            get("ReplyTo"),
            get("ThreadOnly", False),
            get("Confirm", False),
            () if get("Files") is None else tuple([File.from_json(each) for each in value["Files"]]),
            get("LinkPreview"),
            () if get("Layout") is None else tuple(value["Layout"]),
            get("Fallback", False),
            get("Source"),
            get("Error"),
            get("ErrorDetail"),
        )


@dataclass(frozen=True, slots=True)
class Section:
    id: int = 0
    name: str = ""
    collapsed: bool = False
    rooms: tuple[str, ...] = ()
    """The names of its rooms, also of those that were left or are in the trash."""
    position: int = 0
    """Its place in the sidebar, from 1, if `PUT /me/section-order` has given it one."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Section:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Name", ""),
            get("Collapsed", False),
            () if get("Rooms") is None else tuple(value["Rooms"]),
            get("Position", 0),
        )


@dataclass(frozen=True, slots=True)
class Session:
    id: int
    kind: str
    label: str
    rooms: tuple[str, ...] | None
    """The rooms to which the token is limited. null: all."""
    created_at: datetime
    expires_at: datetime
    current: bool = False
    """The session of this request."""
    read_only: bool = False
    """The token changes nothing."""
    created_by: str | None = None
    """Who made the token, if that was somebody else. Empty: a deleted account, or a local client."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Session:
        get: Any = value.get
        return cls(
            get("ID", 0),
            get("Kind", ""),
            get("Label", ""),
            None if get("Rooms") is None else tuple(value["Rooms"]),
            get("CreatedAt") and datetime.fromisoformat(value["CreatedAt"]),
            get("ExpiresAt") and datetime.fromisoformat(value["ExpiresAt"]),
            get("Current", False),
            get("ReadOnly", False),
            get("CreatedBy"),
        )


@dataclass(frozen=True, slots=True)
class Settings:
    time_zone: str = ''
    """An IANA name, such as Europe/Berlin. Empty: none."""
    quiet_from: str = ''
    """Such as `19:00`, in `TimeZone` or else UTC. From then until `QuietTo`, nothing rings."""
    quiet_to: str = ''
    """When the quiet hours end. If it or `QuietFrom` is empty, there are none."""
    paused_until: datetime | None = None
    """Nothing rings before this time. null: no pause."""
    quiet_days: tuple[str, ...] = ()
    """Nothing rings on these days, in `TimeZone`. Answers leave it out if there are none."""
    keywords: tuple[str, ...] = ()
    """At most 50 words or phrases, of up to 50 characters and without commas. A later message that has one reaches
    the account as `@all` would. Case does not matter, and `*` at an end stands for any letters. Plurals and other
    forms count too, unless the keyword stands in quotation marks. Its accents matter there, and in short words.
    """
    notify: str = 'mentions'
    """Which messages notify in rooms without their own choice, except direct ones. At first `mentions`."""
    name_in_muted: bool = False
    """A mention by name reaches the account in muted rooms too."""
    sound: str = 'system'
    """The sound of notifications. Only an open page plays `chime`. At first `system`."""
    language: str = ''
    """The language of the web client, pushes and notices, such as `de`. `/web/languages.json` lists those with a
    translation. Empty, or any other: the browser's. Bots always get English.
    """
    browser_language: str = ''
    """The language of pushes and notices without `Language`. The web client sets it to the browser's."""
    urgent_from: str | None = None
    """Whose urgent messages ring through quiet times and muted rooms. `people`: not those of hooks, bots, assistants
    and API tokens. A refused one arrives as a usual message, and its writer is told. At first `everybody`.
    """

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Settings:
        get: Any = value.get
        return cls(
            get("TimeZone", ''),
            get("QuietFrom", ''),
            get("QuietTo", ''),
            None if get("PausedUntil") is None else datetime.fromisoformat(value["PausedUntil"]),
            () if get("QuietDays") is None else tuple(value["QuietDays"]),
            () if get("Keywords") is None else tuple(value["Keywords"]),
            get("Notify", 'mentions'),
            get("NameInMuted", False),
            get("Sound", 'system'),
            get("Language", ''),
            get("BrowserLanguage", ''),
            get("UrgentFrom"),
        )


@dataclass(frozen=True, slots=True)
class SoleRoom:
    room: str = ""
    messages: int = 0
    direct: bool = False
    """The account's notes, or a direct room whose other people were deleted."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> SoleRoom:
        get: Any = value.get
        return cls(get("RoomName", ""), get("Messages", 0), get("Direct", False))


@dataclass(frozen=True, slots=True)
class Task:
    state: str = ""
    assignee: str | None = None
    """Left out if nobody has the task."""
    by: str | None = None
    """Who made the message a task. Left out if its room did."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> Task:
        get: Any = value.get
        return cls(get("State", ""), get("Assignee"), get("By"))

    def to_json(self) -> dict[str, Any]:
        """In the API's form."""
        value: dict[str, Any] = {}
        value["State"] = self.state
        if self.assignee:
            value["Assignee"] = self.assignee
        if self.by:
            value["By"] = self.by
        return value


@dataclass(frozen=True, slots=True)
class TaskItem:
    room: str
    """1 to 255 bytes of UTF-8, without control or invisible characters. Neither `.` nor `..`, and no `/`."""
    message: Message

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> TaskItem:
        get: Any = value.get
        return cls(get("RoomName", ""), get("Post") and Message.from_json(value["Post"]))


@dataclass(frozen=True, slots=True)
class TeamProfile:
    name: str = ""
    closed: bool = False
    """Only invited people get in: every node acts as with `--auth required`, whatever its own `--auth`."""
    logo: str | None = None
    """The hash of `/team/logo`."""
    mail: bool = False
    """`true` while the chat sends mail, and otherwise left out."""
    keep_on_devices: bool = False
    """The web client may keep recent messages on people's devices. At first `true`."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> TeamProfile:
        get: Any = value.get
        return cls(get("Name", ""), get("Closed", False), get("Logo"), get("Mail", False), get("KeepOnDevices", False))


@dataclass(frozen=True, slots=True)
class TeamRoom:
    name: str = ""
    private: bool = False
    archived: bool = False
    announcements: bool = False
    owners: tuple[str, ...] = ()
    """The room's owners, except disabled ones."""
    people: int = 0
    """How many are in the room, without bots and disabled accounts."""
    messages: int = 0
    title: str | None = None
    last_active_on: str | None = None
    """The day of its last post, in UTC."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> TeamRoom:
        get: Any = value.get
        return cls(
            get("Name", ""),
            get("Private", False),
            get("Archived", False),
            get("Announcements", False),
            () if get("Owners") is None else tuple(value["Owners"]),
            get("People", 0),
            get("Messages", 0),
            get("Title"),
            get("LastActiveOn"),
        )


@dataclass(frozen=True, slots=True)
class TeamSettings:
    keep_on_devices: bool = False
    """The web client may keep recent messages on people's devices. At first `true`."""
    search_in_files: bool = True
    """The text of documents is read, so that search finds it. Turning this off erases what was read, and turning it
    on reads all files again. At first `true`.
    """

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> TeamSettings:
        get: Any = value.get
        return cls(get("KeepOnDevices", False), get("SearchInFiles", True))


@dataclass(frozen=True, slots=True)
class TotpSecret:
    secret: str = field(default="", repr=False)
    """The app's secret, in base32. Codes have 6 digits, last 30 seconds and use SHA-1."""
    uri: str = field(default="", repr=False)
    """The secret as an `otpauth://` link, which sets up an authenticator app."""
    qr: tuple[str, ...] = field(default=(), repr=False)
    """With `qr=true`: the link as a QR code with its margin, in rows of `0` and `1` (dark)."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> TotpSecret:
        get: Any = value.get
        return cls(get("Secret", ""), get("URI", ""), () if get("QR") is None else tuple(value["QR"]))


@dataclass(frozen=True, slots=True)
class UnreadRoom:
    room: str = ""
    """1 to 255 bytes of UTF-8, without control or invisible characters. Neither `.` nor `..`, and no `/`."""
    unread: int = 0
    """The room's unread messages, as in `/me/rooms`. 0 if only its threads have news."""
    mentions: int = 0
    """How many of them are in the unread inbox, as in `/me/rooms`."""
    read_id: int = 0
    """The room's read mark."""
    done_id: int = 0
    """Its items in the inbox are done up to this ID."""
    up_to: int = 0
    """The last ID that this summary covers. It stops before a `Personal` message that did not fit."""
    personal: tuple[Message, ...] = ()
    """The oldest unread ones that mention the account or its groups, or that it has yet to confirm; at most 5."""
    by_name: tuple[int, ...] = ()
    threads: tuple[ActiveThread, ...] = ()
    """The one with the most new replies first; at most 4."""
    more_threads: int = 0
    """How many more threads have new replies."""
    latest: tuple[Message, ...] = ()
    """The newest other unread messages, oldest first; at most 2."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> UnreadRoom:
        get: Any = value.get
        return cls(
            get("RoomName", ""),
            get("Unread", 0),
            get("Mentions", 0),
            get("ReadID", 0),
            get("DoneID", 0),
            get("UpTo", 0),
            () if get("Personal") is None else tuple([Message.from_json(each) for each in value["Personal"]]),
            () if get("ByName") is None else tuple(value["ByName"]),
            () if get("Threads") is None else tuple([ActiveThread.from_json(each) for each in value["Threads"]]),
            get("MoreThreads", 0),
            () if get("Latest") is None else tuple([Message.from_json(each) for each in value["Latest"]]),
        )


@dataclass(frozen=True, slots=True)
class UnsentInvite:
    mail: str = ""
    code: str = field(default="", repr=False)
    """The code of the error, such as `too_many_mails`."""
    detail: str = ""
    values: Mapping[str, Any] | None = field(default=None, hash=False)
    """What the error's `Detail` names, such as a limit."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> UnsentInvite:
        get: Any = value.get
        return cls(get("Mail", ""), get("Code", ""), get("Detail", ""), get("Values"))


@dataclass(frozen=True, slots=True)
class UrgentAddressee:
    user: str = ""
    state: str = ""
    """`seen`: has read it; `ringing`: is being rung; `unseen`: has not read it, and is rung no longer; `refuses`:
    refuses urgent messages from this writer; `limit`: was rung too often; `no_device`: has neither a device that
    gets pushes nor an open page that can make a sound.
    """

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> UrgentAddressee:
        get: Any = value.get
        return cls(get("User", ""), get("State", ""))


@dataclass(frozen=True, slots=True)
class UserHook:
    id: int = 0
    """An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes."""
    room: str = ""
    label: str = ""
    """At most 255 bytes of UTF-8, without control or invisible characters."""
    target: str | None = None
    """The origin of the receiver. null: an incoming hook."""
    may_take: bool = False
    """Whether you may take it over: not in a private room of which you are no member."""

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> UserHook:
        get: Any = value.get
        return cls(get("ID", 0), get("RoomName", ""), get("Label", ""), get("Target"), get("MayTake", False))
