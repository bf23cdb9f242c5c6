"""Lists the IDs of all messages that may satisfy a query, in one pass over the log and at eight bytes each."""

from __future__ import annotations

import heapq
from array import array
from collections.abc import Iterator
from itertools import groupby

from raftchat.chat.state import ChatState
from raftchat.search.find import Search
from raftchat.search.index_file import Reader
from raftchat.search.query import Query


class EveryMatch(Search):
    """Finds all matches at once, because paging through a `Search` would look at all edits again for each page.

    Exhaust `steps()`, then take `ids()`.
    """

    def __init__(self, reader: Reader, state: ChatState, query: Query) -> None:
        super().__init__(reader, state, query, lambda _: True, before=state.applied_index + 1, limit=1)
        self._posts = array("Q")
        """The IDs of the matching posts, descending."""
        self._edited = array("Q")

    def ids(self) -> Iterator[int]:
        """Yield each ID once, ascending. Check each message: it may be gone, or no longer match."""
        return (id for id, _ in groupby(heapq.merge(reversed(self._posts), sorted(self._edited))))

    def _take(self, entry: int, key: bytes, is_edit: bool) -> None:
        if is_edit:
            if (id := self._edited_by(entry)) >= max(1, self._first_id):
                self._edited.append(id)
        elif not self._posts or entry < self._posts[-1]:  # A run whose index is damaged is searched a second time.
            self._posts.append(entry)
