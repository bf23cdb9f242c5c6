"""Reaching a room or a message: the token covers the room, this worker is recent enough, and the caller may see it.

What is hidden from the caller looks as if it did not exist. The result holds until the next `await`.
"""

from __future__ import annotations

from typing import Any, NamedTuple, Protocol

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.messages.message import members_of
from raftchat.chat.rooms.room import Room
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.writers import Writer
from raftchat.server.core.http.problems import Problem, unreadable
from raftchat.server.core.services.room_addresses import how_to_create
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external


class Consistency(Protocol):
    """How recent a reader needs this worker to be (`Services.wait_readable`). A request's `Query` is one."""

    def local(self) -> bool: ...
    def min_index(self) -> int: ...


class Message(NamedTuple):
    """A live message, after its last edit."""

    id: int
    user: str
    members: dict[str, Any]
    text: str

    def is_by(self, account: Account) -> bool:
        return account.wrote(self.id, {**self.members, "User": self.user})


async def find_room(
    services: Services, caller: Caller, room: bytes, consistency: Consistency | None = None
) -> Room | None:
    """The room, or None if the caller sees none of this name.

    Without a `consistency`, this catches up with the leader, as every write must. Raises Problem `room_forbidden`,
    those of `wait_readable`, and `token_invalid`, in this order.
    """
    require_room(caller.session, room)
    if consistency is None:
        await (services.catch_up_to_post() if isinstance(caller, Writer) else services.wait_current())
    else:
        await services.wait_readable(consistency.local(), consistency.min_index())
    require_current(services, caller.session)
    return services.replica.state.listed_room(room) if services.visibility.sees(caller.session, room) else None


async def reach_room(
    services: Services,
    caller: Caller,
    room: bytes,
    consistency: Consistency | None = None,
    *,
    to_post: bool = False,
) -> Room:
    """Like `find_room`, but raises Problem `room_not_found`. `to_post`: the refusal says how to create the room."""
    found = await find_room(services, caller, room, consistency)
    if found is None:
        if to_post and not is_external(caller.session):
            raise Problem("room_not_found", f"You see no room of this name. {how_to_create('NAME')}")
        raise Problem("room_not_found")
    return found


async def find_message(
    services: Services, caller: Caller, room: bytes, message_id: int, consistency: Consistency | None = None
) -> Message | None:
    """The message, or None if the caller sees none with this ID. Raises Problem as `find_room`, and `unreadable`."""
    if await find_room(services, caller, room, consistency) is None:
        return None
    return stored_message(services, room, message_id)


async def reach_message(
    services: Services, caller: Caller, room: bytes, message_id: int, consistency: Consistency | None = None
) -> Message:
    """Like `find_message`, but raises Problem `message_not_found`."""
    found = await find_message(services, caller, room, message_id, consistency)
    if found is None:
        moved = services.replica.state.moves.redirect(room, message_id)
        if moved is not None and services.visibility.sees(caller.session, moved.target):
            place = f"message {moved.copy} in room {moved.target.decode()!r}"
            raise Problem("message_not_found", f"Message {message_id} was moved. It is now {place}.")
        raise message_not_found(room, message_id)
    return found


def stored_message(services: Services, room: bytes, message_id: int) -> Message | None:
    """The message as this worker has it now. Checks no rights. Raises Problem `unreadable`."""
    try:
        fields = services.replica.stored_fields(room, message_id)
    except Exception as error:
        raise unreadable() from error
    return None if fields is None else Message(message_id, fields["User"], members_of(fields), fields["Message"])


def thread_of(services: Services, room: bytes, message_id: int) -> int:
    """The first message of that message's thread. 0 if there is neither such a message nor its placeholder."""
    if (found := stored_message(services, room, message_id) if message_id else None) is not None:
        return int(found.members.get("Thread", message_id))
    return message_id if services.replica.has_placeholder(room, message_id) else 0


def message_not_found(room: bytes, message_id: int) -> Problem:
    return Problem("message_not_found", f"There is no message {message_id} in room {room.decode()!r}.")
