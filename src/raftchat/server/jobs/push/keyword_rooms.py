"""The rooms in which the leader has seen each account's keywords.

Each push carries the number of unread messages in the inbox. With this, counting them need not search the other rooms.
"""

from __future__ import annotations

from collections.abc import Iterable

_HITS_MAX = 100_000
"""The most pairs of an account and a room that are kept. Beyond that, all are forgotten."""


class KeywordRooms:
    def __init__(self, read_index: int) -> None:
        self._unknown_up_to = read_index
        self._last_hits: dict[tuple[int, bytes], int] = {}
        """The index of the newest post or edit with a keyword, by account and room key."""

    def note(self, accounts: Iterable[int], key: bytes, index: int) -> None:
        """Record that a post or an edit has keywords of these accounts. Call it in the order of the log."""
        for account in accounts:
            self._last_hits[account, key] = index
        if len(self._last_hits) > _HITS_MAX:
            self._unknown_up_to, self._last_hits = index, {}

    def may_have(self, account: int, key: bytes, after: int) -> bool:
        """Whether a room may have a keyword of the account above an ID, as far as the leader has read the log."""
        return self._last_hits.get((account, key), self._unknown_up_to) > after
