"""Accounts as Slack's users, for answers and events alike."""

from __future__ import annotations

from datetime import datetime

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.time_zones import zone_named
from raftchat.server.core.views.profiles import people_json, sees_email
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.shapes import Json, Shapes, time_ms_of

_IMAGE_SIZES = (24, 32, 48, 72, 192, 512)


def reads_emails(shapes: Shapes) -> bool:
    """Whether the reader sees everybody's."""
    reader = shapes.session.account
    return reader.is_admin or shapes.services.replica.state.bots.options_of(reader.id).reads_emails


def users(shapes: Shapes, accounts: list[Account]) -> list[Json]:
    reader = shapes.session.account
    rows = people_json(shapes.services, accounts, (lambda _: True) if reads_emails(shapes) else sees_email(reader))
    return [user(shapes, ids.user_id(account.id), row, account) for account, row in zip(accounts, rows, strict=True)]


def user(shapes: Shapes, id: str, row: Json, account: Account | None) -> Json:
    """`row`: the person as REST shows it."""
    name, zone = row.get("DisplayName") or row["User"], row.get("TimeZone", "UTC")
    picture = None if account is None else shapes.services.replica.state.files.pictures.get(account.id)
    image = f"{shapes.base_url}/files/{picture[0]}/avatar" if picture else f"{shapes.base_url}/web/icon.svg"
    profile = {
        **dict.fromkeys(("real_name", "real_name_normalized", "display_name", "display_name_normalized"), name),
        "title": row.get("Title", ""),
        "status_text": row.get("Status", ""),
        **dict.fromkeys(("status_text_canonical", "status_emoji", "phone", "skype", "avatar_hash"), ""),
        **dict(zip(("first_name", "last_name"), name.partition(" ")[::2], strict=True)),
        "status_emoji_display_info": [],
        "status_expiration": time_ms_of(row["StatusUntil"]) // 1000 if "StatusUntil" in row else 0,
        "fields": {},
        "team": shapes.team,
        **({"email": row["Email"]} if "Email" in row else {}),
        **({"bot_id": ids.bot_id(row["ID"]), "api_app_id": ids.app_id(row["ID"])} if row.get("Bot") else {}),
        **{f"image_{size}": image for size in _IMAGE_SIZES},
    }
    return {
        "id": id,
        "team_id": shapes.team,
        "name": row["User"],
        "real_name": name,
        "deleted": row.get("Disabled", False),
        "color": "9f69e7",
        "locale": "en-US",
        "is_email_confirmed": False,
        "who_can_share_contact_card": "EVERYONE",
        "tz": zone,
        "tz_label": zone,
        "tz_offset": _offset_s(zone, shapes.services.time_ms()),
        "profile": profile,
        "is_admin": account is not None and account.is_admin,
        "is_bot": row.get("Bot", False),
        "is_restricted": account is not None and account.is_external,
        **dict.fromkeys(("is_owner", "is_primary_owner", "is_ultra_restricted", "is_app_user"), False),
        "updated": 0 if account is None else account.created_ms // 1000,
    }


def _offset_s(zone: str, time_ms: int) -> int:
    offset = datetime.fromtimestamp(time_ms // 1000, zone_named(zone)).utcoffset()
    return 0 if offset is None else int(offset.total_seconds())
