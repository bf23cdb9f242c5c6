"""Caches rendered pages while their room is unchanged, because many clients open the same rooms.

A room's floor, first ID and last ID determine which posts it has. An edit, reaction or pin outdates only the pages that
show its message. The caller checks access rights.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Final

from raftchat.chat.conversation.store import Changed, ReactionsHidden
from raftchat.chat.events import AccountRenamed
from raftchat.chat.rooms.room import Room
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.applying.replica import Replica

_ENTRY_BYTES: Final = 500
"""Approximate size of a cache entry without its body."""
_CHANGES_MAX: Final = 256
"""After so many changes, rendering a page again costs no more than looking through them."""


@dataclass(slots=True)
class CachedPage:
    floor: int
    first_id: int
    last_id: int
    body: bytes
    link: bytes
    ids: range
    """From its first message to its last."""
    checked: int
    """None of the first so many changes concerns it."""


class PageCache:
    """Evicts the oldest quarter of its pages when it is full."""

    def __init__(self, size_max_bytes: int) -> None:
        """`size_max_bytes`: the total. A page larger than a sixteenth of it is not cached."""
        self._size_max_bytes = size_max_bytes
        self._pages: dict[Hashable, CachedPage] = {}
        self.size_bytes = 0
        self._changes: deque[tuple[bytes, int | None]] = deque(maxlen=_CHANGES_MAX)
        self._count = 0
        """Of all changes so far."""

    def follow(self, replica: Replica) -> PageCache:
        """Outdate pages as the replica applies edits, reactions, pins and replies. Returns this cache."""

        def outdate(applied: Slice) -> None:
            changes = replica.state.changes
            for entry in applied.edits:
                key, number = changes.message_of(entry)
                self.changed(key, None if changes.is_deleted(number) else number)
            for each in applied.events(Changed):
                self.changed(each.key, each.id)
            if any((applied.events(ReactionsHidden), applied.events(AccountRenamed))):
                self._clear()

        replica.subscribe(outdate, Stage.FIRST, recover=self._clear)
        return self

    def _clear(self) -> None:
        self._pages, self.size_bytes = {}, 0

    def changed(self, key: bytes, message_id: int | None) -> None:
        """Note that a message of the room looks different. None: one was deleted, which can change any page's links."""
        self._changes.appendleft((key, message_id))
        self._count += 1

    def _is_unchanged(self, page: CachedPage, key: bytes) -> bool:
        if self._count - page.checked > _CHANGES_MAX:
            return False
        for changed_key, message_id in islice(self._changes, self._count - page.checked):
            if changed_key == key and (message_id is None or message_id in page.ids):
                return False
        page.checked = self._count
        return True

    def find(self, request: Hashable, room: Room) -> CachedPage | None:
        page = self._pages.get(request)
        if (
            page is not None
            and page.last_id == room.last_id
            and page.first_id == room.first_id
            and page.floor == room.floor
            and (page.checked == self._count or self._is_unchanged(page, room.key))
        ):
            return page
        return None

    def store(self, request: Hashable, room: Room, body: bytes, link: bytes, ids: Sequence[int] = ()) -> None:
        """Store the response to `request` for the room's current state. `ids`: of its messages, ascending."""
        size_bytes = len(body) + _ENTRY_BYTES
        if size_bytes * 16 > self._size_max_bytes:
            return
        self._evict(request)
        if self.size_bytes + size_bytes > self._size_max_bytes:
            for oldest in list(self._pages)[: len(self._pages) // 4 + 1]:
                self._evict(oldest)
        shown = range(ids[0], ids[-1] + 1) if ids else range(0)
        self._pages[request] = CachedPage(room.floor, room.first_id, room.last_id, body, link, shown, self._count)
        self.size_bytes += size_bytes

    def _evict(self, request: Hashable) -> None:
        page = self._pages.pop(request, None)
        if page is not None:
            self.size_bytes -= len(page.body) + _ENTRY_BYTES
