"""What a `TablePart` salvages its rows from, when a restore finds that the table has lost ranges of keys."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, Protocol

from raftchat.chat.keyspaces import Space
from raftchat.table.table import Table


class SalvageSource(Protocol):
    """`backup/lost_rows.py` implements it. Whatever reads may raise LogError or OSError."""

    table: Table
    """The rows that are left. Each of them is right."""
    has_gaps: bool
    """The log has lost entries too."""

    def rows(self, space: Space) -> Iterator[tuple[Any, ...]]:
        """The remaining rows of a keyspace. It calls `spill` between them."""

    def spill(self) -> None:
        """Call it between writes, so that the changes can move from memory into a file."""

    def has_lost(self, first: int, last: int) -> bool:
        """Whether one of the keyspaces from `first` to `last` may have lost rows."""

    def is_lost(self, key: bytes) -> bool:
        """Whether this key of the table lies in a lost range."""

    def entries(self) -> Iterator[tuple[int, int, bytes]]:
        """Index, kind and key of the entries that the log has, in order."""

    def value_of(self, index: int) -> bytes: ...

    def has_text(self, index: int) -> bool:
        """False for a post whose text compaction has erased."""
