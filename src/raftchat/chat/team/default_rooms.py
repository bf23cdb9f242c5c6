"""The public rooms in which new people start (kind 99). Until a team chooses them, people start in all public rooms.

A choice never changes the rooms of those who are already members. The limit below is not a setting: nodes with
different values would diverge.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated, Any

import msgspec

from raftchat.chat.accounts.externals import BecameMember
from raftchat.chat.audit.record import AuditRecord, list_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountCreated,
    AccountDeleted,
    Joined,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.values import Filled, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DEFAULT_ROOMS = 99
ROOMS_MAX = 100


class SetDefaultRooms(Requested):
    kind = KIND_DEFAULT_ROOMS
    by: int
    """As `By.account`."""
    rooms: Annotated[list[Filled], msgspec.Meta(max_length=ROOMS_MAX)] | None
    """None: all public rooms."""
    address: str = msgspec.field(name="From", default="")
    """The requester's, for the audit log."""


class _Stored(msgspec.Struct, rename="pascal"):
    rooms: list[str]


def _is_public(state: ChatState, key: bytes) -> bool:
    """Whether the room exists and is public. A room in the trash is not."""
    return state.is_listed(key) and key not in state.access.rooms


class DefaultRooms(Part):
    """A room stays on the list while it is archived or in the trash, but nobody joins it meanwhile."""

    member = "DefaultRooms"
    unaffected_by = (AccountDeleted, MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.is_chosen = False
        self.names: list[str] = []

    def __bool__(self) -> bool:
        return self.is_chosen

    def in_effect(self, state: ChatState) -> list[str]:
        """Return the rooms on the list that a new person would join now."""
        keys = map(str.encode, self.names)
        return [key.decode() for key in keys if _is_public(state, key) and not state.room_settings.is_archived(key)]

    def may_choose(self, state: ChatState, name: str) -> bool:
        return name in self.names or _is_public(state, name.encode())

    @command(KIND_DEFAULT_ROOMS, may_change_rights=False)
    def _choose(self, state: ChatState, entry: Entry) -> str | None:
        given, accounts = SetDefaultRooms.parse(entry), state.accounts
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not accounts.may_administer(given.by):
            return "forbidden"
        if not all(self.may_choose(state, name) for name in given.rooms or ()):
            return "room_not_found"
        self.is_chosen, self.names = given.rooms is not None, list(dict.fromkeys(given.rooms or ()))
        by = accounts.by_id[given.by].name if given.by in accounts.by_id else ""
        record = AuditRecord(entry.index, entry.time_ms, by, given.address, "remove default rooms", "")
        if self.is_chosen:
            record = record._replace(what="set default rooms", values={"Rooms": list_value(self.names)})
        state.audit.append(record, is_of_admin=True)
        return None

    @on(AccountCreated)
    def _start_new_account(self, state: ChatState, created: AccountCreated) -> None:
        account = state.accounts.by_id[created.entry.index]
        if not (account.is_bot or account.is_external):
            for key in self._start(state, account.id, created.entry.index):
                state.tell(Joined(key, account.id, created.entry))

    @on(BecameMember)
    def _start_former_external(self, state: ChatState, became: BecameMember) -> None:
        self._start(state, became.account, state.applied_index + 1)

    def _start(self, state: ChatState, account: int, index: int) -> list[bytes]:
        """Put the account into the default rooms instead of all. Returns those that it joined by this.

        It keeps the rooms of its invite, and does not return to a room that it has left.
        """
        if not self.is_chosen:
            return []
        records = state.my_rooms
        records.start_in_no_room(account)
        names = [name for name in self.in_effect(state) if not records.record(account, name.encode()).left_at]
        return [name.encode() for name in names if records.apply(index, Mark(account, 0, name, joined=True), 0)]

    @on(ReadersChanged)
    def _forget_private(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._forget(changed.key)

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        if not removed.by_retention:
            self._forget(removed.key)

    def replace(self, name: str, other: str) -> None:
        """Give a room's place on the list, if it has one, to another public room."""
        self.names = list(dict.fromkeys(other if each == name else each for each in self.names))

    def _forget(self, key: bytes) -> None:
        self.names = [name for name in self.names if name.encode() != key]

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        if self.is_chosen and exported.is_whole:
            exported.line["DefaultRooms"] = {"Rooms": [name for name in self.names if _is_public(state, name.encode())]}

    def to_json(self) -> dict[str, Any]:
        return {"Rooms": self.names}

    def load(self, value: Any, state: ChatState) -> None:
        self.is_chosen, self.names = True, msgspec.convert(value, _Stored).rooms
