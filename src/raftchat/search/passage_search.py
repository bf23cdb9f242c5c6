"""Collects the live and readable texts that have any word of a query, from the newest to the oldest.

Each word has a quota, so a common one is read no more often in a long history than in a short one. Once a word has used
it up, older texts are collected only for their other words, or because words come together in their conversation
(`combinations.py`). Only what is collected counts against a quota, in the order of the log. So the result depends
neither on hidden or removed texts, nor on the index, nor on time.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import AbstractContextManager
from itertools import islice
from typing import Any, NamedTuple

from raftchat._log import Mapped, pack
from raftchat.chat.commands import KIND_EDIT, KIND_POST
from raftchat.chat.entries import Entry
from raftchat.chat.state import ChatState
from raftchat.search._match import Records
from raftchat.search._passages import Passage, Quotas, WordCounter
from raftchat.search._proposals import ListedIds, Proposals, any_of
from raftchat.search.combinations import Combinations
from raftchat.search.filters import Scope, is_of_thread, passes, rarest
from raftchat.search.find import Search
from raftchat.search.in_files import IS_FILE_TEXT, IS_NO_FILE_TEXT
from raftchat.search.index_file import IndexFile, Reader, Run
from raftchat.search.query import IS_EDIT, Clause, Query
from raftchat.search.ranked_words import RankedWords

COMBINATIONS = 150
"""How many conversations are collected from all of history because words come together in them."""
LISTED_MAX = 150_000
"""A filter's messages are listed only if they seem to be at most this many. With more, the quotas soon end a search."""
_LISTED_SAMPLE = 20_000
"""After this many of a filter's messages, their total is estimated from the share of the rooms listed so far."""
_STEP_BYTES = 64 * 1024
_STEP_LISTED = 2_000
_STEP_LOOK_UPS = 4


class Source(NamedTuple):
    """What the searches of one ranking look through."""

    reader: Reader
    state: ChatState
    index_of: Callable[[Mapped], AbstractContextManager[IndexFile]]
    before: int
    """Only messages with a lower ID count."""
    floors: dict[bytes, int]
    """The first ID of each readable room."""
    room_terms: bytes | None
    """The sorted terms of the readable rooms, for `Lookup.in_rooms`. It is None if no room is hidden."""


class PassageSearch(Search):
    """Collects the texts of messages within their quotas. Exhaust `steps()`, then take `passages`."""

    def __init__(self, source: Source, query: Query, words: RankedWords, quotas: dict[int, int]) -> None:
        """`quotas` maps sets of words to how many short messages with all of a set's words are collected."""
        reader, state, index_of, before, self._floors, self._room_terms = source
        super().__init__(reader, state, query, self._floors.__contains__, before=before, limit=1, index_of=index_of)
        self._words = words
        self._quotas = Quotas(quotas)
        self._ids = range(max(1, self._first_id), self._before)
        self._matcher = self.counter = WordCounter(words.words, words.filters, words.exclusions)
        self.counter.look_for(self._quotas, self._floors, self._ids, 0, None)
        self._step_bytes = _STEP_BYTES
        self._has_conditions = bool(query.filters or query.not_by or state.time_corrections)
        self._has_files = bool(state.files.texts)
        self._below = self._last_index + 1
        """The oldest hit's entry. A run with a damaged index is searched again, and its hits must count only once."""
        self.passages: list[Passage] = []

    @property
    def complete_words(self) -> int:
        """The words whose texts were all collected, because they did not use up their quotas."""
        return sum(words for words in self._quotas.open() if words.bit_count() == 1)

    def steps(self) -> Generator[None]:
        for segment in reversed(self._reader.mapped(self._last_index) if self._ids else ()):
            if self._is_done(segment.last_index):
                return
            if self._may_have_texts(segment):
                with self._index_of(segment) as index:
                    for hits in self._in_segment(segment, Records(segment), index):
                        if new := self._unseen(hits):
                            self.passages += self._quotas.take(new)
                        yield

    def read(self, id: int, entry: Entry) -> Passage:
        """Return the passage of a message's post, edit or file, whatever words it has."""
        passage = self._counted(id, entry)
        passage.counts = passage.counts and self._admits(passage)
        return passage

    def _counted(self, id: int, entry: Entry) -> Passage:
        return self.counter.read(pack(entry.kind, entry.key, entry.value), entry.index, id, entry.time_ms)

    def _admits(self, passage: Passage) -> bool:
        """Whether a message satisfies the conditions that its terms do not decide."""
        if passage.id not in self._ids:
            return False
        if not self._has_conditions:
            return True
        if self._not_by and any(
            self._not_by in each.value for each in self._reader.entries(passage.entry, passage.entry)
        ):
            return False
        is_wanted = passes(self._state, self._filters, passage.key, passage.id, passage.root)
        return is_wanted and self._has_wanted_date(passage.id)

    def _may_have_texts(self, segment: Mapped) -> bool:
        return True

    def _is_done(self, index: int) -> bool:
        return index < self._first_id or not self._quotas.open()

    def _unseen(self, hits: Sequence[Any]) -> list[Passage]:
        new = [each for each in hits if each.entry < self._below] if hits and hits[0].entry >= self._below else hits
        self._below = new[-1].entry if new else self._below
        return list(new)

    def _live(self, hits: Sequence[Any]) -> list[Any]:
        """Return the hits that hold the text of a wanted message, or did when this search began."""
        posts = [each.id for each in reversed(hits) if each.id]
        changes = self._state.changes.rows_of(posts).items() if posts else ()
        gone = {id for id, (_, entry, is_deleted) in changes if is_deleted or entry <= self._last_index}
        if gone or len(posts) < len(hits):
            hits = [each for each in hits if (each.id not in gone if each.id else self._identify(each))]
        return list(filter(self._admits, hits) if self._has_conditions else hits)

    def _identify(self, edit: Passage) -> bool:
        """Give an edit the ID of its message. Return whether it holds the text of one in the searched range."""
        edit.id = self._edited_by(edit.entry)
        return edit.id in self._ids and edit.id >= self._floors[edit.key]

    def _in_piece(self, segment: Mapped, start: int, stop: int) -> list[Any]:
        return self._live(super()._in_piece(segment, start, stop))

    def _in_run(self, records: Records, index: IndexFile, run: Run, first_index: int) -> Iterator[Any]:
        if allowed := self._allowed(index, run, first_index):
            yield from self._among(records, _RunWords(index, run, self._words.words, allowed))

    def _allowed(self, index: IndexFile, run: Run, first_index: int) -> int:
        """Return a bit for each record of a run that may be wanted, whatever words it has."""
        allowed = index.candidates(run, self._conditions(first_index))
        if allowed and self._room_terms is not None:
            allowed &= int.from_bytes(index.lookup(run).in_rooms(self._room_terms), "little")
        return allowed

    def _conditions(self, first_index: int) -> list[Clause]:
        """Return the clauses, other than words, that the wanted records of the run at this index satisfy."""
        kind = [IS_EDIT] if first_index >= self._before else [IS_NO_FILE_TEXT] if self._has_files else []
        return [*kind, *self._words.filters, *self._words.exclusions]

    def _among(self, records: Records, run: _RunWords) -> Iterator[Any]:
        """Yield the live hits among a run's records, as long as their words have a quota."""
        below, steps = run.records, b""
        while below and (needed := self._needed()):
            yield from run.look_up(needed)
            candidates = run.with_any(needed)
            below = min(below, 8 * len(candidates.rstrip(b"\0")))
            while below and needed == self._needed():
                steps = steps or run.steps()
                hits, below = self._matcher.among(records, steps, candidates, below, _STEP_BYTES)
                yield self._live(hits)

    def _needed(self) -> list[int]:
        """Return the sets of words that still have a quota, except those whose texts a single word finds anyway."""
        sets = self._quotas.open()
        singles = sum(words for words in sets if words.bit_count() == 1)
        return [words for words in sets if words.bit_count() == 1 or not words & singles]


class _RunWords:
    """Knows which of a run's allowed records may have which words. Each set of words is looked up once."""

    def __init__(self, index: IndexFile, run: Run, words: Sequence[Clause], allowed: int) -> None:
        self._index, self._run, self._words = index, run, words
        self._lookup, self.records = index.lookup(run), run.records
        self._allowed = allowed.to_bytes((run.records + 7) // 8, "little")
        self._having: dict[int, bytearray] = {}

    def look_up(self, sets: Sequence[int]) -> Iterator[tuple[()]]:
        """Look up, for each set, the records that have all of its words."""
        for words in sets:
            if words not in self._having:
                self._having[words] = self._having_all(words)
                if len(self._having) % _STEP_LOOK_UPS == 0:
                    yield ()

    def _having_all(self, words: int) -> bytearray:
        if words.bit_count() == 1:
            word = self._words[words.bit_length() - 1]
            return self._lookup.having(word.patterns, word.variants)
        clauses = [word for place, word in enumerate(self._words) if words >> place & 1]
        return bytearray(self._index.candidates(self._run, clauses).to_bytes(len(self._allowed), "little"))

    def with_any(self, sets: Sequence[int]) -> bytes:
        """Return a bit for each allowed record that may have all words of any one set. Call `look_up` first."""
        return any_of(map(self._having.__getitem__, sets), self._allowed)

    def steps(self) -> bytes:
        return self._index.steps(self._run)

    def add_to(self, proposals: Proposals) -> None:
        """Give `proposals` the allowed records that may have any of its words. Call `look_up` for these first."""
        proposals.add_run(self._lookup.roots(), self.records, self._having, self._allowed)


class MessageSearch(PassageSearch):
    """Collects texts within their quotas, and those of the conversations in which words come together."""

    def __init__(
        self, source: Source, query: Query, words: RankedWords, quotas: dict[int, int], weights: dict[int, int]
    ) -> None:
        """`weights` has the weight of each word that counts for combinations, by its place in the query."""
        super().__init__(source, query, words, quotas)
        self._proposals = Proposals(weights, words.required)
        self._combinations = Combinations(self._proposals, COMBINATIONS)
        self._combined = [1 << word for word in weights]
        self.counter.look_for(self._quotas, self._floors, self._ids, self._proposals.words, None)
        self._listed: ListedIds | None = None

    def steps(self) -> Generator[None]:
        yield from self._list()
        for _ in super().steps():
            yield
            if self._combinations.is_due:
                yield from self._combinations.settle(self._searched or 0, self._wanted)
        if self._proposals.words & ~self.complete_words:  # Otherwise all of their texts are collected already.
            yield from self._combinations.settle(0, self._wanted)
        known = {each.entry for each in self.passages}
        self.passages += [each for each in self._combinations.passages if each.entry not in known]

    def _list(self) -> Iterator[None]:
        """Note the messages that a filter such as `is:pinned` lists, so that the index can pass over all others."""
        if (condition := rarest(self._filters)) is None:
            return
        ids = range(0 if is_of_thread(condition) else self._ids.start, self._ids.stop)
        lists, listed, count = list(condition.lists(Scope(self._state, self._sees, ids, False))), ListedIds(), 0
        for done, messages in enumerate(lists, 1):
            added = _STEP_LISTED
            while added == _STEP_LISTED:
                count += (added := listed.add(islice(messages, _STEP_LISTED)))
                if count * (len(lists) / done if count > _LISTED_SAMPLE else 1) > LISTED_MAX:
                    return
                yield
        self._listed = listed

    def _wanted(self, index: int) -> list[Passage]:
        """Return the passage of an entry in a list, which is empty unless the entry holds a wanted message's text."""
        hits = [
            self._counted(index if entry.kind == KIND_POST else 0, entry)
            for entry in self._reader.entries(index, index)
            if entry.kind == KIND_EDIT or (entry.kind == KIND_POST and index in self._ids)
            if index >= self._floors.get(entry.key, index + 1)
        ]
        return self._live([each for each in hits if each.counts and not each.is_excluded])

    def _is_done(self, index: int) -> bool:
        return index < self._first_id or not (self._quotas.open() or self._combinations.is_open)

    def _in_piece(self, segment: Mapped, start: int, stop: int) -> list[Any]:
        hits = super()._in_piece(segment, start, stop)
        if self._combinations.is_open:
            self._proposals.add(hits)
        return hits

    def _allowed(self, index: IndexFile, run: Run, first_index: int) -> int:
        if self._listed is None:
            return super()._allowed(index, run, first_index)
        # The index does not tell which message an edit belongs to, so all edits are allowed.
        listed = int.from_bytes(self._listed.in_run(index.lookup(run).roots(), run.records), "little")
        listed |= index.candidates(run, [IS_EDIT])
        return listed and listed & super()._allowed(index, run, first_index)

    def _among(self, records: Records, run: _RunWords) -> Iterator[Any]:
        yield from super()._among(records, run)
        if self._combinations.is_open:
            yield from run.look_up(self._combined)
            run.add_to(self._proposals)


class FileSearch(PassageSearch):
    """Collects the texts of files. They have their own quotas, or a few long ones would use up those of messages."""

    def __init__(self, source: Source, query: Query, words: RankedWords, quotas: dict[int, int]) -> None:
        super().__init__(source, query, words, quotas)
        self._before = self._last_index + 1  # The text of a file lies anywhere after its post.

    def steps(self) -> Generator[None]:
        # A file is long, so its message is judged before its words are counted.
        self.counter.look_for(self._quotas, self._floors, self._ids, 0, self._message_of)
        try:
            yield from super().steps()
        finally:
            # A cycle of references would keep this search in memory until a collection of garbage.
            self.counter.look_for(self._quotas, self._floors, self._ids, 0, None)

    def _may_have_texts(self, segment: Mapped) -> bool:
        return self._state.files.texts.any_between(segment.base_index, segment.last_index)

    def _conditions(self, first_index: int) -> list[Clause]:
        return [IS_FILE_TEXT]

    def _live(self, hits: Sequence[Any]) -> list[Any]:
        for file in hits:
            file.id = self._message_of(file.entry)
        return [file for file in hits if file.id]

    def _message_of(self, index: int) -> int:
        """Return the ID of the message whose file has its text in this entry. It is 0 unless that message is wanted."""
        text, changes = self._state.files.texts.at(index), self._state.changes
        if text is None or changes.is_deleted(text.id):
            return 0
        version = changes.version_of(text.id)
        for entry in self._reader.entries(version, version):
            if text.id >= self._floors.get(entry.key, text.id + 1) and self.read(text.id, entry).counts:
                return text.id
        return 0
