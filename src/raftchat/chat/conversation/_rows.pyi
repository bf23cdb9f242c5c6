"""A sorted table of rows: the key (room, message, tag, other) and a stamp. `_rows.pxd` explains the tags.

Rooms are from 1 to 2^32 - 2, tags are below 2^16, all else is below 2^48.
"""

from array import array
from collections.abc import Callable, Iterator
from typing import Final, final

REMOVAL: Final[int]
PINNED: Final[int]
THREAD: Final[int]
REPLY: Final[int]
FIRST_EMOJI: Final[int]

@final
class Rows:
    def __init__(self, data: bytes | memoryview = b"") -> None:
        """`data`: the joined `pieces`; it is not copied. Raises ValueError."""

    def __len__(self) -> int: ...
    def pieces(self) -> list[bytes | memoryview]:
        """All rows in order. Raises RuntimeError if shared rows were damaged."""

    @property
    def own_bytes(self) -> int:
        """The size of the rows that are not shared."""

    def share(self, view: memoryview) -> Iterator[None]:
        """Use a snapshot's rows wherever they equal these. The table may change between the steps, of 1 ms each."""

    def has(self, room: int, message: int, tag: int, other: int) -> bool: ...
    def others(self, room: int, message: int, tag: int) -> array[int]:
        """Ascending."""

    def reactions(self, room: int, message: int) -> tuple[int, list[int]]:
        """Their number, and their different tags."""

    def stamp(self, room: int, message: int) -> int:
        """The highest of the message's rows; 0 without any."""

    def messages(self, room: int) -> set[int]:
        """Those that have rows."""

    def tags(self) -> set[int]:
        """Of the emoji in use."""

    def reactions_by(self, account: int) -> list[tuple[int, int, int]]:
        """Room, message and tag of each."""

    def changed(
        self, after_stamp: int, after_message: int, limit: int, wanted: Callable[[int], bool]
    ) -> list[tuple[int, int, int]]:
        """The lowest `limit` (`stamp`, message, room) after the given pair, in `wanted` rooms, ascending."""

    def put(self, room: int, message: int, tag: int, other: int, stamp: int) -> None:
        """Add a row, or change its stamp."""

    def cut(self, start: tuple[int, int, int, int], stop: tuple[int, int, int, int]) -> None:
        """Remove the rows with start ≤ key < stop."""
