"""Searches a log for the newest messages that satisfy a query, in steps of about a millisecond.

An edit is indexed where it lies, which is after its post. The search goes from the newest entry to the oldest, so it
has seen a message's edits when it reaches the post. The state tells which of these records holds the present text.
A message whose files may decide is compared together with them, once the search has passed its ID (`in_files.py`).

A search fails if it comes to a damaged record, which might have matched. The index leads most searches past it.

Does not know clocks or event loops. State and log may change between two steps.
"""

from __future__ import annotations

import heapq
from bisect import bisect_left
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import AbstractContextManager, closing
from functools import partial
from math import inf
from typing import NamedTuple

import orjson

from raftchat._log import CorruptLog, Mapped, pack
from raftchat.chat.commands import parse_change
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher, Records
from raftchat.search._runs import Damaged
from raftchat.search.filters import passes
from raftchat.search.in_files import IS_NO_FILE_TEXT, Candidate, InFiles
from raftchat.search.index_file import IndexFile, Reader, Run, after, discard_index, open_index, runs_of
from raftchat.search.query import IS_EDIT, Query

STEP_BYTES = 32 * 1024
"""How many bytes of records are compared in one step."""

Hits = Sequence[tuple[int, bytes, bool]]


class Found(NamedTuple):
    id: int
    key: bytes
    entry: int
    """The post or edit that matched."""


def index_at(reader: Reader, state: ChatState, time_ms: int) -> int:
    """Return the log index at which a time begins: entries below it are older, and all others are not."""
    last_index, ordered_ms = state.applied_index, state.time_corrections.ordered_ms

    def is_reached(index: int) -> bool:
        return all(ordered_ms(entry.index, entry.time_ms) >= time_ms for entry in reader.entries(index, last_index, 0))

    segments = reader.mapped(last_index)
    return bisect_left(range(last_index + 1), True, segments[0].base_index, key=is_reached) if segments else 1


def first_index_dated(reader: Reader, state: ChatState, time_ms: int) -> int:
    """Return the index of the first entry whose date is this time or later. Without one, return an index above all."""
    corrections, now_ms = state.time_corrections, state.applied_time_ms

    def is_reached(last_index: int, index: int) -> bool:
        found = reader.entries(index, last_index, 0)
        return all(corrections.dated_ms(entry.index, entry.time_ms, now_ms) >= time_ms for entry in found)

    if not (segments := reader.mapped(state.applied_index)):
        return 1
    for span in corrections.spans(segments[0].base_index, state.applied_index):
        index = span.start + bisect_left(span, True, key=partial(is_reached, span.stop - 1))
        if index in span and reader.entries(index, span.stop - 1, 0):
            return index
    return state.applied_index + 1


class Search:
    """Finds one page of messages, newest first.

    Exhaust or close `steps()`, then take `found()`. Everything raises the log's read errors.
    """

    _is_newest_first = True

    def __init__(
        self,
        reader: Reader,
        state: ChatState,
        query: Query,
        sees: Callable[[bytes], bool],
        *,
        before: int,
        limit: int,
        in_files: bool = False,
        index_of: Callable[[Mapped], AbstractContextManager[IndexFile]] = open_index,
    ) -> None:
        """Looks for the `limit` newest messages with an ID below `before`, in the rooms whose key `sees` accepts.

        `in_files`: the text inside a message's files counts as its own.
        """
        self._reader = reader
        self._state = state
        self._clauses = query.clauses
        self._filters = query.filters
        # Variants are judged in Python, for each word of the query.
        self._step_bytes = STEP_BYTES // (1 + sum(len(each.variants) for each in query.clauses))
        self._not_by = None if query.not_by is None else b'"User":%b,' % orjson.dumps(query.not_by)
        self._sees = sees
        self._limit = limit
        self._index_of = index_of
        self._last_index = last_index = state.applied_index
        self._first_id = query.first_id
        if query.since_ms is not None:
            since_ms = int(state.time_corrections.ordered_from_ms(query.since_ms, state.applied_time_ms))
            self._first_id = max(self._first_id, index_at(reader, state, since_ms))
        if query.until_ms is not None:
            before = min(before, index_at(reader, state, query.until_ms))
        self._dates_ms = query.since_ms or 0, inf if query.until_ms is None else query.until_ms
        self._before = max(1, min(before, last_index + 1))
        self._matcher = Matcher(query.clauses, self._first_id, self._before - 1)
        self._best: list[Found] = []
        """A heap of the newest messages so far."""
        self._taken: set[int] = set()
        """The IDs of the messages in `_best`."""
        ids = range(self._first_id, self._before if in_files else 0)
        self._files = InFiles(reader, state, query.clauses, ids, sees, index_of, newest_first=self._is_newest_first)
        self._start = self._before if self._is_newest_first else self._first_id - 1
        self._searched: int | None = self._start
        """Posts and edits are compared up to this ID, or all are (None). `cursor` follows once the files are too."""
        self.cursor: int | None = self._start
        """The search is complete up to this ID, in its order, or is all done (None). It reveals no hidden message."""

    @property
    def has_advanced(self) -> bool:
        return self.cursor != self._start

    def steps(self) -> Generator[None]:
        with closing(self._search_messages()) as steps:
            for _ in steps:
                yield from self._catch_up()
        self._searched = None
        yield from self._catch_up()

    def _catch_up(self) -> Iterator[None]:
        """Compare the messages whose files may decide, as far as the search has come, and move the cursor."""
        while (id := self._files.next_id) is not None and self._has_passed(id) and not self._is_beyond_page(id):
            if candidate := (yield from self._files.take_next()):
                found = Found(id, candidate.key, self._state.changes.version_of(id))
                if self.is_current(found):
                    if self._files.matches(candidate, found.entry):
                        self._offer(found)
                    self.cursor = id
            yield
        self.cursor = self._searched
        yield

    def _has_passed(self, id: int) -> bool:
        return self._searched is None or id >= self._searched

    def _is_beyond_page(self, id: int) -> bool:
        """Whether the page is full without this message and those that follow it in the search's order."""
        return self._is_done(id)

    def _search_messages(self) -> Generator[None]:
        """Compare posts and edits until the page is full, and move `_searched` along."""
        for segment in reversed(self._reader.mapped(self._last_index) if self._first_id < self._before else ()):
            if self._is_done(segment.last_index):
                break
            if segment.base_index >= self._before and not self._state.changes:
                continue
            records = Records(segment)
            with self._index_of(segment) as index:
                for hits in self._in_segment(segment, records, index):
                    for entry, key, is_edit in hits:
                        if self._is_done(entry):
                            return
                        self._take(entry, key, is_edit)
                    yield

    def found(self) -> list[Found]:
        """Return the results so far, newest first. They may become stale, so ask `is_current` just before using one."""
        return sorted((one for one in self._best if one.id >= (self.cursor or 0)), reverse=True)

    def is_current(self, found: Found) -> bool:
        """Whether the message exists now, may be read, and still satisfies the query."""
        room, change = self._state.room(found.key), self._state.changes.of(found.id)
        if room is None or found.id < room.floor or not self._sees(found.key):
            return False
        if self._filters and not passes(self._state, self._filters, found.key, found.id):
            return False
        if change is None or (change.entry == found.entry and not change.deleted):
            return True
        if change.deleted or change.entry <= self._last_index:
            return False
        # It was edited during this search.
        if self._files.looks_into(found.id):
            return self._files.matches(Candidate(found.id, found.key, self._files.all_words), change.entry)
        edits = self._reader.entries(change.entry, change.entry)
        return any(self._matcher.matches(pack(edit.kind, edit.key, edit.value)) for edit in edits)

    def _is_done(self, index: int) -> bool:
        """Whether the entries at this index and below can no longer change the page."""
        return index < self._first_id or (len(self._best) == self._limit and index < self._best[0].id)

    def _edited_by(self, entry: int) -> int:
        """Return the ID of an edit's message, or 0 if a later change had replaced it before this search began."""
        changes = self._state.changes
        number = changes.message_changed_by(entry)
        if number is None and changes.any_between(self._last_index + 1, self._state.applied_index):
            for edit in self._reader.entries(entry, entry):
                edited = parse_change(edit.kind, edit.key, edit.value).id
                if (change := changes.of(edited)) is not None and change.entry > self._last_index:
                    return edited
        return number or 0

    def _take(self, entry: int, key: bytes, is_edit: bool) -> None:
        number = self._edited_by(entry) if is_edit else entry
        if not self._files.takes_over(number, key):
            self._offer(Found(number, key, entry))

    def _offer(self, found: Found) -> None:
        """Keep a message that has the query's terms, if it also satisfies the rest of the query."""
        id, _, entry = found
        if self._first_id <= id < self._before and id not in self._taken and self.is_current(found):
            if self._not_by and any(self._not_by in each.value for each in self._reader.entries(entry, entry)):
                return
            if self._has_wanted_date(id):
                self._taken.add(id)
                self._keep(found)

    def _has_wanted_date(self, id: int) -> bool:
        """Whether the message's date is in the searched range. The IDs ensure it unless a clock was set back."""
        state, (since_ms, until_ms) = self._state, self._dates_ms
        posts = self._reader.entries(id, id) if state.time_corrections and (since_ms or until_ms < inf) else ()
        return all(
            since_ms <= state.time_corrections.dated_ms(id, each.time_ms, state.applied_time_ms) < until_ms
            for each in posts
        )

    def _keep(self, found: Found) -> None:
        heapq.heappush(self._best, found)
        if len(self._best) > self._limit:
            self._taken.remove(heapq.heappop(self._best).id)

    def _in_segment(self, segment: Mapped, records: Records, index: IndexFile) -> Iterator[Hits]:
        runs = runs_of(segment, index)
        yield from self._scan(segment, *after(segment, runs), len(segment.data))
        while runs and not self._is_done(runs[-1].last_index):
            run = runs.pop()
            start, first_index = after(segment, runs)
            try:
                yield from self._in_run(records, index, run, first_index)
            except Damaged as error:
                discard_index(segment, index, error)
                yield from self._scan(segment, start, first_index, run.end)
            except CorruptLog:
                # The index may be wrong, or the page may be full before the damage.
                yield from self._scan(segment, start, first_index, run.end)
            self._searched = min(self._before, first_index)
            yield ()

    def _candidates(self, index: IndexFile, run: Run, *, only_edits: bool) -> int:
        """Return a bit for each post or edit of a run that may match. Texts of files are left to `InFiles`."""
        if only_edits:
            return index.candidates(run, [IS_EDIT, *self._clauses])
        return index.candidates(run, [*self._clauses, IS_NO_FILE_TEXT] if self._state.files.texts else self._clauses)

    def _in_run(self, records: Records, index: IndexFile, run: Run, first_index: int) -> Iterator[Hits]:
        candidates = self._candidates(index, run, only_edits=first_index >= self._before)
        if below := candidates.bit_length():
            steps, bits = index.steps(run), candidates.to_bytes((below + 7) // 8, "little")
            while below:
                hits, below = self._matcher.among(records, steps, bits, below, self._step_bytes)
                yield hits

    def _scan(self, segment: Mapped, offset: int, first_index: int, end: int) -> Iterator[Hits]:
        """Yield the hits among unindexed records, newest first. Records are walked forwards, so it goes in pieces."""
        pieces = []
        for piece in pieces_of(segment, offset, first_index, end, self._step_bytes):
            pieces.append(piece)
            yield ()
        for start, stop, first, last in reversed(pieces):
            if self._is_done(last):
                return
            if first < self._before or self._state.changes.any_between(first, last):
                yield self._in_piece(segment, start, stop)
            self._searched = min(self._before, first)

    def _in_piece(self, segment: Mapped, start: int, stop: int) -> Hits:
        piece = Records(segment)
        hits = self._matcher.scan(piece, start, stop)
        if piece.has_damage:
            raise CorruptLog(segment.path, None, f"a record between bytes {start} and {stop} is damaged")
        return hits


def pieces_of(
    segment: Mapped, offset: int, first_index: int, end: int, step_bytes: int
) -> Iterator[tuple[int, int, int, int]]:
    """Divide records into pieces for one step each. Yield their start and end offsets, and first and last indexes."""
    records = Records(segment)
    while offset < end:
        size_bytes = min(step_bytes, end - offset)
        try:
            stop, next_index = records.skip(offset, first_index, size_bytes)
        except CorruptLog:
            stop, next_index = records.skip_damaged(offset, first_index, size_bytes)
        if stop == offset:
            break
        # A piece may have damaged records only.
        yield offset, stop, first_index, max(first_index, next_index - 1)
        offset, first_index = stop, next_index
