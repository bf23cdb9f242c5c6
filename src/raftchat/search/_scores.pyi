"""Scores conversations by the words in their passages. A set of words has a bit for each."""

from collections.abc import Sequence
from typing import Final, final

from raftchat.search._passages import Passage

def words_in(passages: list[Passage]) -> int:
    """Return the query's words that these passages have, leaving out the passages that fail the query's filters."""

@final
class Scorer:
    """Scores conversations for one query, whose words have the given weights."""

    def __init__(self, weights: Sequence[float], newest_ms: int, own_rooms: frozenset[bytes]) -> None:
        """Conversations near the time `newest_ms`, and those in the rooms with these keys, score a little higher."""

    def weight_of(self, words: int) -> float: ...
    def score(self, passages: list[Passage], replies: int) -> float:
        """Return the score of the conversation with these passages. It is 0 if none has a word of the query."""

@final
class Conversations:
    """Passages, grouped by conversation. Thousands of conversations need no Python object each."""

    newest_id: Final[int]
    newest_ms: Final[int]
    keys: Final[set[bytes]]
    """The keys of the passages' rooms."""

    def __init__(self, passages: list[Passage]) -> None: ...
    def __len__(self) -> int: ...
    def frequencies(self) -> list[int]:
        """Return how many of the conversations have each word, by the word's place in the query."""

    def of(self, root: int) -> list[Passage]:
        """Return the passages of the conversation whose first message has this ID. Raises KeyError."""

    def ordered(self, scorer: Scorer, required: int) -> list[int]:
        """Return the IDs of the conversations with the `required` words: the best first, and of equals the newest."""
