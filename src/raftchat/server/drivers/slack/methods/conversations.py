"""The methods about rooms: all of `conversations`, but for those in `history.py`."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from heapq import nsmallest
from itertools import batched

from raftchat.chat.errors import Refused
from raftchat.chat.rooms.access_commands import RoomRole, set_member
from raftchat.chat.rooms.aliases import address
from raftchat.chat.rooms.direct import PEOPLE_MAX
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.rooms.roster import Roster
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.text import room_key
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.rights import auth_open, refuse_external, require_all_rooms, require_unarchived
from raftchat.server.core.actions.read_marks import change_record
from raftchat.server.core.actions.rooms import (
    add_colleague,
    create_private,
    create_public,
    leave_private,
    open_direct,
    set_topic,
)
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.rooms import page_of_rooms, people_in, roster_of
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.conversion import to_message
from raftchat.server.drivers.slack.cursors import cursor_of, limit_of, next_cursor
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.mrkdwn import escaped
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method

_TYPES = {"public_channel": "channel", "private_channel": "group", "im": "im", "mpim": "mpim"}
_STEP = 1000
_ROOMS_PER_TURN = 100
"""How many rooms one job in the worker's queue of lists renders, so that a long page does not hold up other lists."""
_INVITED_MAX = 1000
_NOT_FOR_THIS_TYPE = "method_not_supported_for_channel_type"


@method("conversations.list")
async def _list(call: Call) -> Json:
    return await _page_of_channels(call, 0)


async def _page_of_channels(call: Call, member: int) -> Json:
    """`member`: only the rooms that this account is in, unless it is 0."""
    services, state, limit = call.services, call.services.replica.state, limit_of(call)
    types = {_TYPES.get(name) for name in call.words("types") or ["public_channel"]}
    if None in types:
        raise SlackError("invalid_types")
    cursor, without_archived = cursor_of(call), call.flag("exclude_archived")

    def is_wanted(room: bytes) -> bool:
        if without_archived and state.room_settings.is_archived(room):
            return False
        if member and not is_in_room(state, member, room):
            return False
        return ids.channel_type(state, room) in types and services.visibility.sees(call.session, room)

    async def find(slices: TimeSlices) -> tuple[list[bytes], str | None]:
        found, after, more = list[bytes](), cursor, True
        state.my_rooms.read_ahead(member or call.session.account.id)
        while more:
            rooms, more = page_of_rooms(services, call.session, _STEP, after, "")
            for room in rooms:
                if is_wanted(key := room.key):
                    if len(found) == limit:
                        return found, after
                    found.append(key)
                after = room.name
                await slices.pause_if_due()
        return found, None

    async def show(rooms: Sequence[bytes], slices: TimeSlices) -> None:
        roster = roster_of(services, call.session)
        for room in rooms:
            if services.visibility.sees(call.session, room):
                found[room] = _channel(call, room, roster)
            await slices.pause_if_due()

    (wanted, last), found = await call.queued(services.lists, find), dict[bytes, Json]()
    for rooms in batched(wanted, _ROOMS_PER_TURN, strict=False):
        await call.queued(services.lists, partial(show, rooms))
    channels = [shown for room, shown in found.items() if services.visibility.sees(call.session, room)]
    return {"channels": channels, **next_cursor(last)}


@method("users.conversations")
async def _list_joined(call: Call) -> Json:
    if (account := call.person(call.text("user")) if call.text("user") else call.session.account) is None:
        raise SlackError("user_not_found")
    return await _page_of_channels(call, account.id)


@method("conversations.info")
async def _info(call: Call) -> Json:
    return {"channel": _channel(call, await call.room())}


@method("conversations.members")
async def _members(call: Call) -> Json:
    room, limit, after = await call.room(), limit_of(call), cursor_of(call) or ""
    people = (account for account in people_in(call.services, call.session, room) if account.name > after)
    page = nsmallest(limit + 1, people, key=lambda account: account.name)
    last = page[limit - 1].name if len(page) > limit else None
    return {"members": [ids.user_id(account.id) for account in page[:limit]], **next_cursor(last)}


@method("conversations.open", writes=True)
async def _open(call: Call) -> Json:
    state, users = call.services.replica.state, call.words("users")
    if call.text("channel"):
        room, was_open = await call.room(), True
        if room not in state.directs.people:
            raise SlackError(_NOT_FOR_THIS_TYPE)
    elif not users:
        raise SlackError("users_list_not_supplied")
    elif len(users) > PEOPLE_MAX:
        raise SlackError("too_many_users")
    else:
        was_open = False

        def names() -> list[str]:
            nonlocal was_open
            people = [account for user in users if (account := call.person(user))]
            if len(people) < len(users):
                raise SlackError("user_not_found")
            was_open = state.directs.key_of(each.id for each in (*people, call.session.account)) is not None
            if not was_open and call.flag("prevent_creation"):
                raise SlackError("channel_not_found")
            return [account.name for account in people]

        room = await open_direct(call.services, call.writer, names)
    return {"channel": _channel(call, room), **({"no_op": True, "already_open": True} if was_open else {})}


@method("conversations.join", writes=True)
async def _join(call: Call) -> Json:
    room, state = await call.room(), call.services.replica.state
    if room in state.access.rooms:
        raise SlackError(_NOT_FOR_THIS_TYPE)
    was_member = _is_member(call, room)
    await _set_joined(call, room, joined=True)
    warning = {"warning": "already_in_channel", "response_metadata": {"warnings": ["already_in_channel"]}}
    return {"channel": _channel(call, room), **(warning if was_member else {})}


@method(
    "conversations.create",
    writes=True,
    restrictions=["is_private"],
    errors=dict.fromkeys(("room_in_use", "room_private", "name_is_title"), "name_taken")
    | {"room_lookalike": "invalid_name_specials"},
)
async def _create(call: Call) -> Json:
    services, session = call.services, call.session
    try:
        room = room_key(call.text("name"), services.config)
    except Refused as refused:
        names = {"room_empty": "invalid_name_required", "room_too_long": "invalid_name_maxlength"}
        raise SlackError(names.get(refused.code, "invalid_name_specials"), refused.detail) from None
    require_all_rooms(session)
    await services.wait_current()
    refuse_external(session)
    if services.replica.state.is_listed(room) or room in services.replica.state.access.rooms:
        raise SlackError("name_taken")
    if not call.restriction("is_private"):
        await create_public(services, session, room)
    elif services.auth == "open":
        raise auth_open()
    else:
        await create_private(services, call.writer, session, room)
    return {"channel": _channel(call, room)}


@method("conversations.invite", writes=True, errors={"account_not_found": "user_not_found"})
async def _invite(call: Call) -> Json:
    room, users = await call.room(), dict.fromkeys(call.words("users"))
    services, session, state = call.services, call.session, call.services.replica.state
    require_all_rooms(session)
    call.require_invited(room)
    require_unarchived(services, room)
    if not users or len(users) > _INVITED_MAX:
        raise SlackError("too_many_users" if users else "no_user")
    people = [account for user in users if (account := call.person(user)) and not account.disabled]
    if len(people) < len(users):
        raise SlackError("user_not_found")
    if room in state.directs.people:
        raise SlackError(_NOT_FOR_THIS_TYPE)
    if not (new := [account for account in people if not is_in_room(state, account.id, room)]):
        raise SlackError("cant_invite_self" if people == [session.account] else "already_in_channel")
    if room in state.access.rooms:
        if services.visibility.role(session, room) is not RoomRole.OWNER and not session.account.is_admin:
            raise SlackError("restricted_action", "Only the owners of a private room add members.")
        for account in new:
            command = set_member(room, account.id, RoomRole.MEMBER, call.writer.acting_as(session.account.id))
            await commit_account_change(services, session, command)
    elif any(account.is_external for account in (session.account, *new)):
        raise SlackError("restricted_action", "External people neither add nor are added to a public room this way.")
    else:
        for account in new:
            await add_colleague(services, session, room, account)
    return {"channel": _channel(call, room)}


@method("conversations.leave", writes=True)
async def _leave(call: Call) -> Json:
    room = await call.room()
    if room in call.services.replica.state.access.rooms:
        await leave_private(call.services, call.writer, room)
    elif _is_member(call, room):
        await _set_joined(call, room, joined=False)
    else:
        return {"not_in_channel": True}
    return {}


@method("conversations.setTopic", writes=True)
async def _set_topic(call: Call) -> Json:
    if call.arguments.get("topic") is None:
        call.text("topic", required=True)
    room = await call.room()
    topic, _ = await to_message(call.services, call.session, room, {"text": call.text("topic")})
    # A topic is one line here.
    await set_topic(call.services, call.writer, room, " ".join(topic.split()))
    return {"channel": _channel(call, room)}


async def _set_joined(call: Call, room: bytes, *, joined: bool) -> None:
    session = call.session
    await change_record(call.services, session, room, Mark(session.account.id, session.id, room.decode(), joined))


def _is_member(call: Call, room: bytes) -> bool:
    return is_in_room(call.services.replica.state, call.session.account.id, room)


def _channel(call: Call, room: bytes, roster: Roster | None = None) -> Json:
    """Raises SlackError if the caller has lost the room while a change was committed."""
    state, me = call.services.replica.state, call.session.account.id
    if not call.services.visibility.sees(call.session, room):
        raise SlackError("channel_not_found")
    kind, private, settings = (
        ids.channel_type(state, room),
        state.access.rooms.get(room),
        state.room_settings.of.get(room),
    )
    # A room that began with a post has no time of creation.
    created_ms = state.my_rooms.created.get(room, 0) if private is None else private.made_ms
    shown: Json = {
        "id": ids.channel_id(state, room),
        "created": created_ms // 1000,
        "context_team_id": call.shapes.team,
        "is_channel": kind in ("channel", "group"),
        "is_im": kind == "im",
        "is_mpim": kind == "mpim",
        "is_private": private is not None,
        "is_archived": state.room_settings.is_archived(room),
        "is_member": _is_member(call, room),
        **dict.fromkeys(("is_group", "is_general", "is_shared", "is_ext_shared", "is_org_shared"), False),
        "is_pending_ext_shared": False,
        "pending_shared": [],
        "updated": created_ms,
        "unlinked": 0,
    }
    if kind == "im":
        other = next((id for id in state.directs.people[room] if id != me), me)
        account = state.accounts.by_id.get(other)
        return shown | {"user": ids.user_id(other), "is_user_deleted": account is None or account.disabled}
    return shown | {
        "name": room.decode(),
        "name_normalized": room.decode(),
        "creator": "",
        "topic": {"value": call.shapes.text(state.topics.text(room)), "creator": "", "last_set": 0},
        "purpose": {"value": escaped(settings.title or "") if settings else "", "creator": "", "last_set": 0},
        "previous_names": [address(title) for title in state.aliases.of(room)],
        "num_members": (roster or roster_of(call.services, call.session, room)).count(room),
    }
