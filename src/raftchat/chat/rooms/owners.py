"""The owners of public rooms (kind 160). From feature level 7 on. `ChatState.owns` also covers private rooms.

Everybody may create a public room, and its history is the team's. So its owners run it, but erase nothing in it, and it
needs no owner at all: administrators can do all that they can.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.account_commands import Requester
from raftchat.chat.accounts.accounts import Account, RoleSet
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import RoomCreated
from raftchat.chat.values import Natural, Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_OWNER = 160


class SetOwner(Requested):
    """Adds an account to the owners of the entry's public room, or removes it."""

    kind, in_room = KIND_OWNER, True
    account: Positive
    is_owner: bool
    by: Requester
    address: str = msgspec.field(name="From")


class OwnerChanged(NamedTuple):
    """An event: the account has gained or lost the ownership of a public room."""

    account: int


def unfit_owner(account: Account | None) -> str | None:
    """Return why the account cannot become an owner of a public room or a group, as an error code, or None."""
    if account is None:
        return "account_not_found"
    return "account_disabled" if account.disabled else "owner_external" if account.is_external else None


class Owners(Part):
    member = "Owners"
    unaffected_by = (MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._by_room: dict[bytes, dict[int, int]] = {}
        self._by_account: dict[int, set[bytes]] = {}

    def __bool__(self) -> bool:
        return bool(self._by_room)

    def of(self, key: bytes) -> Mapping[int, int]:
        """Return the room's owners by account ID, each with the time since when. A room in the trash keeps them."""
        return self._by_room.get(key, {})

    def rooms_of(self, state: ChatState, account: int) -> list[bytes]:
        """The sorted keys of the public rooms that the account owns, without those in the trash."""
        return sorted(key for key in self._by_account.get(account, ()) if key not in state.access.rooms)

    def add(self, key: bytes, account: int, time_ms: int) -> None:
        self._by_room.setdefault(key, {}).setdefault(account, time_ms)
        self._by_account.setdefault(account, set()).add(key)
        self._journal.note(OwnerChanged(account))

    def remove(self, key: bytes, account: int) -> None:
        if account not in self.of(key):
            return
        del self._by_room[key][account]
        self._by_account[account].remove(key)
        if not self._by_room[key]:
            del self._by_room[key]
        if not self._by_account[account]:
            del self._by_account[account]
        self._journal.note(OwnerChanged(account))

    def keep(self, state: ChatState, key: bytes, accounts: Iterable[int], time_ms: int) -> None:
        """Let the owners of a private room that has just become public go on owning it."""
        for account in accounts if rules.OWNERS_OF_PUBLIC_ROOMS.holds(state) else ():
            if not state.accounts.by_id[account].is_external:
                self.add(key, account, time_ms)

    @command(KIND_OWNER, since_level=7)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given, accounts = entry.key, SetOwner.parse(entry), state.accounts
        if accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if key in state.access.rooms or not state.is_listed(key):
            return "room_not_found"
        if not (is_admin := accounts.may_administer(given.by)) and given.by not in self.of(key):
            return "owner_only"
        if given.is_owner == (given.account in self.of(key)):
            return None
        if not given.is_owner:
            self.remove(key, given.account)
        elif refusal := unfit_owner(accounts.by_id.get(given.account)):
            return refusal
        else:
            self.add(key, given.account, entry.time_ms)
        room, user = key.decode(), accounts.by_id[given.account].name
        by, role = accounts.by_id.get(given.by), "owner" if given.is_owner else "member"
        values: Values = {"RoomName": room, "User": user, "Role": role}
        record = AuditRecord(entry.index, entry.time_ms, by.name if by else "", given.address, f"room {role}", "")
        state.audit.append(record._replace(of=f"{room} {user}", values=values, actor=given.by), is_of_admin=is_admin)
        return None

    @on(RoomCreated)
    def _make_creator_owner(self, state: ChatState, created: RoomCreated) -> None:
        """Make the creator of a new room its owner, unless an earlier room of that name has left owners or settings."""
        key, is_fit = created.entry.key, not unfit_owner(state.accounts.by_id.get(created.account))
        if rules.OWNERS_OF_PUBLIC_ROOMS.holds(state) and is_fit and not (self.of(key) or key in state.room_settings.of):
            self.add(key, created.account, created.entry.time_ms)

    @on(ReadersChanged)
    def _forget_private_room(self, state: ChatState, changed: ReadersChanged) -> None:
        """Forget the owners of a room that has become private. From now on `access.py` stores who owns it."""
        if changed.members is not None:
            self._forget_room(changed.key)

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        # A quiet room keeps its settings, so its owners must still be able to post announcements in it.
        if not (removed.by_retention and removed.key in state.room_settings.of):
            self._forget_room(removed.key)

    def _forget_room(self, key: bytes) -> None:
        for account in list(self.of(key)):
            self.remove(key, account)

    @on(RoleSet)
    def _forget_external(self, state: ChatState, given: RoleSet) -> None:
        if state.accounts.by_id[given.account].is_external:
            self._forget_account(given.account)

    @on(AccountDeleted)
    def _forget_deleted(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._forget_account(deleted.account)

    def _forget_account(self, account: int) -> None:
        for key in list(self._by_account.get(account, ())):
            self.remove(key, account)

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for owners in self._by_room.values():
            owners.update({account: back.past(since_ms) for account, since_ms in owners.items()})

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        if exported.is_whole and (owners := self.of(exported.key)):
            exported.line["Owners"] = sorted(state.accounts.by_id[account].name for account in owners)

    def to_json(self) -> Iterable[Any]:
        return ((key.decode(), sorted(self._by_room[key].items())) for key in in_order(self._by_room))

    def load(self, value: Any, state: ChatState) -> None:
        for name, owners in msgspec.convert(value, list[tuple[str, list[tuple[Positive, Natural]]]]):
            for account, since_ms in owners:
                if account not in state.accounts.by_id:
                    raise ValueError(f"not a chat state: room {name!r} has an unknown owner")
                self._by_room.setdefault(name.encode(), {})[account] = since_ms
                self._by_account.setdefault(account, set()).add(name.encode())
