"""Merges a room into another (kind 174): brings its people and hooks there, and archives it with a line that leads on.

Messages stay where they are, so nobody reads them who could not before. People come in several entries, since a room
may have thousands. The last entry does the rest, so a merge that was interrupted can simply be repeated.

A token that is limited to the room does not gain the other: its holder chose that limit. Scheduled messages were
written for this room's readers, so they fail as in any archived room, and their writers are told.
"""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, Annotated

import msgspec

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, Joined
from raftchat.chat.hooks.registry import ROOM_HOOKS_MAX
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command
from raftchat.chat.rooms.lines import Line, LineKind
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.rooms.visibility import is_in_room, takes_part
from raftchat.chat.values import Filled, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MERGE = 174
PEOPLE_PER_ENTRY = 50
_LINES_READ_MAX = 100


class MergeAct(Requested, tag_field="Act", kw_only=True):
    kind, in_room = KIND_MERGE, True
    into: Filled
    by: Requester
    address: str = msgspec.field(name="From")
    """The requester's, for the audit log."""


class BringPeople(MergeAct, tag="people"):
    """Adds those of these accounts that are still in the entry's room to the target, with their stars and sections."""

    accounts: Annotated[list[Positive], msgspec.Meta(max_length=PEOPLE_PER_ENTRY)]


class FinishMerge(MergeAct, tag="finish"):
    """Moves the hooks and the place among the default rooms to the target, and archives the entry's room."""


def refusal(state: ChatState, key: bytes, into: bytes, by: int) -> str | None:
    """Return why this account may not merge the room into the other, or None."""
    is_admin = state.accounts.may_administer(by)
    for each in (key, into):
        if not state.is_listed(each) or state.access.is_vacant(each) or not (is_admin or state.may_read(by, each)):
            return "room_not_found"
        if each in state.directs.people:
            return "room_direct"
        if not (is_admin or state.owns(by, each)):
            return "owner_only"
    # Otherwise an administrator could redirect a private room's hooks to a room that they can read.
    if key in state.access.rooms and state.access.role(key, by) is None:
        return "merge_from_outside"
    if key == into:
        return "merge_into_itself"
    if state.room_settings.is_archived(into):
        return "room_archived"
    return "too_many_hooks" if len(state.hooks.of_room(key)) + len(state.hooks.of_room(into)) > ROOM_HOOKS_MAX else None


def is_among_people(state: ChatState, account: int, key: bytes) -> bool:
    """Whether the account is enabled and in the room. A bot is in all public rooms by default, which is not enough."""
    if (found := state.accounts.by_id.get(account)) is None or found.disabled:
        return False
    return (takes_part if found.is_bot and key not in state.access.rooms else is_in_room)(state, account, key)


def may_come(state: ChatState, account: int, into: bytes, by: int) -> bool:
    """Whether `by` may bring the account there. Only administrators add an external person to a public room."""
    return into in state.access.rooms or state.may_read(account, into) or state.accounts.may_administer(by)


def merge_line(state: ChatState, key: bytes) -> Line | None:
    """Return the line that says into which room an archived room was merged, if it is among its latest."""
    if not state.room_settings.is_archived(key):
        return None
    lines = state.lines.within(key, range(state.applied_index + 1), reverse=True)
    line = next((each for each in islice(lines, _LINES_READ_MAX) if each.kind is LineKind.MERGED), None)
    return line if line and line.target else None


def merged_into(state: ChatState, key: bytes) -> bytes | None:
    return line.target if (line := merge_line(state, key)) else None


class Merging(Part):
    """Applies the entries of a merge. It stores nothing: a line in the merged room names the target."""

    unaffected_by = OF_EVERY_PART

    @command(KIND_MERGE, since_level=rules.LINES.since_level, posts_matter=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = MergeAct.parse(entry)
        into = given.into.encode()
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if why := refusal(state, entry.key, into, given.by):
            return why
        if isinstance(given, BringPeople):
            return _bring_people(state, entry, given, into)
        _finish(state, entry, given, into)
        return None


def _bring_people(state: ChatState, entry: Entry, given: BringPeople, into: bytes) -> str | None:
    key, by = entry.key, given.by
    people = [
        id for id in dict.fromkeys(given.accounts) if is_among_people(state, id, key) and may_come(state, id, into, by)
    ]
    new = {id for id in people if not is_in_room(state, id, into)}
    if into in state.access.rooms and (why := state.access.add_members(state, into, entry, sorted(new), by)):
        return why
    last_id = 0 if (room := state.room(into)) is None else room.last_id
    for id in people:
        if not state.may_read(id, into):
            state.externals.add_to_room(state, entry, id, into)
        old = state.my_rooms.record(id, key)
        mark = Mark(id, 0, into.decode(), joined=True, starred=old.starred or None)
        # A newcomer keeps their choice of notifications, and is not shown the room's whole past as unread.
        state.my_rooms.apply(
            entry.index, mark._replace(notify=old.notify, read_id=last_id) if id in new else mark, last_id
        )
        state.sections.put_beside(id, into, key)
        if id in new:
            state.tell(Joined(into, id, entry))
    return None


def _finish(state: ChatState, entry: Entry, given: MergeAct, into: bytes) -> None:
    key = entry.key
    for hook in state.hooks.of_room(key):
        if state.may_read(hook.by, into):  # A hook acts with its creator's rights.
            state.hooks.move(hook, into, entry.index)
            state.signs.note_hook(state, entry, hook)
    if into not in state.access.rooms:
        state.default_rooms.replace(key.decode(), into.decode())
    state.room_settings.put(key, state.room_settings.get(key).changed_by({"Archived": True}), entry.index)
    as_admin = not state.owns(given.by, key)
    state.lines.add(state, key, entry, LineKind.MERGED, given.by, as_admin=as_admin, target=into)
    name = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
    values = {"Into": into.decode()}
    record = AuditRecord(entry.index, entry.time_ms, name, given.address, "merge room", key.decode(), values)
    state.audit.append(record._replace(actor=given.by), is_of_admin=as_admin or not state.owns(given.by, into))
