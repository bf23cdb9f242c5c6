"""Searches among the messages that the chat state lists for a filter such as `is:pinned`.

The term index knows nothing of these filters, so a search of the log would compare every message. But the index is
quicker for a rare word among many listed messages. So a search with words turns to it after a while.
"""

from __future__ import annotations

import heapq
from abc import ABC, abstractmethod
from collections.abc import Callable, Generator, Sequence
from itertools import chain, islice

from raftchat._log import pack
from raftchat.chat.state import ChatState
from raftchat.search._terms import field_term
from raftchat.search.filters import Filter, Messages, Scope, is_of_thread, passes, rarest
from raftchat.search.find import Search
from raftchat.search.oldest_first import OldestFirst
from raftchat.search.query import Clause, Query

COMPARED_MAX = 1_000
"""The listed messages that are compared with a query's words before the index is asked."""
FEW_MAX = 10_000
"""The listed messages that a ranking reads one by one. Among more, the index soon finds enough for a common word."""


def search_class(query: Query, *, oldest_first: bool) -> type[Search]:
    """Return the quickest kind of search for a query."""
    if rarest(query.filters) is None:
        return OldestFirst if oldest_first else Search
    return _OldestListed if oldest_first else _NewestListed


def few_listed(
    state: ChatState, filters: Sequence[Filter], sees: Callable[[bytes], bool], ids: range
) -> Generator[None, None, list[int] | None]:
    """Return at least the readable messages among `ids` that pass the filters, by themselves or by their threads.

    Return None if they are more than FEW_MAX, or if no filter lists any.
    """
    if (condition := rarest(filters)) is None:
        return None
    found: list[int] = []
    for each in condition.lists(Scope(state, sees, range(ids.stop), newest_first=True)):
        for id, key in each:
            replies = state.conversation.replies(key, id) if is_of_thread(condition) else ()
            found += filter(ids.__contains__, (id, *replies))
            if len(found) > FEW_MAX:
                return None
            yield
        yield
    return list(set(found))


def _is_of_rooms(clause: Clause) -> bool:
    return clause.patterns[0].startswith(b" :r")


class _Listed(Search, ABC):
    def _compare_listed(self) -> Generator[None, None, bool]:
        """Return whether the search is complete. If not, the log must be searched from the cursor on."""
        yield from self._search_files()
        self._in_files = False  # The search of the log need not repeat that.
        can_use_index = any(not (clause.negated or _is_of_rooms(clause)) for clause in self._clauses)
        listed, compared = (yield from self._listed()), 0
        for id, key in listed:
            if self._is_beyond_page(id):
                break
            if passes(self._state, self._filters, key, id):
                if can_use_index and (compared := compared + 1) > COMPARED_MAX:
                    return False
                self._compare(id, key)
            self._reach(id)
            yield
        return True

    def _listed(self) -> Generator[None, None, Messages]:
        """Return the listed messages in the order of the page. Each room takes a step to find its first."""
        condition = rarest(self._filters)
        assert condition is not None
        scope = Scope(self._state, self._is_wanted, range(self._first_id, self._before), self._is_newest_first)
        lists = []
        for each in condition.lists(scope):
            lists.append(chain(list(islice(each, 1)), each))
            yield
        return iter(heapq.merge(*lists, reverse=self._is_newest_first))

    def _is_wanted(self, key: bytes) -> bool:
        """Hidden rooms are left out here, so that no cursor is the ID of one of their messages."""
        return self._sees(key) and all(
            (field_term(b":r", key, folds=True) in clause.patterns) != clause.negated
            for clause in self._clauses
            if _is_of_rooms(clause)
        )

    def _compare(self, id: int, key: bytes) -> None:
        version = self._state.changes.version_of(id)
        for entry in self._reader.entries(version, version):
            if self._matcher.matches(pack(entry.kind, entry.key, entry.value)):
                self._take(version, key, version != id)

    @abstractmethod
    def _is_beyond_page(self, id: int) -> bool:
        """Whether the page is full without this message and those that follow it."""

    @abstractmethod
    def _reach(self, id: int) -> None:
        """Move the cursor to a message that has been compared."""


class _NewestListed(_Listed):
    def steps(self) -> Generator[None]:
        if (yield from self._compare_listed()):
            self.resume_before = None
        else:
            self._before = self.resume_before or self._before
            yield from super().steps()

    def _is_beyond_page(self, id: int) -> bool:
        return self._is_done(id)

    def _reach(self, id: int) -> None:
        self.resume_before = id


class _OldestListed(OldestFirst, _Listed):
    def steps(self) -> Generator[None]:
        if (yield from self._compare_listed()):
            self._searched = None
        else:
            self._first_id = (self._searched or 0) + 1
            yield from super().steps()

    def _is_beyond_page(self, id: int) -> bool:
        return id >= self._before

    def _reach(self, id: int) -> None:
        self._searched = id
