"""Lists and counts the people in rooms, with the same results as `is_in_room`.

Calling `is_in_room` for each account and room takes seconds in a large team. So a roster starts from the accounts that
are in a public room by default, and corrects the result with the room's stored records.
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
    """Tells which of the given accounts are in a room. Use it for one request only: it misses later account changes."""

    def __init__(self, state: ChatState, accounts: Iterable[int]) -> None:
        self._state, self._accounts = state, set(accounts)
        self._externals_in = defaultdict[bytes, list[int]](list)
        for account in (externals := self._accounts & state.externals.rooms.keys()):
            for key in state.externals.rooms[account]:
                self._externals_in[key].append(account)
        first_record = state.my_rooms.first_record.get
        self._joined_before = {account: first_record(account, inf) for account in self._accounts - externals}
        """Maps an account to a log index. By default, the account is in the rooms that appeared before that index."""
        self._sorted = sorted(self._joined_before.values())
        self._corrections: dict[bytes, int] | None = None
        """Maps a room to its number of members minus its number of default members. `prepare_counts` sets it."""

    def prepare_counts(self) -> Steps[None]:
        """Read the records of all rooms in one scan for `count`. This is faster if most rooms will be counted."""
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
        """Return the rows of accounts that joined a room they are not in by default, or left one that they are in."""
        before, appeared = self._joined_before, self._state.my_rooms.appeared.get
        return [row for row in rows if row[0] in before and row[2] != (appeared(row[1], 0) < before[row[0]])]

    def _externals(self, key: bytes) -> set[int]:
        """Return the external people in a public room. They are never in a room by default."""
        return {account for account in self._externals_in.get(key, ()) if is_in_room(self._state, account, key)}
