"""Finds the messages of a transcript, and puts each thread's replies behind its first message.

The work is cut into short steps, between which a worker applies entries. So a chosen message may be gone when it is
rendered. The result takes 16 bytes for a message.
"""

from __future__ import annotations

from array import array
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing
from datetime import datetime
from itertools import batched, chain, islice
from typing import Any, NamedTuple, Protocol

import orjson

from raftchat._log import Mapped
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.expired_threads import ExpiredThreads
from raftchat.chat.entries import Entry
from raftchat.chat.messages.rendering import render_messages
from raftchat.chat.rooms.lines import Line
from raftchat.chat.state import ChatState
from raftchat.common.steps import Steps
from raftchat.search import query
from raftchat.search.every_match import EveryMatch
from raftchat.transcript.period import ALWAYS, Period

Post = dict[str, Any]
BATCH = 25
"""How many messages one step renders. The largest have 256 KiB each."""
_IDS_AT_ONCE = 200
_ID_BITS = 48


class Reader(Protocol):
    """The methods of `_log.LogReader` that a transcript uses."""

    def mapped(self, last_index: int) -> list[Mapped]: ...
    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> Sequence[Entry]: ...
    def posts(self, key: bytes, ids: Sequence[int]) -> Sequence[Entry]: ...
    def above(self, key: bytes, index: int, limit: int, last_index: int) -> Sequence[int]: ...
    def page(self, indexes: Sequence[int]) -> bytes: ...


class TooManyMessages(Exception):
    """More messages match than `Choice.messages_max`."""


class Choice(NamedTuple):
    keys: Sequence[bytes]
    """The rooms to look in."""
    period: Period = ALWAYS
    people: Sequence[Account] = ()
    """Only their direct rooms, and the threads in which they have ever written. A message alone is a thread too."""
    thread: int = 0
    """Only the thread with this first message."""
    messages_max: int = 0
    """0: no limit."""


class Chosen(NamedTuple):
    """The messages and lines of one room that a transcript includes."""

    key: bytes
    is_whole: bool
    """False: only some of its threads."""
    ids: Sequence[int]
    """In the order in which they are shown."""
    roots: Sequence[int]
    """For each of `ids`, the first message of its thread."""
    lines: Sequence[Line]
    """Oldest first."""


class History:
    """Reads messages as the API serves them. Its methods raise the log's read errors."""

    def __init__(self, state: ChatState, reader: Reader) -> None:
        self.state, self.reader = state, reader

    def posts(self, key: bytes, ids: Sequence[int]) -> list[Post]:
        """Return those of these messages that are live, and do not wait for a purge."""
        state = self.state
        if not (live := sorted(id for id in ids if state.may_be_live(key, id))):
            return []
        posts, purges = orjson.loads(render_messages(state, self.reader, key, live)), state.purges.by_id.values()
        return [post for post in posts if not any(purge.covers(post["ID"], post) for purge in purges)]

    def dated_ms(self, index: int, time: str) -> int:
        """Return an entry's time, or its correction if the clock was ahead."""
        time_ms = round(datetime.fromisoformat(time).timestamp() * 1000)
        return self.state.time_corrections.dated_ms(index, time_ms, self.state.applied_time_ms)

    def written_ms(self, post: Post) -> int:
        """Return when a message was written. For a moved message, that is the time of its original."""
        return self.dated_ms(post["ID"], post.get("Moved", post)["PostedAt"])


class Selection:
    def __init__(self, history: History, choice: Choice, on_progress: Callable[[int], None]) -> None:
        """`on_progress` gets the number of messages that were read since its last call."""
        self._on_progress = on_progress
        self._history, self._state, self._reader, self._choice = history, history.state, history.reader, choice
        self._last_index, self._times, self._count = history.state.applied_index, choice.period.times, 0

    def rooms(self) -> Steps[list[Chosen]]:
        """Return the rooms in which something matches. Raises TooManyMessages, and the log's read errors."""
        state, choice, found = self._state, self._choice, []
        threads = yield from self._threads_of_people()
        for key in choice.keys:
            is_direct = any(person.id in state.directs.people.get(key, ()) for person in choice.people)
            if is_whole := is_direct or not (choice.people or choice.thread):
                ids, lines = self._ids_in_period(key), (yield from self._lines(key))
            else:
                ids, lines = self._ids_of_threads(key, [choice.thread] if choice.thread else threads.get(key, ())), []
            chosen = Chosen(key, is_whole, *(yield from self._ordered(key, ids)), lines)
            if chosen.ids or (lines and key not in state.directs.people):
                found.append(chosen)
        return found

    def _threads_of_people(self) -> Steps[dict[bytes, set[int]]]:
        """Return the first messages of the threads that the people wrote in, by room."""
        state, keys, threads = self._state, set(self._choice.keys), dict[bytes, set[int]]()
        for person in self._choice.people:
            search = EveryMatch(self._reader, state, query.written_by([person.name, *person.former], person.id))
            with closing(search.steps()) as steps:
                yield from steps
            for id in search.ids():
                for entry in self._entries(id):
                    if entry.kind == KIND_POST and entry.key in keys:
                        for post in self._history.posts(entry.key, [id]):
                            if person.wrote(id, post):  # The index also finds Zoé for Zoe, and guests of that name.
                                threads.setdefault(entry.key, set()).add(post.get("Thread", id))
                yield
        return threads

    def _entries(self, id: int) -> Sequence[Entry]:
        try:
            return self._reader.entries(id, id)
        except IndexError:  # Retention has dropped its segment.
            return ()

    def _ids_of_threads(self, key: bytes, roots: Collection[int]) -> Iterator[Sequence[int]]:
        if not roots or (room := self._state.room(key)) is None:
            return
        expired = ExpiredThreads().replies(self._state, key, [root for root in roots if root < room.floor])
        threads = (chain([root], expired.get(root) or self._state.conversation.replies(key, root)) for root in roots)
        yield from batched(chain.from_iterable(threads), BATCH, strict=False)

    def _ids_in_period(self, key: bytes) -> Iterator[Sequence[int]]:
        """Yield batches that have all of the room's messages of the period, and perhaps others."""
        after, end = self._first_from(key, self._times.start) - 1, self._first_from(key, self._times.stop)
        if self._state.time_corrections:  # After a clock correction, times do not rise with IDs.
            after, end = 0, self._last_index + 1
        while ids := self._above(key, after, _IDS_AT_ONCE, end - 1):
            yield from batched(ids, BATCH, strict=False)
            after = ids[-1]
        # A later post may be the copy of a message from the period. Compaction blanks a post that was edited.
        while ids := self._above(key, after, _IDS_AT_ONCE, self._last_index):
            copies = {post.index for post in self._reader.posts(key, ids) if b'"Moved":{' in post.value}
            yield ()
            yield from batched(sorted(copies.union(self._state.changes.among(key, ids))), BATCH, strict=False)
            after = ids[-1]

    def _above(self, key: bytes, id: int, limit: int, last_id: int) -> Sequence[int]:
        if (room := self._state.room(key)) is None or (id := max(id, room.floor - 1)) >= last_id:
            return ()
        return self._reader.above(key, id, limit, last_id)

    def _first_from(self, key: bytes, time_ms: int) -> int:
        """Return the index that divides the room's posts before this time from the others."""

        def is_from_then(index: int) -> bool:
            ids = self._above(key, index - 1, 1, self._last_index)
            return not ids or self._reader.entries(ids[0], ids[0])[0].time_ms >= time_ms

        if time_ms in (ALWAYS.times.start, ALWAYS.times.stop):
            return self._last_index + 1 if time_ms else 1
        return bisect_left(range(self._last_index + 1), True, lo=1, key=is_from_then)

    def _ordered(self, key: bytes, batches: Iterator[Sequence[int]]) -> Steps[tuple[Sequence[int], Sequence[int]]]:
        """Return the IDs of the period, and each one's thread. Threads and their replies are ordered by time."""
        # A time and an ID share one number, which sorts by both and takes a third of a tuple's memory.
        firsts, replies, mask = list[int](), dict[int, list[int]](), (1 << _ID_BITS) - 1
        for batch in batches:
            for post in self._history.posts(key, batch):
                if (time_ms := self._history.written_ms(post)) in self._times:
                    place = time_ms << _ID_BITS | post["ID"]
                    (replies.setdefault(post["Thread"], []) if "Thread" in post else firsts).append(place)
                    self._count += 1
            self._on_progress(len(batch))
            if 0 < self._choice.messages_max < self._count:
                raise TooManyMessages
            yield
        shown = {id for place in firsts if (id := place & mask) in replies}
        # A thread whose first message is not shown stands where its first reply would.
        headless = {root: min(places) for root, places in replies.items() if root not in shown}
        firsts += (place & ~mask | root for root, place in headless.items())
        yield
        firsts.sort()
        ids, roots = array("Q"), array("Q")
        for places in batched(firsts, _IDS_AT_ONCE, strict=False):
            for place in places:
                thread = [] if (root := place & mask) in headless else [root]
                thread += (reply & mask for reply in sorted(replies.pop(root, ())))
                ids.extend(thread)
                roots.extend([root] * len(thread))
            yield
        return ids, roots

    def _lines(self, key: bytes) -> Steps[list[Line]]:
        found, start, stop = list[Line](), 0, self._last_index + 1
        while lines := list(islice(self._state.lines.within(key, range(start, stop)), _IDS_AT_ONCE)):
            start = lines[-1].id + 1
            # An ID can have several lines, of which the batch may have only the first.
            lines = [line for line in lines if line.id < start - 1]
            lines += self._state.lines.within(key, range(start - 1, start))
            found += (line for line in lines if line.time_ms in self._times)
            yield
        return sorted(found, key=lambda line: line.time_ms)
