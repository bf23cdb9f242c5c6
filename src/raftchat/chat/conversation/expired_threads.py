"""Finds the replies of threads whose first message retention has removed.

The list of a thread's replies goes with its first message, so the room's later rows must be searched. A worker searches
for all threads of a page at once, and remembers the result: no reply gets an old ID, so only newer rows can add to it.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_NUMBERS_MAX = 500_000
"""How many IDs of replies the cache holds for all threads together. Beyond that, it is emptied."""
_NUMBERS_PER_THREAD = 10


class ExpiredThreads:
    def __init__(self) -> None:
        self._known: dict[tuple[bytes, int], tuple[int, list[int]]] = {}
        """Room key and first message → the ID up to which it was searched, and the replies that were found."""
        self._numbers = 0

    def replies(self, state: ChatState, key: bytes, roots: Iterable[int]) -> dict[int, Sequence[int]]:
        """The IDs of the live replies, ascending, for each of these IDs below the room's floor."""
        room, known = state.rooms[key], self._known
        if self._numbers > _NUMBERS_MAX:
            known.clear()
            self._numbers = 0
        # Only a thread without a reply since feature level 3 does not know its end.
        ends = {root: ((row := state.threads.get(key, root)) and row.last_reply) or room.last_id for root in roots}
        starts = {root: max(room.floor, known.get((key, root), (0,))[0] + 1) for root in ends}
        if behind := frozenset(root for root in ends if starts[root] <= ends[root]):
            first_id, last_id = min(starts[root] for root in behind), max(ends[root] for root in behind)
            found = state.conversation.replies_among(key, behind, first_id, last_id)
            for root in behind:
                earlier = known.get((key, root), (0, []))[1]
                added = [reply for reply in found.get(root, ()) if reply >= starts[root]]
                known[key, root] = last_id, earlier + added
                self._numbers += len(added) + (0 if earlier else _NUMBERS_PER_THREAD)
        return {root: self._live(state, key, known.get((key, root), (0, []))[1]) for root in ends}

    @staticmethod
    def _live(state: ChatState, key: bytes, ids: list[int]) -> Sequence[int]:
        ids = ids[bisect_left(ids, state.rooms[key].floor) :]
        return state.changes.undeleted_among(key, ids) if state.changes.deleted_in(key) else ids
