"""The layout of Slack's exports, and which of several belong to one workspace.

An export has lists of people and conversations, and a folder for each conversation with a file a day ("How to read
Slack data exports"). It holds only links to files. Some tools add the files, as `__uploads/ID/NAME` or as
`CONVERSATION/attachments/ID-NAME`, and the avatars as `__avatars/ID/NAME`. The comments on a canvas or a list are a
conversation of their own, in a folder `FC:ID:TITLE`, whose colons may have become other characters.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property
from typing import Any

from raftchat.import_export.archive import IMPORTABLE, Archive, composed
from raftchat.import_export.fields import in_lower_case
from raftchat.import_export.model import MALFORMED, BadExport, printable

KINDS = {"channels.json": "public", "groups.json": "private", "dms.json": "direct", "mpims.json": "direct"}
DOCUMENTS = ("canvases.json", "lists.json", "huddle_transcripts.json")
INTEGRATIONS = "integration_logs.json"
_COMMENTS = "file_conversations.json"
_CANVASES_OF_ROOM = "canvas_in_the_conversation.json"
_OF_FILE = re.compile(r"FC[\W_](F[A-Z0-9]+)(?:[\W_](.*))?", re.DOTALL)
_PEOPLE = ("org_users.json", "users.json")
_UPLOAD = re.compile(r"(?:^|/)(?:__uploads/([^/]+)/|(F[A-Z0-9]+)-)[^/]*$")
_AVATAR = re.compile(r"(?:^|/)__avatars/([^/]+)/[^/]+$")
_DAY = re.compile(r"\d{4}-\d\d-\d\d\.json")


class SlackExport:
    def __init__(self, archive: Archive, root: str, names: list[str]) -> None:
        """`names`: the files below the folder `root`. Raises BadExport."""
        self.archive, self.root = archive, root
        self.people = {user["id"]: user for name in _PEOPLE for user in self._list(name)}
        listed = [(room, kind) for name, kind in KINDS.items() for room in self._list(name)]
        self.rooms = [(room, kind) for room, kind in listed if not _is_of_file(room)]
        self._of_files = [room for room, _ in listed if _is_of_file(room)]
        self.uploads: dict[str, str] = {}
        self.avatars: dict[str, str] = {}
        self.days: list[str] = []
        self.documents: list[str] = []
        """Files that list canvases and the like."""
        self.others: list[str] = []
        """Files that are neither lists nor messages."""
        for name in names:
            folder, base = os.path.split(name)
            if folder == root and base in (*KINDS, INTEGRATIONS, _COMMENTS, *_PEOPLE):
                continue
            if upload := _UPLOAD.search(name):
                self.uploads[upload[1] or upload[2]] = name
            elif avatar := _AVATAR.search(name):
                self.avatars[avatar[1]] = name
            elif base in (DOCUMENTS if folder == root else (_CANVASES_OF_ROOM,)):
                self.documents.append(name)
                continue
            elif name.endswith(".json") and folder != root and (os.path.dirname(folder) == root or self.file_of(name)):
                self.days.append(name)
                continue
            self.others.append(name)
        self._refuse_garbled_folders()

    def _refuse_garbled_folders(self) -> None:
        """Raise BadExport if a ZIP program has garbled a folder's name. Its messages would miss their room."""
        folders = {os.path.basename(os.path.dirname(day)) for day in self.days if not self.file_of(day)}
        found = {self._folders.get(folder) for folder in folders}
        lacking = [name for name, id in self._folders.items() if id not in found and not name.isascii()]
        # `unzip` without a locale writes ñ as #U00f1.
        odd = sorted(name for name in folders - self._folders.keys() if not name.isascii() or "#U" in name)
        if lacking and odd:
            raise BadExport(
                f"{self.archive.path}: the folder {printable(odd[0])} belongs to no channel, and the channel "
                f"{printable(lacking[0])} has no folder. Unpacking may have garbled the names: import Slack's own ZIP, "
                "or give the folder its channel's name (a name in ASCII, if it has no channel)"
            )

    def _list(self, name: str) -> list[dict[str, Any]]:
        name = os.path.join(self.root, name)
        try:
            found = self.archive.document(name) if name in self.archive else []
        except ValueError as error:
            raise BadExport(f"{self.archive.path}: {name} is not JSON: {error}") from None
        if type(found) is not list or not all(type(one) is dict and type(one.get("id")) is str for one in found):
            raise BadExport(f"{self.archive.path}: {name} is not a list of objects with an id")
        try:
            return list(map(in_lower_case, found))
        except ValueError as error:
            raise BadExport(f"{self.archive.path}: {name}: {error}") from None

    def file_of(self, day: str) -> tuple[str, str] | None:
        """Return the ID and title of the canvas or list, if a file of messages has comments on one."""
        # A slash in the title makes a further folder.
        folder = os.path.dirname(day).removeprefix(self.root).lstrip("/")
        found = None if folder in self._folders else _OF_FILE.fullmatch(folder)
        return found and (found[1], found[2] or "")

    def comments(self) -> dict[str, dict[str, Any]]:
        """Return a conversation for each canvas or list that has comments, by the file's ID."""
        of_files = self._of_files
        with contextlib.suppress(BadExport):  # Without its members, a room is private for its last author.
            of_files = of_files + self._list(_COMMENTS)
        named = ((_OF_FILE.fullmatch(_string(room.get("name"))), room) for room in of_files)
        listed = {found[1]: room | {"name": found[2] or ""} for found, room in named if found}
        files = dict(filter(None, map(self.file_of, self.days)))
        rooms = {id: listed.get(id, {"id": id, "name": title}) for id, title in files.items()}
        return {id: room | {"name": f"Comments on {printable(room['name']) or id}"} for id, room in rooms.items()}

    def room_of(self, day: str) -> str | None:
        """The ID of the conversation that a file of messages belongs to."""
        return self._folders.get(os.path.basename(os.path.dirname(day)))

    @cached_property
    def _folders(self) -> dict[str, str]:
        names = [(composed(str(room.get("name") or room["id"])), room["id"]) for room, _ in self.rooms]
        return {id: id for _, id in names} | dict(names)

    @cached_property
    def _team(self) -> str:
        own = [user for user in self.people.values() if not user.get("is_stranger")]
        # The people of shared channels may outnumber a workspace's own, but they do not run it.
        admins = Counter(_string(user.get("team_id")) for user in own if user.get("is_admin") or user.get("is_owner"))
        people = Counter(_string(user.get("team_id")) for user in own)
        return max(filter(None, admins or people), key=lambda team: (admins[team], people[team]), default="")

    @cached_property
    def strangers(self) -> set[str]:
        """The IDs of the people of other organisations. Slack sets `is_stranger` only for some of them."""
        people = self.people.values()
        own = {self._team, *(_organisation(user) for user in people if user.get("team_id") == self._team)} - {""}
        is_of_organisation = os.path.join(self.root, _PEOPLE[0]) in self.archive
        others = (user for user in people if user.get("team_id") and not is_of_organisation)
        return {
            *(user["id"] for user in people if user.get("is_stranger")),
            *(user["id"] for user in others if own and own.isdisjoint((_string(user["team_id"]), _organisation(user)))),
        }

    def members(self) -> set[str]:
        """The IDs of the workspace's people. Without a list of them, those of its channels' members."""
        if self.people:
            return {id for id, user in self.people.items() if not user.get("deleted")}
        lists = (room["members"] for room, _ in self.rooms if type(room.get("members")) is list)
        return {_string(id) for members in lists for id in members}

    def is_of_workspace(self, other: SlackExport) -> bool:
        """Shared channels bring IDs of one workspace into the exports of another, so the team's ID goes first."""
        if self._team and other._team:
            return self._team == other._team
        if self.people and other.people:
            both = self.people.keys() & other.people.keys()
            pairs = [(self.people[id], other.people[id]) for id in both - {"USLACKBOT"}]
            if any("" != _address(one) != _address(two) != "" for one, two in pairs):
                return False
            return any(one.get("name") == two.get("name") for one, two in pairs)
        return not {room["id"] for room, _ in self.rooms}.isdisjoint(room["id"] for room, _ in other.rooms)

    def recency(self) -> tuple[float, int]:
        """Greater for a later export. An export does not say when it was made, but it is later than all it holds."""
        stamps = [user.get("updated") for user in self.people.values()]
        for room, _ in self.rooms:
            about = (room.get(name) for name in ("topic", "purpose"))
            stamps += [room.get("created"), *(one.get("last_set") for one in about if type(one) is dict)]
        stamps += [stamp for times in self._times_of_day(max) for stamp in times]
        return max(_seconds(stamps), default=0), sum(map(self.archive.size_of, self.days))

    def covers(self, room: str, time_s: float) -> bool:
        """Whether the export lists this conversation, and the time lies between its first and last message."""
        return room in self._room_ids and self._span_s[0] <= time_s <= self._span_s[1]

    def shows_deletions(self, older: SlackExport, day: str) -> bool:
        """Whether a message in this file of `older` may have been deleted if this export covers and lacks it.

        The parts of an export that was split by conversation all list every conversation, but share none's messages.
        """
        if self._days_by_room.keys().isdisjoint(older._days_by_room):
            return False
        own = self.same_day(older, day)
        try:
            return own is None or type(self.archive.document(own)) is list
        except ValueError:
            return False

    def same_day(self, older: SlackExport, day: str) -> str | None:
        """Return this export's file for the conversation and day of a file of `older`."""
        return self._days_by_room.get(older.room_of(day), {}).get(os.path.basename(day))

    @cached_property
    def _days_by_room(self) -> dict[str | None, dict[str, str]]:
        found: dict[str | None, dict[str, str]] = {}
        for name in self.days:
            found.setdefault(self.room_of(name), {})[os.path.basename(name)] = name
        return found

    @cached_property
    def _room_ids(self) -> set[str]:
        return {room["id"] for room, _ in self.rooms}

    @cached_property
    def _span_s(self) -> tuple[float, float]:
        first, last = (_seconds([posted for posted, _ in self._times_of_day(pick)]) for pick in (min, max))
        return min(first, default=0), max(last, default=0)

    def _times_of_day(self, pick: Callable[..., str]) -> list[tuple[Any, Any]]:
        """Return when each message of the first (`min`) or last (`max`) day was posted and edited, unvalidated."""
        day = pick(filter(_DAY.fullmatch, map(os.path.basename, self.days)), default="")
        times = []
        for name in (name for name in self.days if name.endswith(day)):
            with contextlib.suppress(*MALFORMED):  # The reader reports it.
                for event in self.archive.document(name):
                    times.append((event.get("ts"), (event.get("edited") or {}).get("ts")))
        return times


def is_day(name: str) -> bool:
    """Whether a file is named like one of messages, also if it is a copy such as `2020-09-13.json.txt`."""
    return _DAY.match(os.path.basename(name).lower()) is not None


def list_names(archive: Archive) -> list[str]:
    """The files that list conversations. Every export has one."""
    return [name for name in archive.names if os.path.basename(name) in KINDS and not _UPLOAD.search(name)]


def exports_in(archive: Archive) -> list[SlackExport]:
    """An organisation's export has a folder for each workspace, with lists of its own. Raises BadExport."""
    roots = set(map(os.path.dirname, list_names(archive)))
    if not roots:
        raise BadExport(f"{archive.path} is not a Slack export: it has no channels.json. {IMPORTABLE}")
    top = min(roots, key=lambda root: (len(root), root))
    below = defaultdict(list)
    for name in archive.names:
        folder = os.path.dirname(name)
        while folder not in roots and folder.strip("/"):
            folder = os.path.dirname(folder)
        below[folder if folder in roots else top].append(name)
    return [SlackExport(archive, root, below[root]) for root in sorted(roots)]


def are_of_one_workspace(some: Sequence[SlackExport], others: Sequence[SlackExport]) -> bool:
    return any(one.is_of_workspace(other) for one in some for other in others)


def workspaces_in(exports: Sequence[SlackExport]) -> dict[SlackExport, str]:
    """The exports that are one workspace of an organisation, each with the name of its folder."""
    return {
        export: os.path.basename(export.root)
        for export in exports
        if os.path.basename(teams := os.path.dirname(export.root)) == "teams"
        and any(os.path.join(os.path.dirname(teams), name) in export.archive for name in _PEOPLE)
    }


def _is_of_file(room: dict[str, Any]) -> bool:
    return _string(room.get("name")).startswith("FC:F")


def _address(user: dict[str, Any]) -> str:
    return _string(user["profile"].get("email")).casefold() if type(user.get("profile")) is dict else ""


def _organisation(user: dict[str, Any]) -> str:
    about = user.get("enterprise_user")
    return _string(about.get("enterprise_id")) if type(about) is dict else ""


def _string(value: Any) -> str:
    return value if type(value) is str else ""


def _seconds(stamps: list[Any]) -> Iterator[float]:
    for stamp in stamps:
        with contextlib.suppress(*MALFORMED):
            yield float(stamp)
