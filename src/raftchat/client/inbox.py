"""The client's hand-written calls about the inbox and threads."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable
from itertools import batched

from raftchat.client.generated.answers import (
    InboxItem,
    MyThread,
    UnreadRoom,
)
from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.paths import segment

_THREADS_MAX = 100
"""In one request."""


class InboxCalls(PlainCalls):
    async def inbox(
        self,
        *,
        unread: bool = False,
        before: int | None = None,
        collapse: bool = False,
        personal: bool = False,
        questions: bool = False,
    ) -> AsyncIterator[InboxItem]:
        """Direct messages, mentions, keywords, and replies in threads that you follow, newest first.

        With `collapse`, each page that is fetched leaves out a thread's older replies. `personal` keeps only direct
        messages and mentions of your own name. With `questions`, a thread's newest item on each page has `question`.
        """
        flags = {"collapse": collapse or None, "personal": personal or None, "questions": questions or None}
        query = only_given({"unread": unread, "before": before} | flags)
        async for value in self._items("/me/inbox", query):
            yield InboxItem.from_json(value)

    async def unread_rooms(self) -> AsyncIterator[UnreadRoom]:
        """Your unread rooms with their busiest threads, starred rooms first. To clear one, mark it read to `up_to`."""
        async for value in self._items("/me/inbox/rooms", {}):
            yield UnreadRoom.from_json(value)

    async def my_threads(self, room: str, ids: Iterable[int]) -> tuple[MyThread, ...]:
        """The threads that begin with these messages, in their order. A room that you cannot see has none."""
        room = await self.resolve_room(room)
        roots, threads = [str(int(each)) for each in ids], []
        for batch in batched(roots, _THREADS_MAX, strict=False):
            threads += await self._get(f"/me/threads/{segment(room)}", ids=",".join(batch))
        return tuple(map(MyThread.from_json, threads))
