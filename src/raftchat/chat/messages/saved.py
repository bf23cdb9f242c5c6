"""The messages that each account has saved for later (kind 29). Only that account learns of them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, NamedTuple

import msgspec

from raftchat.chat.commands import Command
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    MessageDeleted,
    MessageExported,
    MessageImported,
    MessageMoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumAccounts,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Positive, Requested
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SAVE = 29


class Save(Requested):
    kind, in_room = KIND_SAVE, True
    id: Positive
    by: Positive
    on: bool


def save(key: bytes, message_id: int, account: int, *, on: bool = True) -> Command:
    """The caller checks that the message was posted to the room `key`."""
    return Save(message_id, account, on).command(key)


def _looks_like_save(key_size: int, body: bytes) -> bool:
    return b',"On":' in body


class SavedChanged(NamedTuple):
    """An event: an account saved a message, or took it off its list."""

    account: int
    key: bytes
    id: int
    on: bool


class Saved(TablePart):
    unaffected_by = (RoomRemoved, Restored)
    spaces = range(36, 40)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self._by_account = Keyspace(table, Space.SAVED_BY_ACCOUNT)
        """Account, message ID, room key."""
        self._by_message = Keyspace(table, Space.SAVED_BY_MESSAGE)
        """Room key, message ID, account."""
        self._in_room = Keyspace(table, Space.SAVED_IN_ROOM)
        """Room key, account, message ID."""

    def __bool__(self) -> bool:
        return any(self._by_message.scan())

    def has(self, account: int, key: bytes, message_id: int) -> bool:
        return self._by_message.get(key, message_id, account) is not None and not self._dead.has(key, message_id)

    def below(self, account: int, message_id: int) -> Iterator[tuple[int, bytes]]:
        """ID and room key of the account's messages with a lower ID, newest first."""
        rows = self._by_account.scan(account, stop=(message_id,), reverse=True)
        return ((number, key) for number, key in rows if not self._dead.has(key, number))

    def in_room(self, account: int, key: bytes) -> list[int]:
        """IDs, ascending."""
        return [row[0] for row in self._in_room.scan(key, account, start=(self._dead.below(key),))]

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((message_id, key) for key, message_id, _ in self._by_message.scan())

    def _savers(self, key: bytes, message_id: int) -> list[int]:
        return [row[0] for row in self._by_message.scan(key, message_id) if row[0] not in self._dead.accounts]

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        for row in source.rows(Space.SAVED_BY_MESSAGE):
            self._add(*row)
        has_lost = source.has_lost(Space.SAVED_BY_MESSAGE, Space.SAVED_BY_MESSAGE)
        return "perhaps some saved messages" if has_lost else ""

    @command(KIND_SAVE, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_save)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, Save.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if given.on == self.has(given.by, key, given.id):
            return None
        if not given.on:
            self._drop(key, given.id, given.by)
        elif not state.may_be_live(key, given.id) or not state.may_read(given.by, key):
            return "message_not_found"
        else:
            self._add(key, given.id, given.by)
        self._journal.note(changed := SavedChanged(given.by, key, given.id, given.on))
        state.tell(changed)
        return None

    def _add(self, key: bytes, message_id: int, account: int) -> None:
        self._by_account.put((account, message_id, key))
        self._by_message.put((key, message_id, account))
        self._in_room.put((key, account, message_id))

    def _drop(self, key: bytes, message_id: int, account: int) -> None:
        self._by_account.remove(account, message_id, key)
        self._by_message.remove(key, message_id, account)
        self._in_room.remove(key, account, message_id)

    @on(VacuumAccounts)
    def _vacuum_accounts(self, state: ChatState, vacuum: VacuumAccounts) -> None:
        for account in sorted(vacuum.accounts):
            for message_id, key in self._by_account.scan(account):
                if not vacuum.budget:
                    # One range, which the next step passes at once.
                    self._by_account.cut(account, stop=(message_id, key))
                    return
                vacuum.budget.spend(2)
                self._by_message.remove(key, message_id, account)
                self._in_room.remove(key, account, message_id)
            self._by_account.cut(account)

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        key, account = changed.key, 0
        # One row of each account is read, however much it has saved.
        while changed.members is not None and (row := next(self._in_room.scan(key, start=(account + 1,)), None)):
            if (account := row[0]) not in changed.members:
                for message_id in self.in_room(account, key):
                    self._drop(key, message_id, account)

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        for account in self._savers(moved.key, moved.id):
            if state.may_read(account, moved.target):
                self._add(moved.target, moved.copy, account)
                self._journal.note(SavedChanged(account, moved.target, moved.copy, True))

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        for account in self._savers(deleted.key, deleted.id):
            self._drop(deleted.key, deleted.id, account)

    @on(VacuumMessages)
    def _vacuum_messages(self, state: ChatState, vacuum: VacuumMessages) -> None:
        key, below, budget = vacuum
        stop: tuple[int, ...] = (below,)
        for message_id, account in self._by_message.scan(key, stop=stop):
            if not budget:
                stop = message_id, account
                break
            budget.spend(2)
            self._by_account.remove(account, message_id, key)
            self._in_room.remove(key, account, message_id)
        self._by_message.cut(key, stop=stop)

    @on(MessageExported)
    def _export(self, state: ChatState, exported: MessageExported) -> None:
        if exported.is_whole and (savers := self._savers(exported.key, exported.id)):
            exported.line["SavedBy"] = sorted(state.accounts.by_id[account].name for account in savers)

    @on(MessageImported)
    def _import(self, state: ChatState, imported: MessageImported) -> None:
        for name in msgspec.convert(imported.line.get("SavedBy", []), list[str]):
            if (account := imported.account_of(name)) is not None:
                imported.commands.append(save(imported.key, imported.id, account))
