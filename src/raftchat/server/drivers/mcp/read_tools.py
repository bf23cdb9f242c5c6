"""The tools that read. Each catches up with the leader first, so it shows what was posted through any node."""

from __future__ import annotations

from typing import Annotated, Literal

import orjson
from msgspec import UNSET, Meta, UnsetType, field

from raftchat.chat.tasks.commands import State
from raftchat.chat.tasks.rows import Role
from raftchat.server.core.actions.read_access import message_not_found, reach_room
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.views.inbox import inbox_page
from raftchat.server.core.views.pages import PageRequest, Pages
from raftchat.server.core.views.ranked_search import Cursor, ranked_page
from raftchat.server.core.views.rooms import my_rooms_page
from raftchat.server.core.views.search import parse_search, refuse_unknown_names, search_page
from raftchat.server.core.views.tasks import Places, own_tasks, page_of, room_tasks
from raftchat.server.drivers.mcp.bounds import (
    EXCERPT_MAX,
    FLAG,
    MESSAGE,
    NUMBER,
    TEXT,
    TEXT_MAX,
    array,
    brief,
    described,
    fitting,
)
from raftchat.server.drivers.mcp.room_names import room_named
from raftchat.server.drivers.mcp.tool import ID_MAX, Context, Id, RoomKey, Tool
from raftchat.server.drivers.mcp.unread_rooms import UNREAD_ROOMS

LIMIT_MAX = 100
_Limit = Annotated[int, Meta(ge=1), Rule(f"How many at most. More than {LIMIT_MAX} means {LIMIT_MAX}.")]
_Before = Annotated[Id | UnsetType, Rule("Only messages with a lower ID.")]
_After = Annotated[
    Annotated[int, Meta(ge=0, le=ID_MAX)] | UnsetType, Rule("Only messages with a higher ID. 0: from the start.")
]
_OLDER = described(NUMBER, "There may be older messages: call again with this Before.")
_NEWER = described(NUMBER, "There are newer messages: call again with this After.")


# Rooms


class _ListRooms(Shape):
    prefix: Annotated[str, Rule("Only names that begin with this.")] = ""
    after: Annotated[str | UnsetType, Rule("For the next page: the After of the last result.")] = UNSET
    limit: _Limit = LIMIT_MAX


_ROOM_DETAILS = {
    "Title": TEXT,
    "Topic": TEXT,
    "NoteVersion": described(NUMBER, "The room has a note: read_note has it."),
    "Private": FLAG,
    "Direct": described(array(TEXT), "Of a room for direct messages: its people."),
    "Archived": described(FLAG, "Nobody can post in it."),
    "Announcements": described(FLAG, "Only its owners and administrators begin messages; others reply."),
    "OpenTasks": NUMBER,
    "Joined": FLAG,
    "Messages": NUMBER,
    "LastPostedAt": TEXT,
    "Unread": NUMBER,
    "Mentions": described(NUMBER, "Unread messages that mention you."),
}


async def _list_rooms(context: Context, wish: _ListRooms) -> Json:
    services, limit = context.services, min(wish.limit, LIMIT_MAX)
    await services.wait_current()
    body, after, _ = await my_rooms_page(
        services, context.session, context.client, limit, given(wish.after), wish.prefix
    )
    rooms = orjson.loads(body)
    shown = fitting({name: room[name] for name in ("Name", *_ROOM_DETAILS) if room.get(name)} for room in rooms)
    return _with_cursors({"Rooms": shown}, After=shown[-1]["Name"] if len(shown) < len(rooms) else after)


# Pages of one room


class _ReadRoom(Shape):
    room: RoomKey = field(name="RoomName")
    before: _Before = UNSET
    after: _After = UNSET
    around: Annotated[Id | UnsetType, Rule("This message, with those before and after it.")] = UNSET
    limit: _Limit = 30


class _ReadThread(Shape):
    room: RoomKey = field(name="RoomName")
    id: Annotated[Id, Rule("Of any message of the thread.")]
    after: _After = UNSET
    limit: _Limit = 50


async def _read_room(context: Context, wish: _ReadRoom) -> Json:
    cursors = {"before": wish.before, "after": wish.after, "around": wish.around}
    places = [(how, cursor) for how, cursor in cursors.items() if cursor is not UNSET]
    if len(places) > 1:
        raise Problem("invalid_query", "Give only one of Before, After and Around.")
    return await _page(context, wish.room, *(places[0] if places else ("newest", 0)), wish.limit)


async def _read_thread(context: Context, wish: _ReadThread) -> Json:
    page = await _page(context, wish.room, "after", given(wish.after) or 0, wish.limit, thread=wish.id)
    if not page["Messages"] and not wish.after:
        raise message_not_found(wish.room, wish.id)
    page.pop("Before", None)
    return page


async def _page(context: Context, name: bytes, how: str, cursor: int, limit: int, thread: int | None = None) -> Json:
    services, pages = context.services, Pages.of(context.services)
    await reach_room(services, context.caller, key := await room_named(context, name))
    try:
        page = pages.select(PageRequest(key, min(limit, LIMIT_MAX), how, cursor, False, 0, thread), context.session)
        # What does not fit is what lies farthest from the cursor.
        wanted = sorted(page.ids, key=lambda id: -id if how == "newest" else abs(id - cursor))
        posts = (orjson.loads(services.replica.messages(key, [id]))[0] for id in wanted)
        shown = sorted(fitting(brief(post, whole_text=limit == 1) for post in posts), key=lambda post: post["ID"])
    except Exception as error:
        raise pages.unreadable(error) from None
    older = shown[0]["ID"] if shown and shown[0]["ID"] != page.ids[0] else page.older
    newer = shown[-1]["ID"] if shown and shown[-1]["ID"] != page.ids[-1] else page.newer
    return _with_cursors({"Messages": shown}, Before=older, After=newer)


# Messages of all rooms


class _Search(Shape):
    query: Annotated[str, Rule("Words and filters, such as: deploy from:zoe in:ops after:2026-01-31")]
    match: Annotated[
        Literal["exact", "similar", "fuzzy"] | UnsetType,
        Rule(
            "similar: also other forms of the words, and compounds with them. fuzzy: also one typo in a word."
            " Default: similar, and exact with Order=newest."
        ),
    ] = UNSET
    order: Annotated[Literal["relevance", "newest"], Rule("Which come first.")] = "relevance"
    cursor: Annotated[str | UnsetType, Rule("For more results by relevance: the Cursor of the last ones.")] = UNSET
    notes: Annotated[bool, Rule("true: also search the rooms' notes.")] = False
    before: _Before = UNSET
    limit: _Limit = 20


class _Inbox(Shape):
    unread: Annotated[bool, Rule("true: only what is unread.")] = False
    personal: Annotated[bool, Rule("true: only direct messages and mentions of your name, which matter most.")] = False
    before: _Before = UNSET
    limit: _Limit = 20


class _Tasks(Shape):
    room: Annotated[RoomKey, Rule("List all tasks of this room, whoever has them.")] = field(
        name="RoomName", default=b""
    )
    waiting: Annotated[bool, Rule("Without RoomName. true: the tasks that your account waits for.")] = False
    state: Annotated[State, Rule("Which of them to list.")] = "open"
    before: _Before = UNSET
    limit: _Limit = 20


async def _tasks(context: Context, wish: _Tasks) -> Json:
    services, before, is_done = context.services, given(wish.before), wish.state == "done"
    if not wish.room:
        await services.wait_current()
        role = Role.WAITING if wish.waiting else Role.ASSIGNEE
        places: Places = own_tasks(services, context.session, role, before, is_done=is_done)
    elif wish.waiting:
        raise Problem("invalid_query", "Give only one of RoomName and Waiting.")
    else:
        await reach_room(services, context.caller, key := await room_named(context, wish.room))
        places = room_tasks(services, key, before, is_done=is_done)
    rows, before = page_of(services, places, min(wish.limit, LIMIT_MAX))
    return _found(orjson.dumps(rows), before)


async def _search(context: Context, wish: _Search) -> Json:
    services, session = context.services, context.session
    await services.wait_current()
    if wish.order == "relevance":
        return await _search_by_relevance(context, wish)
    if wish.cursor is not UNSET:
        raise Problem("invalid_query", "Cursor needs Order=relevance. Order=newest takes Before.")
    wanted = parse_search(services, session, wish.query, None, given(wish.match) or "exact")
    limit = min(wish.limit, LIMIT_MAX)
    body, before, _ = await search_page(
        services, session, context.client, wanted, given(wish.before), limit, with_notes=wish.notes
    )
    if body == b"[]" and before is None and wish.before is UNSET:
        refuse_unknown_names(services, session, wanted)
    return _found(body, before, "IsNote")


async def _search_by_relevance(context: Context, wish: _Search) -> Json:
    services, session, limit = context.services, context.session, min(wish.limit, LIMIT_MAX)
    wanted = parse_search(services, session, wish.query, None, given(wish.match) or "similar", is_ranked=True)
    cursor = Cursor.parse(given(wish.cursor)).below(given(wish.before))
    page = await ranked_page(services, session, context.client, wanted, cursor, limit, with_notes=wish.notes)
    if not page.rows and page.following is None and wish.cursor is UNSET and wish.before is UNSET:
        refuse_unknown_names(services, session, wanted)
    shown = fitting(map(_with_context, page.rows))
    following = page.cursors[len(shown)] if len(shown) < len(page.rows) else page.following
    return _with_cursors({"Messages": shown}, Cursor=None if following is None else following.text)


def _with_context(row: Json) -> Json:
    posts = row["Conversation"]["Posts"] if "Conversation" in row else []
    context = [_message(each) for each in posts if each["Post"]["ID"] != row["Post"]["ID"]]
    members = {name: row.get(name) for name in ("RoomName", "IsNote", "Lacks")} | {"Context": context}
    return _message(row) | {name: value for name, value in members.items() if value}


async def _inbox(context: Context, wish: _Inbox) -> Json:
    services, limit = context.services, min(wish.limit, LIMIT_MAX)
    await services.wait_current()
    body, before, _ = await inbox_page(
        services,
        context.session,
        context.client,
        given(wish.before),
        limit,
        only_unread=wish.unread,
        only_personal=wish.personal,
        questions=True,
    )
    return _found(body, before, "Reason", "Read")


def _found(body: bytes, before: int | None, *members: str) -> Json:
    rows = orjson.loads(body)
    shown = fitting({name: row[name] for name in ("RoomName", *members) if name in row} | _message(row) for row in rows)
    return _with_cursors({"Messages": shown}, Before=shown[-1]["ID"] if len(shown) < len(rows) else before)


def _message(row: Json) -> Json:
    question = {"Question": brief(row["Question"], text_max=EXCERPT_MAX)["Message"]} if "Question" in row else {}
    in_files = [{name: file[name] for name in _IN_FILE} for file in row.get("InFiles", ())]
    return brief(row["Post"]) | question | ({"InFiles": in_files} if in_files else {})


def _found_schema(optional: Json | None = None, cursors: Json | None = None, **members: Json) -> Json:
    members = {"RoomName": TEXT, **members}
    properties = members | MESSAGE["properties"] | (optional or {})
    row = MESSAGE | {"required": [*members, *MESSAGE["required"]], "properties": properties}
    return api.shape({"Messages": array(row)}, Before=_OLDER, **(cursors or {}))


def _with_cursors(result: Json, **cursors: int | str | None) -> Json:
    return result | {name: cursor for name, cursor in cursors.items() if cursor is not None}


_IN_FILE = {"Name": TEXT, "Passage": TEXT}
_IN_FILES = described(array(api.shape(_IN_FILE)), "Its files that have words of Query inside.")

TOOLS = (
    Tool(
        name="list_rooms",
        title="List rooms",
        description=(
            "List the rooms that you may read, in order of name: public rooms, your private rooms and your direct"
            " messages, with topics and unread counts. Other tools take a room's Name as RoomName. Members that are"
            " false, empty or 0 are left out. If the result has After, call again with it for more."
        ),
        arguments=_ListRooms,
        result=api.shape({"Rooms": array(api.shape({"Name": TEXT}, **_ROOM_DETAILS))}, After=TEXT),
        run=_list_rooms,
    ),
    Tool(
        name="read_room",
        title="Read a room",
        description=(
            "Read a room's messages, replies included, oldest first. Without Before, After and Around you get the"
            " newest ones; give at most one of these. If the result has Before or After, call again with it for older"
            f" or newer messages. Texts above {TEXT_MAX:,} characters are Shortened: get a whole one with Around=its"
            " ID and Limit=1. Reading marks nothing as read."
        ),
        arguments=_ReadRoom,
        result=api.shape({"Messages": array(MESSAGE)}, Before=_OLDER, After=_NEWER),
        run=_read_room,
    ),
    Tool(
        name="read_thread",
        title="Read a thread",
        description=(
            "Read a thread from its start: the first message and its replies, oldest first. Use it for a message that"
            " has Replies or Thread. If the result has After, call again with it for the rest."
        ),
        arguments=_ReadThread,
        result=api.shape({"Messages": array(MESSAGE)}, After=_NEWER),
        run=_read_thread,
    ),
    Tool(
        name="search",
        title="Search messages",
        description=(
            "Find conversations in all rooms that you may read, the most relevant first. It matches words, not"
            " meanings: give several telling ones, or a whole question. A result is the message that matches best,"
            " with Context from its thread, and may lack some words. Order=newest lists messages that have all words."
            ' Case and accents do not matter. These parts must always hold: "a phrase", from:NAME, from:me, in:ROOM,'
            " in:@NAME (direct messages), mentions:NAME, mentions:me, has:file, has:link, has:replies, has::eyes:,"
            " is:pinned, is:open, is:done, assignee:NAME, thread:ID; a minus in front excludes, also a word."
            " prefix* and *suffix are words. on:2026-12-01, before:DATE and after:DATE use your account's time zone,"
            " and the last two exclude that day. If the result has Cursor or Before, call again with it for more, even"
            " if it has no messages. read_thread has a whole thread."
        ),
        arguments=_Search,
        result=_found_schema(
            {
                "IsNote": described(FLAG, "It is no message, but the room's note: see read_note."),
                "Context": described(
                    array(MESSAGE | {"properties": MESSAGE["properties"] | {"InFiles": _IN_FILES}}),
                    "Its thread's first message, and replies that match or answer.",
                ),
                "InFiles": _IN_FILES,
                "Lacks": described(array(TEXT), "The words of Query that the conversation does not have."),
            },
            {"Cursor": described(TEXT, "There are more results: call again with this Cursor.")},
        ),
        run=_search,
    ),
    Tool(
        name="inbox",
        title="Read the inbox",
        description=(
            "List what is meant for your account, newest first: direct messages, mentions, and replies in threads"
            " that it follows. Use Unread=true to see what was missed. If the result has Before, call again with it"
            " for more. Reading marks nothing as read."
        ),
        arguments=_Inbox,
        result=_found_schema(
            {"Question": described(TEXT, "Of a thread's newest message here: how the thread began.")},
            Reason={"type": "string", "enum": ["direct", "mention", "keyword", "reply"]},
            Read=FLAG,
        ),
        run=_inbox,
    ),
    UNREAD_ROOMS,
    Tool(
        name="tasks",
        title="List tasks",
        description=(
            "List the messages that are tasks, newest first. By default you get the open ones that are assigned to your"
            " account. Waiting=true lists those that it has asked for, and RoomName those of a room, such as the open"
            " questions of a support room. If the result has Before, call again with it for more."
        ),
        arguments=_Tasks,
        result=_found_schema(),
        run=_tasks,
    ),
)
