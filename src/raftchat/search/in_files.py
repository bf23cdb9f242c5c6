"""Lists the messages that may satisfy a query with the help of their files, and compares each with its files.

A file's text is an entry of its own, anywhere after its post, and is long. So the index is first asked which files
have which of the query's words. If these are few, they are listed at once. Otherwise the files are listed in batches,
in the order of the page, so that a common word costs only as much as it takes to fill the page (`find.py`).
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import closing
from typing import NamedTuple

from raftchat._log import pack
from raftchat.chat.commands import KIND_EDIT, KIND_POST
from raftchat.chat.entries import Entry
from raftchat.chat.files.text_rows import FileText
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher
from raftchat.search.entry_words import EntryWords, IndexOf
from raftchat.search.index_file import Reader
from raftchat.search.query import Clause

IS_FILE_TEXT = Clause((b" :text ",))
IS_NO_FILE_TEXT = IS_FILE_TEXT._replace(negated=True)
_HAS_FILE = Clause((b" :file ",))
FEW_MAX = 1_000
"""If no more files may have a word of the query, they are listed at once."""
BATCH_MIN, BATCH_MAX = 256, 2_048
"""The files in the first batch, and in the largest. Each batch is twice as large as the one before."""


def wanted_words(clauses: Sequence[Clause]) -> list[Clause]:
    """Return the clauses of the words and phrases that a query asks for, without its filters and excluded words."""
    return [clause for clause in clauses if clause.is_text and not clause.negated]


class Candidate(NamedTuple):
    """A message that is yet to be compared together with its files."""

    id: int
    key: bytes
    words: int
    """A bit for each wanted word that the message's files may have."""


class InFiles:
    """Lists the messages whose files may decide whether they match, in the order of the page.

    While there is a `next_id`, exhaust `take_next`, and ask `matches`. Both raise the log's read errors.
    """

    def __init__(
        self,
        reader: Reader,
        state: ChatState,
        clauses: Sequence[Clause],
        ids: range,
        sees: Callable[[bytes], bool],
        index_of: IndexOf,
        *,
        newest_first: bool,
    ) -> None:
        """Only messages with these `ids` become candidates, in the rooms whose key `sees` accepts."""
        self._reader, self._changes, self._texts = reader, state.changes, state.files.texts
        self._ids = ids if ids and self._texts else range(0)
        self._sees = sees
        self._last_index = state.applied_index
        self._sign = -1 if newest_first else 1
        self._words = wanted_words(clauses)
        self._others = [clause for clause in clauses if clause not in self._words]
        self._entry_words = EntryWords(reader, self._last_index, index_of, self._words)
        self.all_words = self._entry_words.all_words
        self._matcher = Matcher(clauses, 0, 0)
        self._matchers_of_rest: dict[int, Matcher] = {}
        self._unlisted = self._ids if self._words else range(0)
        self._batch = 0
        """The size of the next batch. 0: it is not known yet whether the files are few."""
        self._candidates: dict[int, Candidate] = {}
        self._order: list[int] = []
        """A heap of the candidates' IDs, times `_sign`."""

    @property
    def next_id(self) -> int | None:
        """The first message, in the order of the page, that is a candidate or may yet become one."""
        places = self._order[:1] + [self._sign * id for id in self._unlisted[:: self._sign][:1]]
        return self._sign * min(places) if places else None

    def take_next(self) -> Generator[None, None, Candidate | None]:
        """Return the candidate at `next_id`. If that is not listed yet, list more and return None."""
        if self.next_id not in self._unlisted:
            return self._candidates.pop(self._sign * heapq.heappop(self._order))
        yield from self._list_batch() if self._batch else self._list_if_few()
        return None

    def looks_into(self, id: int) -> bool:
        """Whether a message has files with a text that this search takes into account."""
        return id in self._ids and bool(self._texts.of_message(id))

    def takes_over(self, id: int, key: bytes) -> bool:
        """Make a matching message a candidate if its files may have an excluded word. Return whether it is one."""
        may_exclude = any(each.is_text for each in self._others) and self.looks_into(id)
        if may_exclude:
            self._add(Candidate(id, key, 0))
        return may_exclude

    def _add(self, new: Candidate) -> None:
        if (known := self._candidates.get(new.id)) is None:
            heapq.heappush(self._order, self._sign * new.id)
        self._candidates[new.id] = new._replace(words=new.words | known.words) if known else new

    def _list_if_few(self) -> Iterator[None]:
        """List all candidates at once, unless more than `FEW_MAX` files may have a word."""
        self._batch, words_of = BATCH_MIN, dict[int, int]()
        with closing(self._entry_words.postings(self._texts, IS_FILE_TEXT)) as postings:
            for words, entries in postings:
                if len(words_of) + len(entries) > FEW_MAX:
                    return
                words_of |= {entry: words_of.get(entry, 0) | words for entry in entries}
                yield
        for candidate in self._by_message(filter(None, map(self._texts.at, words_of)), words_of):
            self._add(candidate)
        self._unlisted = range(0)

    def _list_batch(self) -> Iterator[None]:
        """List those of the next messages that, together with their files, may have all wanted words."""
        files, unlisted = self._texts.of_first_messages(self._unlisted, self._batch, reverse=self._sign < 0)
        readable = [file for file in files if self._sees(file.key)]
        of_files = yield from self._entry_words.of({file.entry for file in readable}, IS_FILE_TEXT)
        by_version = {self._changes.version_of(each.id): each for each in self._by_message(readable, of_files)}
        lacking = {version for version, each in by_version.items() if each.words != self.all_words}
        of_messages = yield from self._entry_words.of(lacking, _HAS_FILE)
        for version, each in by_version.items():
            # An edit that was made during the search was not looked up, so it may have any word.
            if each.words | of_messages.get(version, 0) == self.all_words or version > self._last_index:
                self._add(each)
        if readable:  # The last message is always a candidate, so that the cursor moves even without a match.
            self._add(Candidate(readable[-1].id, readable[-1].key, 0))
        self._unlisted, self._batch = unlisted, min(2 * self._batch, BATCH_MAX)

    def _by_message(self, files: Iterable[FileText], words_of: dict[int, int]) -> list[Candidate]:
        """Return the readable, unlisted messages whose files have a word. `words_of`: by the entry of a file's text."""
        found: dict[int, Candidate] = {}
        for key, id, _, entry in files:
            if (words := words_of.get(entry)) and id in self._unlisted and self._sees(key):
                found[id] = Candidate(id, key, words | found[id].words if id in found else words)
        return list(found.values())

    def matches(self, candidate: Candidate, version: int) -> bool:
        """Whether a candidate and its files together satisfy the query. `version`: its post, or its last edit."""
        id, _, words = candidate
        for entry in self._entries(version):
            # The message itself must have all that its files lack. That is quicker to check than the files.
            if not self._matcher_of_rest(words).matches(pack(entry.kind, entry.key, entry.value)):
                return False
            texts = (each for text in self._texts.of_message(id) for each in self._entries(text.entry))
            # The matcher reads JSON objects that follow each other as if they were one.
            value = b"{%b}" % entry.value if entry.kind == KIND_POST else entry.value
            return self._matcher.matches(pack(KIND_EDIT, entry.key, value + b"".join(each.value for each in texts)))
        return False

    def _entries(self, index: int) -> Sequence[Entry]:
        """Return this entry, or none if compaction is ahead of this worker and has dropped it."""
        return self._reader.entries(index, index)

    def _matcher_of_rest(self, words: int) -> Matcher:
        """Return a matcher for all clauses but the wanted words that have a bit in `words`."""
        if words not in self._matchers_of_rest:
            lacking = [word for number, word in enumerate(self._words) if not words >> number & 1]
            self._matchers_of_rest[words] = Matcher([*self._others, *lacking], 0, 0)
        return self._matchers_of_rest[words]
