"""The Raft process's end of the IPC sockets, over a real socket pair. The test plays the worker."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import pytest

from raftchat.chat.accounts.attempts import LoginSource
from raftchat.config import Config
from raftchat.ipc import frames
from raftchat.ipc.frames import Accepted, FrameReader, FrameType, Hello, Leader, Refusal
from raftchat.node.workers import LATE_SIGNALS_MAX_BYTES, Worker, Workers
from tests.support.raft.transport import run
from tests.support.storage.fake_segment import Segment
from tests.support.waiting import until

CONFIG = Config()


class Node:
    """`Workers` and what they asked for."""

    def __init__(self) -> None:
        self.asked: list[tuple[Worker, str, int, bytes]] = []
        self.inputs = 0
        self.needs_iteration = True
        self.serving: list[int] = []
        self.bad: list[int] = []
        self.segments = [Segment(1, 1), Segment(2, 10)]
        self.snapshot = "1.snapshot"
        self.indexed: set[int] = set()
        self.views = asyncio.Queue[Callable[[bytes], None]]()
        self.workers = Workers(
            CONFIG,
            lambda: Hello("d/log", 1, 1, "c", self.snapshot),
            lambda: self.segments,
            lambda sequence: sequence in self.indexed,
            lambda: b'{"ID":1}',
            self.views.put_nowait,
            self._input,
            self.serving.append,
            self.bad.append,
            lambda: 0.0,
        )
        self.workers.requests = self
        self.attempts: list[tuple[str, LoginSource]] = []
        self.workers.attempts = self

    def _input(self) -> None:
        self.inputs += 1

    def ask(self, who: LoginSource, tell: Callable[[int], None]) -> None:
        self.attempts.append(("ask", who))
        tell(len(self.attempts))

    def right(self, who: LoginSource) -> None:
        self.attempts.append(("right", who))

    short = SimpleNamespace(propose=lambda *_: False)

    def propose(self, client: Worker, batch: int, records: Any, others: bytes = b"") -> None:
        self.asked.append((client, "propose", batch, bytes(records)))

    def read(self, client: Worker, context: int, now_ms: float | None = None) -> bool:
        self.asked.append((client, "read", context, b""))
        return self.needs_iteration


class FakeWorker:
    """The other end."""

    def __init__(self, sock: socket.socket) -> None:
        self.sock = sock
        self.reader = FrameReader(CONFIG.ipc_frame_max_bytes)
        self.got: list[tuple[int, bytes]] = []

    async def receive(self, count: int) -> list[tuple[int, bytes]]:
        loop = asyncio.get_running_loop()
        async with asyncio.timeout(30):
            while len(self.got) < count:
                data = await loop.sock_recv(self.sock, 65536)
                assert data, "the Raft process closed the connection"
                self.got += [(kind, bytes(body)) for kind, body in self.reader.feed(data)]
        got, self.got = self.got[:count], self.got[count:]
        return got

    async def send(self, data: bytes) -> None:
        await asyncio.get_running_loop().sock_sendall(self.sock, data)


async def connect(node: Node, number: int = 1) -> FakeWorker:
    ours, theirs = socket.socketpair()
    theirs.setblocking(False)
    await node.workers.connect(number, ours)
    worker = FakeWorker(theirs)
    await worker.send(frames.encode_begin())
    segments = [FrameType.SEGMENT] * len(node.segments) + [FrameType.INDEXED] * len(node.indexed)
    kinds = [kind for kind, _ in await worker.receive(3 + len(segments))]
    assert kinds == [FrameType.HELLO, *segments, FrameType.COMMIT, FrameType.LEADER]
    return worker


def test_a_worker_is_told_where_things_stand_and_then_what_changes() -> None:
    async def scenario() -> None:
        node = Node()
        node.workers.commit(7)
        worker = await connect(node)
        node.segments.append(Segment(3, 20))
        node.workers.segments_changed()
        node.workers.leader(Leader(2, 3, True))
        node.workers.commit(21)
        node.workers.commit(22)
        node.workers.flush()
        got = await worker.receive(3)
        assert [kind for kind, _ in got] == [FrameType.SEGMENT, FrameType.COMMIT, FrameType.LEADER]
        assert frames.decode_segment(memoryview(got[0][1])) == (3, 20, 0)
        assert frames.decode_u64(memoryview(got[1][1])) == 22
        assert frames.decode_leader(memoryview(got[2][1])) == Leader(2, 3, True)

    run(scenario())


def test_a_worker_that_takes_long_to_start_begins_with_the_snapshot_that_is_there_by_then() -> None:
    async def scenario() -> None:
        node = Node()
        ours, theirs = socket.socketpair()
        theirs.setblocking(False)
        await node.workers.connect(1, ours)
        node.snapshot = "2.snapshot"
        node.workers.commit(7)
        node.workers.flush()
        worker = FakeWorker(theirs)
        await worker.send(frames.encode_begin())
        ((kind, body),) = await worker.receive(1)
        assert kind == FrameType.HELLO
        assert frames.decode_hello(memoryview(body)).snapshot == "2.snapshot"

    run(scenario())


def test_a_compacted_segment_is_told_once_in_place_of_others_and_then_its_index() -> None:
    async def scenario() -> None:
        node = Node()
        node.indexed = {1, 2}
        old = await connect(node)
        node.segments[:] = [Segment(2, 1, 1), Segment(3, 20)]
        node.workers.segments_changed()
        node.workers.indexed(2)
        node.workers.flush()
        got = [(kind, frames.decode_segment(memoryview(body))) for kind, body in await old.receive(2)]
        assert got == [(FrameType.SEGMENT, (2, 1, 1)), (FrameType.SEGMENT, (3, 20, 0))]
        ((kind, body),) = await old.receive(1)
        assert (kind, frames.decode_u64(memoryview(body))) == (FrameType.INDEXED, 2)
        node.indexed = {2}
        await connect(node)
        node.workers.segments_changed()
        node.workers.commit(21)
        node.workers.flush()
        # Nothing is told twice.
        assert [kind for kind, _ in await old.receive(1)] == [FrameType.COMMIT]

    run(scenario())


def test_requests_reach_the_driver_and_answers_come_before_the_commit_that_covers_them() -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node)
        await worker.send(frames.encode_propose(5, [b"records"]) + frames.encode_read(6) + frames.encode_serving())
        await until("asked and serving", lambda: len(node.asked) == 2 and node.serving == [1])
        client = node.asked[0][0]
        assert [asked[1:] for asked in node.asked] == [("propose", 5, b"records"), ("read", 6, b"")]
        assert node.inputs == 2
        node.needs_iteration = False
        await worker.send(frames.encode_read(7))
        await until("asked again", lambda: len(node.asked) == 3)
        assert node.inputs == 2, "a read that needed no iteration"
        node.workers.commit(9)
        client.accepted(Accepted(5, 9, 1, 1000))
        client.refused(6, Refusal.LOST)
        client.read_at(6, 9)
        node.workers.flush()
        kinds = [kind for kind, _ in await worker.receive(4)]
        assert kinds == [FrameType.ACCEPTED, FrameType.REFUSED, FrameType.READ_AT, FrameType.COMMIT]
        await worker.send(frames.encode_status(3))
        ((_, body),) = await worker.receive(1)
        assert frames.decode_numbered(memoryview(body)) == (3, b'{"ID":1}')
        # With what the leader knows, it comes later.
        await worker.send(frames.encode_status(4, view=True))
        tell = await node.views.get()
        tell(b'{"ID":2}')
        ((_, body),) = await worker.receive(1)
        assert frames.decode_numbered(memoryview(body)) == (4, b'{"ID":2}')

    run(scenario())


def test_counters_are_summed_and_never_go_back_when_a_worker_ends_but_gauges_do() -> None:
    async def scenario() -> None:
        node = Node()
        one, two = await connect(node, 1), await connect(node, 2)
        await one.send(frames.encode_counters({"posts": 5, "seconds": 0.5, "sockets_open": 3}))
        await two.send(frames.encode_counters({"posts": 2, "sockets_open": 1}))
        await until("counted", lambda: node.workers.counters() == {"posts": 7, "seconds": 0.5, "sockets_open": 4})
        one.sock.close()
        await until("one worker left", lambda: len(node.workers) == 1)
        assert node.workers.counters() == {"posts": 7, "seconds": 0.5, "sockets_open": 1}
        again = await connect(node, 1)
        await again.send(frames.encode_counters({"posts": 1}))
        await until("counted on", lambda: node.workers.counters()["posts"] == 8)

    run(scenario())


@pytest.mark.slow
def test_a_worker_that_stands_still_is_told_the_last_commit_and_costs_no_memory() -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node)
        (client,) = node.workers._workers
        await worker.send(frames.encode_read(1))
        await until("asked", lambda: len(node.asked) == 1)
        for index in range(100_000):
            node.workers.commit(index)
            node.workers.flush()
        assert client.is_paused
        assert client.transport is not None
        assert client.transport.get_write_buffer_size() < 200_000
        last = 0
        async with asyncio.timeout(30):
            while last != 99_999:
                ((kind, body),) = await worker.receive(1)
                assert kind == FrameType.COMMIT
                last = frames.decode_u64(memoryview(body))

    run(scenario())


def test_a_worker_that_asked_for_nothing_is_not_woken_for_every_batch_but_hears_the_last_soon() -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node)
        loop = asyncio.get_running_loop()
        began_s, told = loop.time(), 0
        index = 1
        while loop.time() - began_s < 0.1 or index <= 200:
            index += 1
            node.workers.commit(index)
            node.workers.flush()
            await asyncio.sleep(0)
        took_s = loop.time() - began_s
        last = 0
        while last != index:
            ((_, body),) = await worker.receive(1)
            last = frames.decode_u64(memoryview(body))
            told += 1
        assert told <= took_s * 1000 / CONFIG.commit_notice_interval_ms + 3

    run(scenario())


def test_that_a_batch_was_accepted_comes_with_its_commit_and_soon_without_one() -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node)
        await worker.send(frames.encode_propose(1, [b"records"]))
        await until("asked", lambda: len(node.asked) == 1)
        client = node.asked[0][0]
        client.accepted(Accepted(1, 9, 1, 1000))
        node.workers.flush()
        assert client.frames, "nothing was written yet"
        node.workers.commit(9)
        node.workers.flush()
        assert [kind for kind, _ in await worker.receive(2)] == [FrameType.ACCEPTED, FrameType.COMMIT]
        client.accepted(Accepted(2, 10, 1, 1000))
        node.workers.flush()
        assert [kind for kind, _ in await worker.receive(1)] == [FrameType.ACCEPTED]

    run(scenario())


def test_a_post_for_the_next_index_is_refused_and_never_queued_if_no_short_iteration_takes_it() -> None:
    async def scenario() -> None:
        node, conditions = Node(), []
        node.short = SimpleNamespace(propose=lambda *arguments: conditions.append(arguments[-1]))
        worker = await connect(node)
        await worker.send(frames.encode_propose_next(9, 1, b"record", b""))
        assert [kind for kind, _ in await worker.receive(1)] == [FrameType.REFUSED]
        assert (conditions, node.asked) == ([9], [])

    run(scenario())


def test_attempts_are_passed_on_and_answered_under_their_context() -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node, 1)
        await worker.receive(len(worker.got))
        worker.got.clear()
        who = LoginSource(b"n" * 16, b"a" * 16, True)
        await worker.send(frames.encode_attempt(77, *who[:2], near=True))
        ((kind, body),) = await worker.receive(1)
        assert kind == FrameType.ATTEMPTED
        assert frames.decode_attempted(memoryview(body)) == (77, 1)
        await worker.send(frames.encode_attempt(0, *who[:2], near=True, right=True))
        await until("attempts told", lambda: node.attempts == [("ask", who), ("right", who)])

    run(scenario())


def test_a_bad_frame_disconnects_that_worker_alone() -> None:
    async def scenario() -> None:
        node = Node()
        bad, good = await connect(node, 1), await connect(node, 2)
        await bad.send(frames.encode_commit(5))  # not a worker's to send
        await until("one worker left", lambda: len(node.workers) == 1)
        await good.send(frames.encode_read(1))
        await until("asked", lambda: len(node.asked) == 1)
        # An answer for the one that is gone goes nowhere.
        node.workers.commit(3)
        node.workers.flush()

    run(scenario())


def test_a_worker_that_died_before_it_was_connected_costs_nobody_else_a_descriptor() -> None:
    async def scenario() -> None:
        node = Node()
        ours, theirs = socket.socketpair()
        theirs.close()
        await node.workers.connect(1, ours)
        await until("no worker left", lambda: len(node.workers) == 0)
        # As long as the object holds the number, its end closes whatever bears it by then.
        assert ours.fileno() == -1

    run(scenario())


def test_a_worker_is_told_what_was_dropped_and_its_word_about_an_index_is_passed_on() -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node)
        del node.segments[0]
        node.workers.segments_changed()
        node.workers.segments_changed()
        node.workers.commit(21)
        node.workers.flush()
        (dropped, _) = await worker.receive(2)
        assert (dropped[0], frames.decode_u64(memoryview(dropped[1]))) == (FrameType.DROPPED, 10)
        await connect(node)  # One that comes later knows nothing else.
        await worker.send(frames.encode_bad_index(2))
        await until("reported as bad", lambda: node.bad == [2])

    run(scenario())


@pytest.mark.slow
@pytest.mark.parametrize(("size_bytes", "is_dropped"), [(100, False), (4000, True)])
def test_a_busy_worker_gets_a_burst_of_signals_late_up_to_a_bound(size_bytes: int, is_dropped: bool) -> None:
    async def scenario() -> None:
        node = Node()
        worker = await connect(node)
        for _ in range(5000):
            node.workers.signal(bytes(size_bytes))
            await asyncio.sleep(0)
        node.workers.leader(Leader(2, 3, True))
        signals = 0
        while (await worker.receive(1))[0][0] == FrameType.SIGNAL:
            signals += 1
            node.workers.flush()
        assert signals * size_bytes < 2 * LATE_SIGNALS_MAX_BYTES
        assert (signals < 5000) is is_dropped

    run(scenario())
