"""Finds the replies of a thread, and makes pages of them with the cursors of a room's pages."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence

from raftchat.chat.conversation._rows import THREAD, Rows
from raftchat.chat.pagination import Page, select
from raftchat.chat.rooms.room import Room

_ROW_BYTES = 24
_MESSAGE, _TAG = 4, 10
"""Offsets in a row (`_rows.pxd`)."""


def replies_by_scan(rows: Rows, room: int, root: int) -> list[int]:
    """The IDs of the room's messages that name this thread, ascending. Takes time for each row of the room."""
    number, wanted = room.to_bytes(_MESSAGE), THREAD.to_bytes(2) + root.to_bytes(6)
    pieces, found = rows.pieces(), []
    start = bisect_left(pieces, number, key=lambda piece: bytes(piece[-_ROW_BYTES:][:_MESSAGE]))
    stop = bisect_right(pieces, number, key=lambda piece: bytes(piece[:_MESSAGE]))
    for piece in map(bytes, pieces[start:stop]):
        at = piece.find(wanted)
        while at >= 0:
            row = at - _TAG
            if row % _ROW_BYTES == 0 and piece.startswith(number, row):
                found.append(int.from_bytes(piece[row + _MESSAGE : at]))
            at = piece.find(wanted, at + 1)
    return found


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
