"""Lists the messages whose files may have a word of a query, and compares each together with its files.

A file's text is an entry of its own, anywhere after its post, and is long. So the index is first asked which files
have which of the query's words. `find.py` then compares their messages in the order of the page, until that is full.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from itertools import batched

from raftchat._log import CorruptLog, Mapped, pack
from raftchat.chat.commands import KIND_EDIT, KIND_POST
from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher, Records
from raftchat.search._runs import Damaged
from raftchat.search.index_file import IndexFile, Reader, Run, after, discard_index, runs_of
from raftchat.search.query import Clause

IS_FILE_TEXT = Clause((b" :text ",))
IS_NO_FILE_TEXT = IS_FILE_TEXT._replace(negated=True)
_STEP_FILES = 256


def wanted_words(clauses: Sequence[Clause]) -> list[Clause]:
    """Return the clauses of the words and phrases that a query asks for, without its filters and excluded words."""
    return [clause for clause in clauses if clause.is_text and not clause.negated]


class InFiles:
    """Exhaust `steps()`, then ask `matches` for the `candidates`. Both raise the log's read errors."""

    def __init__(
        self, reader: Reader, state: ChatState, clauses: Sequence[Clause], ids: range, sees: Callable[[bytes], bool]
    ) -> None:
        """Only messages with these `ids` become candidates, in the rooms whose key `sees` accepts."""
        self._reader = reader
        self._state = state
        self._ids = ids
        self._sees = sees
        self._words = wanted_words(clauses)
        excluded = [each._replace(negated=False, unless=b"") for each in clauses if each.is_text and each.negated]
        self._looked_up = [*self._words, *excluded]
        self._others = [clause for clause in clauses if clause not in self._words]
        self._matcher = Matcher(clauses, 0, 0)
        self._matchers_of_rest: dict[int, Matcher] = {}
        self.candidates: dict[int, bytes] = {}
        """The ID and room key of each message whose files may have a wanted or an excluded word."""
        self._words_in_files: dict[int, int] = {}
        """For each candidate, a bit for each of `_looked_up` that its files may have."""

    def steps(self, index_of: Callable[[Mapped], AbstractContextManager[IndexFile]]) -> Iterator[None]:
        texts = self._state.files.texts
        for segment in self._reader.mapped(self._state.applied_index) if self._looked_up and self._ids else ():
            if texts.any_between(max(self._ids.start, segment.base_index), segment.last_index):
                with index_of(segment) as index:
                    yield from self._in_segment(segment, index)

    def _in_segment(self, segment: Mapped, index: IndexFile) -> Iterator[None]:
        texts, first_index = self._state.files.texts, segment.base_index
        for run in runs_of(segment, index):
            if texts.any_between(max(self._ids.start, first_index), run.last_index):
                try:
                    yield from self._in_run(Records(segment), index, run)
                except (Damaged, CorruptLog) as error:
                    if isinstance(error, Damaged):
                        discard_index(segment, index, error)
                    break
            _, first_index = after(segment, [run])
        # A text without an index may have any word.
        entries = texts.entries_between(first_index, segment.last_index)
        yield from self._add_candidates(entries, (1 << len(self._looked_up)) - 1)

    def _in_run(self, records: Records, index: IndexFile, run: Run) -> Iterator[None]:
        for number, word in enumerate(self._looked_up):
            if found := index.candidates(run, [IS_FILE_TEXT, word]):
                bits = found.to_bytes((found.bit_length() + 7) // 8, "little")
                yield from self._add_candidates(records.indexes(index.steps(run), bits), 1 << number)
            yield

    def _add_candidates(self, entries: Sequence[int], words: int) -> Iterator[None]:
        """Add the messages whose files have their texts in these ascending entries. `words` has a bit for each word."""
        for batch in batched(entries, _STEP_FILES, strict=False):
            messages = self._state.files.texts.messages_between(batch[0], batch[-1])
            for id, key in filter(None, map(messages.get, batch)):
                if id in self._ids and self._sees(key):
                    self.candidates[id] = key
                    self._words_in_files[id] = self._words_in_files.get(id, 0) | words
            yield

    def matches(self, id: int, version: int) -> bool:
        """Whether a candidate and its files together satisfy the query. `version`: its post, or its last edit."""
        for entry in self._entries(version):
            # The message itself must have all that its files lack. That is quicker to check than the files.
            if not self._matcher_of_rest(self._words_in_files[id]).matches(pack(entry.kind, entry.key, entry.value)):
                return False
            texts = (each for text in self._state.files.texts.of_message(id) for each in self._entries(text.entry))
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
