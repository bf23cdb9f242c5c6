"""An account's inbox: the messages that are meant for it (`chat/attention/rule.py`), newest first. Nothing is stored.

Direct rooms, followed threads, mentions and keywords each propose their newest IDs, and the rule judges these. So the
cost follows the page, and a message that is deleted, or in a room that the account has lost, is simply not there.
"""

from __future__ import annotations

import contextlib
import heapq
from bisect import bisect_left, bisect_right
from collections.abc import Awaitable, Callable, Iterable, Iterator
from functools import partial
from itertools import islice
from typing import Any, NamedTuple

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention import rule
from raftchat.chat.attention.personal import is_personal
from raftchat.chat.attention.rule import Reason
from raftchat.chat.attention.thread_rows import Thread
from raftchat.search.find import Search
from raftchat.search.query import Clause, Query, mentions_of, naming
from raftchat.server.core.services.keywords import keywords_of
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.unread import EXAMINED_MAX, UnreadCounts

COUNT_MAX = 100
"""Of unread messages. The page shows it as 99+."""
_CANDIDATES_MAX = 2_000
_ROOMS_PER_STEP = 256


class Item(NamedTuple):
    id: int
    key: bytes
    reason: Reason
    is_read: bool
    thread: int
    is_thread_only: bool
    fields: rule.Fields


class Candidates:
    """The `size` highest IDs below `before` that were offered."""

    def __init__(self, before: int, size: int, floor: int = 0) -> None:
        self.before, self.size = before, size
        self.floor = floor
        """IDs up to this one are left for the next round."""
        self.is_last_round = False
        self._keys: dict[int, bytes] = {}
        self._heap: list[int] = []

    def offer(self, key: bytes, ids: Iterable[int]) -> None:
        for number in sorted(ids, reverse=True):
            if number <= self.floor:
                return
            if number < self.before and number not in self._keys:
                self._keys[number] = key
                heapq.heappush(self._heap, number)
                if len(self._heap) > self.size:
                    del self._keys[lowest := heapq.heappop(self._heap)]
                    self.floor = max(self.floor, lowest)

    def end_at(self, floor: int) -> None:
        """Time is up: IDs up to this one are left for the next page."""
        self.floor, self.is_last_round = max(self.floor, floor), True

    def newest_first(self) -> list[tuple[int, bytes]]:
        return sorted((row for row in self._keys.items() if row[0] > self.floor), reverse=True)


OfferMentions = Callable[[Candidates], Awaitable[None]]
MayHaveKeyword = Callable[[int, bytes, int], bool]
"""Takes an account, a room's key and an ID. False spares the search for keywords in the messages above that ID."""


class Inbox:
    def __init__(
        self,
        services: Services,
        session: Session,
        slices: TimeSlices,
        all_mentions: OfferMentions | None = None,
        may_have_keyword: MayHaveKeyword | None = None,
        *,
        only_named: bool = False,
        with_uncounted: bool = False,
    ) -> None:
        """Without `all_mentions`, it has only what is unread. `only_named` skips rooms' unread `@all` and keywords.

        `with_uncounted` also searches for the account's name where a room has more unread messages than are counted.
        """
        self._services, self._session, self._account = services, session, session.account
        self._state = services.replica.state
        self._only_unread = all_mentions is None
        self._offer_mentions = all_mentions or self._offer_unread_mentions
        self._slices, self._only_named, self._with_uncounted = slices, only_named, with_uncounted
        self._keywords = keywords_of(services)
        self._may_have_keyword = may_have_keyword or (lambda *_: True)
        self._counted_threads: set[int] = set()
        self._listed_threads: set[tuple[int, bool]] = set()
        self._listed_directs: set[tuple[bytes, int]] = set()

    def is_first_to_count(self, item: Item) -> bool:
        """A filter for `page` that takes one item of each thread, besides the mentions that its room shows."""
        if not (item.is_thread_only or item.reason is Reason.REPLY):
            return True
        is_first = item.thread not in self._counted_threads
        self._counted_threads.add(item.thread)
        return is_first

    def is_first_to_list(self, item: Item) -> bool:
        """A filter for `page` that leaves out a thread's older plain replies.

        Those that its room shows have another read mark than the others, so the newest of either kind stays.
        """
        is_first = (item.thread, item.is_thread_only) not in self._listed_threads
        self._listed_threads.add((item.thread, item.is_thread_only))
        return is_first or item.reason is not Reason.REPLY

    def is_personal(self, item: Item) -> bool:
        """A filter for `page` that takes what asks the account in person. It may parse the text, so counts avoid it."""
        return is_personal(self._state, self._account, item.reason, item.fields)

    def is_about_own_task(self, item: Item) -> bool:
        """Whether it is a notice that points to a task which is open now, and assigned to the account."""
        if (link := item.fields.get("Reminder")) is None:
            return False
        key = link["RoomName"].encode()
        task = self._state.tasks.rows.get(key, link["ID"])
        is_own = task is not None and not task.is_done and task.assignee == self._account.id
        return is_own and self._services.visibility.sees(self._session, key)

    def is_in_reopened_task(self, item: Item) -> bool:
        """Whether it is the reply that has reopened a task of the account's, or a later one of that thread."""
        task = self._state.tasks.rows.get(item.key, item.thread) if item.thread else None
        return task is not None and task.assignee == self._account.id and 0 < task.reopened_at <= item.id

    def is_first_personal(self, item: Item) -> bool:
        """A filter for `page` that takes personal items. Of a direct room or thread: the newest, and requests."""
        asks = "Urgent" in item.fields or "Confirm" in item.fields or self.is_about_own_task(item)
        if item.reason is not Reason.DIRECT or asks or self._account.name in item.fields.get("Mentions", ()):
            return self.is_personal(item)
        conversation = item.key, item.thread if item.is_thread_only else 0
        is_first = conversation not in self._listed_directs
        self._listed_directs.add(conversation)
        return is_first

    async def page(
        self, before: int, limit: int, takes: Callable[[Item], bool] | None = None, after: int = 0
    ) -> tuple[list[Item], int | None]:
        """The items above `after`, and the `before` of the next page if there may be one. Raises Problem `unreadable`.

        The state may change meanwhile: ask `item` again in the moment of showing one.
        """
        items: list[Item] = []
        self._state.my_rooms.read_ahead(self._account.id)
        size, examined = 2 * limit + 2, 0
        with reading():
            while examined < EXAMINED_MAX:
                candidates = Candidates(before, size, after)
                self._offer_direct(candidates)
                self._offer_replies(candidates)
                self._offer_urgent(candidates)
                self._offer_moved(candidates)
                await self._offer_mentions(candidates)
                for number, key in candidates.newest_first():
                    if (item := self.item(key, number)) is not None and (takes is None or takes(item)):
                        if len(items) == limit:
                            return items, items[-1].id
                        items.append(item)
                    await self._slices.pause_if_due()
                if candidates.floor <= after:
                    return items, None
                if candidates.is_last_round:
                    return items, candidates.floor + 1
                before, examined, size = candidates.floor + 1, examined + size, min(4 * size, _CANDIDATES_MAX)
        return items, before

    def item(self, key: bytes, message_id: int) -> Item | None:
        """None unless the message belongs into this inbox now. Raises the log's read errors."""
        state, account = self._state, self._account
        fields = self._services.replica.stored_fields(key, message_id)
        if fields is None or not self._services.visibility.sees(self._session, key):
            return None
        reason = rule.reason_for(state, self._keywords, account, key, message_id, fields)
        if reason is None or reason is Reason.ROOM:
            return None
        is_read = rule.is_read(state, account.id, key, message_id, fields)
        item = Item(message_id, key, reason, is_read, fields.get("Thread", 0), "ThreadOnly" in fields, fields)
        return None if is_read and self._only_unread else item

    def hears(self, key: bytes) -> bool:
        return rule.may_hear(self._state, self._account, key) and self._services.visibility.sees(self._session, key)

    def _read_id(self, key: bytes) -> int:
        return rule.room_done_id(self._state, self._account.id, key) if self._only_unread else 0

    def _offer_direct(self, candidates: Candidates) -> None:
        state, reader = self._state, self._services.replica.reader
        keys = [key for key in state.access.of(self._account.id) if key in state.directs.people and key in state.rooms]
        for key in sorted(keys, key=lambda key: -state.rooms[key].last_id):
            room = state.rooms[key]
            if room.last_id <= candidates.floor:
                return
            floor = max(room.floor, candidates.floor + 1, self._read_id(key) + 1)
            before = min(candidates.before, room.last_id + 1)
            if floor < before and self.hears(key) and not rule.is_muted(state, self._account.id, key):
                candidates.offer(key, reader.below(key, before, candidates.size + 1, floor))

    def _offer_urgent(self, candidates: Candidates) -> None:
        """Offer the urgent messages for the account. They belong in the inbox even if their room is muted."""
        state, account = self._state, self._account.id
        for message in reversed(state.urgent.by_id.values()):
            if message.id <= candidates.floor:
                return
            for person in message.people:
                if person.account == account and not (self._only_unread and message.is_read_by(state, account)):
                    candidates.offer(message.key, (message.id,))

    def _offer_moved(self, candidates: Candidates) -> None:
        """Offer the mentions that were unread when they were moved. The rooms' tails skip them."""
        moves = self._state.moves
        for key in moves.targets if self._only_unread else ():
            copies = moves.rows.unread_in(self._account.id, key, max(candidates.floor, self._read_id(key)))
            candidates.offer(key, (copy.id for copy in islice(copies, EXAMINED_MAX) if copy.is_mention))

    def _offer_replies(self, candidates: Candidates) -> None:
        state, account = self._state, self._account.id
        threads, all_read = state.threads, state.read_before.in_all_threads(account)
        keys = threads.rooms_of(account)
        if self._only_unread:
            shared = {key for key in keys if (last := threads.last_shared.get(key)) and last > self._read_id(key)}
            keys = [*shared | threads.rooms_with_news(account)]

        def threads_in(key: bytes) -> Iterator[tuple[int, Thread]]:
            if not self.hears(key):
                return iter(())
            if not self._only_unread:
                return threads.replied_after(account, key, 0)
            if key in shared:
                return threads.maybe_unread(account, key, self._read_id(key), all_read)
            return threads.news_after(account, key, all_read)

        for key, root, thread in _latest_first({key: threads.bound_in(account, key) for key in keys}, threads_in):
            if thread.last_reply <= candidates.floor:
                return
            if root >= candidates.before or root in self._counted_threads:
                continue
            place = threads.place(account, key, root)
            floor = max(place.since, candidates.floor)
            if self._only_unread:
                floor = max(floor, place.read_id, 0 if thread.has_quiet_news(place) else self._read_id(key))
            if place.following and floor < thread.last_reply:
                ids = self._services.replica.replies(key, root)
                stop = bisect_left(ids, candidates.before)
                candidates.offer(key, ids[max(bisect_right(ids, floor), stop - candidates.size - 1) : stop])

    async def _offer_unread_mentions(self, candidates: Candidates) -> None:
        state, account = self._state, self._account
        own = state.person_settings.of(account.id)
        private = [key for key in state.access.of(account.id) if own.name_in_muted or key not in state.directs.people]
        unread = UnreadCounts.of(self._services)
        name = unread.tails.number_of(account)
        added_at = min((after for _, after in state.person_settings.keywords_of(account.id)), default=0)
        uncounted: dict[bytes, int] = {}
        for number, key in enumerate((*self._services.visibility.public_keys(self._session), *private), 1):
            if number % _ROOMS_PER_STEP == 0:
                await self._slices.pause_if_due()
            if (room := state.rooms.get(key)) is None or room.last_id <= candidates.floor:
                continue
            if candidates.floor and not own.keywords and not unread.may_mention(name, key, room, candidates.floor):
                continue
            read_id = rule.room_done_id(state, account.id, key)
            if room.last_id <= read_id:
                continue
            keywords = bool(own.keywords) and self._may_have_keyword(account.id, key, max(read_id, added_at))
            may_count = keywords or unread.may_count_mention(account, key, room, read_id)
            if may_count and self.hears(key):
                find = unread.named if self._only_named else partial(unread.mentions, keywords=keywords)
                candidates.offer(key, await find(account, key, read_id, self._slices))
                await self._slices.pause_if_due()
            may_hide = self._with_uncounted and (may_count or rule.has_joined(state, account.id, key))
            if may_hide and self.hears(key) and await unread.has_uncounted(account, key, read_id, self._slices):
                uncounted[key] = read_id
        if uncounted:
            wanted = naming(account, uncounted, min(uncounted.values()))
            await _search(self._services, wanted, uncounted.__contains__, candidates, self._slices)


def _latest_first(
    bounds: dict[bytes, int], threads_in: Callable[[bytes], Iterator[tuple[int, Thread]]]
) -> Iterator[tuple[bytes, int, Thread]]:
    """Merges the rooms' threads. It begins to read a room only when it has come down to its bound."""
    heap: list[tuple[int, bytes, tuple[int, Thread] | None]] = [(-bound, key, None) for key, bound in bounds.items()]
    heapq.heapify(heap)
    begun: dict[bytes, Iterator[tuple[int, Thread]]] = {}
    while heap:
        _, key, found = heapq.heappop(heap)
        if found is None:
            begun[key] = threads_in(key)
        else:
            yield key, *found
        if (found := next(begun[key], None)) is not None:
            heapq.heappush(heap, (-found[1].last_reply, key, found))


async def unread_count(
    services: Services,
    session: Session,
    slices: TimeSlices,
    *,
    collapse: bool = False,
    may_have_keyword: MayHaveKeyword | None = None,
) -> int:
    """Count the unread inbox, up to COUNT_MAX. With `collapse`, a thread counts once. Raises Problem `unreadable`."""
    inbox, before = Inbox(services, session, slices, None, may_have_keyword), services.replica.applied_index + 1
    items, _ = await inbox.page(before, COUNT_MAX, inbox.is_first_to_count if collapse else None)
    return len(items)


async def inbox_page(
    services: Services,
    session: Session,
    client: Requester,
    before: int | None,
    limit: int,
    *,
    only_unread: bool,
    collapse: bool = False,
    only_personal: bool = False,
    questions: bool = False,
) -> tuple[bytes, int | None, int]:
    """The items as JSON, the `before` of the next page if there may be one, and the index that they cover.

    Raises Problem `unreadable`, and as `ReadQueue.run`.
    """
    replica = services.replica
    index = replica.applied_index

    queue = services.lists if only_unread else services.searches

    async def offer_mentions(candidates: Candidates) -> None:
        await _search(services, mentions_of(session.account), inbox.hears, candidates, queue)
        if not only_personal and (patterns := keywords_of(services).patterns_of(session.account.id)):
            phrases = sorted({phrase for each in patterns for phrase in each.phrases()})
            wanted = Query([Clause(tuple(phrases))], min(patterns.values()))
            await _search(services, wanted, hears_keywords, candidates, queue)

    def hears_keywords(key: bytes) -> bool:
        return rule.hears_keywords(replica.state, session.account.id, key) and inbox.hears(key)

    all_mentions = None if only_unread else offer_mentions
    inbox = Inbox(services, session, queue, all_mentions, only_named=only_personal, with_uncounted=True)
    below = index + 1 if before is None else min(index + 1, before)
    takes: Callable[[Item], bool] | None = inbox.is_first_to_list if collapse else None
    if only_personal:
        takes = inbox.is_first_personal if collapse else inbox.is_personal
    items, following = await queue.run(client, lambda _: inbox.page(below, limit, takes))
    with reading():
        current = filter(None, (inbox.item(each.key, each.id) for each in items))
        return orjson.dumps(list(_rows(services, inbox, current, questions=questions))), following, index


def _rows(services: Services, inbox: Inbox, items: Iterable[Item], *, questions: bool) -> Iterator[dict[str, Any]]:
    """Yield each item as an `InboxItem`. With `questions`, a thread's first item has its `Question`."""
    replica, threads = services.replica, {0}
    for item in items:
        row = {
            "RoomName": item.key.decode(),
            "Post": orjson.Fragment(replica.messages(item.key, [item.id])[1:-1]),
            "Reason": item.reason,
            "Read": item.is_read,
            "Personal": inbox.is_personal(item),
        }
        if inbox.is_about_own_task(item):
            row["AboutOwnTask"] = True
        if inbox.is_in_reopened_task(item):
            row["TaskReopened"] = True
        if questions and item.thread not in threads:
            threads.add(item.thread)
            if (question := replica.message(item.key, item.thread)) is not None:
                row["Question"] = orjson.Fragment(question)
        yield row


async def _search(
    services: Services, wanted: Query, hears: Callable[[bytes], bool], candidates: Candidates, slices: TimeSlices
) -> None:
    """Offer what the search index has, no further back than the other candidates reach."""
    replica = services.replica
    wanted.first_id = max(wanted.first_id, candidates.floor + 1)
    search = Search(replica.reader, replica.state, wanted, hears, before=candidates.before, limit=candidates.size + 1)
    until_s = services.clock_s() + services.config.search_time_max_ms / 1000
    with contextlib.closing(search.steps()) as steps:
        for _ in steps:
            if search.has_advanced and services.clock_s() >= until_s:
                candidates.end_at((search.cursor or 1) - 1)
                break
            await slices.pause_if_due()
    for found in search.found():
        candidates.offer(found.key, (found.id,))
