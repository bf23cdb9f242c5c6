"""Lists and counts the people in rooms. The results are those of `is_in_room`.

Asking that for each account and room takes seconds in a large team. So a roster finds those who are in a public room by
default, and corrects that by the room's stored records.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable
from itertools import batched
from math import inf
from typing import TYPE_CHECKING

from raftchat.chat.rooms.record_rows import JoinedRow
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.common.steps import Steps

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_ROWS_PER_STEP = 500


class Roster:
    """Tells which of the given accounts are in a room. Use it for one request: it misses later changes of them."""

    def __init__(self, state: ChatState, accounts: Iterable[int]) -> None:
        self._state, self._accounts = state, set(accounts)
        self._externals_in = defaultdict[bytes, list[int]](list)
        for account in (externals := self._accounts & state.externals.rooms.keys()):
            for key in state.externals.rooms[account]:
                self._externals_in[key].append(account)
        first_record = state.my_rooms.first_record.get
        self._joined_before = {account: first_record(account, inf) for account in self._accounts - externals}
        """By account: without a record, it is in the rooms that appeared before this index."""
        self._sorted = sorted(self._joined_before.values())
        self._corrections: dict[bytes, int] | None = None
        """After `prepare_counts`, by room: how many more have joined it than are in it by default."""

    def prepare_counts(self) -> Steps[None]:
        """Read all records in one scan, which is faster if most rooms will be counted. `count` then uses these."""
        corrections = defaultdict[bytes, int](int)
        for rows in batched(self._state.my_rooms.joined_anywhere(), _ROWS_PER_STEP, strict=False):
            for _, key, joined in self._exceptions(rows):
                corrections[key] += 1 if joined else -1
            yield
        self._corrections = corrections

    def count(self, key: bytes) -> int:
        if (private := self._state.access.rooms.get(key)) is not None:
            return len(self._accounts.intersection(private.members))
        my_rooms = self._state.my_rooms
        by_default = len(self._sorted) - bisect_right(self._sorted, my_rooms.appeared.get(key, 0))
        if self._corrections is None:
            correction = sum(1 if joined else -1 for _, _, joined in self._exceptions(my_rooms.joined_in(key)))
        else:
            correction = self._corrections.get(key, 0)
        return by_default + correction + len(self._externals(key))

    def ids(self, key: bytes) -> set[int]:
        if (private := self._state.access.rooms.get(key)) is not None:
            return self._accounts.intersection(private.members)
        my_rooms = self._state.my_rooms
        appeared = my_rooms.appeared.get(key, 0)
        by_default = {account for account, before in self._joined_before.items() if appeared < before}
        exceptions = {account for account, _, _ in self._exceptions(my_rooms.joined_in(key))}
        return (by_default ^ exceptions) | self._externals(key)

    def _exceptions(self, rows: Iterable[JoinedRow]) -> list[JoinedRow]:
        """Keep the records that differ from their account's default for their room."""
        before, appeared = self._joined_before, self._state.my_rooms.appeared.get
        return [row for row in rows if row[0] in before and row[2] != (appeared(row[1], 0) < before[row[0]])]

    def _externals(self, key: bytes) -> set[int]:
        """The external people in a public room. They are in none by default."""
        return {account for account in self._externals_in.get(key, ()) if is_in_room(self._state, account, key)}
