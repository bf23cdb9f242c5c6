"""The worker's end of the IPC socket: sends requests to the Raft process and dispatches its answers.

Proposals are sent in batches (`batch_timer.py`), and reads share rounds (`read_rounds.py`). A post that must catch up
with the leader first waits for a batch of other posts instead of a round, if there is one.

Cython twin: `server/core/services/link/_post_link.pyx`.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Iterator
from functools import partial
from itertools import compress
from math import inf
from typing import Any, NamedTuple, cast

import orjson
from msgspec import Struct

from raftchat.common.units import rfc3339
from raftchat.config import Config
from raftchat.ipc import file_requests, frames
from raftchat.ipc.file_requests import Holding
from raftchat.ipc.frames import FrameType, Hello, Leader, Refusal
from raftchat.ipc.membership_requests import Change, ChangeResult
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.core.services.link._post_link import PostLink
from raftchat.server.core.services.link.batch_timer import BatchTimer
from raftchat.server.core.services.link.pending import PendingPosts
from raftchat.server.core.services.link.read_rounds import ReadRounds

log = logging.getLogger(__name__)

_EXPIRE_INTERVAL_MS = 250


class _Batch(NamedTuple):
    records: list[bytes]
    waiting: list[Callable[[Outcome], None]]
    others: list[bytes]
    """As `RaftLink.propose` takes them: all are empty, or none."""
    size_bytes: int


class _Carrier(Struct, frozen=True):
    """Takes the place of a batch's last callback. Calling it also ends the wait of those who catch up by the batch."""

    resolve: Callable[[Outcome], None]
    end_wait: Callable[[int], None]

    def __call__(self, outcome: Outcome) -> None:
        self.resolve(outcome)
        self.end_wait(outcome.id if isinstance(outcome, Posted) else 0)


class Listener(NamedTuple):
    """Who hears what the Raft process tells unasked (`ipc/frames.py`). Each is called as its frame arrives."""

    hello: Callable[[Hello], None]
    segment: Callable[[int, int, int], None]
    indexed: Callable[[int], None]
    dropped: Callable[[int], None]
    commit: Callable[[int], None]
    leader: Callable[[Leader], None]
    signal: Callable[[bytes], None]
    iterate: Callable[[], None]
    """Called once after all frames that arrived together."""
    lost: Callable[[Exception | None], None]
    """The connection has ended."""
    join: Callable[[int, bytes], None] = lambda context, request: None
    """A newcomer asks. Answer with `answer_join`."""
    time: Callable[[int | None], None] = lambda offset_ms: None


class RaftLink(PostLink, asyncio.Protocol):
    def __init__(
        self, config: Config, loop: asyncio.AbstractEventLoop, pending: PendingPosts, listener: Listener
    ) -> None:
        super().__init__(config, loop, pending, listener.commit, listener.iterate)
        self.leader = Leader(0, 0, False)
        self._listener = listener
        self.node_id: int | None = None
        self._config = config
        self._loop = loop
        self._batch_timer = BatchTimer(config, loop, self._send_outbox)
        self._catching_up: list[Callable[[int], None]] = []
        """Those who catch up by the next batch."""
        self.read_rounds = ReadRounds(
            lambda context: self._send(frames.encode_read(context)),
            BatchTimer(config, loop, lambda: self.read_rounds.start(), config.read_return_max_ms),
        )
        self.waiting = self.read_rounds.waiting
        """Reads for the next round."""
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
            FrameType.TIME: lambda body: listener.time(frames.decode_time(body)),
            FrameType.JOIN: self._on_join,
            FrameType.LEADER: self._on_leader,
            FrameType.ACCEPTED: lambda body: self._on_accepted(bytes(body)),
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
        return self.read_rounds.rounds

    @property
    def leads(self) -> bool:
        """Whether this node is the leader, as far as it knows."""
        return self.leader.node_id == self.node_id

    # What the routes ask for

    def propose_after(self, before: bytes, record: bytes, resolve: Callable[[Outcome], None]) -> None:
        """Propose two entries in one batch, so that none comes between them. `resolve` gets the second's outcome."""
        if self.connected:
            self._propose([before, record], [lambda outcome: None, resolve], [b"", b""], len(before) + len(record))
        else:
            resolve(Failure.NO_LEADER)

    def catch_up(self, resolve: Callable[[int], None]) -> None:
        """Like `read`, for a post. It needs no round while others post.

        An entry that is appended after this call follows all that was committed before it. So the commit of the next
        batch proves as much as a round does.
        """
        if not self.connected:
            resolve(0)
        elif self._is_quiet and not self._flushing and not self.read_rounds:
            self.read_rounds.join(self._deadline_ms(), resolve)
            self.read_rounds.start()
        else:
            self._is_quiet = False
            self._catching_up.append(resolve)
            self._flush_soon()

    def read(self, resolve: Callable[[int], None]) -> None:
        """Call `resolve` once with the index to apply before a linearizable read; 0: no leader confirms one in time."""
        if not self.connected:
            resolve(0)
            return
        deadline_ms = self._deadline_ms()
        self.read_rounds.join(deadline_ms, resolve)
        self._flush_soon()
        # For the rest of this loop iteration, the fast path may add reads directly.
        self.waiting.deadline_ms = deadline_ms

    def read_index(self, *, to_post: bool = False) -> asyncio.Future[int]:
        """`read`, or else `catch_up`, as a future."""
        future: asyncio.Future[int] = self._loop.create_future()

        def resolve(index: int) -> None:
            if not future.done():
                future.set_result(index)

        (self.catch_up if to_post else self.read)(resolve)
        return future

    async def status(self, timeout_ms: int, *, view: bool = False) -> dict[str, Any]:
        """The Raft process's status. `view` adds what the other members report, if they can be reached.

        Raises TimeoutError or ConnectionError if there is no answer.
        """
        answer = await self._ask(lambda context: frames.encode_status(context, view=view), timeout_ms)
        status: dict[str, Any] = orjson.loads(answer)
        return status

    async def join_port(self, timeout_ms: int) -> dict[str, Any]:
        """What a join token needs (`node/newcomers.py`). Raises as `status`."""
        answer = await self._ask(partial(frames.encode_numbered, FrameType.JOIN_PORT), timeout_ms)
        return dict(orjson.loads(answer))

    async def find_post(self, meta: bytes, other: bytes) -> Outcome | None:
        """The outcome of the same post under the same key, if this node's log has one. Proposes nothing."""
        timeout_ms = self._config.request_timeout_ms
        try:
            answer = await self._ask(lambda context: frames.encode_find_post(context, meta, other), timeout_ms)
        except TimeoutError, ConnectionError:
            return Failure.UNKNOWN
        if (found := orjson.loads(answer)) is None:
            return None
        id, time_ms, is_committed = found
        return Posted(id, rfc3339(time_ms), before=True) if is_committed else Failure.UNKNOWN

    def answer_join(self, context: int, answer: bytes) -> None:
        self._send(frames.encode_numbered(FrameType.JOIN, context, answer))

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
        except TimeoutError, ConnectionError:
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

    def send_suspect(self, path: str) -> None:
        self._send(frames.encode_suspect(path))

    def send_fault(self, summary: str) -> None:
        self._send(frames.encode_fault(summary))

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
        _, waiting, _ = self.outbox.empty()
        self._batch_timer.stop()
        for resolve in waiting:
            resolve(Failure.NO_LEADER)
        catching_up, self._catching_up = self._catching_up, []
        _resolve_all(catching_up, 0)
        self._keyed_batches.clear()
        self.pending.abandon()
        self.waiting.deadline_ms = 0
        self.read_rounds.expire(inf)
        for future, error in self._requests.values():
            if not future.done():
                future.set_exception(error("the Raft process is gone"))
        self._listener.lost(exc)

    def close(self) -> None:
        if self._transport is not None:
            self._transport.close()

    def _on_bad_frame(self, error: frames.BadFrame) -> None:
        log.error("The Raft process sent an invalid frame", exc_info=error)
        self.close()

    def _on_decided(self, count: int) -> None:
        self._batch_timer.decided(count)
        if self.outbox or self._catching_up:
            # Deferred, so that posts already waiting in socket buffers join the batch.
            self._flush_soon()

    def _answer_reads(self) -> None:
        answered, self._answered = self._answered, None
        if answered is not None:
            self.read_rounds.answer(*answered)

    def _on_hello(self, body: memoryview) -> None:
        hello = frames.decode_hello(body)
        self.node_id = hello.node_id
        self._listener.hello(hello)

    def _on_refused(self, body: memoryview) -> None:
        batch, reason = frames.decode_refused(body)
        if (retry := self._retries.pop(batch, None)) is not None:
            if self.pending.take_back(batch):
                self.read(retry)
            return
        records, others = self._keyed_batches.pop(batch, ([], []))
        if reason is not Refusal.ONE_BY_ONE:
            self.pending.refuse(batch, reason)
            return
        waiting = self.pending.take_back(batch)
        if waiting and isinstance(carrier := waiting[-1], _Carrier):
            # Alone, its post may turn out to repeat an earlier entry, which proves nothing.
            waiting[-1] = carrier.resolve
            carrier.end_wait(0)
        for record, resolve, other in zip(records, waiting, others, strict=False):
            self._propose([record], [resolve], [other], len(record))

    def _on_read_at(self, body: memoryview) -> None:
        self._answer_reads()
        self._answered = frames.decode_read_at(body)

    def _on_leader(self, body: memoryview) -> None:
        self.leader = frames.decode_leader(body)
        self._listener.leader(self.leader)

    def _on_join(self, body: memoryview) -> None:
        context, request = frames.decode_numbered(body)
        self._listener.join(context, bytes(request))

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
        waiting = len(self.outbox) + len(self._catching_up)
        if waiting and not self._batch_timer.holds(waiting, self._in_flight()):
            self._send_outbox()
        self.read_rounds.begin()

    def _send_outbox(self) -> None:
        if not self.connected:
            return
        batches = list(self._batches(self.outbox.size_bytes, *self.outbox.empty()))
        if self._catching_up:
            catching_up, self._catching_up = self._catching_up, []
            # The leader appends a batch of several records as new entries, or not at all.
            waiting = next((batch.waiting for batch in batches if len(batch.records) > 1), None)
            if waiting is None:
                self.read(partial(_resolve_all, catching_up))
            else:
                self._carried += len(catching_up)
                waiting[-1] = _Carrier(waiting[-1], partial(self._end_wait, catching_up, self._deadline_ms()))
        if batches:
            # One write lets the Raft process read the batches together, so they share one replication and one flush.
            self._send(b"".join([self._begin_batch(*batch) for batch in batches]))

    def _batches(
        self, size_bytes: int, records: list[bytes], waiting: list[Callable[[Outcome], None]], others: list[bytes]
    ) -> Iterator[_Batch]:
        """Records with keys get batches of their own: those may have to be sent again, after later ones."""
        if any(others) and not all(others):
            for chosen in ([not other for other in others], others):
                kept = list(compress(records, chosen))
                yield from self._batches(
                    sum(map(len, kept)), kept, list(compress(waiting, chosen)), list(compress(others, chosen))
                )
        elif size_bytes > self._config.proposal_batch_max_bytes:
            for part, part_bytes in self._parts(records):
                yield _Batch(records[part], waiting[part], others[part], part_bytes)
        elif records:
            yield _Batch(records, waiting, others, size_bytes)

    def _end_wait(self, catching_up: list[Callable[[int], None]], deadline_ms: float, index: int) -> None:
        """`index`: of their batch's last entry. 0: it was not committed, so they ask the leader if time is left."""
        self._carried -= len(catching_up)
        if index or self._loop.time() * 1000 >= deadline_ms:
            _resolve_all(catching_up, index)
        else:
            self.read(partial(_resolve_all, catching_up))

    def _parts(self, records: list[bytes]) -> Iterator[tuple[slice, int]]:
        """Split records into batches within the size limit. Yields each batch's slice and size in bytes."""
        start = size_bytes = 0
        for stop, record in enumerate(records):
            if stop > start and size_bytes + len(record) > self._config.proposal_batch_max_bytes:
                yield slice(start, stop), size_bytes
                start, size_bytes = stop, 0
            size_bytes += len(record)
        yield slice(start, len(records)), size_bytes

    def _expire(self) -> None:
        if self.connected:
            now_ms = self._loop.time() * 1000
            self.pending.expire(now_ms)
            self.read_rounds.expire(now_ms)
            self._loop.call_later(_EXPIRE_INTERVAL_MS / 1000, self._expire)


def _resolve_all(waiting: list[Callable[[int], None]], index: int) -> None:
    for resolve in waiting:
        resolve(index)
