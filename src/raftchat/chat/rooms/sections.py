"""The sections into which each account sorts its rooms (kinds 73 and 106). Only that account learns of them.

The sections are few, and stay in memory. Which room is in which of them grows with the team, so that is in the table.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Container
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts import profile_texts
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.long_json import in_order
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Filled, Natural, Omittable, Positive, Requested
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SECTION = 73
KIND_SECTION_ORDER = 106
SECTIONS_MAX = 50
"""The most sections that one account can have."""
NAME_MAX_CHARACTERS = 60


class SectionAct(Requested, tag_field="Act"):
    kind = KIND_SECTION
    by: Positive


class AddSection(SectionAct, tag="add"):
    """Create an empty section, unless the account has one of this name."""

    name: Filled
    collapsed: bool = False


class MoveRoom(SectionAct, tag="move"):
    """Move the room into the section of this name, which is created if needed. An empty name takes it out."""

    in_room = True
    name: str


class ChangeSection(SectionAct, tag="change"):
    id: Natural
    name: Omittable[Filled] = None
    collapsed: Omittable[bool] = None


class RemoveSection(SectionAct, tag="remove"):
    id: Natural


class OrderSections(Requested):
    """Give these sections the positions 1, 2, …, and take those of the account's others. Unknown IDs are skipped."""

    kind = KIND_SECTION_ORDER
    by: Positive
    sections: list[Natural]


class Section(NamedTuple):
    name: str
    collapsed: bool = False
    position: int = 0
    """Where the account has put it, from 1. 0: nowhere yet."""


class _Row(NamedTuple):
    """A section in a snapshot."""

    account: int
    id: int
    name: str
    collapsed: bool
    position: Natural = 0


class SectionsChanged(NamedTuple):
    """An event: an account's sections, or the rooms in them, may have changed."""

    account: int


def checked_name(text: str) -> str:
    """Return a section's name with single spaces between its words. Raises Refused `section_invalid`."""
    try:
        name = profile_texts.checked(text, "The section's name", NAME_MAX_CHARACTERS)
    except Refused as refused:
        raise Refused("section_invalid", refused.detail, **refused.values) from None
    if not name:
        raise Refused("section_invalid", "The section's name is empty.")
    return name


def _caseless(name: str) -> str:
    return unicodedata.normalize("NFC", name.casefold())


class Sections(TablePart):
    member = "Sections"
    spaces = range(56, 60)
    unaffected_by = (MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self._of: dict[int, dict[int, Section]] = {}
        self._by_account = Keyspace(table, Space.SECTION_OF_ROOM)
        """Account and room key → the section's ID."""
        self._by_room = Keyspace(table, Space.SECTIONS_WITH_ROOM)
        """Pairs of a room key and an account that has the room in a section."""

    def __bool__(self) -> bool:
        return bool(self._of)

    def of(self, account: int) -> dict[int, Section]:
        """Return an account's sections, oldest first, by ID. That is the index of the entry that created one."""
        return self._of.get(account, {})

    def name_for(self, account: int, key: bytes) -> str:
        """Return the name of the section in which an account has a room, or an empty text."""
        row = self._by_account.get(account, key) if account in self._of else None
        return self._of[account][row[0]].name if row else ""

    def rooms(self, account: int) -> dict[int, list[bytes]]:
        """Return the sorted room keys of each section, by its ID. The account may have lost the right to some."""
        found: dict[int, list[bytes]] = {id: [] for id in self.of(account)}
        for key, id in sorted(self._by_account.scan(account)) if found else ():
            found[id].append(key)
        return found

    def alike(self, account: int, name: str) -> dict[int, str]:
        """Return the names of an account's sections that differ from `name` at most in case, by their IDs."""
        key = _caseless(name)
        return {id: each.name for id, each in self.of(account).items() if _caseless(each.name) == key}

    def _named(self, account: int, name: str) -> int | None:
        return next((id for id, section in self.of(account).items() if section.name == name), None)

    @command(KIND_SECTION, may_change_rights=False, needs_space=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, refusal = SectionAct.parse(entry), None
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        match given:
            case AddSection():
                refusal = self._add(given.by, entry.index, Section(given.name, given.collapsed))
            case MoveRoom():
                refusal = self._move(state, entry, given)
            case ChangeSection():
                refusal = self._change(given)
            case RemoveSection():
                self._remove(given.by, given.id)
        if refusal is None:
            self._journal.note(SectionsChanged(given.by))
        return refusal

    @command(KIND_SECTION_ORDER, may_change_rights=False, needs_space=True)
    def _order(self, state: ChatState, entry: Entry) -> str | None:
        given = OrderSections.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        own = self.of(given.by)
        positions = {id: n for n, id in enumerate(filter(own.__contains__, dict.fromkeys(given.sections)), 1)}
        for id, section in own.items():
            own[id] = section._replace(position=positions.get(id, 0))
        self._journal.note(SectionsChanged(given.by))
        return None

    def _add(self, account: int, id: int, section: Section) -> str | None:
        if self._named(account, section.name) is None:
            if len(self.of(account)) >= SECTIONS_MAX:
                return "too_many_sections"
            self._of.setdefault(account, {})[id] = section
        return None

    def _move(self, state: ChatState, entry: Entry, given: MoveRoom) -> str | None:
        if not state.is_listed(entry.key) or not state.may_read(given.by, entry.key):
            return "room_not_found"
        if given.name and (refusal := self._add(given.by, entry.index, Section(given.name))):
            return refusal
        if (id := self._named(given.by, given.name)) is None:
            self._take_out(given.by, entry.key)
        else:
            self._put(given.by, entry.key, id)
        return None

    def _change(self, given: ChangeSection) -> str | None:
        if (old := self.of(given.by).get(given.id)) is None:
            return "section_not_found"
        collapsed = old.collapsed if given.collapsed is None else given.collapsed
        new = old._replace(name=given.name or old.name, collapsed=collapsed)
        if self._named(given.by, new.name) not in (None, given.id):
            return "section_exists"
        self._of[given.by][given.id] = new
        return None

    def _remove(self, account: int, id: int) -> None:
        if id in self.of(account):
            for key in self.rooms(account)[id]:
                self._take_out(account, key)
            del self._of[account][id]
            if not self._of[account]:
                del self._of[account]

    def put_beside(self, account: int, key: bytes, other: bytes) -> None:
        """Put a room into the account's section that has the other room, unless it is in a section already."""
        if (row := self._by_account.get(account, other)) and not self._by_account.get(account, key):
            self._put(account, key, row[0])
            self._journal.note(SectionsChanged(account))

    def _put(self, account: int, key: bytes, id: int) -> None:
        self._by_account.put((account, key), (id,))
        self._by_room.put((key, account))

    def _take_out(self, account: int, key: bytes) -> None:
        self._by_account.remove(account, key)
        self._by_room.remove(key, account)

    def _forget_room(self, key: bytes, members: Container[int] = ()) -> None:
        """Take a room out of the sections of everybody but `members`."""
        for (account,) in self._by_room.scan(key) if self._of else ():
            if account not in members:
                self._take_out(account, key)
                self._journal.note(SectionsChanged(account))

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None or not state.is_listed(changed.key):
            self._forget_room(changed.key, changed.members or ())

    @on(RoomRemoved)
    def _forget_removed(self, state: ChatState, removed: RoomRemoved) -> None:
        self._forget_room(removed.key)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        if self._of.pop(deleted.account, None):
            for key, _ in self._by_account.scan(deleted.account):
                self._take_out(deleted.account, key)

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        account = exported.account
        for id, keys in self.rooms(account).items() if exported.is_whole else ():
            name, collapsed, position = self._of[account][id]
            rooms = [key.decode() for key in keys if state.may_read(account, key)]
            section = {"Name": name, "Collapsed": collapsed, "Rooms": rooms}
            exported.line.setdefault("Sections", []).append(section | ({"Position": position} if position else {}))

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        for account, key, id in source.rows(Space.SECTION_OF_ROOM):
            if id in self.of(account):
                self._put(account, key, id)
        has_lost = self and source.has_lost(Space.SECTION_OF_ROOM, Space.SECTION_OF_ROOM)
        return "perhaps the sections that some rooms were in" if has_lost else ""

    def summary(self) -> Any:
        # Without a position, a row is as level 5 has it.
        return (
            (account, id, *(each if each.position else each[:2]))
            for account in in_order(self._of)
            for id, each in self._of[account].items()
        )

    def load_summary(self, value: Any, state: ChatState) -> None:
        for row in value:
            account, id, name, collapsed, position = msgspec.convert(row, _Row)
            if account not in state.accounts.by_id:
                raise ValueError("not a chat state: a section of an unknown account")
            self._of.setdefault(account, {})[id] = Section(name, collapsed, position)
