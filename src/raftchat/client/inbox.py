"""The client's hand-written calls about the inbox and threads."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import batched

from raftchat.client.generated.calls import PlainCalls
from raftchat.client.json_values import only_given
from raftchat.client.lazy import answers
from raftchat.client.paging import Pages, paged
from raftchat.client.paths import segment

_THREADS_MAX = 100
"""In one request."""


class InboxCalls(PlainCalls):
    @paged
    async def inbox(
        self,
        *,
        unread: bool = False,
        before: int | None = None,
        collapse: bool = False,
        personal: bool = False,
        questions: bool = False,
    ) -> Pages[answers.InboxItem]:
        """Direct messages, mentions, keywords, and replies in threads that you follow, newest first.

        With `collapse`, each page that is fetched leaves out a thread's older replies. `personal` keeps only direct
        messages and mentions of your own name. With `questions`, a thread's newest item on each page has `question`.
        """
        flags = {"collapse": collapse or None, "personal": personal or None, "questions": questions or None}
        query = only_given({"unread": unread, "before": before} | flags)
        async for page in self._pages("/me/inbox", query):
            yield map(answers.InboxItem.from_json, page)

    @paged
    async def unread_rooms(self) -> Pages[answers.UnreadRoom]:
        """Your unread rooms with their busiest threads, starred rooms first. To clear one, mark it read to `up_to`."""
        async for page in self._pages("/me/inbox/rooms", {}):
            yield map(answers.UnreadRoom.from_json, page)

    async def my_threads(self, room: str, ids: Iterable[int]) -> tuple[answers.MyThread, ...]:
        """The threads that begin with these messages, in their order. A room that you cannot see has none."""
        room = await self.resolve_room(room)
        roots, threads = [str(int(each)) for each in ids], []
        for batch in batched(roots, _THREADS_MAX, strict=False):
            threads += await self._get(f"/me/threads/{segment(room)}", ids=",".join(batch))
        return tuple(map(answers.MyThread.from_json, threads))
