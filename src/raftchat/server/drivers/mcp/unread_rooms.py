"""The tool that sums up the account's unread rooms."""

from __future__ import annotations

from typing import Annotated

import orjson
from msgspec import UNSET, Meta, UnsetType

from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.views.unread_rooms import unread_rooms_page
from raftchat.server.drivers.mcp.bounds import EXCERPT_MAX, MESSAGE, NUMBER, TEXT, array, brief, described, fitting
from raftchat.server.drivers.mcp.tool import Context, Id, Tool

ROOMS_MAX = 20
"""More rooms would rarely fit into an answer."""


class _UnreadRooms(Shape):
    before: Annotated[Id | UnsetType, Rule("For the next page: the Before of the last result.")] = UNSET
    limit: Annotated[int, Meta(ge=1), Rule(f"How many at most. More than {ROOMS_MAX} means {ROOMS_MAX}.")] = ROOMS_MAX


async def _unread_rooms(context: Context, wish: _UnreadRooms) -> Json:
    services, limit = context.services, min(wish.limit, ROOMS_MAX)
    await services.wait_current()
    rows, before, _ = await unread_rooms_page(services, context.session, context.client, given(wish.before), limit)
    shown = fitting(_room(orjson.loads(row)) for _, row in rows)
    if len(shown) < len(rows):
        before = rows[len(shown) - 1][0]
    return {"Rooms": shown} | ({} if before is None else {"Before": before})


def _room(room: Json) -> Json:
    lists = {name: [brief(post, text_max=EXCERPT_MAX) for post in room[name]] for name in ("Personal", "Latest")}
    details = lists | {"Threads": list(map(_thread, room["Threads"])), "MoreThreads": room["MoreThreads"]}
    always = {name: room[name] for name in ("RoomName", "Unread", "ReadID")}
    return always | {name: value for name, value in details.items() if value}


def _thread(thread: Json) -> Json:
    posts = {name: brief(thread[name], text_max=EXCERPT_MAX) for name in ("Question", "LastReply") if name in thread}
    return thread | posts


_THREAD = api.shape(
    {
        "ID": NUMBER,
        "ReadID": described(NUMBER, "read_thread with this After has the new replies."),
        "NewReplies": NUMBER,
        "LastReply": MESSAGE,
    },
    Question=MESSAGE,
)
_ROOM = api.shape(
    {
        "RoomName": TEXT,
        "Unread": described(NUMBER, "Unread messages, without the replies that stay in their threads."),
        "ReadID": described(NUMBER, "read_room with this After has all that is new."),
    },
    Personal=described(
        array(MESSAGE), "The oldest unread messages that mention you or your groups, or ask to confirm."
    ),
    Threads=array(_THREAD),
    MoreThreads=described(NUMBER, "How many more threads have new replies."),
    Latest=described(array(MESSAGE), "The newest other unread messages."),
)

UNREAD_ROOMS = Tool(
    name="unread_rooms",
    title="Sum up the unread rooms",
    description=(
        "List your unread rooms, each with its busiest threads, also those that you do not follow, and its newest"
        " messages. Use it after inbox, to tell what else happened during an absence. Starred rooms come first; muted"
        f" and direct rooms are left out. Texts above {EXCERPT_MAX} characters are Shortened. If the result has Before,"
        " call again with it for more. Reading marks nothing as read."
    ),
    arguments=_UnreadRooms,
    result=api.shape(
        {"Rooms": array(_ROOM)}, Before=described(NUMBER, "There may be more rooms: call again with this Before.")
    ),
    run=_unread_rooms,
)
