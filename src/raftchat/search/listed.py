"""Searches among the messages that the chat state lists for a filter such as `is:pinned`.

The term index knows nothing of these filters, so a search of the log would compare every message. But the index is
quicker for a rare word among many listed messages, so a search with words turns to it after `COMPARED_MAX` of them.
"""

from __future__ import annotations

import heapq
from collections.abc import Generator
from itertools import chain, islice

from raftchat._log import pack
from raftchat.search._terms import field_term
from raftchat.search.filters import Messages, Scope, passes, rarest
from raftchat.search.find import Search
from raftchat.search.oldest_first import OldestFirst
from raftchat.search.query import Clause, Query

COMPARED_MAX = 1_000
"""How many listed messages are compared with a query's words before the index is asked."""


def search_class(query: Query, *, oldest_first: bool) -> type[Search]:
    """Return the quickest kind of search for a query."""
    if rarest(query.filters) is None:
        return OldestFirst if oldest_first else Search
    return _OldestListed if oldest_first else _Listed


def _is_of_rooms(clause: Clause) -> bool:
    return clause.patterns[0].startswith(b" :r")


class _Listed(Search):
    """A search that compares the listed messages one by one, and turns to the index if they are too many."""

    def _search_messages(self) -> Generator[None]:
        can_use_index = any(not (clause.negated or _is_of_rooms(clause)) for clause in self._clauses)
        listed, compared = (yield from self._listed()), 0
        for id, key in listed:
            if self._is_beyond_page(id):
                return
            if passes(self._state, self._filters, key, id):
                if can_use_index and (compared := compared + 1) > COMPARED_MAX:
                    yield from self._search_rest()
                    return
                self._compare(id, key)
            self._searched = id
            yield

    def _search_rest(self) -> Generator[None]:
        """Search the log for the messages that follow the last compared one."""
        assert self._searched is not None
        if self._is_newest_first:
            self._before = self._searched
        else:
            self._first_id = self._searched + 1
        return super()._search_messages()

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
        """Whether a room is readable and satisfies `in:`. So no cursor is the ID of a message in a hidden room."""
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


class _OldestListed(_Listed, OldestFirst):
    pass
