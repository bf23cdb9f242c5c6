"""Names the fields of a Mattermost export that the import does not use, for the report.

Whatever is not listed as used is reported, so a field of a later Mattermost is not lost in silence. The report names
no value: some are passwords, or the secret URLs of integrations.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from raftchat.import_export.model import Loss, unused_field

_READ_MARK = "last_viewed_at mention_count mention_count_root urgend_mention_count msg_count msg_count_root"
"""The counts follow from the time. `urgend` is Mattermost's spelling."""
_POST = "user type message props create_at edit_at flagged_by reactions attachments is_pinned"
_USED = {
    record: frozenset(names.split())
    for record, names in {
        "team": "name display_name type description allow_open_invite scheme",
        "channel": "team name display_name type header purpose scheme deleted_at",
        "user": "username email auth_service auth_data nickname first_name last_name position roles delete_at teams"
        " profile_image notify_props custom_status locale",
        "user.notify_props": "desktop desktop_sound mention_keys email",
        "user.custom_status": "emoji text duration expires_at",
        "user.teams": "name roles channels",
        "user.teams.channels": f"name roles notify_props favorite {_READ_MARK}",
        "user.teams.channels.notify_props": "desktop mark_unread",
        "bot": "username display_name description delete_at profile_image",
        "emoji": "name image",
        "direct_channel": "members participants favorited_by shown_by header",
        "direct_channel.participants": f"username notify_props scheme_user scheme_guest {_READ_MARK}",
        "direct_channel.participants.notify_props": "desktop mark_unread",
        "post": f"team channel channel_members replies thread_followers {_POST}",
        "post.replies": _POST,
        "post.props": "attachments card from_bot from_webhook override_username override_icon_url override_icon_emoji"
        " channel_mentions",
        "post.props.attachments": "id fallback color pretext author_name author_link title title_link text fields"
        " image_url footer",
        "post.props.attachments.fields": "title value short",
        "post.attachments": "path",
        "post.reactions": "user emoji_name create_at",
        "post.thread_followers": "user last_viewed unread_mentions",
    }.items()
}
_DEFAULTS = {
    "mobile": "default",
    "email": "default",
    "ignore_channel_mentions": "default",
    "channel_auto_follow_threads": "off",
}
"""What every membership has until its person changes it."""
_PREFERENCES = frozenset(
    (
        *("theme", "military_time", "link_previews", "message_display", "collapse_consecutive_messages"),
        *("colorize_usernames", "channel_display_mode", "tutorial_step", "email_interval", "name_format", "formatting"),
        *("feature_enabled_markdown_preview", "show_unread_section", "send_on_ctrl_enter", "code_block_ctrl_enter"),
        *("show_join_leave", "show_unread_scroll_position", "sync_drafts", "limit_visible_dms_gms"),
    )
)


def unused_fields(record: str, given: Mapping[str, Any] | None, where: str) -> Iterator[Loss]:
    """A loss for each field of a record that has a value, and is not imported."""
    names = [
        name
        for name, value in (given or {}).items()
        if value and name not in _USED[record] and value != _DEFAULTS.get(name)
    ]
    # Nearly everybody has several of these, and a line for each would bury the rest of the report.
    is_settings = record == "user.notify_props"
    if settings := [name for name in names if is_settings or (record.startswith("user") and name in _PREFERENCES)]:
        what = "notification settings that the chat lacks" if is_settings else "settings of Mattermost's apps"
        yield Loss(what, f"{where}: {', '.join(settings)}")
    yield from (unused_field(f"{record}.{name}", where) for name in names if name not in settings)


def is_time(value: Any) -> bool:
    """Whether a field such as `delete_at` is set. Converters from other chats may write the number as text."""
    return value not in (None, 0, "0", "")
