"""Reads the settings of Slack's conversations, and names for the report the fields that the chat cannot hold.

Whatever is not listed here is reported, so a field that Slack adds is not lost in silence. The fields are those of the
objects in Slack's Web API. Tools such as slackdump export more of them than Slack does. Blocks are not listed, because
their conversion shows every field that it does not know.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from raftchat.import_export.model import Loss, unused_field
from raftchat.import_export.slack_forwards import is_forward
from raftchat.slack_text.mrkdwn import parts_of

_ATTACHMENT = (
    "id fallback color pretext author_name author_link author_subname title title_link text fields blocks actions"
    " callback_id image_url footer mrkdwn_in from_url original_url"
)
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
        "message": "type subtype ts text mrkdwn blocks attachments files file comment upload edited reactions pinned_to"
        " user username user_profile team user_team source_team bot_id bot_profile bot_link app_id display_as_bot"
        " thread_ts root parent_user_id replies reply_count reply_users reply_users_count latest_reply message"
        " original_ts event_ts hidden client_msg_id channel permalink x_files subscribed last_read unread_count",
        "message.edited": "ts user",
        "message.reactions": "name users count",
        "message.attachments": _ATTACHMENT,
        "message.attachments.fields": "title value short",
        "message.forward": f"{_ATTACHMENT} message_blocks attachments files ts channel_id channel_name channel_team"
        " author_id author_icon msg_subtype private_channel_prompt",
        "message.preview": "id fallback title title_link text from_url original_url service_name service_url",
        "file": "id name mimetype filetype pretty_type size mode subtype alt_txt original_w original_h duration_ms"
        " audio_wave_samples reactions created timestamp updated user username user_team display_as_bot channels groups"
        " ims shares skipped_shares has_more_shares comments_count editable edit_link file_access has_rich_preview"
        " media_display_type lines lines_more public_url_shared is_public is_external",
    }.items()
}
"""By record, the fields that are not reported: they are imported, follow from others, or hold a passing state."""
_DERIVED = {
    record: re.compile(pattern)
    for pattern, records in {
        r"is_\w+|image_\w+|\w+_normalized|\w+_team_ids?": "user user.profile conversation conversation.properties",
        r"is_\w+|image_\w+|thumb_(?:width|height)": "message.attachments message.forward",
        r"is_\w+|(?:image|thumb|video_html)_\w+": "message.preview",
        r"(?:thumb|url|permalink|preview|external|image|deanimate|mp4|hls)\w*|aac|pjpeg|converted_pdf": "file",
    }.items()
    for record in records.split()
}
"""By record, patterns of fields that are not reported: flags, sizes, and Slack's own copies of a file."""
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


def unused_of_message(
    event: Mapping[str, Any], attachments: Iterable[Any], previews: Iterable[Any], where: str
) -> Iterator[Loss]:
    """Yield a loss for each field of a message that is not imported.

    `attachments`: those that became quotes. `previews`: those from which the preview of a link was chosen.
    """
    yield from _unused("message", event, where)
    yield from _unused("message.edited", event.get("edited"), where)
    for one in parts_of(event["reactions"]) if "reactions" in event else ():
        yield from _unused("message.reactions", one, where)
    for one in parts_of(list(attachments)) if attachments else ():
        yield from _unused("message.forward" if is_forward(one) else "message.attachments", one, where)
        for field in parts_of(one.get("fields")):
            yield from _unused("message.attachments.fields", field, where)
    for one in previews:
        yield from _unused("message.preview", one, where)


def unused_of_file(file: Mapping[str, Any], message_text: str, where: str) -> Iterator[Loss]:
    rest, name = dict(file), str(file.get("name") or "")
    if not name or str(rest.get("title")) in (name, os.path.splitext(name)[0]) or file.get("filetype") == "quip":
        rest.pop("title", None)  # It repeats the name, or becomes the name, as that of a canvas does.
    if any(str(one.get("comment")) in message_text for one in parts_of(file.get("initial_comment"))):
        del rest["initial_comment"]
    if any(one.get("status") == "none" for one in parts_of(file.get("transcription"))):
        del rest["transcription"]
    return _unused("file", rest, where)


def is_for_announcements(room: Mapping[str, Any]) -> bool:
    limit = _posting_limit(room)
    return bool(_kinds(limit) or limit.get("user")) and not any(map(_kinds(limit).count, _EVERYBODY))


def _posting_limit(room: Mapping[str, Any]) -> Mapping[str, Any]:
    limit = room["properties"].get("posting_restricted_to") if type(room.get("properties")) is dict else None
    return limit if type(limit) is dict else {}


def _kinds(limit: Mapping[str, Any]) -> list[Any]:
    return limit["type"] if type(limit.get("type")) is list else []


def _unused(record: str, given: Any, where: str) -> Iterator[Loss]:
    if type(given) is not dict or _USED[record].issuperset(given):
        return
    for name, value in given.items():
        if name in _USED[record] or (record in _DERIVED and _DERIVED[record].fullmatch(name)):
            continue
        # Some tools write an object of empty values for what is not set.
        if any(value.values()) if type(value) is dict else value:
            yield unused_field(f"{record}.{name}", where)
