"""Reads a Mattermost bulk export: JSON Lines, alone or in a ZIP with the files under `data/`.

The fields are those of `imports/import_types.go` in Mattermost's server, and `export.go` beside it fills them.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from typing import IO, Any

from raftchat.import_export import mattermost_people as people
from raftchat.import_export.archive import Archive
from raftchat.import_export.fields import in_lower_case
from raftchat.import_export.mattermost_fields import unused_fields
from raftchat.import_export.mattermost_posts import thread
from raftchat.import_export.mattermost_teams import Teams
from raftchat.import_export.model import UNKNOWN_LINE, BadExport, Emoji, Item, Loss, Part, text, unused_field

VERSION = 1
LINE_TYPES = (
    *("version", "role", "scheme", "team", "channel", "user", "bot"),
    *("post", "emoji", "direct_channel", "direct_post"),
)


class MattermostReader:
    def __init__(self, archive: Archive) -> None:
        self._archive = archive
        self._name = archive.lines_name()
        self.size_bytes = archive.size_of(self._name)
        self._teams = Teams()

    def parts(self) -> Iterator[Part]:
        self._teams.read(self._archive, self._name)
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
        kind, where = text(line["type"]), f"{self._name}, line {number}"
        if kind not in LINE_TYPES:
            yield Loss(UNKNOWN_LINE + kind[:40], where)
            return
        yield from self._record(kind, line[kind] if kind == "version" else in_lower_case(line[kind]), number, where)
        known = ("type", kind, "info" if kind == "version" else "type")
        yield from (unused_field(name, where) for name, value in line.items() if value and name not in known)

    def _record(self, kind: str, given: Any, number: int, where: str) -> Iterator[Item]:
        match kind:
            case "version" if float(given) != VERSION:
                raise BadExport(f"{where}: Mattermost's format {given} cannot be imported, only its format {VERSION}")
            case "role" | "scheme":
                yield Loss(f"permissions of a {kind}: only who may join and post is imported", text(given["name"]))
            case "team":
                yield from self._teams.team(given, where)
            case "channel":
                yield from self._teams.channel(given, where)
            case "user":
                yield from people.user(given, self._teams)
            case "bot":
                yield from people.bot(given)
            case "emoji":
                yield Emoji(text(given["name"]).lower(), people.file_at(given["image"]))
                yield from unused_fields("emoji", given, where)
            case "direct_channel":
                yield from people.direct_channel(given, where)
            case "post":
                yield from thread(f"{given['team']}/{given['channel']}", given, self._teams, number, where)
            case "direct_post":
                # Not every such post has a line for its channel.
                yield from people.direct_channel({"members": given["channel_members"]}, where)
                yield from thread(people.direct_ref(given["channel_members"]), given, self._teams, number, where)
