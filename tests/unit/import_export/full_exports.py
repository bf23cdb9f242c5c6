"""One made-up export of Slack and one of Mattermost, which set every field that their source has for a setting.

Slack's fields are those of the user and conversation objects of its Web API. Mattermost's are those of the import types
in its server's source (`imports/import_types.go`). When a source gains a field, add it here.
"""

from tests.support.storage.exports import said, ts
from tests.unit.import_export.mattermost import line, post

PNG = b"\x89PNG\r\n\x1a\n" + bytes(20)

_PROFILE = {
    "display_name": "Zoe",
    "real_name": "Zoe Zander",
    "title": "Picker",
    "email": "zoe@orchard.example",
    "status_text": "Away",
    "status_emoji": ":palm_tree:",
    "status_expiration": 4_000_000_000,
    "phone": "555 0100",
    "skype": "zoe",
    "pronouns": "she",
    "start_date": "2020-01-01",
    "fields": {"Xf1": {"value": "Row four"}},
}
_GUEST = {"guest_expiration_ts": 4_000_000_000, "guest_invited_by": "U1", "image_original": "https://a.example/a.png"}
_RESTRICTED = {"posting_restricted_to": {"type": ["admin"]}, "threads_restricted_to": {"type": ["admin"]}}
_PREVIEW = {"from_url": "https://a.example/", "title": "Pears", "text": "All sorts"}
SLACK = {
    "users.json": [
        {"id": "U1", "name": "zoe", "is_admin": True, "tz": "Europe/Berlin", "locale": "de-DE", "has_2fa": True}
        | {"profile": _PROFILE},
        {"id": "U2", "name": "yan", "is_restricted": True, "profile": _GUEST},
        {"id": "U3", "name": "gone", "deleted": True},
        {"id": "U4", "name": "ci", "is_bot": True, "profile": {"bot_id": "B1"}},
    ],
    "channels.json": [
        {"id": "C1", "name": "harvest", "creator": "U1", "members": ["U1", "U2"], "properties": _RESTRICTED}
        | {"topic": {"value": "Pears"}, "purpose": {"value": "Ask"}, "pins": [{"id": ts(1)}]},
        {"id": "C2", "name": "old", "is_archived": True, "previous_names": ["older"]},
    ],
    "groups.json": [{"id": "G1", "name": "board", "creator": "U1", "members": ["U3", "U1"]}],
    "dms.json": [{"id": "D1", "members": ["U1", "U2"]}],
    "integration_logs.json": [{"service_type": "Incoming WebHooks"}],
    "usergroups.json": [{"id": "S1", "handle": "pickers", "users": ["U1"]}],
    "harvest/2020-09-13.json": [
        said(1, "<@U2> <https://a.example/>", attachments=[_PREVIEW], edited={"ts": ts(9)}, files=[{"id": "F1"}])
        | {"reactions": [{"name": "pear-logo", "users": ["U2"]}]},
        said(2, "Ripe", "U2", thread_ts=ts(1)),
        said(3, "Green", "U4", blocks=[{"type": "actions", "elements": [{"type": "button", "text": "Go"}]}]),
        said(4, "A huddle began", subtype="huddle_thread"),
    ],
    "__uploads/F1/plan.txt": b"plan",
    "__avatars/U1/zoe.png": PNG,
}

_APPS = (
    "theme military_time link_previews message_display collapse_consecutive_messages colorize_usernames formatting"
    " channel_display_mode tutorial_step email_interval name_format feature_enabled_markdown_preview sync_drafts"
    " show_unread_section send_on_ctrl_enter code_block_ctrl_enter show_join_leave show_unread_scroll_position"
    " limit_visible_dms_gms"
)
_NOTIFY = {"desktop": "all", "desktop_sound": "false", "mention_keys": "frost,hail", "email": "false", "mobile": "all"}
_NOTIFY |= {"mobile_push_status": "away", "channel": "false", "comments": "any"}
_IN_CHANNEL = {"desktop": "mention", "mobile": "none", "email": "false", "ignore_channel_mentions": "on"}
_CHANNELS = [
    {"name": "harvest", "roles": "channel_admin", "favorite": True, "last_viewed_at": 1}
    | {"notify_props": _IN_CHANNEL | {"channel_auto_follow_threads": "on"}},
    {"name": "board", "roles": "channel_admin", "notify_props": {"mark_unread": "mention"}},
]
_ZOE = {
    "username": "zoe",
    "email": "zoe@orchard.example",
    "auth_service": "saml",
    "password": "made up",
    "nickname": "Z",
    "first_name": "Zoe",
    "last_name": "Zander",
    "position": "Picker",
    "roles": "system_admin",
    "locale": "de",
    "profile_image": "picture.png",
    "notify_props": _NOTIFY,
    "custom_status": {"emoji": "palm_tree", "text": "Away", "expires_at": "2096-10-02T07:06:40Z"},
    "teams": [{"name": "a", "roles": "team_admin", "theme": "{}", "channels": _CHANNELS}],
    **dict.fromkeys(_APPS.split(), "true"),
}
_FIRST = {"edit_at": 1_600_000_009_000, "is_pinned": True, "flagged_by": ["zoe"], "attachments": [{"path": "plan.txt"}]}
_FIRST |= {"reactions": [{"user": "yan", "emoji_name": "pear-logo"}], "thread_followers": [{"user": "yan"}]}
_HOOK = {"from_webhook": "true", "override_username": "hook", "attachments": [{"actions": [{"name": "Go"}]}]}
MATTERMOST = {
    "import.jsonl": [
        line("role", name="system_user", permissions=["create_emojis"]),
        line("scheme", name="quiet", default_channel_user_role={"permissions": []}),
        line("team", name="a", display_name="Orchard", description="Fruit", allow_open_invite=False),
        line(
            "channel",
            team="a",
            name="harvest",
            type="O",
            display_name="Harvest",
            header="Pears",
            purpose="Ask",
            scheme="quiet",
        ),
        line("channel", team="a", name="old", type="O", deleted_at=5),
        line("channel", team="a", name="board", type="P"),
        line("user", **_ZOE),
        line("user", username="yan", roles="system_guest", teams=[{"name": "a", "channels": [{"name": "harvest"}]}]),
        line("user", username="gone", delete_at=5),
        line("bot", username="ci", owner="zoe", display_name="Builder", description="Builds"),
        line("emoji", name="pear-logo", image="picture.png"),
        line("direct_channel", members=["zoe", "yan"], header="Us", favorited_by=["zoe"], shown_by=["zoe"]),
        line("post", team="a", channel="harvest", **post(1, "@yan", replies=[post(2, "Ripe", user="yan")], **_FIRST)),
        line("post", team="a", channel="harvest", **post(3, "Green", props=_HOOK)),
        line("post", team="a", channel="harvest", **post(3, "Built", user="ci", props={"from_bot": "true"})),
        line("post", team="a", channel="harvest", **post(4, "Pears or plums?", type="custom_matterpoll")),
        line("post", team="a", channel="harvest", **post(5, "A call", type="custom_calls")),
    ],
    "data/picture.png": PNG,
    "data/plan.txt": b"plan",
}
