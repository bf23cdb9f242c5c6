"""Collects the live and readable texts that have any word of a query, from the newest to the oldest.

Each word has a quota, so a common one costs no more in a long history than in a short one. Once a word has used it up,
older texts are collected only for their other words. Only what is collected counts against a quota, in the order of the
log. So the result depends neither on hidden or removed texts, nor on the index, nor on time.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Any

from raftchat._log import Mapped, pack
from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from raftchat.search._match import Records
from raftchat.search._passages import Passage, Quotas, WordCounter
from raftchat.search.filters import passes
from raftchat.search.find import Search
from raftchat.search.in_files import IS_FILE_TEXT
from raftchat.search.index_file import IndexFile, Reader, Run
from raftchat.search.listed import few_listed
from raftchat.search.query import IS_EDIT, Clause, Query
from raftchat.search.ranked_words import RankedWords

_STEP_BYTES = 64 * 1024


class PassageSearch(Search):
    """Exhaust `steps()`, then take `passages`."""

    _of_files = False

    def __init__(
        self,
        reader: Reader,
        state: ChatState,
        query: Query,
        words: RankedWords,
        floors: dict[bytes, int],
        *,
        before: int,
        quotas: dict[int, int],
        index_of: Callable[[Mapped], AbstractContextManager[IndexFile]],
    ) -> None:
        """`floors`: the first ID of each readable room. `quotas`: by set of words, as in `Quotas`."""
        super().__init__(reader, state, query, floors.__contains__, before=before, limit=1, index_of=index_of)
        self._words = words
        self._floors = floors
        self._quotas = Quotas(quotas)
        self._matcher = self.counter = WordCounter(words.words, words.filters, words.exclusions)
        self.counter.look_for(self._quotas, floors, self._first_id, self._before - 1, self._of_files)
        self._ids = range(max(1, self._first_id), self._before)
        if self._of_files:
            self._before = self._last_index + 1  # The text of a file lies anywhere after its post.
        self._step_bytes = _STEP_BYTES
        self._has_conditions = bool(query.filters or query.not_by or state.time_corrections)
        self._below = self._last_index + 1
        """The last entry that was seen. A run whose index is damaged is searched a second time."""
        self.passages: list[Passage] = []

    @property
    def complete_words(self) -> int:
        """The words for which no text was passed over."""
        return sum(words for words in self._quotas.open() if words.bit_count() == 1)

    def steps(self) -> Generator[None]:
        # Under a filter that few messages pass, a common word would never use up its quota.
        listed = None if self._of_files else (yield from few_listed(self._state, self._filters, self._sees, self._ids))
        yield from self._search_log() if listed is None else self._read_listed(listed)

    def _read_listed(self, ids: list[int]) -> Iterator[None]:
        """Collect from these messages what a search of the log would, in the same order."""
        changes, entries = self._state.changes, {}
        for id in ids:
            entries[changes.version_of(id)] = id
            yield
        for index, id in sorted(entries.items(), reverse=True):
            if not self._quotas.open():
                return
            for entry in () if changes.is_deleted(id) else self._reader.entries(index, index):
                if (passage := self.read(id, entry)).counts and not passage.is_excluded:
                    self.passages += self._quotas.take([passage])
            yield

    def _search_log(self) -> Iterator[None]:
        for segment in reversed(self._reader.mapped(self._last_index) if self._ids else ()):
            if self._is_done(segment.last_index):
                return
            if self._of_files and not self._state.files.texts.any_between(segment.base_index, segment.last_index):
                continue
            with self._index_of(segment) as index:
                for hits in self._in_segment(segment, Records(segment), index):
                    if new := self._unseen(hits):
                        self.passages += self._quotas.take(self._live(new))
                    yield

    def read(self, id: int, entry: Entry) -> Passage:
        """Return the passage of a message's post or edit, whatever words it has."""
        passage = self.counter.read(pack(entry.kind, entry.key, entry.value), entry.index, id, entry.time_ms)
        passage.counts = passage.counts and self._admits(passage)
        return passage

    def _admits(self, passage: Passage) -> bool:
        """Whether a message satisfies the conditions that its terms do not decide."""
        if passage.id not in self._ids:
            return False
        if self._not_by and any(
            self._not_by in each.value for each in self._reader.entries(passage.entry, passage.entry)
        ):
            return False
        is_wanted = passes(self._state, self._filters, passage.key, passage.id, passage.root)
        return is_wanted and self._has_wanted_date(passage.id)

    def _is_done(self, index: int) -> bool:
        return index < self._first_id or not self._quotas.open()

    def _unseen(self, hits: Sequence[Any]) -> list[Passage]:
        new = [each for each in hits if each.entry < self._below] if hits and hits[0].entry >= self._below else hits
        self._below = new[-1].entry if new else self._below
        return list(new)

    def _live(self, hits: list[Passage]) -> list[Passage]:
        """Return the hits that hold the text of a message, or did when this search began."""
        posts = [each.id for each in reversed(hits) if each.id]
        changes = self._state.changes.rows_of(posts).items()
        gone = {id for id, (_, entry, is_deleted) in changes if is_deleted or entry <= self._last_index}
        if gone or len(posts) < len(hits):
            hits = [each for each in hits if (each.id not in gone if each.id else self._identify(each))]
        return list(filter(self._admits, hits)) if self._has_conditions else hits

    def _identify(self, edit: Passage) -> bool:
        """Give an edit the ID of its message. Return whether it holds the text of one in the searched range."""
        edit.id = self._edited_by(edit.entry)
        return edit.id in self._ids and edit.id >= self._floors[edit.key]

    def _in_run(self, records: Records, index: IndexFile, run: Run, first_index: int) -> Iterator[Any]:
        filters = self._filters_from(first_index)
        allowed = index.candidates(run, filters) if filters else (1 << run.records) - 1
        having: dict[int, int] = {}
        below, steps = run.records if allowed else 0, b""
        while below:
            candidates, needed = 0, self._needed()
            for words in needed:
                if words not in having:
                    having[words] = index.candidates(run, self._clauses_of(words)) & allowed
                    yield ()
                candidates |= having[words]
            below, bits = min(below, candidates.bit_length()), candidates.to_bytes((run.records + 7) // 8, "little")
            while below and needed == self._needed():
                steps = steps or index.steps(run)
                hits, below = self._matcher.among(records, steps, bits, below, _STEP_BYTES)
                yield hits

    def _filters_from(self, first_index: int) -> list[Clause]:
        """Return what the wanted records of a run have, beside words."""
        return self._words.filters if first_index < self._before else [IS_EDIT, *self._words.filters]

    def _needed(self) -> list[int]:
        """Return the open sets of words, except those whose texts another set finds anyway."""
        sets = self._quotas.open()
        singles = sum(words for words in sets if words.bit_count() == 1)
        return [words for words in sets if words.bit_count() == 1 or not words & singles]

    def _clauses_of(self, words: int) -> list[Clause]:
        return [word for place, word in enumerate(self._words.words) if words >> place & 1]


class FileSearch(PassageSearch):
    """Collects the texts of files instead. They have quotas of their own, or a few long ones would use up all."""

    _of_files = True

    def _filters_from(self, first_index: int) -> list[Clause]:
        return [IS_FILE_TEXT]

    def _live(self, hits: list[Passage]) -> list[Passage]:
        return list(filter(self._identify_file, hits))

    def _identify_file(self, file: Passage) -> bool:
        """Give a file's text the ID of its message. Return whether that is live, and satisfies the filters."""
        text, changes = self._state.files.texts.at(file.entry), self._state.changes
        if text is None or text.id < self._floors[file.key] or changes.is_deleted(text.id):
            return False
        file.id, version = text.id, changes.version_of(text.id)
        return any(self.read(text.id, entry).counts for entry in self._reader.entries(version, version))
