"""Reads the settings of Slack's people and conversations, and names for the report those that the chat cannot hold.

Whatever is not listed here is reported, so a field that Slack adds is not lost in silence. The fields are those of the
user and conversation objects in Slack's Web API. Tools such as slackdump export more of them than Slack does.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from raftchat.import_export.model import Loss, unused_field

_USED = {
    record: frozenset(names.split())
    for record, names in {
        "user": "id team_id teams name real_name deleted tz locale profile has_2fa two_factor_type enterprise_user"
        " tz_label tz_offset color updated presence who_can_share_contact_card",
        "user.profile": "display_name real_name first_name last_name title email status_text status_emoji"
        " status_expiration guest_expiration_ts status_text_canonical status_emoji_display_info avatar_hash team"
        " huddle_state huddle_state_expiration_ts",
        "conversation": "id name previous_names creator members topic purpose pins properties created updated"
        " num_members user unlinked priority last_read latest unread_count unread_count_display",
        "conversation.properties": "posting_restricted_to",
    }.items()
}
"""By record, the fields that are not reported: they are imported, follow from others, or hold a passing state."""
_DERIVED = re.compile(r"is_\w+|image_\w+|\w+_normalized|\w+_team_ids?")
_ADMINISTRATORS = ("admin", "owner")
_EVERYBODY = ("ee", "ra")
"""Slack's codes in `posting_restricted_to` for everybody but guests, and for everybody."""


def unused_of_user(user: Mapping[str, Any], name: str) -> Iterator[Loss]:
    if user.get("has_2fa"):
        yield Loss("second factor: set it up again", name)
    yield from _unused("user", user, name)
    yield from _unused("user.profile", user.get("profile"), name)


def unused_of_conversation(room: Mapping[str, Any], name: str) -> Iterator[Loss]:
    limit = _posting_limit(room)
    if is_for_announcements(room) and (limit.get("user") or not any(map(_kinds(limit).count, _ADMINISTRATORS))):
        yield Loss("people who could post in a restricted channel: now only administrators and owners can", name)
    yield from _unused("conversation", room, name)
    yield from _unused("conversation.properties", room.get("properties"), name)


def is_for_announcements(room: Mapping[str, Any]) -> bool:
    limit = _posting_limit(room)
    return bool(_kinds(limit) or limit.get("user")) and not any(map(_kinds(limit).count, _EVERYBODY))


def _posting_limit(room: Mapping[str, Any]) -> Mapping[str, Any]:
    limit = room["properties"].get("posting_restricted_to") if type(room.get("properties")) is dict else None
    return limit if type(limit) is dict else {}


def _kinds(limit: Mapping[str, Any]) -> list[Any]:
    return limit["type"] if type(limit.get("type")) is list else []


def _unused(record: str, given: Any, where: str) -> Iterator[Loss]:
    for name, value in given.items() if type(given) is dict else ():
        # Some tools write an object of empty values for what is not set.
        is_set = any(value.values()) if type(value) is dict else value
        if is_set and name not in _USED[record] and not _DERIVED.fullmatch(name):
            yield unused_field(f"{record}.{name}", where)
