"""Finds which of many phrases a text has. Phrases and texts are results of `words_of`."""

from collections.abc import Hashable, Iterable
from typing import Any, final

from raftchat.chat.entries import Entry

@final
class Phrases:
    def __init__(self, *, by_byte: bool = False) -> None:
        """`by_byte`: phrases and texts are any bytes, and a phrase matches anywhere. Not for `candidates`."""
    def add(self, label: Hashable, phrases: Iterable[bytes] | None = None) -> None:
        """Let `find` report the label for each of these phrases. Without them, the label itself is the phrase."""
    def discard(self, label: Hashable, phrases: Iterable[bytes] | None = None) -> None: ...
    def find(self, words: bytes) -> set[Any]:
        """Return the labels of the phrases that a text has."""
    def candidates(self, entries: Iterable[Entry]) -> list[int]:
        """Return the indexes of the posts and edits whose text has a phrase, and of a few with rare characters."""
