"""Scores conversations by the words in their passages. A set of words has a bit for each."""

from collections.abc import Iterable, Sequence
from typing import final

from raftchat.search._passages import Passage

def by_conversation(passages: list[Passage]) -> dict[int, list[Passage]]:
    """Group passages by the ID of their conversation's first message."""

def words_in(passages: list[Passage]) -> int:
    """Return the set of words in those passages that count."""

def frequencies(conversations: dict[int, list[Passage]]) -> list[int]:
    """Return for each possible word how many of the conversations have it."""

@final
class Scorer:
    def __init__(self, weights: Sequence[float], newest_ms: int, own_rooms: frozenset[bytes]) -> None:
        """Conversations near the time `newest_ms`, and those in the rooms with these keys, score a little higher."""

    def weight_of(self, words: int) -> float: ...
    def score(self, passages: list[Passage], replies: int) -> float:
        """Score one conversation. It is 0 without any word."""

    def candidates(self, conversations: Iterable[tuple[int, list[Passage]]], required: int) -> list[tuple[float, int]]:
        """Return the negated score and ID of the conversations with the `required` words, which sort best first."""
