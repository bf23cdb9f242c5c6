"""The account whose data is collected, and where that is read."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Protocol

from raftchat._log import Mapped
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from raftchat.common.units import rfc3339

Row = dict[str, Any]
Rows = Iterator[Row | None]
"""None is a step without a result. Entries may be applied between two items, so no scan of the table spans them."""


class Reader(Protocol):
    """The part of `_log.LogReader` that is needed."""

    def mapped(self, last_index: int) -> list[Mapped]: ...
    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> Sequence[Entry]: ...
    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]: ...
    def page(self, indexes: Sequence[int]) -> bytes: ...


class Subject:
    def __init__(self, state: ChatState, reader: Reader, account: Account) -> None:
        self.state, self.reader, self.account = state, reader, account

    def may_read(self, key: bytes) -> bool:
        return self.state.may_read(self.account.id, key)

    def room(self, key: bytes) -> Row:
        """Describe a room that the account has used. Of one that it has lost, it learns only the name that it knew."""
        state, row = self.state, Row(RoomName=key.decode())
        if self.may_read(key) and (names := state.directs.names(key, state.accounts)) is not None:
            row["People"] = names
        return row


def time_text(time_ms: int) -> str | None:
    """Format a time for a row. 0 means that there is none."""
    return rfc3339(time_ms).decode() if time_ms else None


def filled(row: Row) -> Row:
    """Return the row without its empty fields."""
    return {name: value for name, value in row.items() if value}
