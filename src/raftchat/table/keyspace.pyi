"""A table's rows of one sort. A key and a value are tuples of numbers and bytes.

Numbers are unsigned and have 64 bits; others count as the nearest of these. Booleans come back as 0 and 1. Bytes are at
most 255 long, and sort by their length first. A key, and a value, have room for about 600 bytes.

A range is the keys that begin with `prefix`, and go on with something from `start` to below `stop`. Both may be shorter
than the rest of a key. An empty one sets no bound.
"""

from array import array
from collections.abc import Iterator, Sequence
from typing import Any, final

from raftchat.table.table import Table

type _Fields = tuple[int | bytes, ...]

@final
class Keyspace:
    def __init__(self, table: Table, number: int) -> None:
        """`number`: below 224. It tells these rows from the table's others."""

    def get(self, *key: int | bytes) -> tuple[Any, ...] | None: ...
    def get_many(self, prefix: _Fields, numbers: Sequence[int]) -> dict[int, tuple[Any, ...]]:
        """The value of each key `(*prefix, number)` that has a row. `numbers`: ascending. Near ones cost little."""

    def unflagged(self, prefix: _Fields, numbers: Sequence[int]) -> list[int]:
        """Like `get_many`, but returns the numbers that have no row, or one that is not `flagged`."""

    def put(self, key: _Fields, value: _Fields = ()) -> None: ...
    def remove(self, *key: int | bytes) -> bool:
        """Returns whether there was a row."""

    def cut(self, *prefix: int | bytes, start: _Fields = (), stop: _Fields = ()) -> None:
        """Remove the rows of a range. That costs the same however many there are."""

    def count(self, *prefix: int | bytes, start: _Fields = (), stop: _Fields = ()) -> int:
        """Reads the whole range."""

    def flagged(self, *prefix: int | bytes, start: _Fields = (), stop: _Fields = ()) -> array[int]:
        """For values that end with a boolean: the number after the prefix of each key whose one is true."""

    def scan(
        self, *prefix: int | bytes, start: _Fields = (), stop: _Fields = (), reverse: bool = False
    ) -> Iterator[tuple[Any, ...]]:
        """The rows of a range, each as the rest of its key and then its value.

        It reads ahead in growing batches. The table may change meanwhile, but rows that were read
        ahead come as they were.
        """
