"""Reads a Mattermost bulk export: JSON Lines, alone or in a ZIP with the files under `data/`.

The members are those of `import_types.go` in Mattermost's server.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from typing import IO, Any

from raftchat.import_export.archive import Archive
from raftchat.import_export.model import (
    Item,
    Loss,
    Member,
    Message,
    Part,
    Person,
    Room,
    Team,
    profile_of,
    text,
    topic_of,
)
from raftchat.slack_text.emoji_names import emoji_of, with_emoji
from raftchat.slack_text.message import markdown_of

_CODE = re.compile(r"(```.*?(?:```|\Z)|~~~.*?(?:~~~|\Z)|`[^`\n]+`)", re.DOTALL)
_RANDOM_NAME = re.compile("[a-z0-9]{26}|[a-f0-9]{32}")
"""A channel gets one if its display name has no Latin letters."""


class MattermostReader:
    def __init__(self, archive: Archive) -> None:
        self._archive = archive
        self._name = archive.lines_name()
        self.size_bytes = archive.size_of(self._name)

    def parts(self) -> Iterator[Part]:
        return self._archive.line_parts(self._name, self._line)

    def open(self, path: str) -> IO[bytes]:
        if (name := self._find(path)) is not None:
            return self._archive.open(name)
        folder = os.path.dirname(self._name)
        try:  # The neighbours of a single file are not listed.
            return self._archive.open(os.path.join(folder, "data", path))
        except FileNotFoundError:
            return self._archive.open(os.path.join(folder, path))

    def _find(self, path: str) -> str | None:
        folder = os.path.dirname(self._name)
        return self._archive.find(os.path.join(folder, "data"), path) or self._archive.find(folder, path)

    def unused(self, opened: Iterable[str]) -> Iterable[str]:
        read = {self._name, *map(self._find, opened)}
        return (name for name in self._archive.names if name not in read)

    def _line(self, line: dict[str, Any], number: int) -> Iterator[Item]:
        kind, where = line["type"], f"{self._name}, line {number}"
        given = line[kind]
        if kind == "team":
            ref = text(given["name"])
            yield Team(text(given.get("display_name")) or ref, ref=ref, is_open=bool(given.get("allow_open_invite")))
            if given.get("description"):
                yield Loss("description of a team", f"{ref}: {text(given['description'])}")
        elif kind == "channel":
            yield from _channel(given)
        elif kind in ("user", "bot"):
            yield from _user(given, is_bot=kind == "bot")
        elif kind == "direct_channel":
            users = given.get("members") or [one["username"] for one in given["participants"]]
            yield from _direct(users, given)
        elif kind == "post":
            yield from _thread(f"{given['team']}/{given['channel']}", given, number, where)
        elif kind == "direct_post":
            yield from _direct(given["channel_members"], {})  # Not every such post has a line for its channel.
            yield from _thread(_direct_ref(given["channel_members"]), given, number, where)
        elif kind == "emoji":
            yield Loss("custom emoji", f":{given['name']}:")
        elif kind != "version":
            yield Loss(f"line of the type {kind}", where)


def _channel(given: dict[str, Any]) -> Iterator[Item]:
    team, name, shown = text(given["team"]), text(given["name"]), text(given.get("display_name"))
    ref, header, purpose = f"{team}/{name}", text(given.get("header")), text(given.get("purpose"))
    if shown and _RANDOM_NAME.fullmatch(name):
        name = shown
    access = "public" if given["type"] == "O" else "private"
    archived = bool(given.get("deleted_at"))
    yield Room(ref, name, access, topic_of(header, purpose), team=team, archived=archived, title=shown)


def _user(given: dict[str, Any], *, is_bot: bool) -> Iterator[Item]:
    name, roles = text(given["username"]), text(given.get("roles")).split()
    is_guest = "system_guest" in roles
    person = Person(name, admin="system_admin" in roles, disabled=is_bot or bool(given.get("delete_at")))
    person.external = is_guest
    person.avatar = _file(given["profile_image"]) if given.get("profile_image") else None
    person.teams = [] if is_guest else [text(team["name"]) for team in given.get("teams") or ()]
    full_name = " ".join(profile_of(first=given.get("first_name"), last=given.get("last_name")).values())
    # A bulk export has no time zones.
    person.profile = profile_of(
        display_name=full_name or given.get("nickname") or given.get("display_name"),
        title=given.get("position"),
        email=given.get("email"),
    )
    yield person
    for team in given.get("teams") or ():
        for channel in team.get("channels") or ():
            settings = channel.get("notify_props") or {}
            is_muted = settings.get("mark_unread") == "mention"
            level = "none" if is_muted else settings.get("desktop", "")
            yield Member(
                f"{team['name']}/{channel['name']}",
                name,
                owner="channel_admin" in text(channel.get("roles")),
                starred=bool(channel.get("favorite")),
                notify={"all": "all", "none": "nothing"}.get(level, "mentions"),
            )


def _direct_ref(users: list[str]) -> str:
    return ",".join(sorted(set(users)))


def _direct(users: list[str], channel: dict[str, Any]) -> Iterator[Item]:
    ref = _direct_ref(users)
    yield Room(ref, ref, "direct", text(channel.get("header")), is_notes=len(set(users)) == 1)
    for user in users:
        yield Member(ref, user, starred=user in (channel.get("favorited_by") or ()))


def _thread(room: str, first: dict[str, Any], number: int, where: str) -> Iterator[Item]:
    for place, post in enumerate([first, *(first.get("replies") or ())]):
        if text(post.get("type")).startswith("system_"):
            yield Loss("notice of the old server, such as who joined", where)
            continue
        props = post.get("props") or {}
        parts = [_with_emoji_outside_code(text(post.get("message")))]
        if props.get("attachments"):
            parts.append(markdown_of({"attachments": props["attachments"], "link_names": True}))
        if type(props.get("card")) is str:
            parts.append(props["card"])
        if post.get("flagged_by"):
            yield Loss("mark of a saved message", where)
        markdown = "\n\n".join(filter(None, parts))
        message = Message(room, f"{number}.{place}", int(post["create_at"]), text(post["user"]), markdown)
        if props.get("from_webhook") in ("true", True):  # `user` is who made the hook.
            message.user, message.hook = text(props.get("override_username")) or "webhook", {"ID": 0}
        message.reply_to = f"{number}.0" if place else ""
        message.edited_ms = int(post.get("edit_at") or 0)
        message.pinned = bool(post.get("is_pinned"))
        for reaction in post.get("reactions") or ():
            name = reaction["emoji_name"]
            message.reactions.append((emoji_of(name) or f":{name}:", text(reaction["user"])))
        message.files = [_file(one["path"]) for one in post.get("attachments") or ()]
        yield message


def _with_emoji_outside_code(markdown: str) -> str:
    return "".join(part if number % 2 else with_emoji(part) for number, part in enumerate(_CODE.split(markdown)))


def _file(path: str) -> dict[str, Any]:
    return {"Path": path, "Name": os.path.basename(path)}
