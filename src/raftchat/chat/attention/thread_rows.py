"""Threads and people's places in them, as rows. Does not know what makes somebody follow.

An account's threads are listed by a bound of their last reply, and not by that reply: else each reply would move a row
of every follower. The bound lies ahead by a multiple of the thread's age, so it moves a few times in a thread's life.
Readers sort the few threads for which that makes a difference.
"""

from __future__ import annotations

import heapq
import sys
from collections.abc import Container, Iterator, Mapping, Sequence
from typing import NamedTuple

from raftchat.chat.attention._thread_writer import ThreadWriter
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.events import Budget
from raftchat.chat.keyspaces import Space
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

_AHEAD_MIN, _AHEAD_PER_AGE, _AHEAD_MAX = 256, 3, 1 << 20
"""In entries. They are not settings: nodes with different values would have different rows."""
_BEYOND_ALL = 2**64 - 1
_PLACE_ROWS = 6
"""What it costs to remove an account's last place in a room, in changed rows."""


class Place(NamedTuple):
    """One account's place in one thread."""

    following: bool = False
    since: int = 0
    """It follows the replies above this ID. 0: it has only read, and has made no choice."""
    read_id: int = 0

    def follows(self, reply: int) -> bool:
        return self.following and reply > self.since


NO_PLACE = Place()


class Thread(NamedTuple):
    last_reply: int = 0
    """No read mark lies above it."""
    last_shared: int = 0
    """The last reply that was sent to the room too."""
    last_quiet: int = 0
    """The last reply that was not."""
    is_begun: int = False
    listed_at: int = 0
    """Where its accounts' lists have it. Not below `last_reply`, once it is stored."""

    def has_quiet_news(self, place: Place) -> bool:
        """Whether the account follows a reply that it has not read here, and that the room does not show."""
        return place.following and place.since < self.last_quiet > place.read_id


def bound_ahead(root: int, index: int) -> int:
    """Where to list a thread that is active at this entry."""
    return index + min(_AHEAD_MIN + _AHEAD_PER_AGE * (index - root), _AHEAD_MAX)


class ThreadRows:
    """A thread is named by its room's key and the ID of its first message, the root.

    An account's lists leave out dead threads. A reply that comes before the vacuum finds such a thread as it was.
    """

    def __init__(self, table: Table, dead: DeadRows) -> None:
        self._dead = dead
        self._writer = ThreadWriter(table, bound_ahead)
        self._threads = Keyspace(table, Space.THREAD)
        self._places = Keyspace(table, Space.THREAD_PLACE)
        self._listed = Keyspace(table, Space.THREADS_OF_ACCOUNT)
        self._news = Keyspace(table, Space.THREADS_WITH_NEWS)
        """Those of `_listed` with `has_quiet_news`. So what is unread is found without a look at what is read."""
        self._by_end = Keyspace(table, Space.THREADS_BY_END)
        """By an ID that retention has to pass before the thread can go. Only retention moves it on."""
        self._rooms = Keyspace(table, Space.THREAD_ROOMS_OF_ACCOUNT)
        self._accounts = Keyspace(table, Space.THREAD_ACCOUNTS_IN_ROOM)
        self.last_shared: dict[bytes, int] = {}
        """By room key: the highest `Thread.last_shared`. It spares most rooms of a list the look at their threads."""

    def __bool__(self) -> bool:
        return any(self._threads.scan())

    def get(self, key: bytes, root: int) -> Thread | None:
        row = self._threads.get(key, root)
        return None if row is None else Thread(*row)

    def roots_among(self, key: bytes, ids: Sequence[int]) -> list[int]:
        """Return the `ids` that begin a thread, even one whose replies are all gone. `ids` must be ascending."""
        return list(self._threads.get_many((key,), ids))

    def last_replies(self, key: bytes, start: int, stop: int) -> Iterator[tuple[int, int]]:
        """Each root with start ≤ ID < stop, and its last reply, which may be gone."""
        return ((row[0], row[1]) for row in self._threads.scan(key, start=(start,), stop=(stop,)))

    def outliving(self, key: bytes, floor: int, start: int, stop: int, *, reverse: bool = False) -> Iterator[int]:
        """Yield the thread roots, with start ≤ ID < stop, that expired (below `floor`) before their last reply."""
        rows = self._threads.scan(key, start=(start,), stop=(min(stop, floor),), reverse=reverse)
        return (row[0] for row in rows if row[1] >= floor)

    def place(self, account: int, key: bytes, root: int) -> Place:
        row = self._places.get(key, root, account)
        return NO_PLACE if row is None else Place(bool(row[0]), row[1], row[2])

    def places(self, key: bytes, root: int) -> dict[int, Place]:
        """By account."""
        return {each: place for each, place in self._all_places(key, root).items() if each not in self._dead.accounts}

    def _all_places(self, key: bytes, root: int) -> dict[int, Place]:
        return {account: Place(bool(on), since, read) for account, on, since, read in self._places.scan(key, root)}

    def followers(self, key: bytes, root: int) -> list[int]:
        return [row[0] for row in self._places.scan(key, root) if row[1] and row[0] not in self._dead.accounts]

    def rooms_of(self, account: int) -> list[bytes]:
        """The rooms in whose threads the account has a place."""
        return [row[0] for row in self._rooms.scan(account)]

    def roots_of(self, account: int, key: bytes) -> list[int]:
        """Return the IDs of the room's threads that are listed for the account."""
        return [row[-1] for row in self._listed.scan(account, key)]

    def bound_in(self, account: int, key: bytes) -> int:
        """None of the account's threads in a room has a later reply. Reads one row."""
        return int(next(self._listed.scan(account, key, reverse=True), (0,))[0])

    def rooms_with_news(self, account: int) -> set[bytes]:
        """Those of `rooms_of` for which `news_after` may have something. Reads one row of each."""
        keys, start = set[bytes](), tuple[bytes | int, ...]()
        while row := next(self._news.scan(account, start=start), None):
            keys.add(row[0])
            start = row[0], _BEYOND_ALL
        return keys

    def replied_after(self, account: int, key: bytes, index: int) -> Iterator[tuple[int, Thread]]:
        """The account's threads in a room with a reply above an ID, the latest first. Use it before any `await`."""
        return self._latest_first(self._listed, account, key, index)

    def news_after(self, account: int, key: bytes, index: int) -> Iterator[tuple[int, Thread]]:
        """Those of `replied_after` with `has_quiet_news`."""
        return self._latest_first(self._news, account, key, index)

    def maybe_unread(self, account: int, key: bytes, room_read: int, all_read: int) -> Iterator[tuple[int, Thread]]:
        """As `replied_after`: at least those with a reply above the read marks of its room and of the account."""
        yield from self.replied_after(account, key, room_read)
        yield from (row for row in self.news_after(account, key, all_read) if row[1].last_reply <= room_read)

    def _latest_first(self, rows: Keyspace, account: int, key: bytes, index: int) -> Iterator[tuple[int, Thread]]:
        waiting: list[tuple[int, int, Thread]] = []
        for listed_at, root in rows.scan(account, key, start=(index + 1,), reverse=True):
            while waiting and -waiting[0][0] >= listed_at:
                yield heapq.heappop(waiting)[1:]
            row = self._threads.get(key, root)
            if row is not None and row[0] > index and not self._dead.has(key, max(root, row[0])):
                heapq.heappush(waiting, (-row[0], root, Thread(*row)))
        while waiting:
            yield heapq.heappop(waiting)[1:]

    # Changing

    def _store(self, key: bytes, root: int, thread: Thread, changed: Mapping[int, Place]) -> None:
        """Write a thread and the `changed` places."""
        self._writer.store(key, root, thread, changed)
        self._note_shared(key, thread.last_shared)

    def _note_shared(self, key: bytes, reply: int) -> None:
        if reply > self.last_shared.get(key, 0) and not self._dead.has(key, reply):
            self.last_shared[key] = reply

    def _unlist(self, account: int, key: bytes, root: int, thread: Thread, place: Place) -> None:
        self._listed.remove(account, key, thread.listed_at, root)
        if thread.has_quiet_news(place):
            self._news.remove(account, key, thread.listed_at, root)

    def _drop_threads(self, key: bytes, below: int, budget: Budget) -> None:
        """Those whose messages are all below this ID, until the budget is spent."""
        accounts = set[int]()
        stop: tuple[int, ...] = (below,)
        for end, root in self._by_end.scan(key, stop=stop):
            if not budget:
                stop = end, root
                break
            budget.spend(3)
            thread = self.get(key, root)
            assert thread is not None, (key, root)
            if thread.last_reply >= below:
                self._by_end.put((key, thread.last_reply, root))
                continue
            for account, place in self._all_places(key, root).items():
                budget.spend(_PLACE_ROWS)
                self._unlist(account, key, root, thread, place)
                accounts.add(account)
            self._places.cut(key, root)
            self._threads.remove(key, root)
        self._by_end.cut(key, stop=stop)
        for account in accounts:
            if not any(self._listed.scan(account, key, reverse=True)):
                self._drop_lists(account, key)

    def _drop_others(self, key: bytes, members: Container[int]) -> None:
        for (account,) in self._accounts.scan(key):
            if account not in members:
                self._drop_places(account, key, Budget(sys.maxsize))

    def _drop_places(self, account: int, key: bytes, budget: Budget) -> None:
        for listed_at, root in self._listed.scan(account, key):
            if not budget:
                for rows in (self._listed, self._news):
                    rows.cut(account, key, stop=(listed_at, root))
                return
            budget.spend(1)
            self._places.remove(key, root, account)
        budget.spend(_PLACE_ROWS)
        self._drop_lists(account, key)

    def _drop_lists(self, account: int, key: bytes) -> None:
        self._listed.cut(account, key)
        self._news.cut(account, key)
        self._rooms.remove(account, key)
        self._accounts.remove(key, account)
