"""Reads raft-chat's own export (docs/admin/export-format.md), and the plain lines of `examples/export.py`."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import IO, Any

from msgspec import convert

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.profiles import MEMBERS, Profile
from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.attention.quiet import day_bits
from raftchat.chat.audit.limit import Days
from raftchat.chat.bots.options import Options
from raftchat.chat.hooks.mail_threads import mail_of
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.direct import PEOPLE_MAX
from raftchat.chat.rooms.record_rows import STORED_NOTIFY
from raftchat.chat.schedule.commands import FAILURE_PATTERN
from raftchat.chat.settings.declared import PersonSettings, RoomSettings, TeamSettings
from raftchat.chat.team.settings import NOT_ON_DEVICES
from raftchat.chat.team.usage import Figures, MonthName, parse_day
from raftchat.chat.urgent.alerts import NOT_URGENT
from raftchat.chat.values import Digest
from raftchat.import_export import bot_members
from raftchat.import_export.archive import Archive
from raftchat.import_export.fields import Fields
from raftchat.import_export.jsonl_fields import MESSAGE_FIELDS, unused_fields
from raftchat.import_export.left_out import losses_in
from raftchat.import_export.link_finding import own_links
from raftchat.import_export.model import (
    DELETED,
    MALFORMED,
    BadExport,
    Emoji,
    GoneMessage,
    Group,
    Item,
    Line,
    Loss,
    Member,
    Message,
    Part,
    Person,
    Room,
    Scheduled,
    Team,
    profile_of,
    text,
)
from raftchat.import_export.settings import settings_in

VERSION = 1
_READ_HERE = frozenset(
    (
        *("RoomName", "Room", "ID", "PostedAt", "EditedAt", "User", "Message", "ReplyTo", "Thread", "Pinned", "Guest"),
        *("Hook", "Mentions", "Reactions", "Files", "ThreadOnly", "Namesakes", "Call", "Reminder", "FirstMessage"),
        *("Private", "LinkPreview", "Poll", "Confirm", "Urgent", "NotUrgent", "ByAssistant", "Bot", "BuiltInCall"),
        "NoAccount",
        "Moved",
        *bot_members.NAMES,
    )
)
_OF_PLAIN_MESSAGE = frozenset(("RoomName", "ID", "PostedAt", "User", "Message"))
_NOT_IN_OLD_EXPORTS = [
    Loss(f"export of 0.4.0 or older: {what}", "to avoid this, export again with this version")
    for what in ("names of deleted private rooms are free again", "pushes are on, with the default push services")
]
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)


class JsonlReader:
    def __init__(self, archive: Archive) -> None:
        self._archive = archive
        self._name = archive.lines_name()
        self.size_bytes = archive.size_of(self._name)
        self._has_head = False
        self._named_rooms: set[str] = set()
        """The rooms that a message line without `Room` has named. Later such lines need not yield these rooms again."""

    def parts(self) -> Iterator[Part]:
        parts = self._archive.line_parts(self._name, self._line)
        first = next(parts)  # A resumed import skips it.
        self._has_head = isinstance(next(iter(first.read()), None), Team)
        self._named_rooms.clear()
        yield first
        yield from parts

    def open(self, path: str) -> IO[bytes]:
        return self._archive.open(os.path.join(os.path.dirname(self._name), path))

    def unused(self, opened: Iterable[str]) -> Iterable[str]:
        """Report no file as unused, because the export may lie in a folder with unrelated files."""
        return ()

    def _line(self, given: dict[str, Any], number: int) -> Iterator[Item]:
        if type(given) is dict and "Message" in given and MESSAGE_FIELDS.issuperset(given):
            return self._message_line(given, given, number)  # Skip the slow `Fields`: all names have the usual case.
        return self._any_line(given, number)

    def _any_line(self, given: dict[str, Any], number: int) -> Iterator[Item]:
        line = Fields(given)
        if "Export" in line:
            if line["Export"] != VERSION:
                raise BadExport(f"{self._name} has the format {line['Export']}: import it with a newer raft-chat")
            try:
                yield from _head(line)
                line.require_all_read()
            except MALFORMED as error:  # Without this line, a closed team would be open.
                raise BadExport(f"{self._name}, line {number}: the team's settings cannot be read: {error}") from None
        elif "Account" in line:
            role = Role(text(line.get("Role")).lower() or Role.MEMBER)
            person = Person(text(line["Account"]), role is Role.ADMIN, bool(line.get("Disabled")))
            person.external = role is Role.EXTERNAL
            person.until_ms = max(1, _ms(line["Until"])) if line.get("Until") else 0
            if person.until_ms and not person.external:
                raise ValueError("Until needs the Role external")
            person.factors = dict(line["Factors"]) if line.get("Factors") else None
            person.sections, person.mail = line.get("Sections"), line.get("Mail")
            person.former_names = [text(name) for name in line.get("FormerNames") or ()]
            person.suspended = line.get("Suspended")
            person.types_slack_marks = line.get("Marks") == "slack"
            person.last_active_day = parse_day(text(line["LastActiveOn"])) if line.get("LastActiveOn") else 0
            person.password_hash = text(line.get("PasswordHash"))
            person.avatar = _file(line["Avatar"]) if line.get("Avatar") else None
            person.profile = profile_of(**dict(zip(Profile._fields, map(line.get, MEMBERS), strict=True)))
            if line.get("SignOn"):
                person.sign_on = [text(line["SignOn"][member]) for member in ("Issuer", "Subject")]
            if line.get("QuietFrom") or line.get("QuietTo"):
                person.quiet_hours = [str(line.get(member)) for member in ("QuietFrom", "QuietTo")]
            person.paused_until_ms = _ms(line["PausedUntil"]) if line.get("PausedUntil") else 0
            person.quiet_days = day_bits(line.get("QuietDays") or ())
            person.settings = _picked(line, PersonSettings.fields())
            person.status_until_ms = max(1, _ms(line["StatusUntil"])) if line.get("StatusUntil") else 0
            if "Bot" in line:
                bot = Fields(line["Bot"])
                person.bot_commands = [text(name) for name in bot.get("Commands") or ()]
                person.bot_options = _picked(bot, Options.__struct_encode_fields__)
                person.bot_urls = bot.get("RequestURLs")
                person.is_cluster = bool(bot.get("Cluster"))
            yield person
            yield from (_scheduled(person.name, each) for each in line.get("Scheduled") or ())
            yield from _lines(line, account=person.name)
            line.require_all_read()
        elif _is_room(line):
            try:
                yield from _room(line, is_strict=True)
            except MALFORMED as error:  # Without this line, a private room's messages would become public.
                raise BadExport(f"{self._name}, line {number}: the room cannot be read: {error}") from None
        else:
            yield from self._message_line(given, line, number)
            return
        yield from unused_fields(given, f"{self._name}, line {number}", is_message=False)

    def _message_line(self, given: dict[str, Any], line: Mapping[str, Any], number: int) -> Iterator[Item]:
        message = _message(text(line["RoomName"]), Fields(line["Post"]) if "Post" in line else line, number)
        for file in message.files:
            # An export names a path for each file that the team still had, also if it could not copy the bytes.
            if self._has_head and not file["Path"]:
                file["Missing"] = DELETED
        if (about := line.get("Room")) or message.room not in self._named_rooms:
            yield from _room_of_message(message.room, Fields(about or {}))
        if ("Kind" in line or "Private" in line) and _kind(line, "public") != "public":
            yield Room(message.room, message.room, "implied", is_confidential=True)
        if first := line.get("FirstMessage"):
            time_ms = max(1, _ms(first["PostedAt"])) if first["Gone"] == "deleted" else 0
            yield GoneMessage(message.room, message.thread, time_ms)
        yield message
        if not _OF_PLAIN_MESSAGE.issuperset(given):
            yield from unused_fields(given, f"{self._name}, line {number}", is_message=True)
        if not about:  # This comes last, because a malformed line is discarded with the room that it yielded.
            self._named_rooms.add(message.room)


def _is_room(line: Fields) -> bool:
    return "Room" in line and "Message" not in line and "Post" not in line


def _head(line: Fields) -> Iterator[Item]:
    logo = _file(line["Logo"]) if line.get("Logo") else None
    is_opened = (bool(line.get("Closed")), line.get("Opened")) == (False, True)
    team = Team(text(line.get("Team")), logo, _retention(line, cluster=True), is_opened=is_opened)
    team.call_url, team.require_factor = text(line.get("CallURL")), text(line.get("RequireFactor"))
    team.barred_sign_ons = convert(line.get("BarredSignOns", []), list[Digest])
    team.assistants_oauth = line.get("AssistantsOAuth") is True
    team.settings = settings_in(line, TeamSettings) | ({"KeepOnDevices": False} if line.get(NOT_ON_DEVICES) else {})
    team.audit_max_days = convert(line["AuditMaxDays"], Days) if line.get("AuditMaxDays") else None
    if "DefaultRooms" in line:
        team.default_rooms = convert(line["DefaultRooms"]["Rooms"], list[str])
    months = convert(line.get("Usage") or {}, dict[MonthName, Figures])
    team.usage = {name: list(figures) for name, figures in months.items()}
    team.push, team.mail = line.get("Push"), line.get("Mail")
    team.link_previews = line.get("LinkPreviews")
    team.built_in_calls = line.get("BuiltInCalls")
    team.member_rights = line.get("MemberRights")
    team.after_id, team.last_id = convert(line.get("Covers", (0, 0)), tuple[int, int])
    team.messages, team.is_partial = convert(line.get("Messages", 0), int), bool(line.get("Partial"))
    yield team
    owners = convert(line.get("GroupOwners", {}), dict[str, list[str]])
    for name, users in (line.get("Groups") or {}).items():
        yield Group(name, [*map(text, users)], owners.get(name, []))
    for name, picture in (line.get("Emoji") or {}).items():
        yield Emoji(name, _file(picture), text(picture.get("AddedBy")))
    yield from (replace(_described_room(Fields(each)), is_reserved=True) for each in line.get("ReservedNames") or ())
    yield from losses_in(line.get("LeftOut") or {})


def _scheduled(user: str, given: dict[str, Any]) -> Scheduled:
    at_ms, is_reminder = max(1, _ms(given["At"])), given["Kind"] == "reminder" and not given.get("ForRoom")
    item = Scheduled(
        int(given["ID"]), user, at_ms, text(given.get("Message")), is_reminder, text(given.get("RoomName"))
    )
    item.ref = str(given.get("SavedID") or given.get("ReplyTo") or "")
    item.thread_only, item.files = bool(given.get("ThreadOnly")), [_file(one) for one in given.get("Files") or ()]
    item.links = own_links(item.text)
    item.confirm = given.get("Confirm") is True
    item.link_preview = given.get("LinkPreview")
    item.of_bot = _picked(given, bot_members.NAMES)
    item.for_room, item.repeat = bool(given.get("ForRoom")), given.get("Repeat")
    item.failure = text(given.get("Error"))
    if not re.fullmatch(f"({FAILURE_PATTERN})?", item.failure):
        raise ValueError("Error is not a code")
    # Older exports do not say. A node sends the notice within a second of the failure.
    item.is_told = bool(item.failure and given.get("Told", True))
    return item


def _room_of_message(name: str, about: Fields) -> Iterator[Item]:
    """Plain lines list no accounts, so the members get theirs here."""
    if "Kind" in about or about.get("Private"):
        yield from (Person(text(one["User"])) for one in about.get("Members") or ())
        yield from _room(Fields({**about, "Room": name}), is_strict=False)
    else:
        yield _with_settings(Room(name, name, "implied", text(about.get("Topic"))), about)


def _room(line: Fields, *, is_strict: bool) -> Iterator[Item]:
    """`is_strict`: refuse unknown fields. A plain line has its room as the API serves it, with further ones."""
    room, members = _described_room(line), [*map(Fields, line.get("Members") or ())]
    if is_old := any("Joined" in one and "ByDefault" not in one for one in members):
        room.retention_by_owner = None if room.kind == "private" else False
        yield from _NOT_IN_OLD_EXPORTS
    yield room
    for one in members:
        notify = one["Notify"] if one.get("Notify") in STORED_NOTIFY else "mentions"
        flags = bool(one.get("Owner")), bool(one.get("Joined", True)), bool(one.get("Starred"))
        member = Member(room.ref, text(one["User"]), *flags, notify)
        if room.kind == "public" and not member.starred and notify == "mentions":
            member.by_default = None if is_old and member.joined else bool(one.get("ByDefault"))
        yield member
    yield from _lines(line, room=room.ref)
    if is_strict:
        line.require_all_read()


def _lines(owner: Fields, *, room: str = "", account: str = "") -> Iterator[Line]:
    for one in map(Fields, owner.get("Lines") or ()):
        what = text(one["Kind"]), max(1, _ms(one["At"])), text(one.get("By")), [*map(text, one.get("Users") or ())]
        place = str(one.get("After") or ""), text(one.get("Target")), str(one.get("TargetID") or "")
        count = max(0, min(int(one.get("Count") or 0), 2**53))
        yield Line(room, account, *what, bool(one.get("AsAdmin")), *place, count)


def _described_room(line: Fields) -> Room:
    name = text(line["Room"])
    kind = _kind(line, "direct" if name.startswith("dm-") else "public")
    room = Room(name, name, kind, text(line.get("Topic")), _retention(line, cluster=False))
    # A whole export gives each member `Joined`. A file that somebody wrote may just not care who owns a room.
    room.has_all_owners = any("Joined" in one or "Owner" in one for one in map(Fields, line.get("Members") or ()))
    room.links = own_links(room.topic)
    if note := Fields(line.get("Note") or {}):
        room.note, room.note_user = text(note["Text"]), text(note.get("User"))
        room.note_ms = max(1, _ms(note["ChangedAt"])) if note.get("ChangedAt") else 0
    room.retention_by_owner = bool(line.get("RetentionByOwner"))
    room.creator, room.archived_by_creator = text(line.get("Creator")), line.get("ArchivedByCreator") is True
    room.owners = convert(line.get("Owners", []), list[str])
    return _with_settings(room, line)


def _kind(line: Mapping[str, Any], default: str) -> str:
    kind = text(line.get("Kind")).lower() or default
    if kind not in ("public", "private", "direct"):
        raise ValueError("Kind is public, private or direct")
    return "private" if line.get("Private") and kind == "public" else kind


def _with_settings(room: Room, line: Fields) -> Room:
    room.settings, room.is_notes = settings_in(line, RoomSettings), bool(line.get("Notes"))
    room.aliases = [text(each) for each in line.get("Aliases") or ()]
    room.deleted_members = max(0, min(int(line.get("DeletedMembers") or 0), PEOPLE_MAX))
    return room


def _retention(line: Fields, *, cluster: bool) -> dict[str, Any] | None:
    given = line.get("Retention")
    return None if given is None else Policy.from_json(given, cluster=cluster).to_json(cluster=cluster)


def _message(room: str, post: Mapping[str, Any], number: int) -> Message:
    ref = str(post["ID"]) if "ID" in post else f"line {number}"
    message = Message(room, ref, _ms(post["PostedAt"]), text(post["User"]), text(post["Message"]))
    message.links = own_links(message.text)
    if "ID" in post:
        message.mentions = []
    if _OF_PLAIN_MESSAGE.issuperset(post):
        return message
    message.reply_to, message.thread = str(post.get("ReplyTo") or ""), str(post.get("Thread") or "")
    message.edited_ms = _ms(post["EditedAt"]) if post.get("EditedAt") else 0
    message.written_ms = _ms(post["Moved"]["PostedAt"]) if post.get("Moved") else 0
    message.pinned = bool(post.get("Pinned"))
    message.guest = bool(post.get("Guest"))
    message.bot, message.by_assistant = bool(post.get("Bot")), bool(post.get("ByAssistant"))
    namesakes = {text(name) for name in post.get("Namesakes") or ()}
    message.no_account = bool(post.get("NoAccount"))
    message.by_namesake = message.no_account or message.user in namesakes
    message.thread_only = bool(post.get("ThreadOnly"))
    if (call := text(post.get("Call"))).startswith("https://") and call in message.text:
        message.call = call[:URL_SIZE_MAX]
    if post.get("Reminder"):
        message.reminds_of = text(post["Reminder"]["RoomName"]), str(post["Reminder"]["ID"])
    if post.get("Hook") is not None:
        icon = text(post["Hook"].get("Icon"))
        message.hook = {"ID": 0, "Icon": icon[:16]} if icon else {"ID": 0}
        if (url := text(post["Hook"].get("IconURL"))).startswith(("https://", "http://")):
            message.hook["IconURL"] = url[:URL_SIZE_MAX]
        if mail := mail_of(post["Hook"]):
            message.hook["Mail"] = mail.to_member()
    if "ID" in post:
        message.mentions = [text(name) for name in post.get("Mentions") or () if name not in namesakes]
    for reaction in post.get("Reactions") or ():
        message.reactions += [(text(reaction["Emoji"]), text(user)) for user in reaction["Users"]]
    message.files = [_file(one) for one in post.get("Files") or ()]
    message.poll, message.built_in_call = post.get("Poll"), post.get("BuiltInCall")
    message.confirm, message.urgent = post.get("Confirm") is True, post.get("Urgent") is True
    message.not_urgent = why if (why := text(post.get("NotUrgent"))) in NOT_URGENT else ""
    message.link_preview = post.get("LinkPreview")
    message.of_bot = _picked(post, bot_members.NAMES)
    message.others = {name: value for name, value in post.items() if name not in _READ_HERE}
    return message


def _picked(given: Mapping[str, Any], names: Iterable[str]) -> dict[str, Any]:
    return {name: given[name] for name in names if name in given}


def _file(given: dict[str, Any]) -> dict[str, Any]:
    file = _picked(given, ("Hash", "Width", "Height", "DurationMs", "Waveform"))
    file |= {name: text(given.get(name)) for name in ("Path", "PreviewPath", "ThumbnailPath", "Type", "Alt")}
    return {**file, "Name": text(given.get("Name")) or os.path.basename(file["Path"])}


def _ms(stamp: str) -> int:
    """A time without a zone is in UTC. Raises OverflowError for one that UTC cannot show."""
    time = datetime.fromisoformat(stamp)
    return ((time.astimezone(UTC) if time.tzinfo else time.replace(tzinfo=UTC)) - _EPOCH) // _MILLISECOND
