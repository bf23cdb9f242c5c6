"""The messages that each account has saved for later (kind 29). Only that account learns of them.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessageExported,
    MessageImported,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Positive, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SAVE = 29
LEVEL = 3
OWN_SAVED_MAX = 10_000
SAVED_MAX = 500_000
"""Of all accounts together. Each takes about 200 bytes of memory."""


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


class Saved(Part):
    member = "Saved"
    unaffected_by = (RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._of: dict[int, list[tuple[int, bytes]]] = {}
        """By account: message ID and room key, ascending."""
        self._in: dict[bytes, list[tuple[int, int]]] = {}
        """By room key: message ID and account, ascending."""
        self._count = 0

    def __len__(self) -> int:
        return self._count

    def has(self, account: int, key: bytes, message_id: int) -> bool:
        return account in self._savers(key, message_id)

    def below(self, account: int, message_id: int) -> Iterator[tuple[int, bytes]]:
        """ID and room key of the account's messages with a lower ID, newest first."""
        own = self._of.get(account, [])
        return map(own.__getitem__, reversed(range(bisect_left(own, (message_id,)))))

    def in_room(self, account: int, key: bytes) -> list[int]:
        """IDs, ascending."""
        return [message_id for message_id, room in self._of.get(account, ()) if room == key]

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((message_id, key) for key, rows in self._in.items() for message_id, _ in rows)

    def _savers(self, key: bytes, message_id: int) -> list[int]:
        rows = self._in.get(key, [])
        return [account for _, account in rows[bisect_left(rows, (message_id,)) : bisect_left(rows, (message_id + 1,))]]

    @command(KIND_SAVE, since_level=LEVEL, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_save)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, Save.parse(entry)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if given.on == self.has(given.by, key, given.id):
            return None
        if not given.on:
            self._drop(key, [(given.id, given.by)])
        elif not state.may_be_live(key, given.id) or not state.may_read(given.by, key):
            return "message_not_found"
        elif len(self._of.get(given.by, ())) >= OWN_SAVED_MAX or self._count >= SAVED_MAX:
            return "too_many_saved"
        else:
            self._add(key, given.id, given.by)
        self._journal.note(SavedChanged(given.by, key, given.id, given.on))
        return None

    def _add(self, key: bytes, message_id: int, account: int) -> None:
        insort(self._of.setdefault(account, []), (message_id, key))
        insort(self._in.setdefault(key, []), (message_id, account))
        self._count += 1

    def _drop(self, key: bytes, rows: list[tuple[int, int]]) -> None:
        """`rows`: a copy of some of the room's, ascending. The last goes first, so that few others have to move."""
        for message_id, account in reversed(rows):
            _remove(self._of, account, (message_id, key))
            _remove(self._in, key, (message_id, account))
        self._count -= len(rows)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        for message_id, key in self._of.get(deleted.account, [])[::-1]:
            self._drop(key, [(message_id, deleted.account)])

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None:
            self._drop(changed.key, [row for row in self._in.get(changed.key, ()) if row[1] not in changed.members])

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        self._drop(deleted.key, [(deleted.id, account) for account in self._savers(deleted.key, deleted.id)])

    @on(MessagesRemoved)
    def _forget_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        rows = self._in.get(removed.key, [])
        self._drop(removed.key, rows[: bisect_left(rows, (removed.last_id + 1,))])

    @on(MessageExported)
    def _export(self, state: ChatState, exported: MessageExported) -> None:
        if exported.is_whole and (savers := self._savers(exported.key, exported.id)):
            exported.line["SavedBy"] = sorted(state.accounts.by_id[account].name for account in savers)

    @on(MessageImported)
    def _import(self, state: ChatState, imported: MessageImported) -> None:
        for name in msgspec.convert(imported.line.get("SavedBy", []), list[str]):
            if (account := imported.account_of(name)) is not None:
                imported.commands.append(save(imported.key, imported.id, account))

    def to_json(self) -> Iterable[Any]:
        return ((key.decode(), *row) for key in in_order(self._in) for row in self._in[key])

    def load(self, value: Any, state: ChatState) -> None:
        for name, message_id, account in msgspec.convert(value, list[tuple[str, int, int]]):
            if account not in state.accounts.by_id or not state.may_be_live(key := name.encode(), message_id):
                raise ValueError(f"not a chat state: a saved message of room {name!r} is invalid")
            self._add(key, message_id, account)


def _remove(lists: dict[Any, list[Any]], name: object, row: tuple[Any, Any]) -> None:
    del lists[name][bisect_left(lists[name], row)]
    if not lists[name]:
        del lists[name]
