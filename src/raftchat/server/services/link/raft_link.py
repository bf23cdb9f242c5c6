"""The worker's end of the IPC socket: sends requests to the Raft process and dispatches its answers.

Proposals are sent in batches (`batch_timer.py`), and reads share rounds (`read_rounds.py`).
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Iterator
from math import inf
from typing import Any, NamedTuple, cast

import orjson

from raftchat.config import Config
from raftchat.ipc import file_requests, frames
from raftchat.ipc.file_requests import Holding
from raftchat.ipc.frames import FrameType, Hello, Leader, Refusal, encode_propose_keyed
from raftchat.ipc.membership_requests import Change, ChangeResult
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.server.services._fast_posts import Outbox
from raftchat.server.services.link.batch_timer import BatchTimer
from raftchat.server.services.link.pending import PendingPosts
from raftchat.server.services.link.read_rounds import ReadRounds

log = logging.getLogger(__name__)

_EXPIRE_INTERVAL_MS = 250


class KeyedRecord(NamedTuple):
    record: bytes
    other: bytes
    """Digest of its key's other form (`chat.keys.other_form`)."""


class Listener(NamedTuple):
    """Who hears what the Raft process tells unasked (`ipc/frames.py`). Each is called as its frame arrives."""

    hello: Callable[[Hello], None]
    segment: Callable[[int, int, int], None]
    indexed: Callable[[int], None]
    dropped: Callable[[int], None]
    commit: Callable[[int], None]
    leader: Callable[[Leader], None]
    signal: Callable[[bytes], None]
    turn: Callable[[], None]
    """Called once after all frames that arrived together."""
    lost: Callable[[Exception | None], None]
    """The connection has ended."""


class RaftLink(asyncio.Protocol):
    def __init__(
        self, config: Config, loop: asyncio.AbstractEventLoop, pending: PendingPosts, listener: Listener
    ) -> None:
        self.leader = Leader(0, 0, False)
        self.pending = pending
        self._listener = listener
        self._node_id: int | None = None
        self.connected = False
        self._config = config
        self._loop = loop
        self._reader = frames.FrameReader(config.ipc_frame_max_bytes)
        self._transport: asyncio.Transport | None = None
        self._batch = 0
        self.outbox = Outbox()
        """The proposals for the next batch."""
        self._batch_timer = BatchTimer(config, loop, self._send_outbox)
        self._keyed: list[tuple[KeyedRecord, Callable[[Outcome], None]]] = []
        self._keyed_batches: dict[int, list[KeyedRecord]] = {}
        """The records of each keyed batch, until it is accepted or refused."""
        self._flushing = False
        self._write_paused = False
        """The Raft process is not reading. Timed-out proposals are no longer pending, but still fill the buffer."""
        self._rounds = ReadRounds(
            lambda context: self._send(frames.encode_read(context)),
            BatchTimer(config, loop, lambda: self._rounds.start(), config.read_return_max_ms),
        )
        self.waiting = self._rounds.waiting
        """Reads for the next round."""
        self._answered: tuple[int, int] | None = None
        """(context, index) of a read round that was answered in the frames being processed."""
        self._context = 0
        """The number of the last request made by `_ask`."""
        self._requests: dict[int, tuple[asyncio.Future[Any], type[Exception]]] = {}
        """By that number: the future of its answer, and what it raises if the connection is lost meanwhile."""
        self._handlers: dict[int, Callable[[memoryview], None]] = {
            FrameType.HELLO: self._on_hello,
            FrameType.SEGMENT: lambda body: listener.segment(*frames.decode_segment(body)),
            FrameType.INDEXED: lambda body: listener.indexed(frames.decode_u64(body)),
            FrameType.DROPPED: lambda body: listener.dropped(frames.decode_u64(body)),
            FrameType.COMMIT: lambda body: listener.commit(frames.decode_u64(body)),
            FrameType.SIGNAL: lambda body: listener.signal(frames.decode_signal(body)[1]),
            FrameType.LEADER: self._on_leader,
            FrameType.ACCEPTED: self._on_accepted,
            FrameType.REFUSED: self._on_refused,
            FrameType.READ_AT: self._on_read_at,
            FrameType.STATUS_IS: self._on_status,
            FrameType.CHANGED: lambda body: self._resolve(*frames.decode_changed(body)),
            FrameType.FILES_ARE: lambda body: self._resolve(*file_requests.decode_answer(body)),
            FrameType.ATTEMPTED: lambda body: self._resolve(*frames.decode_attempted(body)),
        }

    @property
    def rounds(self) -> int:
        """Rounds of linearizable reads begun so far."""
        return self._rounds.rounds

    @property
    def leads(self) -> bool:
        """Whether this node is the leader, as far as it knows."""
        return self.leader.node_id == self._node_id

    # What the routes ask for

    def propose(self, record: bytes, resolve: Callable[[Outcome], None]) -> None:
        """Propose an unstamped record. `resolve` is called exactly once, at the latest on timeout."""
        if self._can_propose(resolve):
            self.outbox.add(record, resolve)
            self._flush_soon()
            # For the rest of this loop turn, the fast path may add posts to the outbox directly.
            self.outbox.open_bytes = self._config.uncommitted_max_bytes - self.pending.size_bytes

    def propose_alone(self, record: bytes, resolve: Callable[[Outcome], None]) -> None:
        """Propose a command at once, in its own batch: a full disk refuses every batch that contains a post."""
        if self._can_propose(resolve):
            self._propose([record], [resolve], len(record), self._deadline_ms())

    def propose_keyed(self, record: KeyedRecord, resolve: Callable[[Outcome], None]) -> None:
        """Propose a record with an idempotency key. These are batched separately, as they may have to be resent."""
        if self._can_propose(resolve):
            self._keyed.append((record, resolve))
            self._flush_soon()

    def _can_propose(self, resolve: Callable[[Outcome], None]) -> bool:
        """Whether a proposal can be sent. If not, `resolve` has been called with the failure."""
        if not self.connected:
            resolve(Failure.NO_LEADER)
        elif (
            self._write_paused or self.pending.size_bytes + self.outbox.size_bytes > self._config.uncommitted_max_bytes
        ):
            resolve(Failure.OVERLOADED)
        else:
            return True
        return False

    def read(self, resolve: Callable[[int], None]) -> None:
        """Call `resolve` once with the index to apply before a linearizable read; 0: no leader confirms one in time."""
        if not self.connected:
            resolve(0)
            return
        deadline_ms = self._deadline_ms()
        self._rounds.join(deadline_ms, resolve)
        self._flush_soon()
        # For the rest of this loop turn, the fast path may add reads directly.
        self.waiting.deadline_ms = deadline_ms

    def read_index(self) -> asyncio.Future[int]:
        """`read` as a future."""
        future: asyncio.Future[int] = self._loop.create_future()

        def resolve(index: int) -> None:
            if not future.done():
                future.set_result(index)

        self.read(resolve)
        return future

    async def status(self, timeout_ms: int, *, view: bool = False) -> dict[str, Any]:
        """The Raft process's status. `view` adds what the other members report, if they can be reached.

        Raises TimeoutError or ConnectionError if there is no answer.
        """
        answer = await self._ask(lambda context: frames.encode_status(context, view=view), timeout_ms)
        status: dict[str, Any] = orjson.loads(answer)
        return status

    async def change(self, change: Change, timeout_ms: int) -> ChangeResult:
        """Request a membership change and return its outcome.

        Raises TimeoutError if the outcome is unknown, and ConnectionError if the request was certainly not sent.
        """
        result: ChangeResult = await self._ask(
            lambda context: frames.encode_change(context, change), timeout_ms, TimeoutError
        )
        return result

    async def attempt(self, account: bytes, address: bytes, *, near: bool, timeout_ms: int) -> int:
        """Ask to try a password. Returns the milliseconds to wait, or 0 if the attempt is allowed and was counted.

        Raises TimeoutError or ConnectionError if there is no answer.
        """
        wait_ms: int = await self._ask(
            lambda context: frames.encode_attempt(context, account, address, near=near), timeout_ms
        )
        return wait_ms

    async def files(self, request: dict[str, Any]) -> tuple[Holding, bytes]:
        """Send a request of `ipc/file_requests.py`. FAILED if there is no answer."""
        timeout_ms = self._config.file_request_timeout_ms
        try:
            holding, answer = await self._ask(lambda number: file_requests.encode_request(number, request), timeout_ms)
        except (TimeoutError, ConnectionError):
            return Holding.FAILED, b""
        return holding, answer

    async def _ask(
        self, encode: Callable[[int], bytes], timeout_ms: int, if_lost: type[Exception] = ConnectionError
    ) -> Any:
        """Send the frame `encode(context)` and wait for the answer with the same context."""
        if not self.connected or self._write_paused:
            raise ConnectionError("the Raft process is not connected, or does not read")
        self._context += 1
        context = self._context
        future = self._loop.create_future()
        self._requests[context] = future, if_lost
        try:
            self._send(encode(context))
            async with asyncio.timeout(timeout_ms / 1000):
                return await future
        finally:
            del self._requests[context]

    def _resolve(self, context: int, answer: object) -> None:
        if context in self._requests and not (future := self._requests[context][0]).done():
            future.set_result(answer)

    def send_password_correct(self, account: bytes, address: bytes, *, near: bool) -> None:
        """Report that the password of an attempt was correct."""
        self._send(frames.encode_attempt(0, account, address, near=near, right=True))

    def send_signal(self, payload: bytes, *, ordered: bool) -> None:
        if not self._write_paused:
            self._send(frames.encode_signal(payload, ordered=ordered))

    def send_counters(self, counters: dict[str, int | float]) -> None:
        self._send(frames.encode_counters(counters))

    def send_bad_index(self, sequence: int) -> None:
        self._send(frames.encode_bad_index(sequence))

    def send_serving(self) -> None:
        self._send(frames.encode_serving())

    # asyncio.Protocol

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._transport.set_write_buffer_limits(high=self._config.uncommitted_max_bytes)
        self.connected = True
        self._send(frames.encode_begin())
        self._expire()

    def pause_writing(self) -> None:
        self._write_paused = True
        self.outbox.open_bytes = 0

    def resume_writing(self) -> None:
        self._write_paused = False

    def connection_lost(self, exc: Exception | None) -> None:
        self.connected = False
        self.leader = Leader(0, 0, False)
        _, waiting = self.outbox.empty()
        self._batch_timer.stop()
        keyed, self._keyed = self._keyed, []
        for resolve in [*waiting, *(resolve for _, resolve in keyed)]:
            resolve(Failure.NO_LEADER)
        self._keyed_batches.clear()
        self.pending.abandon()
        self.waiting.deadline_ms = 0
        self._rounds.expire(inf)
        for future, error in self._requests.values():
            if not future.done():
                future.set_exception(error("the Raft process is gone"))
        self._listener.lost(exc)

    def data_received(self, data: bytes) -> None:
        in_flight = self.pending.posts
        try:
            for frame_type, body in self._reader.feed(data):
                handler = self._handlers.get(frame_type)
                if handler is None:
                    raise frames.BadFrame(f"unknown type {frame_type}")
                handler(body)
        except frames.BadFrame:
            log.exception("The Raft process sent an invalid frame")
            self.close()
            return
        self._listener.turn()
        if self._answered is not None:
            # Answer after the listener's turn, which may have applied the entries that these reads need.
            answered, self._answered = self._answered, None
            self._rounds.answer(*answered)
        if self.pending.posts < in_flight:
            self._batch_timer.decided(in_flight - self.pending.posts)
            if self.outbox:
                # Deferred, so that posts already waiting in socket buffers join the batch.
                self._flush_soon()

    def close(self) -> None:
        if self._transport is not None:
            self._transport.close()

    def _on_hello(self, body: memoryview) -> None:
        hello = frames.decode_hello(body)
        self._node_id = hello.node_id
        self._listener.hello(hello)

    def _on_accepted(self, body: memoryview) -> None:
        accepted = frames.decode_accepted(body)
        if self._keyed_batches:
            self._keyed_batches.pop(accepted.batch, None)
        self.pending.accept(accepted)

    def _on_refused(self, body: memoryview) -> None:
        batch, reason = frames.decode_refused(body)
        records = self._keyed_batches.pop(batch, [])
        if reason is not Refusal.ONE_BY_ONE:
            self.pending.refuse(batch, reason)
            return
        for record, resolve in zip(records, self.pending.take_back(batch), strict=False):
            self._propose_keyed([record], [resolve], len(record.record))

    def _on_read_at(self, body: memoryview) -> None:
        if self._answered is not None:
            self._rounds.answer(*self._answered)
        self._answered = frames.decode_read_at(body)

    def _on_leader(self, body: memoryview) -> None:
        self.leader = frames.decode_leader(body)
        self._listener.leader(self.leader)

    def _on_status(self, body: memoryview) -> None:
        context, status = frames.decode_numbered(body)
        self._resolve(context, bytes(status))

    def _send(self, frame: bytes) -> None:
        if self.connected and self._transport is not None:
            self._transport.write(frame)

    def _deadline_ms(self) -> float:
        return self._loop.time() * 1000 + self._config.request_timeout_ms

    def _flush_soon(self) -> None:
        if not self._flushing:
            self._flushing = True
            self._loop.call_soon(self._flush)

    def _flush(self) -> None:
        self._flushing = False
        self.outbox.open_bytes = 0
        self.waiting.deadline_ms = 0
        if self.outbox and not self._batch_timer.holds(len(self.outbox), self.pending.posts):
            self._send_outbox()
        if self._keyed and self.connected:
            keyed, self._keyed = self._keyed, []
            records, waiting = [record for record, _ in keyed], [resolve for _, resolve in keyed]
            for part, size_bytes in self._parts([record for record, _ in records]):
                self._propose_keyed(records[part], waiting[part], size_bytes)
        self._rounds.begin()

    def _send_outbox(self) -> None:
        if self.outbox and self.connected:
            deadline_ms = self._deadline_ms()
            total_bytes = self.outbox.size_bytes
            records, waiting = self.outbox.empty()
            if total_bytes <= self._config.proposal_batch_max_bytes:
                self._propose(records, waiting, total_bytes, deadline_ms)
                return
            for part, size_bytes in self._parts(records):
                self._propose(records[part], waiting[part], size_bytes, deadline_ms)

    def _propose(
        self, records: list[bytes], waiting: list[Callable[[Outcome], None]], size_bytes: int, deadline_ms: float
    ) -> None:
        self._remember(waiting, size_bytes, deadline_ms)
        self._send(frames.encode_propose(self._batch, records))

    def _remember(self, waiting: list[Callable[[Outcome], None]], size_bytes: int, deadline_ms: float) -> None:
        """Register a new batch as pending. Afterwards `_batch` is its number."""
        self._batch += 1
        self.pending.propose(self._batch, waiting, size_bytes, deadline_ms)

    def _parts(self, records: list[bytes]) -> Iterator[tuple[slice, int]]:
        """Split records into batches within the size limit. Yields each batch's slice and size in bytes."""
        start = size_bytes = 0
        for stop, record in enumerate(records):
            if stop > start and size_bytes + len(record) > self._config.proposal_batch_max_bytes:
                yield slice(start, stop), size_bytes
                start, size_bytes = stop, 0
            size_bytes += len(record)
        yield slice(start, len(records)), size_bytes

    def _propose_keyed(
        self, records: list[KeyedRecord], waiting: list[Callable[[Outcome], None]], size_bytes: int
    ) -> None:
        self._remember(waiting, size_bytes, self._deadline_ms())
        self._keyed_batches[self._batch] = records
        packed, others = zip(*records, strict=True)
        self._send(encode_propose_keyed(self._batch, packed, others))

    def _expire(self) -> None:
        if self.connected:
            now_ms = self._loop.time() * 1000
            self.pending.expire(now_ms)
            self._rounds.expire(now_ms)
            self._loop.call_later(_EXPIRE_INTERVAL_MS / 1000, self._expire)
