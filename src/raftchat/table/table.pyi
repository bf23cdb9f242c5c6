"""A sorted table of rows. `keyspace.pyi` reads and changes them. Whatever reads a file may raise `_log.CorruptLog`."""

from collections.abc import Iterator, Sequence
from typing import Final, final

from raftchat.table.layers import Run

RUNS_MAX: Final[int]

@final
class Cursor:
    """For Cython only."""

@final
class Table:
    """Its files, and above them the changes that they lack, in memory. One thread uses it."""

    index: int
    """Set it before each change: the entry of the log that causes it, or a later one that is already applied."""

    def __init__(self, runs: Sequence[Run] = ()) -> None: ...
    @property
    def runs(self) -> tuple[Run, ...]:
        """The oldest first."""

    @property
    def writes(self) -> int:
        """Counts the changes."""

    @property
    def memory_bytes(self) -> int: ...
    @property
    def hides_rows(self) -> bool:
        """Whether the files may hold rows that were removed."""

    def use(self, runs: Sequence[Run]) -> None:
        """Read these files from now on. They say the same as the present ones."""

    def adopt(self, runs: Sequence[Run], index: int) -> None:
        """Read the files of the snapshot at entry `index`, and free the memory of the changes that they have.

        That entry is applied, and is not below the one of the present files' snapshot. The rows stay the same.
        """

    def copy(self) -> Table:
        """A table that stays as this one is now. It shares the memory of all that does not change."""

    def packed(self, *, whole: bool) -> Iterator[bytes]:
        """What the files lack, in pieces. `whole`: all rows, and then equal tables give equal bytes."""

    def load(self, data: bytes | memoryview) -> None:
        """The inverse of `packed`, on a table without changes. Raises ValueError."""

    def file(self, start: int, stop: int, last_index: int, time_ms: int) -> Iterator[bytes]:
        """One file that can replace `(*runs, memory)[start:stop]`, in pieces that take about a millisecond each.

        The table may change meanwhile.
        """
