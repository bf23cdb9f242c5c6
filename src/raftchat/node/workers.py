"""The Raft process's connections to its workers: translates between `ipc/frames.py` and calls of the driver."""

from __future__ import annotations

import asyncio
import logging
import os
import socket
import time
from collections import Counter
from collections.abc import Callable, Sequence
from functools import partial
from itertools import count
from typing import Any, cast

import orjson

from raftchat._log import Segment, suspects
from raftchat.chat.accounts.attempts import LoginSource
from raftchat.config import MIB, Config
from raftchat.ipc import file_requests, frames
from raftchat.ipc.event_loop import serve_socket
from raftchat.ipc.file_requests import Holding
from raftchat.ipc.frames import (
    BadFrame,
    Buffer,
    FrameReader,
    FrameType,
    Hello,
    Leader,
    Refusal,
    decode_propose_keyed,
)
from raftchat.ipc.membership_requests import ChangeResult
from raftchat.node._outbox import Outbox
from raftchat.node.driver import Driver
from raftchat.node.login_attempts import LoginLimiter
from raftchat.node.read_marks import ReadMarks
from raftchat.node.request_queue import Client
from raftchat.peers.join_port import CONNECTIONS_MAX

log = logging.getLogger(__name__)

GAUGE_SUFFIXES = ("_open", "_pending")
"""Counters with these suffixes are gauges. They are dropped when their worker ends."""
LATE_SIGNALS_MAX_BYTES = 4 * MIB
"""Signals that wait for a busy worker: the notification claims of about 60,000 pages."""


class Workers:
    """All connected workers. `on_input` is called when their input needs an iteration."""

    def __init__(
        self,
        config: Config,
        hello: Callable[[], Hello],
        segments: Callable[[], Sequence[Segment]],
        indexed: Callable[[int], bool],
        status: Callable[[], bytes],
        view: Callable[[Callable[[bytes], None]], None],
        on_input: Callable[[], None],
        on_serving: Callable[[int], None],
        on_bad_index: Callable[[int], None],
        now_ms: Callable[[], float],
    ) -> None:
        """`hello()`: the greeting for a new worker. `segments()`: all segments, in order.
        `indexed(sequence)`: whether that segment's index is usable. `on_bad_index(sequence)` rebuilds it.
        `status()`: this node's status. `view(reply)`: see `MemberReports.ask`.
        `on_serving(worker number)`. `now_ms()`: the clock of the driver's iterations."""
        self.config = config
        self.hello = hello
        self.status = status
        self.view = view
        self.on_input = on_input
        self.on_serving = on_serving
        self.on_bad_index = on_bad_index
        self.now_ms = now_ms
        self.requests: Driver | None = None
        self.attempts: LoginLimiter | None = None
        """Both are set once, before the first worker connects."""
        self.on_signal: Callable[[bool, bytes], None] = lambda ordered, payload: None
        self.on_files: Callable[[dict[str, Any], Callable[[Holding, bytes], None]], None] = lambda request, reply: (
            reply(Holding.FAILED, b"")
        )
        self.describe_join_port: Callable[[], bytes] = lambda: b"{}"
        self.read_marks = ReadMarks(
            config, self.propose, lambda s, then: asyncio.get_running_loop().call_later(s, then)
        )
        self._segments = segments
        self._indexed = indexed
        self._workers: list[Worker] = []
        self._commit_index = 0
        self._leader = Leader(0, 0, False)
        self._time_offset_ms: int | None = None
        self._ended: Counter[str] = Counter()
        """Counters of workers that have ended, so that sums never decrease."""
        self._last_fault: tuple[str, float] | None = None

    async def connect(self, number: int, sock: socket.socket) -> None:
        """Serve a worker over its connected Unix socket."""
        await serve_socket(lambda: Worker(self, number), sock)

    # The driver's `Clients`

    def segments_changed(self) -> None:
        for worker in self._workers:
            worker.announce(self._segments())

    def indexed(self, sequence: int) -> None:
        """Announce that a segment's index is usable."""
        for worker in self._workers:
            worker.put(frames.encode_indexed(sequence))

    def commit(self, index: int) -> None:
        self._commit_index = index
        for worker in self._workers:
            worker.commit(index)

    def leader(self, leader: Leader) -> None:
        self._leader = leader
        for worker in self._workers:
            worker.leader(leader)

    def cluster_time(self, offset_ms: int | None) -> None:
        """Announce a new `ClusterTime.offset_ms`."""
        self._time_offset_ms = offset_ms
        for worker in self._workers:
            worker.put(frames.encode_time(offset_ms))

    def flush(self) -> None:
        """Write this iteration's output, in one call per worker."""
        for worker in self._workers:
            worker.flush()

    def signal(self, payload: bytes) -> None:
        for worker in self._workers:
            worker.signal(payload)

    def ask_to_admit(self, request: bytes, reply: Callable[[bytes], None]) -> bool:
        """See `newcomers.AskWorker`."""
        if self._workers:
            self._workers[0].ask_to_admit(request, reply)
        return bool(self._workers)

    def counters(self) -> dict[str, int | float]:
        """Sums over all workers since the node was started."""
        sums: dict[str, int | float] = dict(self._ended)
        for worker in self._workers:
            for name, value in worker.counters.items():
                sums[name] = sums.get(name, 0) + value
        return sums

    def internal_error(self) -> dict[str, Any]:
        """The field `InternalError` of this node's member in `GET /raft`. Empty if no worker has had one."""
        if self._last_fault is None:
            return {}
        summary, at_ms = self._last_fault
        return {"InternalError": {"Summary": summary, "AgoMs": max(0, round(self.now_ms() - at_ms))}}

    @property
    def are_serving(self) -> bool:
        """Whether a worker answers clients."""
        return any(worker.is_serving for worker in self._workers)

    def __len__(self) -> int:
        return len(self._workers)

    # Called by Worker

    def propose(self, client: Client, batch: int, records: Buffer) -> None:
        assert self.requests is not None
        self.requests.propose(client, batch, records)
        self.on_input()

    def begin(self, worker: Worker) -> None:
        """Send the initial state. This waits for BEGIN, because the snapshot could be deleted during a slow start."""
        if worker in self._workers:
            raise BadFrame("a second BEGIN")
        segments = self._segments()
        worker.put(frames.encode_hello(self.hello()))
        worker.announce(segments)
        for segment in segments:
            if self._indexed(segment.sequence):
                worker.put(frames.encode_indexed(segment.sequence))
        if self._time_offset_ms is not None:
            worker.put(frames.encode_time(self._time_offset_ms))
        worker.commit(self._commit_index)
        worker.leader(self._leader)
        self._workers.append(worker)
        worker.flush()

    def note_fault(self, summary: str) -> None:
        self._last_fault = summary, self.now_ms()

    def closed(self, worker: Worker) -> None:
        if worker in self._workers:
            self._workers.remove(worker)
        for name, value in worker.counters.items():
            if not name.endswith(GAUGE_SUFFIXES):
                self._ended[name] += value  # type: ignore[assignment]  # seconds are floats


class Worker(Outbox, asyncio.Protocol):
    """One worker's connection."""

    def __init__(self, workers: Workers, number: int) -> None:
        self.number = number
        self.is_serving = False
        self.counters: dict[str, int | float] = {}
        self._workers = workers
        self._reader = FrameReader(workers.config.ipc_frame_max_bytes)
        self._announced: set[tuple[int, int]] = set()
        """(sequence, revision)."""
        self._first_index = 0
        """Base index of the oldest announced segment."""
        self._late_signal_bytes = 0
        """Of the signals that came while writing was paused."""
        self._has_signals = False
        self._loop = asyncio.get_running_loop()
        super().__init__(workers.config, self._loop)
        self._admissions: dict[int, Callable[[bytes], None]] = {}
        """By context, the callbacks for its answers to newcomers."""
        self._contexts = count()

    # asyncio.Protocol

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)

    def data_received(self, data: bytes) -> None:
        requests = self._workers.requests
        assert requests is not None
        try:
            arrived = self._reader.feed(data)
            for kind, body in arrived:
                if kind == FrameType.PROPOSE_KEYED:
                    self.note_request()
                    self._propose(*decode_propose_keyed(body), len(arrived) == 1)
                elif kind == FrameType.PROPOSE:
                    batch, records = frames.decode_propose(body)
                    self.note_request()
                    if not self._workers.read_marks.take(self, batch, records):
                        self._propose(batch, records, b"", len(arrived) == 1)
                elif kind == FrameType.PROPOSE_NEXT:
                    self.note_request()
                    self._propose_next(*frames.decode_numbered(body))
                elif kind == FrameType.READ:
                    self.note_request()
                    if requests.read(self, frames.decode_u64(body), self._workers.now_ms()):
                        self._workers.on_input()
                else:
                    self._take_rare(kind, body)
        except BadFrame as error:
            log.error("A worker sent a bad frame, disconnecting it: %s", error, extra={"worker": self.number})
            assert self.transport is not None
            self.transport.abort()

    def _propose(self, batch: int, records: Buffer, others: bytes, is_alone: bool) -> None:
        """Propose a batch, in a short iteration if it came alone. Batches that came together share an iteration and a
        flush."""
        workers, wall_ms = self._workers, time.time_ns() // 1_000_000
        assert workers.requests is not None
        if not (is_alone and workers.requests.short.propose(self, batch, records, others, workers.now_ms(), wall_ms)):
            workers.requests.propose(self, batch, records, others)
            workers.on_input()

    def _propose_next(self, last_index: int, body: memoryview) -> None:
        workers, wall_ms = self._workers, time.time_ns() // 1_000_000
        batch, records, others = decode_propose_keyed(body)
        assert workers.requests is not None
        if not workers.requests.short.propose(self, batch, records, others, workers.now_ms(), wall_ms, last_index):
            self.refused(batch, Refusal.OVERLOADED)
            self.flush()

    def _take_rare(self, kind: int, body: memoryview) -> None:
        """All frames but those of posts and reads. Raises BadFrame."""
        workers = self._workers
        assert workers.requests is not None
        assert workers.attempts is not None
        match kind:
            case FrameType.SIGNAL:
                workers.on_signal(*frames.decode_signal(body))
            case FrameType.CHANGE:
                workers.requests.change(self, *frames.decode_change(body))
                workers.on_input()
            case FrameType.COUNTERS:
                self.counters = frames.decode_counters(body)
            case FrameType.STATUS:
                self._send_status(frames.decode_u64(body), workers.status())
            case FrameType.VIEW:
                workers.view(partial(self._send_status, frames.decode_u64(body)))
            case FrameType.ATTEMPT:
                context, account, address, near = frames.decode_attempt(body)
                workers.attempts.ask(LoginSource(account, address, near), partial(self._send_attempt_answer, context))
            case FrameType.RIGHT:
                workers.attempts.right(LoginSource(*frames.decode_attempt(body)[1:]))
            case FrameType.FILES:
                context, request = file_requests.decode_request(body)
                workers.on_files(request, partial(self._send_files_answer, context))
            case FrameType.FIND_POST:
                context, meta, other = frames.decode_find_post(body)
                self._send_status(context, orjson.dumps(workers.requests.find_post(meta, other)))
            case FrameType.JOIN_PORT:
                self._send_status(frames.decode_u64(body), workers.describe_join_port())
            case FrameType.JOIN:
                context, answer = frames.decode_numbered(body)
                if (reply := self._admissions.pop(context, None)) is not None:
                    reply(bytes(answer))
            case FrameType.BAD_INDEX:
                workers.on_bad_index(frames.decode_u64(body))
            case FrameType.SUSPECT:
                suspects.add(os.fsdecode(bytes(body)))
            case FrameType.FAULT:
                workers.note_fault(bytes(body).decode(errors="replace"))
            case FrameType.BEGIN:
                workers.begin(self)
            case FrameType.SERVING:
                self.is_serving = True
                workers.on_serving(self.number)
            case _:
                raise BadFrame(f"unknown type {kind}")

    def ask_to_admit(self, request: bytes, reply: Callable[[bytes], None]) -> None:
        # Anybody can ask, so a worker that hangs must not collect requests without end. The newcomer asks again.
        if len(self._admissions) >= CONNECTIONS_MAX:
            return
        self._admissions[context := next(self._contexts)] = reply
        self.put(frames.encode_numbered(FrameType.JOIN, context, request))
        self.flush()

    def _send_status(self, context: int, status: bytes) -> None:
        self.put(frames.encode_status_is(context, status))
        self.flush()

    def _send_files_answer(self, context: int, holding: Holding, data: bytes) -> None:
        self.put(file_requests.encode_answer(context, holding, data))
        self.flush()

    def _send_attempt_answer(self, context: int, wait_ms: int) -> None:
        self.put(frames.encode_attempted(context, wait_ms))
        self.flush()

    def pause_writing(self) -> None:
        self.is_paused = True

    def resume_writing(self) -> None:
        self.is_paused = False
        self._late_signal_bytes = 0
        self.flush()

    def connection_lost(self, error: Exception | None) -> None:
        self.transport = None
        self._workers.closed(self)

    # Answers and notices

    def refused(self, batch: int, reason: Refusal) -> None:
        self.put(frames.encode_refused(batch, reason))

    def read_at(self, context: int, index: int) -> None:
        self.put(frames.encode_read_at(context, index))

    def changed(self, context: int, result: ChangeResult) -> None:
        self.put(frames.encode_changed(context, result))

    def announce(self, segments: Sequence[Segment]) -> None:
        """Announce new segments, and the new first index if old ones were dropped. `segments` must not be empty."""
        announced, self._announced = self._announced, set()
        for segment in segments:
            name = (segment.sequence, segment.revision)
            self._announced.add(name)
            if name not in announced:
                self.put(frames.encode_segment(segment.sequence, segment.base_index, segment.revision))
        if self._first_index < segments[0].base_index:
            if self._first_index:
                self.put(frames.encode_dropped(segments[0].base_index))
            self._first_index = segments[0].base_index

    def signal(self, payload: bytes) -> None:
        """A worker that is only busy gets it later. One that has stalled misses it, which bounds the memory."""
        if self.is_paused:
            self._late_signal_bytes += len(payload)
            if self._late_signal_bytes > LATE_SIGNALS_MAX_BYTES:
                return
        self.put(frames.encode_signal(payload))
        if not self._has_signals:
            # One write for a burst: a few hundred small ones fill a Unix socket.
            self._has_signals = True
            self._loop.call_soon(self._flush_signals)

    def _flush_signals(self) -> None:
        self._has_signals = False
        self.flush()
