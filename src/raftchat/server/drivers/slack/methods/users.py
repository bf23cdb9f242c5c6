"""The methods about people, bots and groups."""

from __future__ import annotations

from heapq import nsmallest
from itertools import batched

from raftchat.chat.team.groups import Group
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.slack import ids, users
from raftchat.server.drivers.slack.cursors import cursor_of, limit_of, next_cursor
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method

_LISTED_MAX = 2000
"""Without a `limit` Slack lists everybody, and many programs never look for a cursor."""
_BATCH_SIZE = 50
"""How many people `users.list` renders before other requests may run."""


@method("users.list")
async def _list(call: Call) -> Json:
    require_all_rooms(call.session)
    known, after, limit = (
        call.services.replica.state.accounts,
        cursor_of(call),
        limit_of(call, _LISTED_MAX, _LISTED_MAX),
    )
    visibility = call.services.visibility
    if (visible := visibility.people(call.session)) is None:
        accounts, more = known.after(after, limit)
    else:
        seen = [known.by_id[id] for id in visible if known.by_id[id].name > (after or "")]
        accounts, more = nsmallest(limit, seen, key=lambda account: account.name), len(seen) > limit
    rest = {"cache_ts": call.services.time_ms() // 1000, **next_cursor(accounts[-1].name if more else None)}
    members, slices, read_emails = [], TimeSlices(call.services.clock_s), users.reads_emails(call.shapes)
    for batch in batched(accounts, _BATCH_SIZE, strict=False):
        members += users.users(call.shapes, [account for account in batch if account.id in known.by_id])
        await slices.pause_if_due()
    if (users.reads_emails(call.shapes), visibility.people(call.session)) != (read_emails, visible):
        return await _list(call)  # The reader's rights have changed meanwhile.
    return {"members": members, **rest}


@method("users.info")
async def _info(call: Call) -> Json:
    require_all_rooms(call.session)
    user = call.text("user")
    if (account := call.person(user)) is not None:
        return {"user": users.users(call.shapes, [account])[0]}
    if (name := ids.stranger_of(user)) is None:
        raise SlackError("user_not_found")
    return {"user": users.user(call.shapes, user, {"User": name}, None) | {"is_restricted": True, "is_stranger": True}}


@method("users.profile.get")
async def _profile(call: Call) -> Json:
    call.arguments["user"] = call.text("user") or ids.user_id(call.session.account.id)
    return {"profile": (await _info(call))["user"]["profile"]}


@method("users.lookupByEmail")
async def _look_up(call: Call) -> Json:
    require_all_rooms(call.session)
    state, email = call.services.replica.state, call.text("email", required=True).casefold()
    if not users.reads_emails(call.shapes):
        raise SlackError("missing_scope", "An administrator must allow this bot to read e-mail addresses.")
    accounts = (each for each in state.accounts.by_id.values() if not each.disabled)
    found = [each for each in accounts if state.profiles.of(each.id).email.casefold() == email]
    if len(found) != 1:  # Anybody can type another's address into their profile.
        raise SlackError("users_not_found", "Several accounts have this address." if found else "")
    return {"user": users.users(call.shapes, found)[0]}


@method("usergroups.list")
async def _groups(call: Call) -> Json:
    return {"usergroups": [_group(call, group) for group in _visible_groups(call)]}


@method("usergroups.users.list")
async def _group_users(call: Call) -> Json:
    name = ids.group_of(call.text("usergroup", required=True))
    if (group := next((each for each in _visible_groups(call) if each.name == name), None)) is None:
        raise SlackError("no_such_subteam")
    return {"users": [*map(ids.user_id, group.accounts)]}


def _visible_groups(call: Call) -> list[Group]:
    require_all_rooms(call.session)
    return [] if call.session.account.is_external else call.services.replica.state.groups.all()


def _group(call: Call, group: Group) -> Json:
    return {
        "id": ids.group_id(group.name),
        "team_id": call.shapes.team,
        "name": group.name,
        "handle": group.name,
        "description": "",
        "is_usergroup": True,
        "is_external": False,
        **dict.fromkeys(("date_create", "date_update", "date_delete"), 0),
        "prefs": {"channels": [], "groups": []},
        "user_count": len(group.accounts),
        **({"users": [*map(ids.user_id, group.accounts)]} if call.flag("include_users") else {}),
    }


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
