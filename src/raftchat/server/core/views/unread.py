"""Derives an account's unread messages and mentions in a room from its read mark and the room's tail (`tails.py`).

Nothing is counted along, and nothing is kept for an account. Does not know who may see the room.
"""

from __future__ import annotations

import logging
from bisect import bisect_left, bisect_right
from collections.abc import Collection
from itertools import islice
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.attention.rule import has_joined, hears_keywords, is_note_to_self
from raftchat.chat.rooms.room import Room
from raftchat.log.authors import NAME_BITS
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.keywords import keywords_of
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views._tally import naming, tally
from raftchat.server.core.views.tails import Tail, Tails

log = logging.getLogger(__name__)

UNREAD_MAX = 1_000
EXAMINED_MAX = 20_000
"""Messages per room, own and deleted ones included. A bot that never reads must not cost its whole history."""
NOTES_EXAMINED_MAX = 100
"""How many of the newest messages in one's notes are checked for scheduled ones. Each costs a read of the log."""


class Unread(NamedTuple):
    messages: int = 0
    mentions: int = 0
    last_personal: int = 0
    """ID of the newest message that the account wrote, or that mentions it by name. 0: none."""
    by_keyword: Collection[int] = ()
    """IDs of the messages that count among `mentions` only for a keyword."""


_ALL_READ = Unread()


class UnreadCounts(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._replica = services.replica
        self.tails = Tails(services.replica)

    async def count(self, account: Account, key: bytes, read_id: int, slices: TimeSlices) -> Unread:
        """Count from the room's present last message back to `read_id`. Pauses only if the tail lacks something.

        The count ends where the log is unreadable: one damaged room must not cost an account its list of rooms.
        """
        return (await self._count(account, key, read_id, slices))[0]

    async def _count(
        self, account: Account, key: bytes, read_id: int, slices: TimeSlices, keywords: bool = True
    ) -> tuple[Unread, Tail | None]:
        """Also the tail, which the cache may not have kept."""
        state, tails = self._replica.state, self.tails
        room = state.rooms.get(key)
        if room is None or room.last_id <= read_id or not room.count:
            return _ALL_READ, None
        last_id, name, unread, tail = room.last_id, tails.number_of(account), _ALL_READ, None
        joined = has_joined(state, account.id, key)
        while state.rooms.get(key) is room:
            floor = max(room.floor, read_id + 1)
            try:
                tail = tail or tails.newest(key, room, floor)
                if tail.changed:
                    tails.revise(key, tail)
                if not tail.changed:
                    counted = tally(tail, floor - 1, last_id, name, account.id, joined, UNREAD_MAX, EXAMINED_MAX)
                    unread = Unread(*counted[:3])
                    if tail.floor <= floor or counted[3]:
                        if keywords and unread.messages and hears_keywords(state, account.id, key):
                            first_id = _first_counted(tail, last_id, name, account.id) if counted[3] else floor
                            ids = await self._by_keyword(account, key, tail, first_id, last_id, slices)
                            unread = Unread(unread.messages, unread.mentions + len(ids), unread.last_personal, ids)
                        if state.directs.is_notes(key):
                            unread = unread._replace(
                                messages=unread.messages + self._notes_to_self(key, floor, last_id)
                            )
                        if state.threads.last_shared.get(key, 0) >= floor and not counted[3]:
                            unread = self._less_seen_in_threads(unread, account, key, tail, floor - 1)
                        if key in state.moves.targets:
                            unread = self._with_copies(unread, account, key, floor - 1)
                        break
                    tails.deepen(key, tail, floor, UNREAD_MAX - unread.messages)
            except Exception as error:
                self._services.faults.note_if_unexpected("counting unread messages", error)
                log.error("Unread messages cannot be counted: %s", error, extra={"error": type(error).__name__})
                return unread._replace(messages=max(1, unread.messages)), tail
            await slices.pause_if_due()
        return unread, tail

    def _with_copies(self, unread: Unread, account: Account, key: bytes, read_id: int) -> Unread:
        """Add the moved messages that were unread before their move. The tail skips all copies."""
        state, room_left = self._replica.state, UNREAD_MAX - unread.messages
        copies = [
            copy
            for copy in islice(state.moves.rows.unread_in(account.id, key, read_id), max(0, room_left))
            if not copy.thread or state.threads.place(account.id, key, copy.thread).read_id < copy.id
        ]
        mentions = [copy.id for copy in copies if copy.is_mention]
        last_personal = max(unread.last_personal, *mentions[:1], 0)
        return Unread(unread.messages + len(copies), unread.mentions + len(mentions), last_personal, unread.by_keyword)

    def _notes_to_self(self, key: bytes, floor: int, last_id: int) -> int:
        """Count the messages in a range that were scheduled into these notes. The tail takes them for read."""
        replica = self._replica
        ids = replica.reader.below(key, last_id + 1, NOTES_EXAMINED_MAX, floor)
        return sum(is_note_to_self(replica.state, key, replica.stored_fields(key, each) or {}) for each in ids)

    async def _by_keyword(
        self, account: Account, key: bytes, tail: Tail, floor: int, last_id: int, slices: TimeSlices
    ) -> set[int]:
        """Return the IDs in a range that count as unread, have a keyword of the account, and do not mention it."""
        index, name = keywords_of(self._services), self.tails.number_of(account)
        # A keyword counts only in later messages, so the earlier ones need no search.
        floor = max(floor, min(index.patterns_of(account.id).values(), default=last_id) + 1)
        if floor > last_id:
            return set()
        while not (tail.hits and tail.hits.covers(max(floor, tail.floor), last_id)):
            for _ in index.catch_up():
                await slices.pause_if_due()
            self.tails.search(key, tail, index, max(floor, tail.floor), last_id)
            await slices.pause_if_due()
        ids = tail.hits.of(index.patterns_of(account.id), floor, last_id)
        return {each for each in ids if tally(tail, each - 1, each, name, account.id, True, 1, 1)[:2] == (1, 0)}

    def _less_seen_in_threads(self, unread: Unread, account: Account, key: bytes, tail: Tail, read_id: int) -> Unread:
        """Without the replies that the room shows too, and that the account has read in their threads."""
        threads, messages, mentions = self._replica.state.threads, unread.messages, unread.mentions
        joined = has_joined(self._replica.state, account.id, key)
        for root, thread in threads.replied_after(account.id, key, read_id):
            if thread.last_shared <= read_id:
                continue
            seen_id = min(threads.place(account.id, key, root).read_id, thread.last_shared, tail.last_id)
            if seen_id > read_id:
                ids, name = self._replica.replies(key, root), self.tails.number_of(account)
                for reply in ids[bisect_right(ids, read_id) : bisect_right(ids, seen_id)]:
                    counted = tally(tail, reply - 1, reply, name, account.id, joined, 1, 1)
                    messages, mentions = messages - counted[0], mentions - counted[1] - (reply in unread.by_keyword)
        return unread._replace(messages=max(0, messages), mentions=max(0, mentions))

    def may_mention(self, name: int, key: bytes, room: Room, after: int) -> bool:
        """False only if no message above that ID mentions the name (`Tails.number_of`), or everyone."""
        tail = self.tails.current(key, room)
        return tail is None or tail.floor > after + 1 or bool(naming(tail, after, name))

    def may_count_mention(self, account: Account, key: bytes, room: Room, read_id: int) -> bool:
        """False only if `mentions` has none. Most rooms have none, and this tells it at a fraction of the cost."""
        if (tail := self.tails.current(key, room)) is None:
            return True
        name = self.tails.number_of(account)
        counted = tally(tail, read_id, room.last_id, name, account.id, True, UNREAD_MAX, EXAMINED_MAX)
        return bool(counted[1]) or not (counted[3] or tail.floor <= read_id + 1 or tail.floor <= room.floor)

    async def mentions(
        self, account: Account, key: bytes, read_id: int, slices: TimeSlices, *, keywords: bool = True
    ) -> list[int]:
        """Return at least the IDs that `count` counts as mentions. Without `keywords`, those are not searched for."""
        unread, tail = await self._count(account, key, read_id, slices, keywords)
        name = self.tails.number_of(account)
        return [*naming(tail, read_id, name), *unread.by_keyword] if tail and unread.mentions else []

    async def named(self, account: Account, key: bytes, read_id: int, slices: TimeSlices) -> list[int]:
        """Return those of `mentions` that list the account's name, ascending. It leaves out `@all` and keywords."""
        unread, tail = await self._count(account, key, read_id, slices, keywords=False)
        return tail.named(self.tails.number_of(account), read_id) if tail and unread.last_personal else []

    async def has_uncounted(self, account: Account, key: bytes, read_id: int, slices: TimeSlices) -> bool:
        """Whether `count` ends above `read_id`, in a room that the account has joined or is invited to."""
        state = self._replica.state
        if (room := state.rooms.get(key)) is None or room.last_id - read_id <= UNREAD_MAX:
            return False
        unread, tail = await self._count(account, key, read_id, slices, keywords=False)
        if tail is None or not (unread.last_personal or has_joined(state, account.id, key)):
            return False
        name = self.tails.number_of(account)
        return tally(tail, read_id, tail.last_id, name, account.id, False, UNREAD_MAX, EXAMINED_MAX)[3]


def _first_counted(tail: Tail, last_id: int, name: int, account: int) -> int:
    """Return the oldest message ID that an account's capped unread count includes."""

    def is_within_limits(row: int) -> bool:
        return not tally(tail, row >> NAME_BITS, last_id, name, account, False, UNREAD_MAX, EXAMINED_MAX)[3]

    rows = tail.authors
    at = len(rows) - UNREAD_MAX  # Mostly, each of the newest rows counts.
    if at < 1 or is_within_limits(rows[at - 1]) or not is_within_limits(rows[at]):
        at = bisect_left(rows, True, key=is_within_limits)
    return rows[at] >> NAME_BITS
