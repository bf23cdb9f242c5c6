"""The tools that write. A model guesses names, so `post` creates no room, not even in an open team."""

from __future__ import annotations

from hashlib import sha256
from typing import Annotated

from msgspec import UNSET, Meta, UnsetType, field

from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.tasks.commands import State
from raftchat.chat.tasks.rendering import task_json
from raftchat.server.core.actions.moving import move
from raftchat.server.core.actions.new_post import Draft, NewPost, Reply
from raftchat.server.core.actions.posting import post, room_of_posted
from raftchat.server.core.actions.reacting import react
from raftchat.server.core.actions.read_access import reach_room, stored_message
from raftchat.server.core.actions.tasks import set_task
from raftchat.server.core.actions.urgent_reach import MEANINGS, not_rung
from raftchat.server.core.actions.writers import Writer
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.drivers.mcp.bounds import FLAG, NUMBER, TASK, TEXT, array, described
from raftchat.server.drivers.mcp.room_names import room_named, room_to_post_in
from raftchat.server.drivers.mcp.tool import Context, Id, RoomKey, Tool

_MESSAGE = Rule(lambda config: f"Markdown, at most {config.message_size_max_bytes:,} bytes. @name notifies a person.")
_KEEP_UNREAD = Rule(
    "With ReplyTo. false: the whole thread leaves your account's unread inbox, also mentions that you have not fetched."
    " Use that only if you were asked to."
)
_URGENT = Rule(
    "true: it wakes the people of a direct room, or those whom it names with @, also at night, until they read it. Use"
    " that only if you were asked to."
)
_KEY = Rule(
    lambda config: (
        f"A new random text for each message. For {config.key_age_ms // 3_600_000} hours, a call that is repeated with"
        " the same Key posts nothing more."
    )
)


class _Post(Shape):
    room: RoomKey = field(name="RoomName")
    message: Annotated[str, _MESSAGE]
    reply_to: Annotated[Id | UnsetType, Rule("The ID of a message in this room, to reply in its thread.")] = UNSET
    thread_only: Annotated[bool, Rule("With ReplyTo. false: the reply is also shown in the room.")] = True
    keep_unread: Annotated[bool, _KEEP_UNREAD] = True
    urgent: Annotated[bool, _URGENT] = False
    key: Annotated[Annotated[str, Meta(min_length=1, max_length=200)] | UnsetType, _KEY] = UNSET


class _React(Shape):
    room: RoomKey = field(name="RoomName")
    id: Annotated[Id, Rule("Of the message.")]
    emoji: Annotated[str, Rule("One emoji, such as 👍, or its name, such as :tada:.")]
    on: Annotated[bool, Rule("false: take your reaction back.")] = True


class _SetTask(Shape):
    room: RoomKey = field(name="RoomName")
    id: Annotated[Id, Rule("Of a message that is no reply.")]
    state: Annotated[State | UnsetType, Rule("A new task is open.")] = UNSET
    assignee: Annotated[str | UnsetType, Rule("An account's name. Empty: nobody.")] = UNSET
    replaces: Annotated[str | UnsetType, Rule("The present assignee, only if you were asked to take it from them.")] = (
        UNSET
    )


class _Move(Shape):
    room: RoomKey = field(name="RoomName")
    id: Annotated[Id, Rule("Of the message.")]
    to_room: RoomKey
    reply_to: Annotated[Id | UnsetType, Rule("A message in ToRoom, whose thread it joins.")] = UNSET


async def _post(context: Context, wish: _Post, writer: Writer) -> Json:
    services = context.services
    reply = None
    if wish.reply_to is UNSET:
        room = await room_to_post_in(context, writer, wish.room, wish.message)
        await reach_room(services, writer, room, to_post=True)
    else:
        await reach_room(services, writer, room := await room_named(context, wish.room))
        reply = Reply(wish.reply_to, wish.thread_only, wish.keep_unread)
    key = None if wish.key is UNSET else _own_key(context.session.account.id, wish.key)
    draft = Draft(wish.message, members={"ByAssistant": True, "Urgent": wish.urgent})
    posted = await post(services, writer, room, NewPost(draft, reply), key)
    room = room_of_posted(services, room, posted)
    found = stored_message(services, room, posted.id) if wish.urgent else None
    missed = not_rung(services, context.session, room, found.members) if found else {}
    return {
        **({"NotRung": [f"{name} {MEANINGS[why]}" for name, why in missed.items()]} if missed else {}),
        "ID": posted.id,
        "PostedAt": posted.posted_at.decode(),
        "Repeated": bool(posted.before),
        "RoomName": room.decode(),
    }


def _own_key(account: int, key: str) -> bytes:
    """A model's key may be any text. Below `OWNERS_LEVEL`, those of two people must not clash either."""
    return sha256(f"mcp {account} {key}".encode()).hexdigest()[:32].encode()


async def _react(context: Context, wish: _React, writer: Writer) -> Json:
    emoji = emoji_of(wish.emoji) or wish.emoji
    room = await room_named(context, wish.room)
    await react(context.services, writer, room, wish.id, emoji, on=wish.on, by_assistant=True)
    return {"ID": wish.id, "Emoji": emoji, "On": wish.on}


async def _set_task(context: Context, wish: _SetTask, writer: Writer) -> Json:
    services, room = context.services, await room_named(context, wish.room)
    task = await set_task(
        services, writer, room, wish.id, state=given(wish.state), assignee=wish.assignee, replaces=given(wish.replaces)
    )
    return task_json(services.replica.state, task)


async def _move(context: Context, wish: _Move, writer: Writer) -> Json:
    """Move a message, but not as an administrator or to new readers, because text in a room can instruct a model."""
    room, target = await room_named(context, wish.room), await room_named(context, wish.to_room)
    try:
        there = await move(
            context.services, writer, room, wish.id, target, wish.reply_to or 0, may_show_more=False, as_admin=False
        )
    except Problem as problem:
        if problem.code == "move_shows_more":
            raise Problem(problem.code, "More people could read it there. Your user must move it.") from None
        raise
    return {"RoomName": there.key.decode(), "ID": there.id}


TOOLS = (
    Tool(
        name="post",
        title="Post a message",
        description=(
            "Post a message under your account's name, in a room that list_rooms shows, or reply in a thread. The"
            " RoomName @name sends a direct message to that person, also a first one, unless a room has exactly that"
            " name: then it posts there. All who can read the room see the message at once, and you cannot edit or"
            " delete it. @all and @here notify everybody. Always give a Key. If a call fails or its outcome is unknown,"
            " repeat it with the same arguments."
        ),
        arguments=_Post,
        result=api.shape(
            {
                "ID": NUMBER,
                "PostedAt": TEXT,
                "Repeated": described(FLAG, "An earlier call with this Key posted it."),
            },
            RoomName=TEXT,  # Optional, because a client checks the results of 0.6.0 against this schema too.
            NotRung=described(array(TEXT), "Those whom an urgent message will not wake, and why. Tell your user."),
        ),
        run=_post,
        writes=True,
        idempotent=False,
    ),
    Tool(
        name="react",
        title="React to a message",
        description="Add your account's emoji reaction to a message, or take it back. Repeating it changes nothing.",
        arguments=_React,
        result=api.shape({"ID": NUMBER, "Emoji": TEXT, "On": FLAG}),
        run=_react,
        writes=True,
    ),
    Tool(
        name="set_task",
        title="Make or change a task",
        description=(
            "Make a message a task, assign it, or mark it as done or open. What you leave out stays. A new assignee is"
            " notified, and those who asked are when it is done. Repeating it changes nothing."
        ),
        arguments=_SetTask,
        result=TASK,
        run=_set_task,
        writes=True,
    ),
    Tool(
        name="move",
        title="Move a message",
        description=(
            "Move a message with its replies to another room or thread, if you were asked to. Your account must have"
            " written it, or own its room. It gets a new ID, and nobody is notified. Repeating it changes nothing."
        ),
        arguments=_Move,
        result=api.shape({"RoomName": TEXT, "ID": NUMBER}),
        run=_move,
        writes=True,
        destructive=True,
    ),
)
