"""External people (kind 67): the public rooms to which each was added, and when their access ends.

Their private rooms are in `rooms/access.py`, like everybody's. `ChatState.may_read` combines both. An enabled external
account exists only in a closed team, because in an open one it could log out and read as a guest.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec import convert, field

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, Disable, Enable, Register, Requester, Role, SetRole
from raftchat.chat.accounts.accounts import Account, AccountDisabled, Requesting, RoleSet
from raftchat.chat.audit.record import AuditRecord, time_value
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    Joined,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import Left, Mark
from raftchat.chat.values import Natural, Positive, Requested
from raftchat.common.units import rfc3339

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_EXTERNAL = 67


class ExternalAct(Requested, tag_field="Act"):
    kind = KIND_EXTERNAL
    account: Positive


class RoomChange(ExternalAct):
    in_room = True
    by: Requester
    address: str = field(name="From")


class AddToRoom(RoomChange, tag="add"): ...


class RemoveFromRoom(RoomChange, tag="remove"): ...


class EndAccess(ExternalAct, tag="end"):
    """Disables the account if its end has come."""


class ExternalChanged(NamedTuple):
    """An event: the account became external, stopped being so, or gained or lost a public room.

    Of a gained room, only the journal is told.
    """

    account: int


class BecameMember(NamedTuple):
    """An event: an external person became a member or an administrator."""

    account: int


class Externals(Part):
    member = "Externals"
    unaffected_by = (MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.rooms: dict[int, set[bytes]] = {}
        """For every external account, the keys of its public rooms."""

    def __len__(self) -> int:
        return len(self.rooms)

    def enabled(self, state: ChatState) -> Iterator[Account]:
        return (account for account in map(state.accounts.by_id.__getitem__, self.rooms) if not account.disabled)

    def rooms_of(self, state: ChatState, account: int) -> frozenset[bytes]:
        """All rooms that an external account may read. A public room in the trash is private meanwhile."""
        keys = (*self.rooms.get(account, ()), *state.access.of(account))
        return frozenset(key for key in keys if state.may_read(account, key))

    def add_to_room(self, state: ChatState, entry: Entry, account: int, key: bytes) -> None:
        """`key`: of a public room."""
        self.rooms[account].add(key)
        self._journal.note(ExternalChanged(account))
        state.my_rooms.apply(entry.index, Mark(account, 0, key.decode(), joined=True), 0)

    @command(KIND_EXTERNAL)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, accounts = ExternalAct.parse(entry), state.accounts
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, RoomChange) and not (
            accounts.may_administer(given.by) or given.by in state.owners.of(entry.key)
        ):
            return "forbidden"
        if given.account not in self.rooms:
            return "not_external"
        account = accounts.by_id[given.account]
        if isinstance(given, RoomChange):
            return self._change_room(state, entry, given, account)
        if not account.disabled and account.has_ended(entry.time_ms):
            accounts.lock(state, entry, Disable(account.id, by=LOCAL_ADMIN, address=""))
            ended = {"Until": time_value(account.until_ms)}
            state.audit.append(state.audit.pop()._replace(what="disable at end of access", values=ended))
            state.tell(AccountDisabled(account.id))
        return None

    def _change_room(self, state: ChatState, entry: Entry, given: RoomChange, account: Account) -> str | None:
        key, adds = entry.key, isinstance(given, AddToRoom)
        is_public = key not in state.access.rooms and state.is_listed(key)
        if not is_public and (adds or not state.trash.is_changeable_public(state, key)):
            return "room_not_found"
        if adds == (key in self.rooms[account.id]):
            return None
        if adds:
            self.add_to_room(state, entry, account.id, key)
            state.tell(Joined(key, account.id, entry))
        else:
            self._remove_from_room(state, account.id, key)
        by = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
        what, of = "add external to room" if adds else "remove from room", f"{key.decode()} {account.name}"
        values = {"RoomName": key.decode(), "User": account.name}
        record = AuditRecord(entry.index, entry.time_ms, by, given.address, what, of, values)
        state.audit.append(record, is_of_admin=state.accounts.may_administer(given.by))
        return None

    def _remove_from_room(self, state: ChatState, account: int, key: bytes) -> None:
        if key in self.rooms.get(account, ()):
            self.rooms[account].remove(key)
            self._journal.note(changed := ExternalChanged(account))
            state.tell(changed)
            state.commands += 1  # Leaving is a mark, and marks otherwise keep cached rights.

    @on(Requesting)
    def _check(self, state: ChatState, requesting: Requesting) -> None:
        given, account = requesting.given, requesting.account
        is_enabling = isinstance(given, Enable) and account is not None and account.is_external
        becomes_external = isinstance(given, Register | SetRole) and given.role is Role.EXTERNAL
        if not state.team.closed and (is_enabling or (becomes_external and not (account and account.disabled))):
            requesting.refusals.append("team_not_closed")
        elif is_enabling and account is not None and account.has_ended(requesting.time_ms):
            requesting.refusals.append("access_ended")

    @on(RoleSet)
    def _follow_role(self, state: ChatState, given: RoleSet) -> None:
        """A member who becomes external keeps no public room: nobody added it to these as an outsider."""
        account = state.accounts.by_id[given.account]
        account.until_ms = given.until_ms if account.is_external else 0
        if account.is_external != (account.id in self.rooms):
            if self.rooms.pop(account.id, None) is None:
                self.rooms[account.id] = set()
            else:
                state.tell(BecameMember(account.id))
            self._journal.note(changed := ExternalChanged(account.id))
            state.tell(changed)

    @on(Left)
    def _leave(self, state: ChatState, left: Left) -> None:
        self._remove_from_room(state, left.account, left.key)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._forget_room(state, changed.key)

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        self._forget_room(state, removed.key)

    def _forget_room(self, state: ChatState, key: bytes) -> None:
        for account in self.rooms:
            self._remove_from_room(state, account, key)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.rooms.pop(deleted.account, None)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        """`MyRooms` exports their public rooms."""
        if exported.is_whole and (until_ms := state.accounts.by_id[exported.account].until_ms):
            exported.line["Until"] = rfc3339(until_ms).decode()

    def to_json(self) -> Iterable[Any]:
        return [(id, sorted(key.decode() for key in self.rooms[id])) for id in sorted(self.rooms)]

    def load(self, value: Any, state: ChatState) -> None:
        self.rooms = {id: set(map(str.encode, names)) for id, names in convert(value, list[tuple[Natural, list[str]]])}
        if not all(state.accounts.by_id[id].is_external for id in self.rooms):
            raise ValueError("corrupt snapshot: rooms of an account that is not external")
