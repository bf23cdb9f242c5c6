"""Counts the words of a query in records. A set of words has a bit for each."""

from collections.abc import Callable, Sequence
from typing import Final, final

from raftchat.search._match import Matcher
from raftchat.search.query import Clause

WORDS_MAX: Final[int]

@final
class Passage:
    """What a ranking knows of the text of one message, file or note."""

    key: Final[bytes]
    entry: Final[int]
    """The index of the post, the edit or the file's text in the log."""
    id: int
    """The message's ID. For an edit or a file, it is 0 until the search has looked it up in the chat state."""
    time_ms: Final[int]
    """When the entry was written."""
    author: Final[int]
    """A hash of the author's name."""
    words: Final[int]
    """The set of the query's words that the text has."""
    length: Final[int]
    """The number of all words in the text."""
    is_file: Final[bool]
    is_excluded: Final[bool]
    counts: bool
    """Whether the message satisfies the query's filters, so that its words count."""

    @property
    def root(self) -> int:
        """The ID of its conversation's first message."""

@final
class Quotas:
    """Limits how much text is taken for each of some sets of words. A short message uses 1, and a long one more."""

    def __init__(self, quotas: dict[int, int]) -> None: ...
    def open(self) -> list[int]:
        """Return the sets of words that have not used up their quota."""

    def take(self, passages: list[Passage]) -> list[Passage]:
        """Charge the passages, in order, to each set whose words they have. Return those that found a quota left."""

@final
class WordCounter(Matcher):
    """Turns records into passages. A hit satisfies the filters, has no excluded word, and has wanted words."""

    def __init__(self, words: Sequence[Clause], filters: Sequence[Clause], exclusions: Sequence[Clause]) -> None:
        """No record is a hit until `look_for` has said which words are wanted."""

    def look_for(
        self,
        quotas: Quotas,
        floors: dict[bytes, int],
        ids: range,
        combined: int,
        wants_file: Callable[[int], object] | None,
    ) -> None:
        """Choose which records can be hits: the posts with these `ids`, and all edits, in the rooms of `floors`.

        `floors` has the first ID of each room. A text with one of the `combined` words is a hit even without a quota.
        With `wants_file`, look instead at the texts of files whose entries it accepts.
        """

    def read(self, record: bytes, entry: int, id: int, time_ms: int) -> Passage:
        """Return the passage of a record, whatever words it has. The arguments give its index, ID and time."""
