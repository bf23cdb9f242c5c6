"""What `@name`, `#name` and a title mean as a tool's `RoomName`. A room of exactly that name always comes first."""

from __future__ import annotations

from raftchat.server.core.actions.message_fields import require_text
from raftchat.server.core.actions.rooms import open_direct, require_direct_rooms
from raftchat.server.core.actions.writers import Writer
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.room_addresses import may_be_new_title, person_named, room_called
from raftchat.server.drivers.mcp.tool import Context


async def room_named(context: Context, name: bytes) -> bytes:
    """Return the room's key. The caller must still check the right to it. Raises Problem."""
    if (room := await _find(context, name)) is None:
        raise Problem("room_not_found", f"You have no direct messages with {person_named(name)!r} yet.")
    return room


async def room_to_post_in(context: Context, writer: Writer, name: bytes, text: str) -> bytes:
    """Like `room_named`, but opens the direct room for a first message, unless its text would be refused."""
    if (room := await _find(context, name)) is not None:
        return room
    require_text(context.services, text)
    return await open_direct(context.services, writer, lambda: [person_named(name) or ""])


async def _find(context: Context, name: bytes) -> bytes | None:
    """Return the room's key, or None if the name is a person with whom the account has no direct room yet."""
    services, session = context.services, context.session
    user, has_hash = person_named(name), len(name) > 1 and name.startswith(b"#")
    if user is not None or has_hash or may_be_new_title(services, session, name):
        await services.wait_current()
    if user is None and not has_hash:
        return room_called(services, session, name)
    state = services.replica.state
    if _exists(context, name):
        return name
    if user is None or (has_hash and _exists(context, name[1:])):
        return room_called(services, session, name[1:])
    person = services.visibility.person(session, state.accounts.resolve(user))
    room = person and state.directs.key_of((session.account.id, person.id))
    if room and not state.access.is_vacant(room):
        return room
    require_direct_rooms(services, session)
    if person is None:
        raise Problem("account_not_found", f"There is no account {user!r}.")
    return None


def _exists(context: Context, key: bytes) -> bool:
    """Whether the room exists. For an external person a hidden room does not, so that its name stays secret."""
    services, session = context.services, context.session
    is_secret = session.account.is_external and services.visibility.is_hidden(session, key)
    return services.replica.state.is_listed(key) and not is_secret
