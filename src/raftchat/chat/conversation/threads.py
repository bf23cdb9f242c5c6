"""Makes pages of the messages of a thread, with the cursors of a room's pages."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence

from raftchat.chat.messages.pagination import Page, select
from raftchat.chat.rooms.room import Room


class _Thread:
    """A `pages.Source`."""

    def __init__(self, ids: Sequence[int]) -> None:
        self._ids = ids

    def below(self, key: bytes, index: int, limit: int, floor: int) -> Sequence[int]:
        stop = bisect_left(self._ids, index)
        return self._ids[max(0, stop - limit) : stop]

    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]:
        start = bisect_right(self._ids, index)
        return self._ids[start : start + limit]


def page_of_thread(ids: Sequence[int], how: str, cursor: int, limit: int) -> Page:
    """`ids`: all live messages of the thread, ascending. The rest is as for `pages.select`."""
    if not ids:
        return Page((), None, None)
    room = Room("", ids[0])
    room.first_id, room.last_id, room.count = ids[0], ids[-1], len(ids)
    return select(_Thread(ids), room, b"", ids[-1], how, cursor, limit)
