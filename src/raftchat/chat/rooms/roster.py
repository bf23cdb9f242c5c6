"""Who of many accounts is in a room, by the rule of `is_in_room`.

Asking that for each account and room takes seconds in a large team. So a roster finds those who are in a public room by
default, and corrects that by the room's stored records.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from math import inf
from typing import TYPE_CHECKING

from raftchat.chat.rooms.visibility import is_in_room

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class Roster:
    """For one request: it does not follow later changes of the accounts."""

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

    def count(self, key: bytes) -> int:
        if (private := self._state.access.rooms.get(key)) is not None:
            return len(self._accounts.intersection(private.members))
        appeared = self._state.my_rooms.appeared.get(key, 0)
        by_default = len(self._sorted) - bisect_right(self._sorted, appeared)
        return by_default + sum(1 if is_in else -1 for _, is_in in self._exceptions(key, appeared))

    def ids(self, key: bytes) -> set[int]:
        if (private := self._state.access.rooms.get(key)) is not None:
            return self._accounts.intersection(private.members)
        appeared = self._state.my_rooms.appeared.get(key, 0)
        by_default = {account for account, before in self._joined_before.items() if appeared < before}
        return by_default ^ {account for account, _ in self._exceptions(key, appeared)}

    def _exceptions(self, key: bytes, appeared: int) -> Iterator[tuple[int, bool]]:
        """The accounts for which the default is wrong, each with whether it is in the public room."""
        joined_before = self._joined_before
        for account, is_in in self._state.my_rooms.joined_by_account(key).items():
            if account in joined_before and is_in != (appeared < joined_before[account]):
                yield account, is_in
        for account in self._externals_in.get(key, ()):
            if is_in_room(self._state, account, key):
                yield account, True
