"""Finds which of many phrases a text has. Phrases and texts are results of `words_of`."""

from collections.abc import Iterable
from typing import final

from raftchat.chat.entries import Entry

@final
class Phrases:
    def __init__(self, *, by_byte: bool = False) -> None:
        """`by_byte`: phrases and texts are any bytes, and a phrase matches anywhere. Not for `candidates`."""
    def add(self, phrase: bytes) -> None: ...
    def discard(self, phrase: bytes) -> None: ...
    def find(self, words: bytes) -> set[bytes]: ...
    def candidates(self, entries: Iterable[Entry]) -> list[int]:
        """Return the indexes of the posts and edits whose text has a phrase, and of a few with rare characters."""
