"""An account's unread rooms, each with its busiest threads and newest messages. Nothing is stored.

Ordering the rooms takes one look at each room's record. Only those of the page are counted and searched for threads,
and only the messages that are shown are rendered.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from contextlib import closing
from itertools import batched, islice
from typing import Any, NamedTuple

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention import rule
from raftchat.chat.conversation.commands import React
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.search.oldest_first import OldestFirst
from raftchat.search.query import naming
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.inbox import Inbox
from raftchat.server.core.views.rooms import my_room_json
from raftchat.server.core.views.unread import UnreadCounts

PERSONAL_MAX, THREADS_MAX, LATEST_MAX = 5, 4, 2
"""How many a room shows."""
SEARCHED_MAX = 2_000
"""How many of a room's newest posts are searched for threads, and how many of its oldest mentions for requests."""
_STARRED = 1 << 48
"""Added to a starred room's position. It is above every ID, and JavaScript's numbers still hold the sum."""
_STEP = 256
"""Rooms or posts between two pauses."""


class _ActiveThread(NamedTuple):
    root: int
    read_id: int
    new_replies: int
    last_reply: int


async def unread_rooms_page(
    services: Services, session: Session, client: Requester, before: int | None, limit: int
) -> tuple[list[tuple[int, bytes]], int | None, int]:
    """Return each room's position and JSON, the next page's `before` if there may be one, and the index they cover.

    A position is the `before` of the rooms that follow. Raises Problem `unreadable`, and as `ReadQueue.run`.
    """
    index, rows = services.replica.applied_index, list[tuple[int, bytes, bytes]]()

    async def read(slices: TimeSlices) -> int | None:
        rooms, size_bytes = _UnreadRooms(services, session, slices), 0
        for position, key in await rooms.in_order(before):
            if len(rows) == limit or size_bytes >= services.config.page_size_max_bytes:
                return rows[-1][0]
            with reading():
                if (summary := await rooms.summary(key)) is not None:
                    rows.append((position, key, row := orjson.dumps(summary)))
                    size_bytes += len(row)
            await slices.pause_if_due()
        return None

    following = await services.lists.run(client, read)
    # Rights may have changed during a pause.
    return [(position, row) for position, key, row in rows if services.visibility.sees(session, key)], following, index


class _UnreadRooms:
    def __init__(self, services: Services, session: Session, slices: TimeSlices) -> None:
        self._services, self._session, self._slices = services, session, slices
        self._account, self._replica, self._state = session.account, services.replica, services.replica.state
        self._counts, self._inbox = UnreadCounts.of(services), Inbox(services, session, slices)

    async def in_order(self, before: int | None) -> list[tuple[int, bytes]]:
        """Return the position and key of each room with a post above its read mark, the highest position first."""
        state, account, visibility = self._state, self._account.id, self._services.visibility
        private = (key for key in visibility.private_rooms(self._session) if key not in state.directs.people)
        found = []
        state.my_rooms.read_ahead(account)
        for keys in batched((*visibility.public_keys(self._session), *private), _STEP, strict=False):
            for key in keys:
                room, record = state.rooms.get(key), state.my_rooms.record(account, key)
                if room is None or room.last_id <= state.read_before.in_room(account, key, record.read_id):
                    continue
                position = room.last_id + _STARRED * record.starred
                if (before is None or position < before) and rule.notify_in(state, account, key, record) != "nothing":
                    found.append((position, key))
            await self._slices.pause_if_due()
        return sorted(found, reverse=True)

    async def summary(self, key: bytes) -> dict[str, Any] | None:
        """Return a room as an `UnreadRoom`. None if the account has not joined it, or nothing in it is new."""
        record = await my_room_json(self._services, self._session, key, self._slices, self._counts)
        if record is None or not record["Joined"]:
            return None
        read_id, done_id = record["ReadID"], record.get("DoneID", record["ReadID"])
        personal, up_to = await self._requests(key, read_id, record["LastID"])
        threads, others = await self._conversations(key, read_id, up_to)
        if not (threads or record["Unread"]):
            return None
        busiest = sorted(threads, key=lambda each: (-each.new_replies, -each.last_reply))[:THREADS_MAX]
        shown = {*personal, *(each.root for each in busiest)}
        latest = islice((each for each in others if each not in shown and self._is_by_another(key, each)), LATEST_MAX)
        return {
            "RoomName": key.decode(),
            **{name: record[name] for name in ("Unread", "Mentions", "ReadID")},
            "DoneID": done_id,
            "UpTo": up_to,
            "Personal": list(self._messages(key, list(personal))),
            "ByName": [each for each, is_by_name in personal.items() if is_by_name],
            "Threads": [row for each in busiest if (row := self._thread_json(key, each))],
            "MoreThreads": len(threads) - len(busiest),
            "Latest": list(self._messages(key, sorted(latest))),
        }

    async def _requests(self, key: bytes, read_id: int, last_id: int) -> tuple[dict[int, bool], int]:
        """Return the oldest unread IDs that ask the account, and the ID up to which they are complete.

        Each tells whether it asks by name. The summary ends there: a read mark must not pass a request unseen.
        """
        if await self._counts.has_uncounted(self._account, key, read_id, self._slices):
            ids, last_id = await self._search_mentions(key, read_id, last_id)
        else:
            ids = sorted(set(await self._counts.mentions(self._account, key, read_id, self._slices, keywords=False)))
        found: dict[int, bool] = {}
        for each in ids[: bisect_right(ids, last_id)]:
            fields = self._replica.stored_fields(key, each)
            if fields is not None and "ThreadOnly" not in fields:
                item = self._inbox.item(key, each) if self._account.name in fields.get("Mentions", ()) else None
                if item is not None or self._awaits_confirmation(key, each, fields):
                    if len(found) == PERSONAL_MAX:
                        return found, each - 1
                    found[each] = item is not None and self._inbox.is_personal(item)
            await self._slices.pause_if_due()
        return found, last_id

    def _awaits_confirmation(self, key: bytes, message_id: int, fields: rule.Fields) -> bool:
        """Whether the account has yet to confirm a message. "Done" in the inbox does not settle that."""
        if "Confirm" not in fields or fields["User"] == self._account.name:
            return False
        return not self._state.conversation.is_done(key, React(message_id, self._account.id, True, CONFIRMED))

    async def _search_mentions(self, key: bytes, after: int, last_id: int) -> tuple[list[int], int]:
        """Return a range's oldest IDs that mention the account, its groups or `all`, and the last ID searched."""
        services, wanted = self._services, naming(self._account, [key], after, "all")
        search = OldestFirst(
            self._replica.reader, self._state, wanted, key.__eq__, before=last_id + 1, limit=SEARCHED_MAX
        )
        until_s = services.clock_s() + services.config.search_time_max_ms / 1000
        with closing(search.steps()) as steps:
            for _ in steps:
                if search.has_advanced and services.clock_s() >= until_s:
                    break
                await self._slices.pause_if_due()
        ids = [each.id for each in search.found()]
        return ids, ids[-1] if len(ids) == SEARCHED_MAX else min(search.cursor or last_id, last_id)

    async def _conversations(self, key: bytes, read_id: int, up_to: int) -> tuple[list[_ActiveThread], list[int]]:
        """Return the threads with new replies in a range, and the IDs that are no replies, newest first."""
        if (room := self._state.rooms.get(key)) is None:
            return [], []
        ids = self._replica.reader.below(key, up_to + 1, SEARCHED_MAX, max(room.floor, read_id + 1))
        roots: dict[int, _ActiveThread | None] = {}
        others, replies = [], set[int]()
        for batch in batched(reversed(ids), _STEP, strict=False):
            for each in batch:
                if each in replies:
                    continue
                if (root := self._state.conversation.root_of(key, each)) == each:
                    others.append(each)
                elif root not in roots:
                    live = self._replica.replies(key, root)
                    live = live[bisect_right(live, read_id) : bisect_right(live, up_to)]
                    replies.update(live[-SEARCHED_MAX:])
                    roots[root] = self._active(key, root, read_id, live)
            await self._slices.pause_if_due()
        return [thread for thread in roots.values() if thread is not None], others

    def _active(self, key: bytes, root: int, read_id: int, replies: Sequence[int]) -> _ActiveThread | None:
        """Return a thread's news, from its replies above the room's read mark. None if it has been read."""
        read_id = max(read_id, root, self._state.threads.place(self._account.id, key, root).read_id)
        new = replies[bisect_right(replies, read_id) :]
        # A reply of one's own moves no read mark if it was also sent to the room, or by a program.
        if not any(self._is_by_another(key, each) for each in reversed(new[-_STEP:])):
            return None
        return _ActiveThread(root, read_id, len(new), new[-1])

    def _is_by_another(self, key: bytes, message_id: int) -> bool:
        fields = self._replica.stored_fields(key, message_id)
        return fields is not None and fields["User"] != self._account.name

    def _thread_json(self, key: bytes, thread: _ActiveThread) -> dict[str, Any] | None:
        """Return a thread as an `ActiveThread`. None if its last reply was deleted during a pause."""
        if (last_reply := next(self._messages(key, [thread.last_reply]), None)) is None:
            return None
        shown = {"ID": thread.root, "ReadID": thread.read_id, "NewReplies": thread.new_replies, "LastReply": last_reply}
        question = next(self._messages(key, [thread.root]), None)
        return shown if question is None else shown | {"Question": question}

    def _messages(self, key: bytes, ids: Sequence[int]) -> Iterator[orjson.Fragment]:
        """Yield the messages that still exist."""
        return (orjson.Fragment(message) for each in ids if (message := self._replica.message(key, each)) is not None)
