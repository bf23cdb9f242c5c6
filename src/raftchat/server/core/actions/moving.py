"""Ordering a move, and finding where a moved message is. The leader does the work (`server/jobs/moving.py`)."""

from __future__ import annotations

import asyncio
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.moves.moves import MOVE_LEVEL, BeginMove, new_readers
from raftchat.server.core.access.administration import Manager, room_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.editing import is_author
from raftchat.server.core.actions.read_access import find_message, message_not_found, reach_message, reach_room
from raftchat.server.core.actions.thread_followers import Following
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_command
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services

_LOOK_S = 0.01

declare(
    "move_forbidden", Kind(403, False, "Only its author, an owner of its room, or an administrator may move a message.")
)
declare("move_direct", Kind(409, False, "Messages cannot be moved into or out of a direct conversation."))
declare("move_pointless", Kind(409, False, "The message is already there."))
declare(
    "move_unfinished",
    Kind(409, False, "A running call, or an answer that is still being written, cannot be moved yet."),
)
declare(
    "move_running",
    Kind(409, False, "Messages are still being moved into or out of this thread. Try again in a moment."),
)
declare("move_shows_more", Kind(409, False, "People who cannot read these messages now could read them afterwards."))
declare(
    "move_takes_replies",
    Kind(
        403,
        False,
        "Others have replied, so you can move this only to a room that they all can read and that you do not own. Ask"
        " an owner of this room, or an administrator.",
    ),
)
declare("move_waits", Kind(503, True, "The move was accepted, and will continue as soon as possible."))


class Whereabouts(NamedTuple):
    """Where a moved message is now."""

    key: bytes
    id: int
    thread: int
    left: int
    """How many replies are still on their way."""


def whereabouts(services: Services, session: Session | None, room: bytes, id: int) -> Whereabouts | None:
    """Return where a message of this room was moved to. None also if the session may not read it there."""
    state = services.replica.state
    if (moved := state.moves.redirect(room, id)) is None or not services.visibility.sees(session, moved.target):
        return None
    left = len(state.conversation.replies(room, id)) if id in state.moves.orders else 0
    return Whereabouts(moved.target, moved.copy, state.conversation.root_of(moved.target, moved.copy), left)


async def move(
    services: Services,
    writer: Writer,
    room: bytes,
    id: int,
    target: bytes,
    reply_to: int,
    *,
    may_show_more: bool,
    as_admin: bool = True,
) -> Whereabouts:
    """Move a message with its replies, and return once the message itself has arrived. Raises Problem.

    A repeated request gets the same answer. Without `as_admin`, an administrator may move only what a member may.
    """
    session = logged_in(writer)
    require_room(session, target)
    await services.require_level(MOVE_LEVEL)
    found = await find_message(services, writer, room, id)
    if found is None:
        if (there := whereabouts(services, session, room, id)) is None or not _is_at(services, there, target, reply_to):
            raise message_not_found(room, id)
        return there
    is_own = is_author(services, session, found)
    if not (is_own or as_admin or services.replica.state.owns(session.account.id, room)):
        raise Problem("move_forbidden", "Only its author or an owner of its room may move a message this way.")
    manager = None if is_own else await _manager(services, writer, room)
    await (reach_message(services, writer, target, reply_to) if reply_to else reach_room(services, writer, target))
    state = services.replica.state
    order = state.moves.orders.get(id)
    if order is None or (order.target, order.reply_to) != (target, reply_to):
        given = BeginMove(id, session.account.id, target.decode(), reply_to, is_own, may_show_more)
        if is_own and target != room and _takes_replies_away(services, session, room, id, target):
            raise Problem("move_takes_replies")
        _require_possible(services, room, given)
        if manager:
            await manager.audit(services, "move message", f"{room.decode()} {id}")
        _begin_threads(services, room, id, target, reply_to)
        await commit_account_change(services, session, given.command(room))
    return await _arrival(services, session, room, id)


def _is_at(services: Services, there: Whereabouts, target: bytes, reply_to: int) -> bool:
    thread = services.replica.state.conversation.root_of(target, reply_to) if reply_to else there.id
    return (there.key, there.thread) == (target, thread)


async def _manager(services: Services, writer: Writer, room: bytes) -> Manager:
    try:
        return await room_manager(services, writer, room)
    except Problem as problem:
        if problem.code in ("admin_only", "owner_only", "loopback_only"):
            raise Problem("move_forbidden") from None
        raise


def _takes_replies_away(services: Services, session: Session, room: bytes, id: int, target: bytes) -> bool:
    """Whether an author who does not manage the room would hide other people's replies from them, or come to own them.

    The owner of a public target cannot delete there, but could move the thread on to a private room.
    """
    replica, mover = services.replica, session.account
    state = replica.state
    if session.rooms is None and (mover.is_admin or state.owns(mover.id, room)):
        return False
    owns_target = state.owns(mover.id, target)
    with reading():
        for reply in state.conversation.replies_after(room, id, 0):
            if (fields := replica.stored_fields(room, reply)) is None or mover.wrote(reply, fields):
                continue
            author = state.accounts.author_of(reply, fields)
            if owns_target or (not state.may_read(author.id, target) if author else target in state.access.rooms):
                return True
    return False


def _require_possible(services: Services, room: bytes, given: BeginMove) -> None:
    state = services.replica.state
    refusal = state.moves.refusal(state, room, given)
    if refusal == "move_shows_more":
        raise Problem(
            refusal,
            "Accounts that cannot read these messages now, and could afterwards: {people}. To agree, add"
            " ShowToMore: true.",
            people=new_readers(state, room, given.room.encode()),
        )
    if refusal is not None:
        raise refused_command(refusal)


def _begin_threads(services: Services, room: bytes, id: int, target: bytes, reply_to: int) -> None:
    """Make the people of both threads followers before the move, as a first reply would.

    If they began to follow later, the copies would be unread for them.
    """
    conversation, following = services.replica.state.conversation, Following.of(services)
    with reading():
        if any(conversation.replies_after(room, id, 0)):
            following.begin_to_reply(room, id, at_once=True)
        if reply_to:
            following.begin_to_reply(target, conversation.root_of(target, reply_to), at_once=True)


async def _arrival(services: Services, session: Session, room: bytes, id: int) -> Whereabouts:
    until_s = services.clock_s() + services.config.request_timeout_ms / 1000
    while (there := whereabouts(services, session, room, id)) is None:
        if id not in services.replica.state.moves.orders:
            raise message_not_found(room, id)  # It was deleted first, or the mover has lost one of the rooms.
        if services.clock_s() >= until_s:
            raise Problem("move_waits")
        await asyncio.sleep(_LOOK_S)
    return there
