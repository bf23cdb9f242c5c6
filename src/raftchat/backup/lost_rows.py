"""Has the parts of a chat state salvage their rows, after its table has lost ranges of keys (`table_repair.py`)."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from raftchat._log import LogReader, Segment
from raftchat.backup.recount import records_of
from raftchat.backup.table_repair import LostKeys
from raftchat.chat.keyspaces import Space
from raftchat.chat.part import TablePart
from raftchat.chat.state import ChatState
from raftchat.maintenance.old_text import has_text
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table


def salvage_rows(
    state: ChatState,
    lost: Sequence[LostKeys],
    reader: LogReader,
    segments: Sequence[Segment],
    *,
    has_gaps: bool,
    spill: Callable[[], None],
) -> list[str]:
    """Make a snapshot's state fit the remaining rows. Returns what is lost, for the user. Raises LogError, OSError.

    `segments`: those of the reader, in order. `spill()` may move the state's changes into a file.
    """
    source = _SalvageSource(state.table.copy(), has_gaps, lost, reader, segments, spill)
    losses = []
    for part in sorted(
        (each for each in state.parts() if isinstance(each, TablePart)), key=lambda each: each.spaces[0]
    ):
        if source.has_lost(part.spaces[0], part.spaces[-1]):
            # The keyspaces of one part refer to each other, so all of them are filled anew.
            for space in part.spaces:
                Keyspace(state.table, space).cut()
            if loss := part.salvage(state, source):
                losses.append(loss)
    return losses


@dataclass
class _SalvageSource:
    """Implements `chat/salvage.py`."""

    table: Table
    has_gaps: bool
    _lost: Sequence[LostKeys]
    _reader: LogReader
    _segments: Sequence[Segment]
    _spill: Callable[[], None]

    def rows(self, space: Space) -> Iterator[tuple[Any, ...]]:
        for row in Keyspace(self.table, space).scan():
            self._spill()
            yield row

    def spill(self) -> None:
        self._spill()

    def has_lost(self, first: int, last: int) -> bool:
        return any(start < bytes([last + 1]) and stop > bytes([first]) for start, stop in self._lost)

    def is_lost(self, key: bytes) -> bool:
        return any(start <= key < stop for start, stop in self._lost)

    def entries(self) -> Iterator[tuple[int, int, bytes]]:
        return ((index, kind, key) for segment in self._segments for index, kind, key, _ in records_of(segment))

    def value_of(self, index: int) -> bytes:
        return self._reader.entries(index, index)[0].value

    def has_text(self, index: int) -> bool:
        return has_text(self._reader, index)
