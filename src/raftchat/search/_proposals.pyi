"""Proposes the conversations in which a query's words may come together, from the index alone.

A set of words is a number with a bit for each word. A set of a run's records is bytes with a bit for each record.
Whatever takes a `table` of roots (`Lookup.roots`) raises Damaged.
"""

from collections.abc import Iterable
from typing import Final, final

from raftchat.search._passages import Passage

def any_of(sets: Iterable[bytearray], allowed: bytes) -> bytes:
    """Return those of a run's `allowed` records that are in any of the sets."""

@final
class ListedIds:
    """A set of message IDs in a fixed amount of memory. It may have false positives."""

    def add(self, messages: Iterable[tuple[int, bytes]]) -> int:
        """Add the IDs of these pairs of an ID and a room's key. Return the number of pairs."""

    def in_run(self, table: bytes, records: int) -> bytearray:
        """Return the records of a run whose own index, or the first message of whose conversation, is in the set."""

@final
class Proposals:
    """Takes hits, which are texts that may have some of the words, and groups them by conversation.

    A conversation's weight is that of all its words, plus that of the words of its best text. So one message with all
    words outweighs a long thread that has them by chance.
    """

    words: Final[int]
    """The words that have a weight."""
    hit_count: Final[int]
    """The number of hits that `gather` has not taken yet."""

    def __init__(self, weights: dict[int, int], required: int) -> None:
        """`weights` maps a word's place in the query to its weight. A conversation must have the `required` words."""

    def weight_of(self, words: int) -> int: ...
    def is_combination(self, words: int) -> bool:
        """Whether a set has at least two of the words with a weight, and all required ones."""

    def add(self, passages: list[Passage]) -> None:
        """Add the hits among passages that were read without an index."""

    def add_run(self, table: bytes, records: int, having: dict[int, bytearray], allowed: bytes) -> None:
        """Add the hits among a run's `allowed` records. `having`: the records of each word, by the word's bit."""

    def gather(self, first_root: int, least_weight: int) -> None:
        """Take the hits of all conversations that begin at `first_root` or later, and replace the proposals.

        Only combinations with at least `least_weight` are proposed.
        """

    def pop(self) -> tuple[int, int, list[tuple[int, int]]] | None:
        """Remove the heaviest proposal, of equal ones the newest. Return None if none is left.

        Otherwise return its weight, the ID of its first message, and the entry and words of each hit, ascending.
        """
