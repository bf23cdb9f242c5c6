"""The worker's copy of the chat state: starts from a snapshot and applies committed entries in slices.

Each slice first updates the state, then goes to the subscribers (`applied.py`), then feeds sockets, then wakes reads.
Messages are not kept in memory: the log reader finds them.
"""

from __future__ import annotations

import asyncio
import heapq
import logging
from array import array
from bisect import insort
from collections.abc import Callable, Sequence, Sized
from contextlib import AbstractContextManager
from functools import lru_cache, partial
from operator import attrgetter
from typing import Any, Protocol

import orjson

from raftchat._log import Entry, LogError, Mapped, suspects
from raftchat.chat import apply
from raftchat.chat.accounts.present_names import with_present_names
from raftchat.chat.commands import KIND_POST
from raftchat.chat.conversation.expired_threads import ExpiredThreads
from raftchat.chat.conversation.store import Changed
from raftchat.chat.messages.message import fields_of
from raftchat.chat.messages.rendering import name_json, render_messages
from raftchat.chat.retention import retention
from raftchat.chat.rooms.settings import PostRefused
from raftchat.chat.state import ChatState
from raftchat.config import FEATURE_LEVEL_OLDEST, Config
from raftchat.ipc.frames import Leader
from raftchat.log.authors import Names
from raftchat.server.core.services.applying._slices import SliceLoop, Subscription
from raftchat.server.core.services.applying.applied import Slice, Stage, Subscriber
from raftchat.server.core.services.fanout.conversation_frames import ConversationFrames, differences, in_crowds
from raftchat.server.core.services.fanout.edited_frames import EditedFrames, FramesWithout
from raftchat.server.core.services.fanout.hub import Detail, FrameSource, Hub
from raftchat.server.core.services.faults import Faults, Recovery
from raftchat.server.core.services.link.pending import PendingPosts

log = logging.getLogger(__name__)

_UNMAP_INTERVAL_S = 0.01


class Reader(FrameSource, apply.Source, retention.Source, Protocol):
    """The part of `_log.LogReader` that a worker uses."""

    def add_segment(self, sequence: int, base_index: int, revision: int = 0) -> list[object]: ...
    def drop_prefix(self, first_index: int) -> list[object]: ...
    def use_index(self, sequence: int) -> bool: ...
    def bad_indexes(self) -> list[int]: ...
    def expire_checks(self) -> bool: ...
    def mapped(self, last_index: int) -> list[Mapped]: ...
    def entries(self, first_index: int, last_index: int, max_bytes: int = ...) -> Sequence[Entry]: ...
    def term_at(self, index: int) -> int: ...
    def below(self, key: bytes, index: int, limit: int, floor: int) -> array[int]: ...
    def authors(
        self,
        key: bytes,
        index: int,
        wanted: int,
        floor: int,
        max_bytes: int,
        changes: Callable[[bytes, int, int], array[int]] | None,
        names: Names,
    ) -> tuple[int, array[int], array[int], list[int]]: ...
    def posts(self, key: bytes, ids: Sequence[int]) -> list[Entry]: ...
    def above(self, key: bytes, index: int, limit: int, last_index: int) -> array[int]: ...
    def page(self, indexes: Sequence[int]) -> bytes: ...
    def close(self) -> None: ...


class NotApplied(Exception):
    """The entry that was waited for was not applied in time, or will not be."""


class UnusableSnapshot(Exception):
    """The snapshot is damaged, or a newer one has replaced it. The restarted worker is given another one."""


class Replica(SliceLoop):
    """`on_fatal(error)` is called once if the snapshot or a committed entry is unusable. Nothing is applied after that.
    `on_replayed()` is called once, when the entries committed before the worker started are applied, and the
    state has at least `FEATURE_LEVEL_OLDEST`."""

    def __init__(
        self,
        config: Config,
        loop: asyncio.AbstractEventLoop,
        clock_s: Callable[[], float],
        open_reader: Callable[[str], Reader],
        load_state: Callable[[str], ChatState],
        pending: PendingPosts,
        hub: Hub,
        faults: Faults,
        on_fatal: Callable[[Exception], None],
        on_replayed: Callable[[], None],
    ) -> None:
        super().__init__(ChatState(), loop, clock_s, pending, hub)
        self.epoch = 0
        """Changes with each restore. IDs are valid within one epoch only. Set, like `cluster_id`, before serving."""
        self.cluster_id = ""
        self.snapshot_index = 0
        """Of the snapshot that the state started from."""
        self.caught_up = False
        """A leader's commit index is applied too, and the node has had a leader since. Otherwise names, rights and
        sessions may be long out of date. Set by `Services.wait_readable`."""
        self.awaits_level = False
        """The log is read, but it is empty or of an old release. The replay goes on until a leader raises its level."""
        self.behind = False
        """Entries after `committed_index` will not arrive for a while."""
        self.on_bad_authors: Callable[[], None] = lambda: None
        """Called if earlier results of `Reader.authors` may have come from a damaged file."""
        self.faults = faults
        self.expired_threads = ExpiredThreads()
        self._config = config
        self._open_reader = open_reader
        self._load_state = load_state
        self._on_fatal = on_fatal
        self._on_replayed = on_replayed
        self._reader: Reader | None = None
        self._has_replayed = asyncio.Event()
        self._tickets = 0
        self._sending = faults.contained("sending messages to sockets", self._close_all_sockets)
        self.subscribe(self._decide, Stage.ANSWERS, posts_too=pending)
        # IDs are not used again, so a name is valid until the next rename.
        self._name_of = lru_cache(maxsize=8192)(lambda _, account: name_json(self.state, account))

    @property
    def is_readable(self) -> bool:
        """Whether the state may be shown: the log is replayed, or it is empty, which is the same at every level."""
        return self.replayed or (self.awaits_level and not self.applied_index)

    @property
    def due_time_ms(self) -> int:
        """The current time for scheduling. A new reminder or end of a status must be later."""
        return self.state.clock.due_ms(int(self.log_time_ms))

    async def wait_replayed(self) -> None:
        """Wait, without a time limit, until the entries from before this worker's start are applied."""
        await self._has_replayed.wait()

    def is_unexpired(self, expires_ms: int, lifetime_ms: int) -> bool:
        """Whether a signed ticket is still valid: neither expired, nor dated ahead by a clock since corrected."""
        return self.log_time_ms < expires_ms and not self.is_from_wrong_clock(expires_ms, lifetime_ms)

    def is_from_wrong_clock(self, expires_ms: int, lifetime_ms: int) -> bool:
        """Whether a signed ticket lasts longer than a new one would, because the log's time has been set back."""
        latest_ms = self.log_time_ms + lifetime_ms + self._config.clock_leap_max_ms
        return any(
            latest_ms < expires_ms and self.log_time_ms < each.from_ms for each in self.state.time_corrections.all
        )

    def count_downtime(self, time_ms: Callable[[], int], leads: Callable[[], bool]) -> None:
        """Make a leader's `log_time_ms` follow its wall clock until the first new entry, ignoring forward jumps.

        So what has expired while the node was off is refused at once, and nothing needs to be written for that.
        """
        self._started_ms, started_s = time_ms(), self._clock_s()
        self._next_stamp_ms = lambda: (
            min(time_ms(), self._started_ms + (self._clock_s() - started_s) * 1000) if leads() else 0
        )

    @property
    def reader(self) -> Reader:
        """Available after `open`."""
        assert self._reader is not None
        return self._reader

    def subscribe(
        self,
        subscriber: Subscriber,
        stage: Stage = Stage.FEATURES,
        *,
        posts_too: bool | Sized = False,
        only: tuple[type, ...] = (),
        recover: Recovery | None = None,
    ) -> Subscription:
        """Call `subscriber` with each applied slice that has a command or an event. The slices of the replay at start
        come without events.

        `posts_too`: also call the subscriber with slices of plain posts. True slows every post, so prefer to pass the
        collection of whatever waits for posts: while the collection is empty, these slices are skipped.
        `only`: skip the slices with commands or events, unless they have an event of one of these classes.

        If the subscriber raises, `recover` must make up for the missed slice, as by emptying a cache. Without
        `recover`, all sockets are closed. Only a damaged file ends the worker.
        """
        guard = self.faults.contained("following new entries", recover or self._close_all_sockets)
        subscription = Subscription(stage, subscriber, posts_too, only, guard)
        insort(self._subscribers, subscription, key=attrgetter("stage"))
        if posts_too is not False:
            insort(self._post_subscribers, subscription, key=attrgetter("stage"))
        return subscription

    def _close_all_sockets(self) -> None:
        self.faults.close_all_sockets()

    # From the Raft process

    def open(self, log_directory: str, epoch: int, cluster_id: str, snapshot: str | None) -> None:
        """Start from the snapshot at that path, or with an empty state at the first entry."""
        assert self._reader is None, "a second HELLO"
        self.epoch, self.cluster_id = epoch, cluster_id
        self._reader = self._open_reader(log_directory)
        if snapshot is not None:
            try:
                self.state = self._load_state(snapshot)
            except Exception as error:
                suspects.add(snapshot)  # No worker can start until it is replaced.
                self._fail(UnusableSnapshot(f"the snapshot {snapshot} cannot be used: {error}"))
            else:
                self.committed_index = self.snapshot_index = self.state.applied_index

    def add_segment(self, sequence: int, base_index: int, revision: int) -> None:
        self._unmap(self.reader.add_segment(sequence, base_index, revision))

    def drop_prefix(self, first_index: int) -> None:
        self._unmap(self.reader.drop_prefix(first_index))

    def _unmap(self, segments: list[object]) -> None:
        """Unmap segments one at a time: a compaction replaces many, and each blocks the loop for 2 ms."""
        if segments:
            segments.pop()
            self._loop.call_later(_UNMAP_INTERVAL_S, self._unmap, segments)

    def expire_checks(self) -> None:
        if self._reader is not None and self._reader.expire_checks():
            self.on_bad_authors()

    def bad_indexes(self) -> list[int]:
        """Sequence numbers of the segments whose index is corrupt. Lookups work without it."""
        return self._reader.bad_indexes() if self._reader is not None else []

    def use_index(self, sequence: int) -> None:
        # If it cannot be used, the reader makes its own, in memory.
        self.reader.use_index(sequence)

    def leader_is(self, leader: Leader) -> None:
        """Take the new leader status. If this node is behind, waiting reads fail at once, to be tried elsewhere."""
        self.caught_up &= leader.ready
        self.behind = leader.behind
        if leader.behind:
            for index, _, future in self._waiting:
                if index > self.committed_index and not future.done():
                    future.set_exception(NotApplied())

    # From `SliceLoop.advance`

    def _end_replay(self) -> None:
        self.state.journal.turn_on()  # Also for an empty state, since reads of it fill caches.
        self.awaits_level = self.state.level < FEATURE_LEVEL_OLDEST
        if self.awaits_level:
            return  # `advance` calls this again after the next entries.
        self.replayed = True
        self._has_replayed.set()
        self._on_replayed()

    def _wake_reads(self) -> None:
        while self._waiting and self._waiting[0][0] <= self.applied_index:
            future = heapq.heappop(self._waiting)[2]
            if not future.done():
                future.set_result(None)

    def _publish(self, applied: Slice) -> None:
        with self._sending:
            source, sources = self._message_frames(applied), None
            if applied.all_events:
                sources = self._frames_by_detail(source, applied)
            self._hub.publish(source, applied.first_index, applied.last_index, self.state.access.rooms, sources)

    def _message_frames(self, applied: Slice) -> FrameSource:
        source: FrameSource = self.reader
        if applied.edits:
            heard_until = applied.first_index - 1
            source = EditedFrames(self.state, self.reader, self.messages, self._rendering, heard_until)
        if applied.all_events and (refused := applied.events(PostRefused)):
            source = FramesWithout(source, [post.id for post in refused])
        return source

    def _rendering(self, key: bytes) -> AbstractContextManager[None]:
        """Return a context for rendering a room's frame. An error in it closes only the sockets that get that room."""
        is_private = key in self.state.access.rooms
        return self.faults.contained("rendering a message", lambda: self._hub.fail_readers(key, is_private=is_private))

    def _frames_by_detail(self, source: FrameSource, applied: Slice) -> dict[Detail, FrameSource] | None:
        """Return the frames for each kind of socket, or None if all get those of `source`."""
        if not (changed := set(applied.events(Changed))):
            return None
        # `reaction_frames.py` sends these.
        held = {Detail.COMPACT: (reactions := differences(applied))}
        held[Detail.WHOLE] = in_crowds(reactions, self.state.conversation)
        shown = {detail: sorted(changed.difference(each.changed for each in held[detail])) for detail in held}
        shown[Detail.NOTHING] = []
        return {
            detail: ConversationFrames(source, changes, self.message_if_readable, self._rendering)
            for detail, changes in shown.items()
        }

    def message_if_readable(self, key: bytes, message_id: int) -> bytes | None:
        """Return `message`, or None if it is damaged on this node. A reaction to it must not end the worker."""
        try:
            return self.message(key, message_id)
        except (LogError, OSError) as error:
            log.error("A changed message cannot be read: %s", error, extra={"error": type(error).__name__})
            return None

    def _fail(self, error: Exception) -> None:
        """Requests that wait are answered now, or they would hold up the worker's end."""
        self.failed = True
        self._pending.abandon()
        for _, _, future in self._waiting:
            if not future.done():
                future.set_exception(NotApplied())
        self._on_fatal(error)

    # From the routes

    def entries(self, first_index: int, last_index: int, max_bytes: int) -> Sequence[Entry]:
        """The first entries of a range that the log still has: at least one, unless it has none of them.

        Whoever follows the log from a cursor reads it here. `reader.scan` refuses compacted segments. These have only
        live posts and their last edits, and an edited post is blank in them, so take its text from `stored_fields`.
        Raises the log's read errors.
        """
        try:
            return self.reader.entries(first_index, last_index, max_bytes)
        except IndexError:
            # Retention has dropped the oldest segments.
            begin = next((segment.base_index for segment in self.reader.mapped(last_index)), last_index + 1)
            return self.reader.entries(max(first_index, begin), last_index, max_bytes)

    def post(self, message_id: int) -> Entry | None:
        """The record of a post, which may be deleted; None if the log has none. Raises the log's read errors."""
        entries = self.entries(message_id, message_id, 0) if 0 < message_id <= self.applied_index else ()
        return entries[0] if entries and entries[0].kind == KIND_POST else None

    def messages(self, key: bytes, ids: Sequence[int]) -> bytes:
        """A JSON array of these live messages of a room, as they are served. Raises the log's read errors."""
        return render_messages(self.state, self.reader, key, ids, partial(self._name_of, self.state.renames.last_id))

    def message(self, key: bytes, message_id: int) -> bytes | None:
        """One of `messages`; None if the room has no such live message."""
        return None if self.stored_fields(key, message_id) is None else self.messages(key, [message_id])[1:-1]

    def replies(self, key: bytes, root: int) -> Sequence[int]:
        """The IDs of a thread's live replies, ascending, also if retention has removed its first message."""
        room, conversation = self.state.room(key), self.state.conversation
        if room is None or root > room.last_id:
            return ()
        if root >= room.floor:
            return conversation.replies(key, root)
        return self.expired_threads.replies(self.state, key, [root])[root]

    def has_placeholder(self, key: bytes, root: int) -> bool:
        """Whether this message is gone, and its thread still has a reply (`chat/conversation/placeholders.py`)."""
        state, room = self.state, self.state.room(key)
        if room is None or not 0 < root <= room.last_id or state.threads.get(key, root) is None:
            return False
        return (root < room.floor or state.changes.is_deleted(root)) and bool(self.replies(key, root))

    def stored_fields(self, key: bytes, message_id: int) -> dict[str, Any] | None:
        """A message's stored members after its last edit; None if the room has no such live message.

        It has the present names of renamed accounts. Raises the log's read errors.
        """
        fields = self.fields_in_log(key, message_id)
        return fields and with_present_names(self.state, message_id, fields)

    def fields_in_log(self, key: bytes, message_id: int) -> dict[str, Any] | None:
        """Like `stored_fields`, but with the former names that a pending rename has yet to amend."""
        room, change = self.state.room(key), self.state.changes.of(message_id)
        if room is None or not max(1, room.floor) <= message_id <= room.last_id or (change and change.deleted):
            return None
        if (post := self.post(message_id)) is None or post.key != key:
            return None
        if change is None:
            return fields_of(orjson.loads(b"{%b}" % post.value))
        # If compaction is ahead of this worker, it may have dropped the edit for a later change.
        edits = self.entries(change.entry, change.entry, 0)
        return fields_of(orjson.loads(edits[0].value)) if edits else None

    async def wait_applied(self, index: int) -> None:
        """Wait until `index` is applied and the replay has finished; before that, the state is empty or stale.

        Raises NotApplied on timeout, or at once if this node is behind and lacks the entry.
        """
        try:
            async with asyncio.timeout(self._config.request_timeout_ms / 1000):
                if not self.replayed:
                    await self._has_replayed.wait()
                if self.applied_index < index:
                    if self.behind and index > self.committed_index:
                        raise NotApplied
                    await self._wait_applied(index)
        except TimeoutError:
            raise NotApplied from None

    async def _wait_applied(self, index: int) -> None:
        self._tickets += 1
        waiter = (index, self._tickets, self._loop.create_future())
        heapq.heappush(self._waiting, waiter)
        try:
            await waiter[2]
        except BaseException:
            # Clients choose the index, so it may never come. Do not leak the waiter.
            if waiter in self._waiting:
                self._waiting.remove(waiter)
                heapq.heapify(self._waiting)
            raise

    def close(self) -> None:
        if self._reader is not None:
            self._reader.close()
