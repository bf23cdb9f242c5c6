"""The rows of reactions, pins and replies: the key (room, message, tag, other) and a stamp. `_rows.pxd` has the tags.

A later reply has a higher stamp.
"""

from array import array
from collections.abc import Callable, Iterator
from typing import Final, final

from raftchat.table.table import Table

REMOVAL: Final[int]
PINNED: Final[int]
THREAD: Final[int]
REPLY: Final[int]
FIRST_EMOJI: Final[int]

@final
class Reader:
    """For Cython only."""

@final
class Totals:
    """For Cython only."""

@final
class Rows:
    def __init__(self, table: Table) -> None: ...
    def __len__(self) -> int: ...
    def pieces(self) -> Iterator[bytes]:
        """All rows in order, as snapshots below feature level 3 have them."""

    def load(self, data: bytes | memoryview) -> None:
        """The inverse of `pieces`. Raises ValueError."""

    def has(self, room: int, message: int, tag: int, other: int) -> bool: ...
    def others(self, room: int, message: int, tag: int) -> array[int]:
        """Ascending."""

    def reactions(self, room: int, message: int) -> tuple[int, list[int]]:
        """Their number, and their different tags."""

    def stamp(self, room: int, message: int) -> int:
        """The highest of the message's rows; 0 without any."""

    def tagged(self, room: int, tags: frozenset[int], start: int, stop: int, reverse: bool, budget: int) -> list[int]:
        """Return the first messages from `start` to below `stop` that have a row with one of the tags.

        After about `budget` rows, the list ends with the message that was reached, whatever its tags. So the list is
        empty only if the range has no more such messages.
        """

    def messages(self, room: int) -> Iterator[int]:
        """Those that have rows. The table must not change meanwhile."""

    @property
    def counts(self) -> dict[int, int]:
        """By tag: the number of rows, if there are any."""

    def load_counts(self, counts: dict[int, int]) -> None:
        """For a table that has its rows already."""

    def reactions_by(
        self, accounts: frozenset[int], start: tuple[int, int], budget: int
    ) -> tuple[list[tuple[int, int, int, int]], int, tuple[int, int] | None]:
        """Room, message, tag and account of each, from this room and message on, until the `budget` is spent.

        Also what it cost, with their removal, and the next `start`. None: all rows were read.
        """

    def replies_to(self, room: int, roots: frozenset[int], first_id: int, last_id: int) -> dict[int, list[int]]:
        """By thread: the messages of a range that name it, ascending. Reads all rows of the room in between."""

    def changed(
        self, after_stamp: int, after_message: int, limit: int, wanted: Callable[[int], bool], look_max: int = ...
    ) -> list[tuple[int, int, int]]:
        """The lowest `limit` (`stamp`, message, room) after the given pair, in `wanted` rooms, ascending.

        The `look_max`th message that it looks at is the last, and is returned whatever its room.
        """

    def put(self, room: int, message: int, tag: int, other: int, stamp: int) -> None:
        """Add a row, or change its stamp."""

    def add_reply(self, room: int, root: int, reply: int, stamp: int) -> None:
        """Add the two rows that link a new reply and its thread's first message. Only that message gets the stamp."""

    def cut(self, room: int, message: int, start: tuple[int, ...], stop: tuple[int, ...]) -> None:
        """Remove the message's rows with start ≤ (tag, other) < stop. An empty bound is none."""

    def cut_messages(self, room: int, below: int, budget: int) -> int:
        """Remove all rows of the oldest messages below an ID, until the `budget` is spent. Returns what it cost."""
