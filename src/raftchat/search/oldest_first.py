"""Searches a log for the oldest messages that satisfy a query.

The present text of an old message may lie in any later edit. So the search first looks at all edits, which the index
finds quickly. Then it goes through the posts from the oldest on, until the page is full.
"""

from __future__ import annotations

import heapq
from bisect import bisect_left
from collections.abc import Generator, Iterator

from raftchat._log import CorruptLog, Mapped
from raftchat.search._match import Records
from raftchat.search._runs import Damaged
from raftchat.search.find import Found, Hits, Search, pieces_of
from raftchat.search.index_file import IndexFile, Run, after, discard_index, runs_of

_WINDOW_RECORDS = 512
"""How many records the matcher gets at a time. It walks backwards, so the hits of each window are reversed."""
_LISTED_IDS_MAX = 10_000
"""Once at most this many message IDs can enter the page, their edits are looked up instead of searched for."""


class OldestFirst(Search):
    """A search with the oldest results first. For the next page, raise `first_id` above `cursor` or the last result.

    The heap `_best` has negated IDs, so that the newest message is the first to leave it.
    """

    _is_newest_first = False
    _only_edits = False
    _edits: list[int] | None = None
    """The sorted log indexes of the edits that can still change the page, or None if any edit can."""

    def _has_passed(self, id: int) -> bool:
        return self._searched is None or id <= self._searched

    def _is_beyond_page(self, id: int) -> bool:
        return id >= self._before

    def _search_messages(self) -> Generator[None]:
        segments = self._reader.mapped(self._last_index) if self._first_id < self._before else []
        for only_edits in (True, False) if self._state.changes else (False,):
            self._only_edits = only_edits
            for segment in segments:
                if self._may_add(segment.base_index, segment.last_index):
                    yield from self._search_segment(segment)

    def found(self) -> list[Found]:
        """Return the results so far, oldest first."""
        found = sorted(one._replace(id=-one.id) for one in self._best)
        return [one for one in found if self.cursor is None or one.id <= self.cursor]

    def _keep(self, found: Found) -> None:
        heapq.heappush(self._best, found._replace(id=-found.id))
        if len(self._best) > self._limit:
            self._taken.remove(-heapq.heappop(self._best).id)
        if len(self._best) == self._limit:
            self._before = -self._best[0].id  # No newer message can enter a full page.
            if self._only_edits and self._edits is None and self._before - self._first_id <= _LISTED_IDS_MAX:
                self._list_edits()

    def _list_edits(self) -> None:
        """Note the edits of the messages that can still enter the page. A common word has matches in most others."""
        changes = self._state.changes
        last = filter(None, map(changes.of, changes.ids_between(self._first_id, self._before - 1)))
        edits = sorted(change.entry for change in last if not change.deleted)
        # A message that was edited during this search no longer tells where its earlier edit lies.
        if not edits or edits[-1] <= self._last_index:
            self._edits = edits

    def _may_add(self, first_index: int, last_index: int) -> bool:
        """Whether the entries of a range may add a result in the current pass."""
        if self._only_edits and self._edits is not None:
            return bisect_left(self._edits, first_index) < bisect_left(self._edits, last_index + 1)
        return last_index >= self._first_id and (self._only_edits or first_index < self._before)

    def _advance(self, index: int) -> None:
        if not self._only_edits:
            self._searched = max(self._first_id - 1, min(index, self._last_index))

    def _search_segment(self, segment: Mapped) -> Iterator[None]:
        with self._index_of(segment) as index:
            for hits in self._in_segment(segment, Records(segment), index):
                for entry, key, is_edit in reversed(hits):
                    if not self._may_add(entry, segment.last_index):
                        return
                    if is_edit == self._only_edits:
                        self._take(entry, key, is_edit)
                yield

    def _in_segment(self, segment: Mapped, records: Records, index: IndexFile) -> Iterator[Hits]:
        start, first_index = after(segment, [])
        for run in runs_of(segment, index):
            if self._may_add(first_index, run.last_index):
                try:
                    yield from self._in_run(records, index, run, first_index)
                except (Damaged, CorruptLog) as error:
                    if isinstance(error, Damaged):
                        discard_index(segment, index, error)
                    yield from self._scan(segment, start, first_index, run.end)
                self._advance(run.last_index)
                yield ()
            start, first_index = after(segment, [run])
        yield from self._scan(segment, start, first_index, len(segment.data))

    def _in_run(self, records: Records, index: IndexFile, run: Run, first_index: int) -> Iterator[Hits]:
        candidates = self._candidates(index, run, only_edits=self._only_edits)
        bits, size = candidates.to_bytes((candidates.bit_length() + 7) // 8, "little"), _WINDOW_RECORDS // 8
        steps = index.steps(run) if bits else b""
        for start in range(0, len(bits), size):
            if not any(window := bits[start : start + size]):
                continue
            below, hits = min(run.records, 8 * (start + len(window))), []
            while below:
                more, below = self._matcher.among(records, steps, bytes(start) + window, below, self._step_bytes)
                hits += more
                yield () if below else hits

    def _scan(self, segment: Mapped, offset: int, first_index: int, end: int) -> Iterator[Hits]:
        for start, stop, first, last in pieces_of(segment, offset, first_index, end, self._step_bytes):
            if not self._may_add(first, segment.last_index):
                return
            if last >= self._first_id and (not self._only_edits or self._may_have_edits(first, last)):
                yield self._in_piece(segment, start, stop)
            self._advance(last)
            yield ()

    def _may_have_edits(self, first_index: int, last_index: int) -> bool:
        """Whether a range may hold an edit that was its message's last when this search began."""
        between = self._state.changes.any_between
        return between(first_index, last_index) or between(self._last_index + 1, self._state.applied_index)
