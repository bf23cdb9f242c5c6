"""Asks the term index which words of a query some entries of the log may have, such as the texts of files."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Protocol

from raftchat._log import CorruptLog, Mapped
from raftchat.search._match import Records
from raftchat.search._runs import Damaged
from raftchat.search.index_file import IndexFile, Reader, Run, after, discard_index, runs_of
from raftchat.search.query import Clause

type IndexOf = Callable[[Mapped], AbstractContextManager[IndexFile]]
type Postings = tuple[int, Sequence[int]]
"""A set of words, with a bit for each, and entries that may have them."""


class Entries(Protocol):
    """A set of entries. Ranges include both ends."""

    def any_between(self, first_index: int, last_index: int) -> bool: ...
    def entries_between(self, first_index: int, last_index: int) -> list[int]: ...


class _Given:
    def __init__(self, entries: Iterable[int]) -> None:
        self._sorted = sorted(entries)

    def any_between(self, first_index: int, last_index: int) -> bool:
        return bisect_left(self._sorted, first_index) < bisect_right(self._sorted, last_index)

    def entries_between(self, first_index: int, last_index: int) -> list[int]:
        return self._sorted[bisect_left(self._sorted, first_index) : bisect_right(self._sorted, last_index)]


class EntryWords:
    """Looks up which of the words each entry may have. An entry without an index may have any.

    A set of words has a bit for each. Everything raises the log's read errors.
    """

    def __init__(self, reader: Reader, last_index: int, index_of: IndexOf, words: Sequence[Clause]) -> None:
        self._reader, self._last_index = reader, last_index
        self._index_of = index_of
        self._words = words
        self.all_words = (1 << len(words)) - 1

    def of(self, entries: set[int], kind: Clause) -> Generator[None, None, dict[int, int]]:
        """Return the words that each entry may have. Indexed entries with none, or that fail `kind`, are left out."""
        words_of: dict[int, int] = {}
        for words, found in self.postings(_Given(entries), kind):
            for entry in entries.intersection(found):
                words_of[entry] = words_of.get(entry, 0) | words
            yield
        return words_of

    def postings(self, entries: Entries, kind: Clause) -> Generator[Postings]:
        """Yield words with the entries of this `kind` that may have them. Further entries of the same runs come too."""
        for segment in self._reader.mapped(self._last_index):
            if entries.any_between(segment.base_index, segment.last_index):
                with self._index_of(segment) as index:
                    yield from self._in_segment(segment, index, entries, kind)

    def _in_segment(self, segment: Mapped, index: IndexFile, entries: Entries, kind: Clause) -> Iterator[Postings]:
        first_index = segment.base_index
        for run in runs_of(segment, index):
            if entries.any_between(first_index, run.last_index):
                try:
                    yield from self._in_run(Records(segment), index, run, kind)
                except (Damaged, CorruptLog) as error:
                    if isinstance(error, Damaged):
                        discard_index(segment, index, error)
                    break
            _, first_index = after(segment, [run])
        yield self.all_words, entries.entries_between(first_index, segment.last_index)

    def _in_run(self, records: Records, index: IndexFile, run: Run, kind: Clause) -> Iterator[Postings]:
        for number, word in enumerate(self._words):
            found = index.candidates(run, [word, kind])
            bits = found.to_bytes((found.bit_length() + 7) // 8, "little")
            yield 1 << number, records.indexes(index.steps(run), bits) if found else ()
