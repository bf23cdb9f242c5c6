"""Reads the exports of one Slack workspace as one.

People, conversations and messages are the same if their IDs are. The newest export that has one of them says how it is.
"""

from __future__ import annotations

import errno
import html
import os
import re
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack
from decimal import Decimal
from functools import partial
from time import sleep
from typing import IO, Any

import httpx2

from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.import_export import slack_fields, slack_forwards
from raftchat.import_export.choices import set_language
from raftchat.import_export.link_finding import SlackLinks
from raftchat.import_export.model import (
    DELETED,
    NAMELESS_BOT,
    UNREADABLE_FILE,
    Alias,
    BadExport,
    Deletion,
    Item,
    Loss,
    Member,
    Message,
    Part,
    Person,
    Room,
    RoomName,
    Team,
    checked,
    printable,
    profile_of,
    text,
    topic_of,
)
from raftchat.import_export.slack_export import INTEGRATIONS, SlackExport, is_day, workspaces_in
from raftchat.import_export.slack_previews import first_preview
from raftchat.net.dialling import client_context
from raftchat.net.retry_after import retry_after_s
from raftchat.slack_text.elements import has_controls
from raftchat.slack_text.markdown import fenced, finished, link, literal
from raftchat.slack_text.message import markdown_of
from raftchat.slack_text.mrkdwn import url_of

FILES_URL = "https://files.slack.com/"
"""Links to other places are not downloaded."""
ATTEMPTS = 5
"""For one download. Among thousands, some fail for a moment."""
_PAUSE_MAX_S = 120
_CANVAS = "application/vnd.slack-docs"
_ABSENT = {"tombstone": DELETED, "hidden_by_limit": "Slack's free plan hides it"}
"""By a file's `mode`."""
_NOT_PUBLIC = ("is_private", "is_group", "is_im", "is_mpim")
_OF_BOTS = ("bot_add", "bot_remove", "bot_enable", "bot_disable")
_ADDED = re.compile(r"/services/(B[A-Z0-9]+)\|([^<>]+)>")
"""In the notice that somebody added, removed, enabled or disabled an integration."""
_ID_DIGITS = "0123456789ABCDEFGHJKLMNPQRSTUVWXYZ"
_YEAR_3000_S = 32_503_680_000
# Where the name of an author comes from, the best first.
_ACCOUNT, _PROFILE, _NOTICE, _LOG, _OTHER_MESSAGE, _NOWHERE = range(6)
_BROADCASTS = ("thread_broadcast", "reply_broadcast")
_CALLS = ("huddle_thread", "sh_room_created", "sh_room_shared")
_NOTICES = ("channel_", "group_", "pinned_item", "unpinned_item", "bot_add", "bot_remove")
_GONE = frozenset(range(400, 500)) - {407, 408, 429}
"""Asking again would not help, and one file must not hold up the import for ever."""
_TOKEN = re.compile(r"(?<=[?&]){0}&|[?&]{0}(?!&)".format("(?:t|token)=xoxe-[0-9a-z-]++"))
"""Slack adds it to the links in an export. It opens the export's files, also those of private conversations."""


class SlackReader:
    def __init__(self, exports: Sequence[SlackExport], *, download: bool = False) -> None:
        self._download = download
        self._recency = {export: export.recency() if len(exports) > 1 else (0, 0) for export in exports}
        # Of equally recent exports, the one named last counts as the newest.
        self._exports = sorted(exports, key=self._recency.__getitem__)[::-1]
        self._people: dict[str, dict[str, Any]] = {}
        self._rooms: dict[str, tuple[dict[str, Any], str]] = {}
        self._uploads: dict[str, str] = {}
        self._avatars: dict[str, str] = {}
        self._packed: dict[str, tuple[SlackExport, str]] = {}
        """The files that the exports hold, by their paths for `open`."""
        self._strangers: set[str] = set()
        workspaces = workspaces_in(self._exports)
        self._workspaces = {name: export.members() for export, name in reversed(workspaces.items())}
        """The IDs of the people of each workspace, if the export is an organisation's."""
        self._workspace_of = {room["id"]: name for export, name in workspaces.items() for room, _ in export.rooms}
        with_people = [export for export in self._exports if export.people]
        self._listed = {id for one in with_people if one.archive is with_people[0].archive for id in one.people}
        """The people of the newest export."""
        for number, export in enumerate(self._exports):
            self._strangers |= export.strangers - self._people.keys()
            self._people |= {id: user for id, user in export.people.items() if id not in self._people}
            self._rooms |= {room["id"]: (room, kind) for room, kind in export.rooms if room["id"] not in self._rooms}
            paths = {name: f"{number}:{at}" for at, name in enumerate(export.others)}
            self._packed |= {path: (export, name) for name, path in paths.items()}
            self._uploads |= {id: paths[name] for id, name in export.uploads.items() if id not in self._uploads}
            self._avatars |= {id: paths[name] for id, name in export.avatars.items() if id not in self._avatars}
        self._comments: dict[str, str] = {}
        """The ID of the conversation of each canvas or list."""
        for file, room in (each for export in self._exports for each in export.comments().items()):
            if file not in self._comments:
                self._comments[file] = id = file if room["id"] in self._rooms else room["id"]
                self._rooms[id] = room | {"id": id}, "comments"  # They come last, so every channel keeps its name.
        self._names = {"USLACKBOT": "slackbot"}
        self._taken = {"slackbot"}
        # People of other workspaces may have the same name. It stays with the workspace's own.
        for id, user in sorted(self._people.items(), key=lambda found: found[0] in self._strangers):
            name = str(user.get("name") or id)
            self._names[id] = f"{name}-{id}" if id not in self._names and name in self._taken else name
            self._taken.add(self._names[id])
        self._links = SlackLinks(id for id, (_, kind) in self._rooms.items() if kind != "direct")
        self._pins = {
            (id, str(pin.get("id")))
            for id, (room, _) in self._rooms.items()
            if type(room.get("pins")) is list
            for pin in room["pins"]
            if type(pin) is dict
        }
        self.size_bytes = sum(export.archive.size_of(name) for export in self._exports for name in export.days)

    def parts(self) -> Iterator[Part]:
        yield Part(0, self._people_and_rooms)
        for export in self._exports:
            for name in export.days:
                yield Part(export.archive.size_of(name), partial(self._day, export, name))

    def unused(self, opened: Iterable[str]) -> Iterable[str]:
        read = set(opened)
        for export in self._exports:
            # Another export may have given the same file.
            pairs = (export.uploads, self._uploads), (export.avatars, self._avatars)
            known = {name for own, chosen in pairs for id, name in own.items() if chosen[id] in read}
            yield from (self._where(export, name) for name in export.others if name not in known and not is_day(name))

    def _where(self, export: SlackExport, name: str) -> str:
        return printable(name if len(self._exports) == 1 else f"{export.archive.path}: {name}")

    def _people_and_rooms(self) -> Iterator[Item]:
        yield from (Team(ref=name) for name in self._workspaces)
        for id, user in self._people.items():
            yield from checked(self._person(id, user), f"user {id}")
        newest = self._exports[0].archive
        listed = {room["id"] for export in self._exports if export.archive is newest for room, _ in export.rooms}
        for id, (room, kind) in self._rooms.items():
            yield from checked(self._room(room, kind), f"conversation {id}")
            if id not in listed and kind == "public":
                yield Loss("channel that the newest export lacks: it stays public", str(room.get("name") or id))
        for export in self._exports:
            for name in export.documents:
                yield from checked(_documents(export, name), self._where(export, name))
            if (name := os.path.join(export.root, INTEGRATIONS)) in export.archive:
                yield from checked(_integrations(export, name), self._where(export, name))
            attached = set(export.uploads.values())
            for name in (name for name in export.others if is_day(name) and name not in attached):
                yield Loss(UNREADABLE_FILE, f"{self._where(export, name)}: it is not CONVERSATION/DATE.json")

    def _person(self, id: str, user: dict[str, Any]) -> Iterator[Item]:
        name, profile = self._names[id], user["profile"] if type(user.get("profile")) is dict else {}
        if self._is_bot(id):
            if profile.get("bot_id"):
                yield Alias(text(profile["bot_id"]), name, _ACCOUNT)
            if id != "USLACKBOT" and not user.get("deleted"):
                yield Loss("bot: its messages keep its name, but it gets no account", name)
            return
        is_stranger, why_disabled = id in self._strangers, self._why_disabled(id, user)
        if why_disabled and not user.get("deleted"):
            yield Loss(why_disabled, name)
        is_admin = bool(user.get("is_admin") or user.get("is_owner")) and not is_stranger
        person = Person(name, admin=is_admin, disabled=bool(why_disabled or user.get("deleted")))
        person.external = is_stranger or bool(user.get("is_restricted") or user.get("is_ultra_restricted"))
        person.teams = [team for team, people in self._workspaces.items() if id in people and not person.external]
        person.until_ms = _end_ms(profile.get("guest_expiration_ts"))
        person.status_until_ms = _end_ms(profile.get("status_expiration"))
        if id in self._avatars:
            person.avatar = {"Path": self._avatars[id], "Name": f"the avatar of {name}"}
        elif profile.get("image_original"):
            yield Loss("avatar: the export has only a link", name)
        # Older workspaces have the handle as the display name, too.
        shown = (profile.get("display_name"), profile.get("real_name"), user.get("real_name"))
        person.profile = profile_of(
            display_name=next((one for one in shown if one and one != user.get("name")), ""),
            title=profile.get("title"),
            status=_status(profile),
            email=profile.get("email"),
            time_zone=user.get("tz"),
        )
        if (full_name := shown[1] or shown[2]) not in (None, "", name, person.profile.get("display_name")):
            yield Loss("full name of a person who has a display name", f"{name}: {full_name}")
        yield from set_language(person, user.get("locale"))
        yield from slack_fields.unused_of_user(user, name)
        yield person

    def _why_disabled(self, id: str, user: dict[str, Any]) -> str:
        """For the report: why a person whom Slack has not deactivated must not log in. Empty if they may."""
        if id in self._strangers:
            return "account from another workspace: it is external and disabled"
        if id not in self._listed:
            return "person whom the newest export lacks: the account is disabled"
        if self._workspaces and not any(id in people for people in self._workspaces.values()):
            return "person who is in no workspace: the account is disabled"
        return (
            "person who was invited, but never joined: the account is disabled" if user.get("is_invited_user") else ""
        )

    def _is_bot(self, id: str) -> bool:
        return id == "USLACKBOT" or bool(self._people.get(id, {}).get("is_bot"))

    def _room(self, room: dict[str, Any], kind: str) -> Iterator[Item]:
        about = [(room.get(name) or {}).get("value") for name in ("topic", "purpose")]
        # A topic is shown as plain text, so its @ must get no backslash.
        topic, purpose = (
            markdown_of({"text": one, "link_names": True}, self._names, self._links.names) for one in about
        )
        topic, links = self._links.found_in(topic_of(topic, purpose if kind != "direct" else ""))
        kind = "private" if kind == "public" and any(map(room.get, _NOT_PUBLIC)) else kind
        # Whoever created a private channel may have left it.
        creator = self._names.get(str(room.get("creator")), "") if kind in ("public", "comments") else ""
        kind = "private" if kind == "comments" else kind
        users = {id: self._names.get(id) or text(id) for id in room.get("members") or ()}
        name = str(room.get("name") or ",".join(users.values()) or room["id"])
        archived = bool(room.get("is_archived"))
        is_notes = kind == "direct" and len(users) == 1 < len(room["members"])  # The person is listed twice.
        team = self._workspace_of.get(room["id"], "")
        made = Room(room["id"], name, kind, topic, team=team, creator=creator, is_notes=is_notes, links=links)
        made.settings = {"Archived": archived, "Announcements": slack_fields.is_for_announcements(room)}
        yield made
        yield from slack_fields.unused_of_conversation(room, name)
        former = room["previous_names"] if type(room.get("previous_names")) is list else ()
        yield from (RoomName(room["id"], str(each)) for each in (name, *former))
        for id, user in users.items():
            yield Member(room["id"], user, owner=id == room.get("creator"))

    def _day(self, export: SlackExport, name: str) -> Iterator[Item]:
        file = export.file_of(name)
        # A conversation that no list has gets a private room, named as its folder.
        room = (
            self._comments[file[0]]
            if file
            else export.room_of(name) or printable(os.path.basename(os.path.dirname(name)))
        )
        try:
            events = export.archive.document(name)
            if type(events) is not list:
                raise ValueError("it is not a list")
        except ValueError as error:
            yield Loss(UNREADABLE_FILE, f"{self._where(export, name)}: {error}")
            return
        archives = [each.archive for each in self._exports]
        recency_s = self._recency[export][0]
        newer = [
            one
            for one, (at_s, _) in self._recency.items()
            if at_s >= recency_s and one.archive is not export.archive and one.shows_deletions(export, name)
        ]
        shown, shown_in_full = printable(name), self._where(export, name)
        for number, event in enumerate(events, 1):
            # Without the export's name, so that the report has what several exports share only once.
            where = f"{shown}, message {number}"
            for item in checked(self._event(room, event, where), f"{shown_in_full}, message {number}"):
                if len(archives) > 1 and isinstance(item, Message):
                    item.archive = archives.index(export.archive)
                    covering = [each for each in newer if each.covers(room, float(item.ref))]
                    item.covered_by = sorted({archives.index(each.archive) for each in covering})
                    if not item.is_partial:  # An edit or a quote may be in the file of another day.
                        item.day_in = [archives.index(each.archive) for each in covering if each.same_day(export, name)]
                yield item

    def _event(self, room: str, event: dict[str, Any], where: str) -> Iterator[Item]:
        subtype = text(event.get("subtype"))
        if subtype in _OF_BOTS and (added := _ADDED.search(text(event.get("text")))):
            yield Alias(added[1], html.unescape(added[2]), _NOTICE)
        if subtype in ("channel_name", "group_name") and event.get("old_name"):
            yield RoomName(room, str(event["old_name"]))
        if subtype.startswith(_NOTICES):
            yield Loss("notice of the old server, such as who joined", where)
        elif subtype in ("message_deleted", "tombstone"):
            ref = event.get("deleted_ts") or event.get("original_ts") or (event.get("original") or event)["ts"]
            yield Deletion(room, str(ref))
        elif subtype == "message_changed":
            # Workspaces that keep all versions list each edit as an event of its own.
            ref = event.get("original_ts") or (event.get("message") or event["original"])["ts"]
            if event.get("message"):
                yield from slack_fields.unused_of_message(event, (), (), where)
            now = event.get("message") or {"thread_ts": (event.get("original") or {}).get("thread_ts"), **event}
            yield from self._message(room, {"edited": {"ts": event["ts"]}, **now, "ts": ref}, where, is_partial=True)
        else:
            yield from self._message(room, event, where)
            # A reply that was also sent to the channel quotes the thread's first message, which may be too old.
            root = event.get("root")
            if type(root) is dict and root.get("ts") and root.get("subtype") != "tombstone":
                yield from checked(self._message(room, root, where, is_partial=True), where)

    def _message(self, room: str, event: dict[str, Any], where: str, *, is_partial: bool = False) -> Iterator[Item]:
        ts = str(event["ts"])
        user, is_bot = self._author(event)
        yield from self._aliases(event, user)
        attachments, previews = event.get("attachments"), []
        # Slack made the previews of links, not the author. Without a text, though, only the preview has the link.
        if not is_bot and attachments and (event.get("text") or event.get("blocks")):
            previews = [one for one in attachments if _is_preview(one)]
            attachments = [one for one in attachments if not _is_preview(one)]
        attachments = list(slack_forwards.flattened(attachments)) if attachments else []
        quotes = list(map(slack_forwards.as_quote, attachments))
        content = event | {"attachments": quotes} if "attachments" in event else event
        message = Message(room, ts, _ms(ts), user, markdown_of(content, self._names, self._links.names))
        if is_bot and has_controls(event):
            yield Loss("buttons and menus of a bot's message: only their text is kept", where)
        if event.get("subtype") in _CALLS:
            yield Loss("huddle or call: only its text is kept", where)
        message.is_partial = is_partial
        message.hook = {"ID": 0} if is_bot else None
        message.reply_to = "" if (parent := str(event.get("thread_ts") or ts)) == ts else parent
        message.thread_only = bool(message.reply_to) and event.get("subtype") not in _BROADCASTS
        if edited := event.get("edited"):
            message.edited_ms = _ms(edited.get("ts") or 0)
        message.pinned = bool(event.get("pinned_to")) or (room, ts) in self._pins
        shared = [event["file"]] if event.get("file") and event.get("subtype") != "file_comment" else []
        # Until 2018, reactions belonged to the file or the comment.
        subject = shared[0] if shared else event.get("comment") or {}
        for reaction in event.get("reactions") or subject.get("reactions") or ():
            emoji = emoji_of(reaction["name"]) or f":{reaction['name']}:"
            users = reaction.get("users") or ()
            message.reactions += [(emoji, self._names.get(id) or text(id)) for id in users]
            if (reaction.get("count") or 0) > len(users):
                yield Loss("reactions whose people the export does not name", where)
        own_files = event.get("files") or shared
        if own_files:
            message.pinned |= any((room, file.get("id")) in self._pins for file in own_files)
        for file in slack_forwards.all_files(own_files, attachments) if own_files or attachments else ():
            yield from slack_fields.unused_of_file(file, text(event.get("text")), where)
            if file.get("is_external") and file.get("url_private"):
                line = f"{literal(_file_name(file))}: {finished(link(url_of(file['url_private']), ''))}"
                message.text = f"{message.text}\n{line}".lstrip()
            else:
                message.files.append(self._file(file))
        if "=xoxe-" in message.text:
            message.text = _TOKEN.sub("", message.text)
        message.text, message.links = self._links.found_in(message.text)
        message.link_preview = first_preview(previews, message.text) if previews else None
        if len(previews) > bool(message.link_preview):
            yield Loss("preview of a link", where)
        elif previews and (previews[0].get("image_url") or previews[0].get("thumb_url")):
            yield Loss("picture in the preview of a link", where)
        yield from slack_fields.unused_of_message(event, attachments, previews if message.link_preview else (), where)
        yield message

    def _file(self, file: dict[str, Any]) -> dict[str, Any]:
        id, mode = text(file.get("id")), text(file.get("mode"))
        path = self._uploads.get(id) or file.get("url_private_download") or file.get("url_private")
        found: dict[str, Any] = {"ID": id, "Path": text(path), "Name": _file_name(file)}
        found |= {"Type": text(file.get("mimetype")), "Alt": text(file.get("alt_txt"))}
        if found["Type"] == _CANVAS:  # It is downloaded as HTML, and its name is often "Untitled".
            found |= {"Name": f"{text(file.get('title')) or found['Name']}.html", "Type": "text/html"}
        if mode == "tombstone" or (mode in _ABSENT and not path):
            found["Missing"] = _ABSENT[mode]
        elif mode == "snippet" and file.get("preview"):
            found["Excerpt"] = fenced(text(file["preview"]).replace("\r\n", "\n"))
        if file.get("subtype") == "slack_audio":
            found |= {"DurationMs": file.get("duration_ms"), "Waveform": file.get("audio_wave_samples")}
        return found | {"Width": file.get("original_w"), "Height": file.get("original_h")}

    def _aliases(self, event: dict[str, Any], author: str) -> Iterator[Item]:
        """What a message tells about the name behind an ID. Other messages of that author may have only the ID."""
        if id := text(event.get("bot_id")):
            if name := text((event.get("bot_profile") or {}).get("name")):
                yield Alias(id, name, _PROFILE)
            elif author == id:
                yield Alias(id, NAMELESS_BOT, _NOWHERE)
            elif author == event.get("username"):
                yield Alias(id, author, _OTHER_MESSAGE)
        elif (id := text(event.get("user"))) and id not in self._names and author != id:
            yield Alias(id, author, _PROFILE)

    def _author(self, event: dict[str, Any]) -> tuple[str, bool]:
        """The name, and whether it is a program's."""
        id = text(event.get("user") or (event.get("comment") or {}).get("user"))
        is_bot = bool(event.get("bot_id")) and id not in self._people
        if is_bot or not id or self._is_bot(id):
            name = event.get("username") or (event.get("bot_profile") or {}).get("name") or self._names.get(id)
            return text(name or event.get("bot_id")) or NAMELESS_BOT, True
        if id in self._names:
            return self._names[id], False
        # Somebody of another workspace, in a shared channel.
        profile = event.get("user_profile") or {}
        name = text(profile.get("name") or profile.get("real_name")) or id
        return (f"{name}-{id}" if name in self._taken else name), False

    def open(self, path: str) -> IO[bytes]:
        if not path.startswith(FILES_URL):
            if path.startswith(("http://", "https://")):
                raise FileNotFoundError(errno.ENOENT, f"only links to {FILES_URL} can be fetched")
            export, name = self._packed.get(path) or (self._exports[0], path)
            return export.archive.open(name)
        if not self._download:
            raise FileNotFoundError(errno.ENOENT, "the export has only a link; --download-files fetches it")
        _require_temporary_files()
        pause_s = 0.0
        for attempt in range(ATTEMPTS):
            if pause_s:
                sleep(min(pause_s, _PAUSE_MAX_S))
            pause_s = 1 << attempt
            try:
                return _downloaded(path)
            except httpx2.HTTPStatusError as error:
                status, headers = error.response.status_code, error.response.headers
                if status in _GONE:
                    raise FileNotFoundError(errno.ENOENT, f"Slack answers {status}") from None
                why = f"it answers {status}"
                pause_s = max(pause_s, retry_after_s(headers.get("Retry-After"), headers.get("Date")))
            except FileNotFoundError, httpx2.InvalidURL, UnicodeError:
                raise FileNotFoundError(errno.ENOENT, "its link is not valid any more") from None
            except (OSError, httpx2.RequestError) as error:
                why = str(error)
        raise BadExport(f"cannot download from {FILES_URL}: {why}; the same command goes on from here")


def _is_preview(attachment: dict[str, Any]) -> bool:
    return not attachment.get("is_share") and "from_url" in attachment


def _documents(export: SlackExport, name: str) -> Iterator[Item]:
    for one in filter(None, export.archive.document(name)):
        title = one.get("title") or one.get("name") or "untitled"
        yield Loss("canvas, list or transcript, unless a message has it as a file", f"{title} ({one.get('id')})")


def _integrations(export: SlackExport, name: str) -> Iterator[Item]:
    for one in export.archive.document(name):
        if title := text(one.get("service_type") or one.get("app_type")):
            yield Loss("integration", title)
            if re.fullmatch("[0-9]{1,30}", number := str(one.get("service_id"))):
                yield Alias(_bot_id(int(number)), title, _LOG)


def _bot_id(service_id: int) -> str:
    """Messages write each three decimal digits of an integration's number as two of base 34."""
    groups = map(int, f"{service_id:015,}".split(","))
    return "B" + "".join(_ID_DIGITS[group // 34] + _ID_DIGITS[group % 34] for group in groups)


def _status(profile: dict[str, Any]) -> str:
    code, words = (str(profile.get(name) or "") for name in ("status_emoji", "status_text"))
    return f"{emoji_of(code) or code} {html.unescape(words)}".strip()


def _end_ms(end_s: Any) -> int:
    """The end of a guest's access or of a status. 0: it has none."""
    return end_s * 1000 if type(end_s) is int and 0 < end_s < _YEAR_3000_S else 0


def _file_name(file: dict[str, Any]) -> str:
    return text(file.get("name") or file.get("title") or file.get("id"))


def _require_temporary_files() -> None:
    """Raise BadExport without a folder for them, as in a read-only container. Else each link would seem dead."""
    try:
        tempfile.TemporaryFile().close()
    except OSError as error:
        raise BadExport(f"downloads need a writable folder: name one in TMPDIR ({error.strerror})") from None


def _downloaded(url: str) -> IO[bytes]:
    try:
        http = httpx2.Client(verify=client_context(), follow_redirects=True, timeout=60)
    except (ImportError, ValueError, httpx2.InvalidURL) as error:
        raise BadExport("HTTPS_PROXY, HTTP_PROXY or ALL_PROXY names no HTTP proxy, or NO_PROXY is malformed") from error
    with http, http.stream("GET", url, headers={"Accept-Encoding": "identity"}) as answer, ExitStack() as on_error:
        answer.raise_for_status()
        if answer.history and answer.headers.get("Content-Type", "").lower().startswith("text/html"):
            raise FileNotFoundError  # A link whose token was revoked leads to the login page.
        copy = on_error.enter_context(tempfile.TemporaryFile())
        copy.writelines(answer.iter_raw())
        on_error.pop_all()
    copy.seek(0)
    return copy


def _ms(ts: Any) -> int:
    return int(Decimal(str(ts)) * 1000)
