"""Scores conversations by the words in their passages. A set of words has a bit for each."""

from collections.abc import Sequence
from typing import Final, final

from raftchat.search._passages import Passage

def words_in(passages: list[Passage]) -> int:
    """Return the set of words in those passages that count."""

@final
class Scorer:
    def __init__(self, weights: Sequence[float], newest_ms: int, own_rooms: frozenset[bytes]) -> None:
        """Conversations near the time `newest_ms`, and those in the rooms with these keys, score a little higher."""

    def weight_of(self, words: int) -> float: ...
    def score(self, passages: list[Passage], replies: int) -> float:
        """Score one conversation. It is 0 without any word."""

@final
class Conversations:
    """Passages, grouped by conversation. Thousands of conversations need no Python object each."""

    newest_id: Final[int]
    newest_ms: Final[int]
    keys: Final[set[bytes]]
    """Of their rooms."""

    def __init__(self, passages: list[Passage]) -> None: ...
    def __len__(self) -> int: ...
    def frequencies(self) -> list[int]:
        """Return for each possible word how many of the conversations have it."""

    def of(self, root: int) -> list[Passage]:
        """Return the passages of the conversation whose first message has this ID. Raises KeyError."""

    def ordered(self, scorer: Scorer, required: int) -> list[int]:
        """Return the IDs of the conversations with the `required` words: the best first, and of equals the newest."""
