"""The client's hand-written calls about the inbox and threads."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable
from itertools import batched

from raftchat.client.generated.answers import (
    InboxItem,
    MyThread,
)
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.paths import segment

_THREADS_MAX = 100
"""In one request."""


class InboxCalls(PlainCalls):
    async def inbox(
        self, *, unread: bool = False, before: int | None = None, collapse: bool = False
    ) -> AsyncIterator[InboxItem]:
        """Direct messages, mentions, keywords, and replies in threads that you follow, newest first.

        With `collapse`, each page that is fetched leaves out a thread's older replies.
        """
        query = only_given({"unread": unread, "before": before, "collapse": collapse or None})
        async for value in self._items("/me/inbox", query):
            yield InboxItem.from_json(value)

    async def my_threads(self, room: str, ids: Iterable[int]) -> tuple[MyThread, ...]:
        """The threads that begin with these messages, in their order. A room that you cannot see has none."""
        room = await self.resolve_room(room)
        roots, threads = [str(int(each)) for each in ids], []
        for batch in batched(roots, _THREADS_MAX, strict=False):
            threads += await self._get(f"/me/threads/{segment(room)}", ids=",".join(batch))
        return tuple(map(MyThread.from_json, threads))
