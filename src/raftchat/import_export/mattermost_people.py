"""Reads the people and bots of a Mattermost export, and their memberships in channels."""

from __future__ import annotations

import os
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.rooms.record_rows import BY_DEFAULT, ONLY_MENTIONS
from raftchat.common.units import TIME_MAX_MS
from raftchat.import_export.choices import set_keywords, set_language
from raftchat.import_export.fields import in_lower_case
from raftchat.import_export.mattermost_fields import is_time, unused_fields
from raftchat.import_export.mattermost_teams import Teams
from raftchat.import_export.model import (
    MALFORMED,
    UNREADABLE,
    Item,
    Loss,
    Member,
    Person,
    Room,
    checked,
    profile_of,
    text,
    unused_field,
)

_LEVELS = {"all": "all", "none": "nothing"}
_LEVELS_IF_ALL = {"mention": ONLY_MENTIONS, "none": "nothing"}
"""Replaces `_LEVELS` for a person whose default is `all`. In both, a level that is missing means the default."""
_KEPT_ROLES = frozenset(
    ("system_admin", "system_user", "system_guest", "team_user", "team_guest", "channel_user", "channel_guest")
)


def user(given: dict[str, Any], teams: Teams) -> Iterator[Item]:
    name, roles = text(given["username"]), text(given.get("roles")).lower().split()
    given = given | {"teams": list(map(in_lower_case, given.get("teams") or ()))}
    # The export keeps the account of somebody who was removed from all teams, and whose teams were deleted.
    own = [team for team in given.get("teams") or () if text(team["name"]) in teams.channels]
    person = Person(name, admin="system_admin" in roles, disabled=is_time(given.get("delete_at")))
    person.external = "system_guest" in roles or any("team_guest" in text(team.get("roles")).lower() for team in own)
    person.teams = [] if person.external else [team["name"] for team in own]
    if teams.channels and not (own or person.admin or person.disabled):
        person.disabled = True
        yield Loss("person who is in no team: the account is disabled", name)
    if given.get("auth_service") not in (None, "", "email") and not person.disabled:
        what = "account of single sign-on: check that its provider still has the person"
        yield Loss(what, f"{name}: {text(given['auth_service'])}")
    yield from _describe(person, given)
    yield from set_language(person, given.get("locale"))
    yield from _choose_notifications(person, settings := given.get("notify_props") or {})
    yield from _lost_roles(roles, name)
    for team in given.get("teams") or ():
        if team in own:
            yield from _team_member(person, team, teams)
        else:
            yield Loss("membership in a team that the export lacks", f"{name} in {team['name']}")
    yield person
    yield from unused_fields("user", given, name)
    yield from unused_fields("user.notify_props", settings, name)


def bot(given: dict[str, Any]) -> Iterator[Item]:
    """Read a bot's line. The export does not say which channels the bot was in, so it is in none."""
    name = text(given["username"])
    person = Person(name, disabled=is_time(given.get("delete_at")), bot_commands=[], bot_options={"InvitedOnly": True})
    person.avatar = file_at(given["profile_image"]) if given.get("profile_image") else None
    person.profile = profile_of(display_name=given.get("display_name"), title=given.get("description"))
    yield person
    yield from unused_fields("bot", given, name)


def _describe(person: Person, given: dict[str, Any]) -> Iterator[Loss]:
    """Fill in a person's profile and avatar. A bulk export has no time zones."""
    person.avatar = file_at(given["profile_image"]) if given.get("profile_image") else None
    full_name = " ".join(profile_of(first=given.get("first_name"), last=given.get("last_name")).values())
    if full_name and given.get("nickname") not in (None, "", full_name, person.name):
        yield Loss("nickname of a person who has a full name", f"{person.name}: {given['nickname']}")
    person.profile = profile_of(
        display_name=full_name or given.get("nickname"), title=given.get("position"), email=given.get("email")
    )
    try:
        if status := given.get("custom_status"):
            end = datetime.fromisoformat(text(status.get("expires_at")) or "0001-01-01T00:00:00Z")
            # Go writes the year 1 for "never". Without an offset, the time would depend on the machine.
            person.status_until_ms = int(end.timestamp() * 1000) if 1970 < end.year < 3000 and end.tzinfo else 0
            picture = (emoji_of(name) or f":{name}:") if (name := text(status.get("emoji"))) else ""
            person.profile |= profile_of(status=f"{picture} {text(status.get('text'))}".strip())
            yield from unused_fields("user.custom_status", status, person.name)
    except MALFORMED as error:  # It must not cost a person the account.
        yield Loss(UNREADABLE, f"the status of {person.name}: {error}")


def _choose_notifications(person: Person, settings: dict[str, Any]) -> Iterator[Loss]:
    if settings.get("desktop") == "all":
        person.settings["Notify"] = "all"
    elif settings.get("desktop") == "none":  # The level `nothing` would also hide mentions, which this one does not.
        yield unused_field("user.notify_props.desktop", f"{person.name}: none")
    if settings.get("desktop_sound") in ("false", False):
        person.settings["Sound"] = "none"
    if settings.get("email") in ("false", False):
        person.mail = {"Missed": False}
    given = settings.get("mention_keys") or ""
    typed = map(str, given) if type(given) is list else [str(given)]
    # Older servers list the person's `@name`, which is a mention anyway.
    words = (word for each in typed for word in each.split(","))
    yield from set_keywords(person, (word for word in words if word.strip() != f"@{person.name}"))


def _lost_roles(roles: list[str], where: str) -> Iterator[Loss]:
    return (Loss(f"role {role}", where) for role in roles if role not in _KEPT_ROLES)


def _team_member(person: Person, team: dict[str, Any], teams: Teams) -> Iterator[Item]:
    name = person.name
    yield from _lost_roles(text(team.get("roles")).split(), f"{name} in {team['name']}")
    yield from unused_fields("user.teams", team, f"{name} in {team['name']}")
    for channel in team.get("channels") or ():
        yield from checked(_channel_member(person, team["name"], channel, teams), f"a channel of {name}")


def _channel_member(person: Person, team: str, given: dict[str, Any], teams: Teams) -> Iterator[Item]:
    name, ref, roles = person.name, f"{team}/{text(given['name'])}", text(given.get("roles")).split()
    member = Member(ref, name, owner="channel_admin" in roles, starred=bool(given.get("favorite")))
    levels = _LEVELS_IF_ALL if person.settings.get("Notify") == "all" else _LEVELS
    yield from _with_settings(member, given, "user.teams.channels", levels)
    if member.notify == "nothing":  # In Mattermost, a muted channel still shows that one was mentioned.
        person.settings["NameInMuted"] = True
    if given["name"] not in teams.channels[team]:
        yield Loss("membership in a channel that the export lacks", f"{name} in {ref}")
    yield from _lost_roles([role for role in roles if role != "channel_admin"], f"{name} in {ref}")


def direct_ref(users: list[str]) -> str:
    return ",".join(sorted(set(users)))


def direct_channel(given: dict[str, Any], where: str) -> Iterator[Item]:
    """Read a direct channel and its people. Older exports name them in `members`, newer ones in `participants`."""
    people: dict[str, dict[str, Any]] = {text(name): {} for name in given.get("members") or ()}
    people |= {text(one["username"]): one for one in given.get("participants") or ()}
    if not people:
        raise KeyError("participants")
    ref, shown_by = direct_ref([*people]), given.get("shown_by")
    yield Room(ref, ref, "direct", text(given.get("header")), is_notes=len(people) == 1)
    for name, own in people.items():
        member = Member(ref, name, starred=name in (given.get("favorited_by") or ()))
        member.joined = not shown_by or name in shown_by or member.starred
        yield from _with_settings(member, own, "direct_channel.participants", _LEVELS)
    yield from unused_fields("direct_channel", given, where)


def _with_settings(member: Member, given: dict[str, Any], record: str, levels: dict[str, str]) -> Iterator[Item]:
    settings, where = given.get("notify_props") or {}, f"{member.user} in {member.room}"
    is_muted = settings.get("mark_unread") == "mention"
    member.notify = "nothing" if is_muted else levels.get(text(settings.get("desktop")), BY_DEFAULT)
    member.read_ms = read_ms(given.get("last_viewed_at"), given.get("mention_count"))
    yield member
    yield from unused_fields(record, given, where)
    yield from unused_fields(f"{record}.notify_props", settings, where)


def read_ms(last_viewed_ms: Any, unread_mentions: Any) -> int:
    """Return until when a room or thread was read; 0: all of it. One never opened is read, unless it has a mention."""
    return max(min(int(last_viewed_ms or 0), TIME_MAX_MS), 1 if unread_mentions else 0)


def file_at(path: str) -> dict[str, Any]:
    return {"Path": path, "Name": os.path.basename(path)}
