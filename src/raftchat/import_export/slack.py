"""Reads a Slack export: lists of people and conversations, and a folder for each conversation with a file a day.

The format is described in Slack's help article "How to read Slack data exports". An export holds only links to files.
Some tools add the files as `__uploads/ID/NAME`.
"""

from __future__ import annotations

import errno
import http.client
import os
import re
import shutil
import tempfile
import unicodedata
import urllib.error
import urllib.request
from collections.abc import Iterator
from decimal import Decimal
from functools import partial
from time import sleep
from typing import IO, Any

from raftchat.chat.hooks.emoji_names import emoji_of
from raftchat.chat.hooks.slack import markdown_of
from raftchat.import_export.archive import Archive
from raftchat.import_export.model import (
    BadExport,
    Deletion,
    Item,
    Loss,
    Member,
    Message,
    Part,
    Person,
    Room,
    checked,
    text,
)

FILES_URL = "https://files.slack.com/"
"""Links to other places are not downloaded."""
ATTEMPTS = 5
"""For one download. Among thousands, some fail for a moment."""
_PAUSE_MAX_S = 120
_DOCUMENTS = ("canvases.json", "lists.json", "huddle_transcripts.json")
_CANVAS = "application/vnd.slack-docs"
_KINDS = {"channels.json": "public", "groups.json": "private", "dms.json": "direct", "mpims.json": "direct"}
_NOTICES = ("channel_", "group_", "pinned_item", "unpinned_item", "bot_add", "bot_remove")
_GONE = frozenset(range(400, 500)) - {407, 408, 429}
"""Asking again would not help, and one file must not hold up the import for ever."""
_TOKEN = re.compile(r"[?&](?:t|token)=xoxe-[0-9a-z-]+")
"""Slack adds it to the links in an export. It opens the export's files, also those of private conversations."""


class SlackReader:
    def __init__(self, archive: Archive, *, download: bool = False) -> None:
        self._archive, self._download = archive, download
        lists = [name for name in archive.names if os.path.basename(name) in _KINDS]
        if not lists:
            raise BadExport(f"{archive.path} is not a Slack export: it has no channels.json")
        self._root = os.path.dirname(min(lists, key=lambda name: name.count("/")))
        self._people = {user["id"]: user for name in ("org_users.json", "users.json") for user in self._list(name)}
        self._names = {"USLACKBOT": "slackbot"}
        self._taken = {"slackbot"}
        # People of other workspaces may have the same name. It stays with the workspace's own.
        for id, user in sorted(self._people.items(), key=lambda found: bool(found[1].get("is_stranger"))):
            name = str(user.get("name") or id)
            self._names[id] = f"{name}-{id}" if id not in self._names and name in self._taken else name
            self._taken.add(self._names[id])
        self._rooms = [(room, kind) for name, kind in _KINDS.items() for room in self._list(name)]
        self._channels = {room["id"]: str(room.get("name") or room["id"]) for room, _ in self._rooms}
        uploads = os.path.join(self._root, "__uploads/")
        self._uploads = {name.split("/")[-2]: name for name in archive.names if name.startswith(uploads)}
        self._days = [
            name
            for name in archive.names
            if name.endswith(".json") and os.path.dirname(name) != self._root and not name.startswith(uploads)
        ]
        self.size_bytes = sum(map(archive.size_of, self._days))

    def _list(self, name: str) -> list[dict[str, Any]]:
        name = os.path.join(self._root, name)
        try:
            found = self._archive.document(name) if name in self._archive.names else []
        except ValueError as error:
            raise BadExport(f"{self._archive.path}: {name} is not JSON: {error}") from None
        if type(found) is not list or not all(type(one) is dict and type(one.get("id")) is str for one in found):
            raise BadExport(f"{self._archive.path}: {name} is not a list of objects with an id")
        return found

    def parts(self) -> Iterator[Part]:
        yield Part(0, self._people_and_rooms)
        folders = {
            os.path.join(self._root, unicodedata.normalize("NFC", folder)): room
            for room, _ in self._rooms
            for folder in (room["id"], self._channels[room["id"]])
        }
        for name in self._days:
            yield Part(self._archive.size_of(name), partial(self._day, name, folders.get(os.path.dirname(name))))

    def _people_and_rooms(self) -> Iterator[Item]:
        for id, user in self._people.items():
            if not self._is_bot(id):
                # Guests saw only some channels. Here they would see every public room.
                is_guest = bool(user.get("is_restricted") or user.get("is_stranger"))
                if is_guest and not user.get("deleted"):
                    yield Loss("guest's account is disabled, as it would see all public rooms", self._names[id])
                is_admin = bool(user.get("is_admin") or user.get("is_owner"))
                yield Person(self._names[id], admin=is_admin, disabled=is_guest or bool(user.get("deleted")))
        for room, kind in self._rooms:
            yield from checked(self._room(room, kind), f"conversation {room['id']}")
        for name in (os.path.join(self._root, name) for name in _DOCUMENTS):
            if name in self._archive.names:
                yield from checked(self._documents(name), name)

    def _documents(self, name: str) -> Iterator[Item]:
        for one in filter(None, self._archive.document(name)):
            title = one.get("title") or one.get("name") or "untitled"
            yield Loss("canvas, list or transcript, unless a message has it as a file", f"{title} ({one.get('id')})")

    def _is_bot(self, id: str) -> bool:
        return id == "USLACKBOT" or bool(self._people.get(id, {}).get("is_bot"))

    def _room(self, room: dict[str, Any], kind: str) -> Iterator[Item]:
        about = [(room.get(name) or {}).get("value") for name in ("topic", "purpose")]
        topic = markdown_of({"text": about[0] or (about[1] if kind != "direct" else "")}, self._names, self._channels)
        kind = "private" if kind == "public" and room.get("is_private") else kind
        users = {id: self._names.get(id) or text(id) for id in room.get("members") or ()}
        name = str(room.get("name") or ",".join(users.values()) or room["id"])
        yield Room(room["id"], name, kind, topic, archived=bool(room.get("is_archived")))
        for id, user in users.items():
            yield Member(room["id"], user, owner=id == room.get("creator"))

    def _day(self, name: str, room: dict[str, Any] | None) -> Iterator[Item]:
        if room is None:  # It may be private.
            yield Loss("messages of a conversation that the export does not list", name)
            return
        try:
            events = self._archive.document(name)
            if type(events) is not list:
                raise ValueError("it is not a list")
        except ValueError as error:
            yield Loss("unreadable file of messages", f"{name}: {error}")
            return
        for number, event in enumerate(events, 1):
            where = f"{name}, message {number}"
            yield from checked(self._event(room, event, where), where)

    def _event(self, room: dict[str, Any], event: dict[str, Any], where: str) -> Iterator[Item]:
        subtype = text(event.get("subtype"))
        if subtype.startswith(_NOTICES):
            yield Loss("notice of the old server, such as who joined", where)
        elif subtype in ("message_deleted", "tombstone"):
            ref = event.get("deleted_ts") or event.get("original_ts") or (event.get("original") or event)["ts"]
            yield Deletion(room["id"], str(ref))
        elif subtype == "message_changed":
            # Workspaces that keep all versions list each edit as an event of its own.
            ref = event.get("original_ts") or (event.get("message") or event["original"])["ts"]
            now = event.get("message") or {"thread_ts": (event.get("original") or {}).get("thread_ts"), **event}
            yield from self._message(room, {"edited": {"ts": event["ts"]}, **now, "ts": ref}, where)
        else:
            yield from self._message(room, event, where)

    def _message(self, room: dict[str, Any], event: dict[str, Any], where: str) -> Iterator[Item]:
        ts = str(event["ts"])
        user, is_bot = self._author(event)
        content = event
        if not is_bot and event.get("attachments"):  # Slack made the previews of links, not the author.
            own = [one for one in event["attachments"] if one.get("is_share") or "from_url" not in one]
            content = {**event, "attachments": own}
        message = Message(room["id"], ts, _ms(ts), user, markdown_of(content, self._names, self._channels))
        message.hook = {"ID": 0} if is_bot else None
        message.reply_to = "" if (parent := str(event.get("thread_ts") or ts)) == ts else parent
        message.edited_ms = _ms((event.get("edited") or {}).get("ts") or 0)
        message.pinned = bool(event.get("pinned_to")) or any(pin.get("id") == ts for pin in room.get("pins") or ())
        for reaction in event.get("reactions") or ():
            emoji = emoji_of(reaction["name"]) or f":{reaction['name']}:"
            users = reaction.get("users") or ()
            message.reactions += [(emoji, self._names.get(id) or text(id)) for id in users]
            if (reaction.get("count") or 0) > len(users):
                yield Loss("reactions whose people the export does not name", where)
        shared = [event["file"]] if event.get("file") and event.get("subtype") != "file_comment" else []
        for file in event.get("files") or shared:
            name = text(file.get("name") or file.get("title") or file.get("id"))
            if file.get("is_external") and file.get("url_private"):
                message.text = f"{message.text}\n{name}: {file['url_private']}".lstrip()
                continue
            path = self._uploads.get(file.get("id")) or file.get("url_private_download") or file.get("url_private")
            about = {"Type": text(file.get("mimetype")), "Alt": text(file.get("alt_txt"))}
            if about["Type"] == _CANVAS:  # It is downloaded as HTML, and its name is often "Untitled".
                name, about["Type"] = f"{text(file.get('title')) or name}.html", "text/html"
            size = {"Width": file.get("original_w"), "Height": file.get("original_h")}
            message.files.append({"Path": text(path), "Name": name, **about, **size})
        message.text = _TOKEN.sub("", message.text)
        yield message

    def _author(self, event: dict[str, Any]) -> tuple[str, bool]:
        """The name, and whether it is a program's."""
        id = text(event.get("user") or (event.get("comment") or {}).get("user"))
        is_bot = bool(event.get("bot_id")) and id not in self._people
        if is_bot or not id or self._is_bot(id):
            name = event.get("username") or (event.get("bot_profile") or {}).get("name") or self._names.get(id)
            return text(name or event.get("bot_id")) or "bot", True
        if id in self._names:
            return self._names[id], False
        # Somebody of another workspace, in a shared channel.
        profile = event.get("user_profile") or {}
        name = text(profile.get("name") or profile.get("real_name")) or id
        return (f"{name}-{id}" if name in self._taken else name), False

    def open(self, path: str) -> IO[bytes]:
        if not path.startswith(FILES_URL):
            return self._archive.open(path)
        if not self._download:
            raise FileNotFoundError(errno.ENOENT, "the export has only a link; --download-files fetches it")
        pause_s = 0
        for attempt in range(ATTEMPTS):
            if pause_s:
                sleep(min(pause_s, _PAUSE_MAX_S))
            pause_s = 1 << attempt
            try:
                return _downloaded(path)
            except urllib.error.HTTPError as error:
                if error.code in _GONE:
                    raise FileNotFoundError(errno.ENOENT, f"Slack answers {error.code}") from None
                why = f"it answers {error.code}"
                if retry_after := re.fullmatch("[0-9]{1,9}", error.headers.get("Retry-After", "")):
                    pause_s = max(pause_s, int(retry_after[0]))
            except (FileNotFoundError, http.client.InvalidURL, UnicodeError):
                raise FileNotFoundError(errno.ENOENT, "its link is not valid any more") from None
            except (OSError, http.client.HTTPException) as error:
                why = str(error)
        raise BadExport(f"cannot download from {FILES_URL}: {why}; the same command goes on from here")


def _downloaded(url: str) -> IO[bytes]:
    with urllib.request.urlopen(url, timeout=60) as answer:
        if answer.url != url and answer.headers.get_content_type() == "text/html":
            raise FileNotFoundError  # A link whose token was revoked leads to the login page.
        copy = tempfile.TemporaryFile()  # noqa: SIM115
        shutil.copyfileobj(answer, copy)
        if answer.length:
            copy.close()
            raise ConnectionError("the answer ended early")
    copy.seek(0)
    return copy


def _ms(ts: Any) -> int:
    return int(Decimal(str(ts)) * 1000)
