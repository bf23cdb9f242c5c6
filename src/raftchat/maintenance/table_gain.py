"""Measures what a merge of the whole table would free, by running it without writing.

An ordinary merge waits until the disk has space for all its inputs. After a large removal its result is much smaller,
and on a disk that the table has filled, that merge is the only way to free space.
"""

from __future__ import annotations

from collections.abc import Iterator
from math import inf

from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock
from raftchat.table.table import Table

_REST_PER_WORK = 10
"""Retention may remove something all the time, and each measurement reads the whole table."""
_EMPTY_PIECE_BYTES = 64 * 1024
"""What a piece counts for if all its rows were removed."""


class TableGain:
    def __init__(self, config: Config, clock: Clock) -> None:
        self._config = config
        self._clock = clock
        self.is_outdated = True
        """Rows may have been removed since the last measurement began."""
        self._pieces: Iterator[bytes] | None = None
        self._size_bytes = 0
        self._began_ms = self._next_ms = clock.monotonic_ms()

    @property
    def due_ms(self) -> float:
        """When `step` has work."""
        return self._next_ms if self._pieces is not None or self.is_outdated else inf

    def step(self, table: Table) -> int | None:
        """The size of the merged file, when a measurement ends. Raises CorruptLog."""
        if self._clock.monotonic_ms() < self.due_ms:
            return None
        if self._pieces is None:
            self._pieces, self._size_bytes = table.file(0, len(table.runs) + 1, 0, 0), 0
            self._began_ms = self._next_ms = self._clock.monotonic_ms()
            self.is_outdated = False
        left_bytes = self._config.table_merge_step_bytes
        for piece in self._pieces:
            self._size_bytes += len(piece)
            left_bytes -= len(piece) or _EMPTY_PIECE_BYTES
            self._clock.pause()
            if left_bytes <= 0:
                return None
        self._pieces, now_ms = None, self._clock.monotonic_ms()
        self._next_ms = now_ms + max(self._config.full_disk_retry_ms, _REST_PER_WORK * (now_ms - self._began_ms))
        return self._size_bytes

    def abandon(self) -> None:
        self.is_outdated |= self._pieces is not None
        self._pieces = None
