"""`auth.test`, `team.info` and `emoji.list`: who and where a token is."""

from __future__ import annotations

from urllib.parse import quote, urlsplit

from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method


@method("auth.test")
async def _auth_test(call: Call) -> Json:
    account = call.session.account
    return {
        "url": f"{call.base_url}/",
        "team": _name(call),
        "user": account.name,
        "team_id": call.shapes.team,
        "user_id": ids.user_id(account.id),
        **({"bot_id": ids.bot_id(account.id), "app_id": ids.app_id(account.id)} if account.is_bot else {}),
        "is_enterprise_install": False,
    }


@method("team.info")
async def _team_info(call: Call) -> Json:
    if call.text("team") not in ("", call.shapes.team):
        raise SlackError("team_not_found")
    url, has_logo = call.base_url, call.services.replica.state.files.logo is not None
    icon = {f"image_{size}": f"{url}/team/logo" for size in (34, 44, 68, 88, 102, 132, 230) if has_logo}
    team = {"id": call.shapes.team, "name": _name(call), "url": f"{url}/", "domain": urlsplit(url).hostname or ""}
    return {"team": team | {"email_domain": "", "icon": icon | {"image_default": not has_logo}}}


@method("emoji.list")
async def _emoji(call: Call) -> Json:
    own, url = call.services.replica.state.emoji.by_name, call.base_url
    return {"emoji": {name: f"{url}/files/{own[name][0]}/{quote(name)}" for name in sorted(own)}}


def _name(call: Call) -> str:
    return call.services.replica.state.team.name or "raft-chat"
