"""The teams, channels and permissions of a Mattermost export. People and posts cannot be understood without them."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from raftchat.import_export.archive import Archive
from raftchat.import_export.fields import in_lower_case
from raftchat.import_export.link_finding import mattermost_references
from raftchat.import_export.mattermost_fields import is_time, unused_fields
from raftchat.import_export.model import Item, Link, Loss, Room, Team, text, topic_of

_OF_TEAMS = re.compile(r'"type"\s*:\s*"(?:team|channel|scheme|role)"')
_TO_READ_PUBLIC = ("join_public_channels", "read_public_channel")
_RANDOM_NAME = re.compile("[a-z0-9]{26}|[a-f0-9]{32}")
"""A channel gets one if its display name has no Latin letters."""


class Teams:
    def __init__(self) -> None:
        self._lines: dict[str, dict[str, dict[str, Any]]] = defaultdict(dict)
        """By type, and by name."""
        self.channels: dict[str, set[str]] = {}
        """The names of each team's channels. A deleted team is not here."""
        """The `ref` of each public channel."""
        self._teams_of_name: dict[str, set[str]] = defaultdict(set)
        self._teams_of_title: dict[str, set[str]] = defaultdict(set)

    def read(self, archive: Archive, name: str) -> None:
        """Collect the file's teams, channels, schemes and roles. The second pass reports the malformed ones."""
        for part in archive.line_parts(name, self._note, only=_OF_TEAMS):
            list(part.read())

    def _note(self, line: dict[str, Any], number: int) -> tuple[()]:
        kind, given = line["type"], in_lower_case(line[line["type"]])
        name = text(given["name"])
        if kind == "channel":
            self.channels.setdefault(team := text(given["team"]), set()).add(name)
            self._teams_of_name[name].add(team)
            self._teams_of_title[text(given.get("display_name"))].add(team)
        else:
            self._lines[kind][name] = given
        if kind == "team":
            self.channels.setdefault(name, set())
        return ()

    def team(self, given: dict[str, Any], where: str) -> Iterator[Item]:
        ref = text(given["name"])
        is_open = given.get("allow_open_invite") is True and given.get("type") not in ("I", "i")
        is_open = is_open and self._allows("system_user", "join_public_teams")
        yield Team(text(given.get("display_name")) or ref, ref=ref, is_open=is_open)
        if given.get("description"):
            yield Loss("description of a team", f"{ref}: {text(given['description'])}")
        yield from self._missing_scheme(given, ref)
        yield from unused_fields("team", given, where)

    def channel(self, given: dict[str, Any], where: str) -> Iterator[Item]:
        team, name, title = text(given["team"]), text(given["name"]), text(given.get("display_name"))
        ref, its_team = f"{team}/{name}", self._lines["team"].get(team, {})
        if not its_team:  # Without a line, nothing says that others could join it.
            yield Team(ref=team)
        room = Room(ref, title if title and _RANDOM_NAME.fullmatch(name) else name, team=team)
        room.settings = {"Title": title, "Archived": is_time(given.get("deleted_at"))}
        if title and len(self._teams_of_title[title]) > 1:
            room.settings["Title"] = f"{title} ({text(its_team.get('display_name')) or team})"
        room.topic = topic_of(text(given.get("header")), text(given.get("purpose")))
        room.links, _ = self.links_in(room.topic, team)
        if given["type"] != "O":
            room.kind = "private"
        elif not any(self._allows("team_user", each, its_team) for each in _TO_READ_PUBLIC):
            room.kind = "private"
            yield Loss("public channel that people could not join: now private", ref)
        if not self._allows("channel_user", "create_post", given, its_team):
            room.settings["Announcements"] = True
            yield Loss("read-only channel: now for announcements, to which all may reply", ref)
        yield room
        yield from self._missing_scheme(given, ref)
        yield from unused_fields("channel", given, where)

    def links_in(self, markdown: str, team: str, mentions: Any = None) -> tuple[list[Link], int]:
        """Return a text's links to channels, and the number of its links to posts, which cannot be rewritten.

        `team` is empty in a direct channel. There, a post's `channel_mentions` may tell whose `~channel` it means.
        """
        links, to_posts = [], 0
        for found in mattermost_references(markdown) if "~" in markdown or "://" in markdown else ():
            start, name, its_team = found.start(), found["channel"], found["team"]
            if typed := (found["name"] or "").lower():
                name = typed if typed in self._teams_of_name else typed.rstrip("_-")
                its_team = team or self._team_of(name, mentions)
            if name in self.channels.get(its_team, ()):
                span = (start, start + 1 + len(name)) if typed else found.span()
                # A channel with a random name gets its title as the new one, and only its members may know that.
                is_named, room = not _RANDOM_NAME.fullmatch(name), f"{its_team}/{name}"
                links.append(Link(span=span, form="tag" if typed else "url", room=room, ref="", is_named=is_named))
            to_posts += not name and its_team in self.channels
        return links, to_posts

    def _team_of(self, channel: str, mentions: Any) -> str:
        told = mentions.get(channel) if type(mentions) is dict else None
        if type(told) is dict and told.get("team_name"):
            return str(told["team_name"])
        teams = self._teams_of_name.get(channel, ())
        return next(iter(teams)) if len(teams) == 1 else ""

    def _allows(self, role: str, permission: str, *places: dict[str, Any]) -> bool:
        """Whether a role has a permission, by the scheme of the first place that has one, or else by the server's role.

        True if the export does not say: these are Mattermost's defaults.
        """
        schemes = (self._lines["scheme"].get(text(place.get("scheme")), {}) for place in places)
        roles = (*(scheme.get(f"default_{role}_role") for scheme in schemes), self._lines["role"].get(role))
        return next((permission in (each.get("permissions") or ()) for each in roles if type(each) is dict), True)

    def _missing_scheme(self, given: dict[str, Any], ref: str) -> Iterator[Loss]:
        if given.get("scheme") and text(given["scheme"]) not in self._lines["scheme"]:
            yield Loss("permission scheme that the export lacks: check who may post", ref)
