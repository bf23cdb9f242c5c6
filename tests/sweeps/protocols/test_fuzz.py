"""Fuzzing of both internal protocols: IPC between workers and the Raft process, and frames between peers.

Each frame is accepted or refused as BadFrame. No process exits, nothing unaccepted enters the log, and memory does not
grow. `FUZZ_FRAMES` sets the number of frames.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import uvloop
import xxhash

from raftchat import _log
from raftchat.chat.accounts.attempts import LoginSource
from raftchat.chat.messages.keys import meta_of
from raftchat.config import Config
from raftchat.ipc import frames
from raftchat.ipc.frames import SIZE, Accepted, BadFrame, FrameSplitter, Hello
from raftchat.ipc.membership_requests import Change
from raftchat.node.workers import Worker, Workers
from raftchat.peers.codec import HEADER_SIZE_BYTES, AppendEntries, Forward, decode, encode
from raftchat.server.core.services.link.pending import PendingPosts
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.frame_samples import CASES, DEAF, MESSAGES
from tests.support.fuzz import FRAMES, Memory, Mutator
from tests.support.raft.driver import CONFIG, Node, post
from tests.support.storage.fake_segment import Segment

POSTS = [post("hello" * n) for n in range(4)] + [_log.pack(16, b"a", b"keyed", meta_of(b"key", b"a", b"keyed"))]


@pytest.fixture(autouse=True)
def untold() -> Iterator[None]:
    """Every bad frame is told to a log; here that would be most of the work."""
    logging.disable(logging.CRITICAL)
    yield
    logging.disable(logging.NOTSET)


class Transport(asyncio.Transport):
    def __init__(self) -> None:
        super().__init__()
        self.aborted = False

    def write(self, data: Any) -> None: ...

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None: ...

    def abort(self) -> None:
        self.aborted = True

    close = abort


def sized(mutator: Mutator, sources: list[bytes]) -> tuple[bytes, bool]:
    """A frame of the inner interface, and whether it is as long as it says: else the next one would be part of it."""
    if mutator.random.random() < 0.1:
        return mutator.one_of(sources), False
    data = mutator.one_of([source[SIZE.size :] for source in sources])
    return SIZE.pack(len(data)) + data, True


def in_a_loop(scenario: Any) -> None:
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(scenario())


def test_what_workers_send_to_the_raft_process(tmp_path: Path) -> None:
    node = Node(tmp_path, 1)
    node.lead()
    began_at = node.log.last_index
    accepted = 0

    class Requests:
        """The driver, told apart from what answers it: `Node` takes every answer down."""

        short = SimpleNamespace(propose=lambda *_: False)

        def propose(self, client: Worker, batch: int, records: Any, others: Any = b"") -> None:
            node.driver.propose(node, batch, records, others)

        def read(self, client: Worker, context: int, now_ms: float | None = None) -> bool:
            return node.driver.read(node, context)

        find_post = node.driver.find_post

        def change(self, client: Worker, context: int, change: Change) -> None: ...

        def ask(self, who: LoginSource, tell: Callable[[int], None]) -> None:
            tell(0)

        def right(self, who: LoginSource) -> None: ...

    async def scenario() -> None:
        nonlocal accepted
        workers = Workers(
            Config(),
            lambda: Hello("d/log", 1, 1, "c"),
            lambda: [Segment(1, 1)],
            lambda sequence: True,
            lambda: b"{}",
            lambda tell: tell(b"{}"),
            lambda: None,
            lambda number: None,
            lambda sequence: None,
            lambda: 0.0,
        )
        workers.requests = workers.attempts = Requests()  # type: ignore[assignment]
        sources = [data for _, data, *_ in CASES] + [frames.encode_propose(7, POSTS[:n]) for n in range(1, 6)]
        mutator, memory = Mutator(1), Memory()
        worker: Worker | None = None
        refused = 0
        for number in range(FRAMES):
            if worker is None:
                worker, transport = Worker(workers, 1), Transport()
                worker.connection_made(transport)
            data, whole = sized(mutator, sources)
            for chunk in mutator.chunks(data):
                if not transport.aborted:
                    worker.data_received(chunk)
            if transport.aborted or not whole:
                refused += 1
                worker.connection_lost(None)
                worker = None
            node.settle()
            accepted += sum(_entries(told) for told in node.told if isinstance(told, Accepted))
            node.told.clear()
            memory.look(number)
        memory.check()
        assert FRAMES // 10 < refused < FRAMES

    # How many records a batch had is known only here.
    sizes: dict[int, int] = {}
    original = node.log.append

    def append(records: Any, *arguments: Any) -> tuple[int, int]:
        first, last = original(records, *arguments)
        sizes[first] = last - first + 1
        return first, last

    def _entries(told: Accepted) -> int:
        return sizes[told.first_index]

    node.log.append = append  # type: ignore[method-assign]
    in_a_loop(scenario)
    assert accepted > 0
    assert node.log.last_index == began_at + accepted
    assert len(node.log.entries(1, node.log.last_index)) == node.log.last_index
    node.log.close()


def test_what_the_raft_process_sends_to_workers() -> None:
    async def scenario() -> None:
        sources = [data for _, data, *_ in CASES]
        mutator, memory = Mutator(2), Memory()
        link: RaftLink | None = None
        ended = 0
        for number in range(FRAMES):
            if link is None:
                link = RaftLink(Config(), asyncio.get_running_loop(), PendingPosts(), DEAF)
                transport = Transport()
                link.connection_made(transport)
                link.propose(POSTS[0], lambda outcome: None)
                link.propose(POSTS[4], lambda outcome: None, bytes(16))
                link.read(lambda index: None)
                link._flush()
            data, whole = sized(mutator, sources)
            for chunk in mutator.chunks(data):
                if not transport.aborted:
                    link.data_received(chunk)
            if transport.aborted or not whole:
                ended += 1
                link.connection_lost(None)
                link = None
            if number % 5000 == 4999:
                # A link's timer holds it until it is due, and here nothing else lets the loop run.
                await asyncio.sleep(0.3)
            memory.look(number)
        memory.check()
        assert FRAMES // 10 < ended < FRAMES

    in_a_loop(scenario)


@pytest.mark.parametrize("hashed", [True, False], ids=["hashed", "as they are"])
def test_what_peers_send(tmp_path: Path, hashed: bool) -> None:
    """`hashed`: with a right checksum, so that what is behind it is looked at."""
    log = _log.Log(str(tmp_path), new_segment_id=lambda: 77, segment_size_bytes=CONFIG.segment_size_bytes)
    log.append(b"".join(POSTS), 4, 1000)
    messages = [*MESSAGES, AppendEntries(7, 5, 0, 0, 0, 0, log.slice(1, 1 << 20)), Forward(3, b"".join(POSTS))]
    sources = [b"".join(encode(message)) for message in messages]
    mutator, memory = Mutator(3), Memory()
    taken, broken = 0, False
    splitter = FrameSplitter(Config().peer_frame_max_bytes + HEADER_SIZE_BYTES)
    for number in range(FRAMES):
        data = mutator.one_of([source[HEADER_SIZE_BYTES:] for source in sources] if hashed else sources)
        if hashed:
            data = SIZE.pack(8 + len(data)) + xxhash.xxh3_64_intdigest(data).to_bytes(8, "little") + data
        try:
            for chunk in mutator.chunks(data):
                for frame in splitter.feed(chunk):
                    message = decode(frame, 7, _log.parse_batch)
                    taken += 1
                    # What is taken is what would have been sent so: nothing in it was overlooked.
                    again = memoryview(b"".join(encode(message)))[SIZE.size :]
                    assert decode(again, 7, _log.parse_batch) == message or getattr(message, "batch", None)
        except BadFrame:
            broken = True
        if broken or not hashed:
            # Else what is missing of this one would be taken from the next.
            broken = False
            splitter = FrameSplitter(Config().peer_frame_max_bytes + HEADER_SIZE_BYTES)
        memory.look(number)
    memory.check()
    assert FRAMES // 10 < taken < FRAMES
    log.close()
