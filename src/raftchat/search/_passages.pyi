"""Counts the words of a query in records. A set of words has a bit for each."""

from collections.abc import Sequence
from typing import Final, final

from raftchat.search._match import Matcher
from raftchat.search.query import Clause

WORDS_MAX: Final[int]

@final
class Passage:
    """What a ranking knows of the text of one message, file or note."""

    key: Final[bytes]
    entry: Final[int]
    """The post, edit or text of a file."""
    id: int
    """Of the message. It is 0 for an edit or a file, until somebody who knows the state sets it."""
    time_ms: Final[int]
    """Of the entry."""
    author: Final[int]
    """A hash of the name."""
    words: Final[int]
    length: Final[int]
    """In words."""
    is_file: Final[bool]
    is_excluded: Final[bool]
    counts: bool
    """Whether the message satisfies the filters."""

    @property
    def root(self) -> int:
        """The ID of its conversation's first message."""

@final
class Quotas:
    """Limits how much text is taken for each of some sets of words. A short message uses 1, and a long one more."""

    def __init__(self, quotas: dict[int, int]) -> None: ...
    def open(self) -> list[int]:
        """Return the sets that have not used up their quota."""

    def take(self, passages: list[Passage]) -> list[Passage]:
        """Return the passages that have all words of a set that is open when their turn comes."""

@final
class WordCounter(Matcher):
    """Its hits are passages that count, are not excluded, and have an open set of words."""

    def __init__(self, words: Sequence[Clause], filters: Sequence[Clause], exclusions: Sequence[Clause]) -> None:
        """It has no hits before `look_for`."""

    def look_for(self, quotas: Quotas, floors: dict[bytes, int], first_id: int, last_id: int, of_files: bool) -> None:
        """Look in the rooms with these keys, from their floors on: at posts in a range and at edits, or at files."""

    def read(self, record: bytes, entry: int, id: int, time_ms: int) -> Passage:
        """Return the passage of a record, stamped or not, whatever words it has."""
