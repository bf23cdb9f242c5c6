"""Rooms as clients get them: as everybody sees them, and as one account has them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import Any

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.attention.rule import notify_in
from raftchat.chat.compact_json import compact_json
from raftchat.chat.rooms.room import Room
from raftchat.chat.rooms.roster import Roster
from raftchat.chat.settings.declared import RoomSettings
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.retention import limits_json
from raftchat.server.core.views.unread import UnreadCounts


@lru_cache(maxsize=4096)
def _time_text(time_ms: int) -> str:
    """Everybody's list has the same times, and formatting one costs as much as the rest of its record."""
    return rfc3339(time_ms).decode()


NEW_DAYS = 14
_DEFAULT_SETTINGS = RoomSettings().in_brief()
_in_brief = lru_cache(maxsize=4096)(RoomSettings.in_brief)
"""Caches `in_brief`, because all people's lists of rooms show the same settings."""


def room_json(services: Services, session: Session | None, room: Room) -> dict[str, Any]:
    state, key = services.replica.state, room.key
    shown: dict[str, Any] = {
        "Name": room.name,
        "Messages": room.count - state.changes.deleted_in(key),
        "Bytes": room.bytes,
        "FirstID": room.first_id,
        "LastID": room.last_id,
        "LastPostedAt": _time_text(room.last_time_ms),
    }
    if key in state.access.rooms:
        shown |= {"Private": True, "Role": services.visibility.role(session, key)}
        if (people := state.directs.names(key, state.accounts)) is not None:
            shown["Direct"] = people
            if state.directs.is_notes(key):
                shown["Notes"] = True
    if state.externals and key in services.visibility.with_externals():
        shown["External"] = True
    # Administrators also list rooms that they may not read.
    if (topic := state.topics.text(key)) and services.visibility.sees(session, key):
        shown["Topic"] = topic
    if (open_tasks := state.tasks.open_in(key)) and services.visibility.sees(session, key):
        shown["OpenTasks"] = open_tasks
    if state.notes and (version := state.notes.version(key)) and services.visibility.sees(session, key):
        shown["NoteVersion"] = version
    if (last_line := state.lines.last_change(key)) and services.visibility.sees(session, key):
        shown["LinesVersion"] = last_line
    if (limits := limits_json(state, key)) and services.visibility.sees(session, key):
        shown["Retention"] = limits
    if (settings := state.room_settings.of.get(key)) is None:
        shown |= _DEFAULT_SETTINGS
    else:
        shown |= _in_brief(settings if services.visibility.sees(session, key) else settings.public())
        if (aliases := state.aliases.of(key)) and services.visibility.sees(session, key):
            shown["Aliases"] = aliases
    return shown


def roster_of(services: Services, session: Session | None, key: bytes | None = None) -> Roster:
    """Return a roster of the enabled accounts that the session sees. With `key`, it is valid for that room only."""
    state = services.replica.state
    accounts, private = state.accounts.by_id, state.access.rooms.get(key or b"")
    seen = services.visibility.people(session)
    ids = private.members if private else accounts if seen is None else seen
    return Roster(state, [id for id in ids if not accounts[id].disabled])


def people_in(services: Services, session: Session | None, key: bytes) -> list[Account]:
    """Return the enabled accounts in a room. In a public room, return only those that the session sees."""
    return [*map(services.replica.state.accounts.by_id.__getitem__, roster_of(services, session, key).ids(key))]


def is_recent(services: Services, key: bytes) -> bool:
    """Whether the public room began within `NEW_DAYS`."""
    replica = services.replica
    mine, since_ms = replica.state.my_rooms, replica.log_time_ms - NEW_DAYS * 86_400_000
    if key in mine.created:
        return mine.created[key] > since_ms
    # It began with a post, which only the log has the time of.
    room = replica.state.room(key)
    if room is None or room.last_time_ms <= since_ms or room.first_id != mine.appeared.get(key):
        return False
    try:
        return replica.reader.entries(room.first_id, room.first_id)[0].time_ms > since_ms
    except Exception:
        return False  # One damaged message must not cost an account its list of rooms.


async def my_room_json(
    services: Services, session: Session, key: bytes, slices: TimeSlices, counts: UnreadCounts | None = None
) -> dict[str, Any] | None:
    """One room as the session's account has it. None if the session sees no such room.

    A list passes `counts`, to look them up once instead of for each room.
    """
    state = services.replica.state
    room = state.listed_room(key)
    if room is None or not services.visibility.sees(session, key):
        return None
    shown, record = room_json(services, session, room), state.my_rooms.record(session.account.id, key)
    index = state.applied_index
    read_id = record.read_id
    # Without a message that it covers, there is nothing to show of `read_before`.
    if read_id < room.last_id and room.first_id <= (
        read_before := state.read_before.in_room(session.account.id, key, read_id)
    ):
        read_id = min(read_before, room.last_id)
    counts = counts or UnreadCounts.of(services)
    unread = await counts.count(session.account, key, read_id, slices)
    if unread.messages and (done_id := state.done_marks.of(session.account.id, key)) > read_id:
        shown["DoneID"] = done_id
        unread = unread._replace(mentions=(await counts.count(session.account, key, done_id, slices)).mentions)
    if state.applied_index != index and not services.visibility.sees(session, key):
        return None
    if not record.changed_at and not record.joined and is_recent(services, key):
        shown["New"] = True
    if key in state.directs.people and not record.joined and record.left_at > room.last_id:
        shown["Closed"] = True
    if section := state.sections.name_for(session.account.id, key):
        shown["Section"] = section
    invited = unread.last_personal > record.left_at
    if invited and not record.joined and key not in state.access.rooms:
        shown["Invited"] = True
    return shown | {
        "Joined": record.joined or invited or key in state.access.rooms,
        "Starred": record.starred,
        "Notify": notify_in(state, session.account.id, key, record),
        "ReadID": read_id,
        "Unread": unread.messages,
        "Mentions": unread.mentions,
        "Direct": shown.get("Direct"),
    }


def page_of_rooms(
    services: Services, session: Session | None, limit: int, after: str | None, prefix: str, *, everything: bool = False
) -> tuple[Sequence[Room], bool]:
    """Like `ChatState.rooms_after`, with rooms that have no posts. Only those the session sees, unless `everything`."""
    state, visibility = services.replica.state, services.visibility
    found: list[Room] = []
    more = False
    if session is not None and session.account.is_external:
        others = list(visibility.external_rooms(session))
    elif session is not None and session.rooms is not None:
        others = [key for key in session.rooms if visibility.sees(session, key)]
    else:
        found, more = state.rooms.after(limit, after, prefix, None if everything else visibility.public_keys(session))
        private = state.access.rooms if everything else visibility.private_rooms(session)
        created = state.my_rooms.created_after(limit + 1, after, prefix, state.trash.rooms)
        others = [key for key in created if state.room(key) is None]
        others += [key for key in private if not everything or state.room(key) is None]
    added = [
        room
        for room in map(state.listed_room, others)
        if room is not None and room.name.startswith(prefix) and (after is None or room.name > after)
    ]
    rooms = sorted([*found, *added], key=lambda room: room.name) if added else found
    return rooms[:limit], more or len(rooms) > limit


async def my_rooms_page(
    services: Services, session: Session, client: Requester, limit: int, after: str | None, prefix: str
) -> tuple[bytes, str | None, int]:
    """The account's records as JSON, the `after` of the next page if there is one, and the index that they cover.

    Raises Problem as `ReadQueue.run`.
    """
    state, records = services.replica.state, dict[bytes, bytes]()

    async def read(slices: TimeSlices) -> tuple[int, int, str | None]:
        index, commands = state.applied_index, state.commands
        rooms, more = page_of_rooms(services, session, limit, after, prefix)
        state.my_rooms.read_ahead(session.account.id)
        counts = UnreadCounts.of(services)
        for room in rooms:
            await slices.pause_if_due()
            key = room.key
            if (record := await my_room_json(services, session, key, slices, counts)) is not None:
                records[key] = compact_json(record)
        return index, commands, rooms[-1].name if more else None

    index, commands, last = await services.lists.run(client, read)
    if state.commands != commands:  # Rights may have changed during a pause.
        records = {key: row for key, row in records.items() if services.visibility.sees(session, key)}
    return b"[%b]" % b",".join(records.values()), last, index
