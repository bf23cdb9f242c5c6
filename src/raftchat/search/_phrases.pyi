"""Finds which of many phrases a text has. Phrases and texts are results of `words_of`."""

from collections.abc import Iterable
from typing import final

from raftchat.chat.entries import Entry

@final
class Phrases:
    def add(self, phrase: bytes) -> None: ...
    def discard(self, phrase: bytes) -> None: ...
    def find(self, words: bytes) -> set[bytes]: ...
    def candidates(self, posts: Iterable[Entry]) -> list[int]:
        """Return the IDs of the posts that have a phrase among their terms, which include the names of their files."""
