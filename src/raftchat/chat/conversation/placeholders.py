"""Placeholders: what a page shows in the place of a thread's first message that is gone, while the thread has replies.

Nothing is stored for them. A deleted message keeps the rows of its replies, and a thread keeps its row
(`attention/thread_rows.py`) until retention has passed its last reply. A thread without a reply since feature level 3
has no such row and no placeholder, but all its replies are shown in the room.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby, islice

from raftchat.chat.compact_json import compact_json
from raftchat.chat.conversation.expired_threads import ExpiredThreads
from raftchat.chat.messages.pagination import Page, Undeleted, select
from raftchat.chat.messages.rendering import Reader
from raftchat.chat.messages.sparse_ranges import Source, SparseRanges
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import ChatState
from raftchat.common.units import rfc3339

DELETED, EXPIRED = "deleted", "expired"


class _WithExpired:
    """A source that begins with the expired first messages of the threads that still have replies."""

    def __init__(self, source: Source, state: ChatState, expired: ExpiredThreads, floor: int) -> None:
        self._source, self._state, self._expired, self._floor = source, state, expired, floor

    def below(self, key: bytes, index: int, limit: int, floor: int) -> Sequence[int]:
        ids = self._source.below(key, index, limit, self._floor) if index > self._floor else ()
        roots = self._state.threads.outliving(key, self._floor, 0, index, reverse=True)
        return [*self._with_replies(key, roots, limit - len(ids))[::-1], *ids]

    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]:
        ids = self._with_replies(key, self._state.threads.outliving(key, self._floor, index + 1, self._floor), limit)
        if len(ids) < limit:
            ids += self._source.above(key, max(index, self._floor - 1), limit - len(ids), last_index)
        return ids

    def _with_replies(self, key: bytes, roots: Iterator[int], limit: int) -> list[int]:
        found: list[int] = []
        while batch := list(islice(roots, limit - len(found))):
            found += (root for root, replies in self._expired.replies(self._state, key, batch).items() if replies)
        return found


def select_with_placeholders(
    state: ChatState,
    log: Source,
    expired: ExpiredThreads,
    sparse: SparseRanges,
    room: Room,
    how: str,
    cursor: int,
    limit: int,
) -> Page:
    """Select a page of a room's messages and placeholders. Do not share the cache `sparse` with plain pages."""
    key, source = room.key, log

    def with_replies(ids: Sequence[int]) -> list[int]:
        return [root for root in state.threads.roots_among(key, ids) if state.conversation.replies(key, root)]

    if state.changes.deleted_in(key):
        source = Undeleted(log, state.changes, sparse, with_replies)
    whole = Room(room.name, 0)
    whole.first_id, whole.last_id, whole.count = 0, room.last_id, room.count
    source = _WithExpired(source, state, expired, room.floor)
    return select(source, whole, key, state.applied_index, how, cursor, limit, may_lack_ends=True)


def render_with_placeholders(
    state: ChatState,
    reader: Reader,
    expired: ExpiredThreads,
    key: bytes,
    ids: Sequence[int],
    render_live: Callable[[bytes, Sequence[int]], bytes],
) -> bytes:
    """A JSON array of a room's messages and placeholders. `ids`: ascending. Raises the log's read errors."""
    room = state.rooms[key]
    live = state.changes.undeleted_among(key, ids) if state.changes.deleted_in(key) else ids
    if len(live) == len(ids) and ids[0] >= room.floor:
        return render_live(key, ids)
    replies_to_expired = expired.replies(state, key, (number for number in ids if number < room.floor))

    def placeholder(root: int) -> bytes:
        is_expired = root < room.floor
        replies = replies_to_expired[root] if is_expired else state.conversation.replies(key, root)
        # The log has forgotten an expired message's time. That of the oldest message keeps the page's times in order.
        (post,) = reader.entries(dated := max(root, room.first_id), dated)
        shown = {"ID": root, "PostedAt": rfc3339(post.time_ms).decode(), "User": "", "Message": ""}
        why = EXPIRED if is_expired else DELETED
        return compact_json(shown | {"Gone": why, "Replies": len(replies), "LastReplyID": replies[-1]})

    parts: list[bytes] = []
    for are_live, run in groupby(ids, (set(live) - replies_to_expired.keys()).__contains__):
        numbers = list(run)
        parts += [render_live(key, numbers)[1:-1]] if are_live else map(placeholder, numbers)
    return b"[%b]" % b",".join(parts)
