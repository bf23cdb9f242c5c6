"""`users.list`, `users.info` and `bots.info`."""

from __future__ import annotations

from datetime import datetime
from heapq import nsmallest
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from raftchat.chat.accounts.accounts import Account
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.slack import ids
from raftchat.server.slack.calls import Call, method
from raftchat.server.slack.cursors import cursor_of, limit_of, next_cursor
from raftchat.server.slack.errors import SlackError
from raftchat.server.slack.shapes import Json
from raftchat.server.views.people import people_json, sees_email

_LISTED_MAX = 2000
"""Without a `limit` Slack lists everybody, and many programs never look for a cursor."""
_IMAGE_SIZES = (24, 32, 48, 72, 192, 512)


@method("users.list")
async def _list(call: Call) -> Json:
    require_all_rooms(call.session)
    known, after, limit = (
        call.services.replica.state.accounts,
        cursor_of(call),
        limit_of(call, _LISTED_MAX, _LISTED_MAX),
    )
    if (people := call.services.visibility.people(call.session)) is None:
        accounts, more = known.after(after, limit)
    else:
        seen = [known.by_id[id] for id in people if known.by_id[id].name > (after or "")]
        accounts, more = nsmallest(limit, seen, key=lambda account: account.name), len(seen) > limit
    now_s = call.services.time_ms() // 1000
    return {"members": _users(call, accounts), "cache_ts": now_s, **next_cursor(accounts[-1].name if more else None)}


@method("users.info")
async def _info(call: Call) -> Json:
    require_all_rooms(call.session)
    user = call.text("user")
    if (account := call.person(user)) is not None:
        return {"user": _users(call, [account])[0]}
    if (name := ids.stranger_of(user)) is None:
        raise SlackError("user_not_found")
    return {"user": _user(call, user, {"User": name}, None) | {"is_restricted": True, "is_stranger": True}}


@method("bots.info")
async def _bot_info(call: Call) -> Json:
    require_all_rooms(call.session)
    state, number = call.services.replica.state, ids.decoded("B", call.text("bot"))
    if (bot := state.bots.by_id.get(number or 0)) and call.services.visibility.sees_person(call.session, bot.account):
        return {"bot": call.shapes.bot(bot.account)}
    hook = state.hooks.by_id.get(number or 0)
    if hook is None or hook.url or not call.services.visibility.sees(call.session, hook.key):
        raise SlackError("bot_not_found")
    # Only those who manage a hook see its label.
    return {"bot": {"id": ids.bot_id(hook.id), "name": "incoming-webhook", "deleted": False, "updated": 0, "icons": {}}}


def _users(call: Call, accounts: list[Account]) -> list[Json]:
    rows = people_json(call.services, accounts, sees_email(call.session.account))
    return [_user(call, ids.user_id(account.id), row, account) for account, row in zip(accounts, rows, strict=True)]


def _user(call: Call, user: str, row: Json, account: Account | None) -> Json:
    """`row`: the person as REST shows it."""
    name, zone = row.get("DisplayName") or row["User"], row.get("TimeZone", "UTC")
    picture = None if account is None else call.services.replica.state.files.pictures.get(account.id)
    image = f"{call.base_url}/files/{picture[0]}/avatar" if picture else f"{call.base_url}/web/icon.svg"
    profile = {
        **dict.fromkeys(("real_name", "real_name_normalized", "display_name", "display_name_normalized"), name),
        "title": row.get("Title", ""),
        "status_text": row.get("Status", ""),
        "status_emoji": "",
        "team": call.shapes.team,
        **({"email": row["Email"]} if "Email" in row else {}),
        **({"bot_id": ids.bot_id(row["ID"]), "api_app_id": ids.app_id(row["ID"])} if row.get("Bot") else {}),
        **{f"image_{size}": image for size in _IMAGE_SIZES},
    }
    return {
        "id": user,
        "team_id": call.shapes.team,
        "name": row["User"],
        "real_name": name,
        "deleted": row.get("Disabled", False),
        "tz": zone,
        "tz_label": zone,
        "tz_offset": _offset_s(zone, call.services.time_ms()),
        "profile": profile,
        "is_admin": account is not None and account.is_admin,
        "is_bot": row.get("Bot", False),
        "is_restricted": account is not None and account.is_external,
        **dict.fromkeys(("is_owner", "is_primary_owner", "is_ultra_restricted", "is_app_user"), False),
        "updated": 0 if account is None else account.created_ms // 1000,
    }


def _offset_s(zone: str, time_ms: int) -> int:
    try:
        offset = datetime.fromtimestamp(time_ms // 1000, ZoneInfo(zone)).utcoffset()
    except (ZoneInfoNotFoundError, ValueError):
        return 0  # Another node, with a newer list of zones, took the name.
    return 0 if offset is None else int(offset.total_seconds())
