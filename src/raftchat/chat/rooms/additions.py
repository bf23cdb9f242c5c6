"""The entry that adds many people to a public or private room at once (kind 180). It adds all of them, or nobody."""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

import msgspec

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.audit.record import AuditRecord, Values, list_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, Joined, ReadersChanged
from raftchat.chat.part import Part, command
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.values import Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_ADD_PEOPLE = 180
PEOPLE_MAX = 500
"""The most people that one entry adds, because every worker applies it without a pause."""


class AddPeople(Requested):
    kind, in_room = KIND_ADD_PEOPLE, True
    by: int
    """The account that adds them, encoded like `By.account`."""
    accounts: Annotated[list[Positive], msgspec.Meta(min_length=1, max_length=PEOPLE_MAX)]
    address: str = msgspec.field(name="From", default="")
    """The requester's, for the audit log."""


def room_refusal(state: ChatState, key: bytes, by: int) -> str | None:
    """Return the error code that says why `by` cannot add people to this room, or None."""
    if key in state.trash.rooms or not state.is_listed(key) or state.access.is_vacant(key):
        return "room_not_found"
    requester = state.accounts.by_id.get(by)
    if not state.accounts.may_administer(by) and not (requester and not requester.disabled and state.owns(by, key)):
        return "owner_only" if state.may_read(by, key) else "room_not_found"
    if key in state.directs.people:
        return "room_direct"
    if state.room_settings.is_archived(key):
        return "room_archived"
    return "last_owner" if key in state.access.rooms and not state.owners_of(key) else None


def person_refusal(account: Account | None) -> str | None:
    """Return the error code that says why this account cannot be added to a room, or None."""
    return "account_not_found" if account is None else "account_disabled" if account.disabled else None


class Additions(Part):
    """Applies the entry that adds many people. It stores nothing, but changes `Access`, `MyRooms` and `Externals`."""

    unaffected_by = OF_EVERY_PART

    def __bool__(self) -> bool:
        return False

    @command(KIND_ADD_PEOPLE, since_level=7, needs_space=True)
    def _add(self, state: ChatState, entry: Entry) -> str | None:
        given, key, accounts = AddPeople.parse(entry), entry.key, state.accounts
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        ids = list(dict.fromkeys(given.accounts))
        of_people = (person_refusal(accounts.by_id.get(id)) for id in ids)
        if refusal := room_refusal(state, key, given.by) or next(filter(None, of_people), None):
            return refusal
        as_admin = not state.owns(given.by, key)
        if key in state.access.rooms:
            added = _add_to_private(state, entry, given.by, ids)
        else:
            added = [id for id in ids if _add_to_public(state, entry, id)]
        for id in added:
            state.tell(Joined(key, id, entry))
        by = accounts.by_id[given.by].name if given.by in accounts.by_id else ""
        values: Values = {"Users": list_value(accounts.by_id[id].name for id in ids)}
        record = AuditRecord(
            entry.index, entry.time_ms, by, given.address, "add people to room", key.decode(), values, actor=given.by
        )
        state.audit.append(record, is_of_admin=as_admin)
        return None


def _add_to_private(state: ChatState, entry: Entry, by: int, ids: list[int]) -> list[int]:
    """Add the accounts to the entry's private room, and return those who were not members yet."""
    key = entry.key
    added = [id for id in ids if state.access.role(key, id) is None]
    state.access.add_members(state, key, entry, added, by)
    state.tell(ReadersChanged(key, state.access.rooms[key].members, was_private=True, entry_index=entry.index))
    return added


def _add_to_public(state: ChatState, entry: Entry, account: int) -> bool:
    """Add the account to the entry's public room, and return whether it was not in it yet."""
    if not state.may_read(account, entry.key):
        state.externals.add_to_room(state, entry, account, entry.key)
        return True
    return state.my_rooms.apply(entry.index, Mark(account, 0, entry.key.decode(), joined=True), 0)
