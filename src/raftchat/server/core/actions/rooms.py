"""Creating rooms, changing who is in them, and setting a topic. `read_marks.py` joins and leaves public rooms."""

from __future__ import annotations

from collections.abc import Callable

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.errors import Refused
from raftchat.chat.rooms import direct, my_rooms, topics
from raftchat.chat.rooms.access_commands import KEEP_LEVEL, make_private, remove_member
from raftchat.chat.rooms.visibility import people_of_public, takes_part
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import auth_open, require_all_rooms, require_room, require_unarchived
from raftchat.server.core.actions.announcements import admit_curating
from raftchat.server.core.actions.read_access import reach_room
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.services.room_addresses import refuse_address
from raftchat.server.core.services.services import Services


def require_direct_rooms(services: Services, session: Session) -> None:
    """Raises Problem `room_forbidden`, `auth_open`."""
    require_all_rooms(session)
    if services.auth == "open":
        raise auth_open()


async def open_direct(services: Services, writer: Writer, read_names: Callable[[], list[str]]) -> bytes:
    """The room of the writer and exactly these people. `read_names` is called once this worker knows all accounts.

    Raises Problem.
    """
    session = logged_in(writer)
    require_direct_rooms(services, session)
    await services.wait_current()
    state, people = services.replica.state, _people(services, session, read_names())
    room = state.directs.key_of(people)
    if room is None or state.access.is_vacant(room):
        for account in people.values():
            if account.disabled:
                raise Problem("account_disabled", f"The account {account.name!r} is disabled.")
        command = direct.open_direct(room or direct.new_key(services.random_bytes), people)
        await commit_account_change(services, session, command)
        room = state.directs.key_of(people)
        assert room is not None
    return room


async def find_direct(services: Services, session: Session, read_names: Callable[[], list[str]]) -> bytes:
    """`open_direct` for a read-only token, which only finds a room that is open already. Raises Problem."""
    require_direct_rooms(services, session)
    await services.wait_current()
    require_current(services, session)
    state = services.replica.state
    room = state.directs.key_of(_people(services, session, read_names()))
    if room is None or state.access.is_vacant(room):
        raise Problem(
            "token_read_only",
            "You have no direct messages with these people yet, and a read-only token cannot begin any.",
        )
    return room


def _people(services: Services, session: Session, names: list[str]) -> dict[int, Account]:
    """By ID. Raises Problem `users_invalid`, `account_not_found`."""
    people = {session.account.id: session.account}
    for name in names:
        if (account := services.visibility.person(session, services.replica.state.accounts.resolve(name))) is None:
            raise Problem("account_not_found", f"There is no account {name[:80]!r}.")
        people[account.id] = account
    if len(people) > direct.PEOPLE_MAX:
        detail = "Users must list at most {max} other people."
        raise Problem("users_invalid", detail, kind="invalid_body", max=direct.PEOPLE_MAX - 1)
    return people


async def create_public(services: Services, session: Session | None, room: bytes) -> None:
    """From a worker that has caught up. The session's account joins it. Raises Problem."""
    state = services.replica.state
    refuse_address(services, session, room)
    joined = session is None or state.my_rooms.record(session.account.id, room).joined
    if room not in state.my_rooms.created or not joined:
        await commit_account_change(services, session, my_rooms.create_room(room))


async def create_private(
    services: Services, caller: Caller, session: Session, room: bytes, keep: list[str] | None = None
) -> None:
    """Make a room private, with the session's account as its owner. The worker must have caught up. Raises Problem.

    `keep`: the names of those who stay in a public room. None: all who are in it.
    """
    state, own = services.replica.state, session.account.id
    refuse_address(services, session, room)
    staying: bool | list[int] = False
    # The log refuses everybody else a name that is in use.
    if session.account.is_admin and state.is_listed(room) and room not in state.access.rooms:
        people = people_of_public(state, room) if keep is None else [_reader(services, room, name) for name in keep]
        if others := sorted(set(people) - {own}):
            await services.require_level(KEEP_LEVEL)
            staying = keep is None or others
    await commit_account_change(services, session, make_private(room, caller.acting_as(own), keep=staying))


def _reader(services: Services, room: bytes, name: str) -> int:
    """The ID of the named account, which may read the room. Raises Problem `account_not_found`."""
    state = services.replica.state
    if (account := state.accounts.resolve(name)) is None or not state.may_read(account.id, room):
        raise Problem("account_not_found", f"No account {name[:80]!r} can read this room, so it cannot stay in it.")
    return account.id


async def add_colleague(services: Services, session: Session, room: bytes, account: Account) -> None:
    """Make an account that is not external join a public room which the session sees. Raises Problem."""
    state = services.replica.state
    if account.disabled:
        raise Problem("account_not_found")
    # Somebody who is in the room only by default is hidden from external people, and may not stay if it turns private.
    if not takes_part(state, account.id, room):
        await _set_joined(services, session, room, account, joined=True)


async def remove_bot(services: Services, session: Session, room: bytes, bot: Account) -> None:
    """From a public room, for an administrator. Raises Problem."""
    if services.replica.state.my_rooms.record(bot.id, room).joined:
        await _set_joined(services, session, room, bot, joined=False)


async def _set_joined(services: Services, session: Session, room: bytes, account: Account, *, joined: bool) -> None:
    mark = my_rooms.Mark(account.id, session.id, room.decode(), joined=joined, added_by=session.account.id)
    await commit_change(services, my_rooms.set_marks([mark]))
    require_current(services, session)


async def leave_private(services: Services, writer: Writer, room: bytes) -> None:
    """Leave a private room that the writer is in. Raises Problem `room_forbidden`, `room_direct`, `last_owner`."""
    session = logged_in(writer)
    require_all_rooms(session)
    account = session.account.id
    await commit_account_change(services, session, remove_member(room, account, writer.acting_as(account)))


async def set_topic(services: Services, writer: Writer, room: bytes, text: str) -> None:
    """An empty text removes the topic. Raises Problem."""
    session = logged_in(writer)
    require_room(session, room)
    try:
        command = topics.set_topic(room, text)
    except Refused as refused:
        raise refused_body(refused) from None
    await reach_room(services, writer, room, to_post=True)
    require_unarchived(services, room)
    if text != services.replica.state.topics.text(room):
        await admit_curating(services, writer, room, "set topic", room.decode())
        await commit_account_change(services, session, command)
