"""The worker's end of the IPC socket. The test plays the Raft process on the other end."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Awaitable, Callable
from functools import partial

import uvloop

from raftchat import _log
from raftchat.chat.rooms.my_rooms import KIND_MARKS
from raftchat.config import KIB, Config
from raftchat.ipc import frames
from raftchat.ipc.frames import Accepted, FrameReader, FrameType
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.core.services.link.pending import PendingPosts
from raftchat.server.core.services.link.raft_link import Listener, RaftLink
from tests.support.frame_samples import DEAF
from tests.support.server.socketless_worker import Transport

Scenario = Callable[[RaftLink, socket.socket], Awaitable[None]]

CONFIG = Config(uncommitted_max_bytes=1024 * KIB)
RECORD = b"r" * (64 * KIB)


def test_a_raft_process_that_does_not_read_costs_bounded_memory_and_posts_are_refused_as_overload() -> None:
    """Posts that timed out are not pending any more, but what was to be said of them still waits to be written."""

    async def scenario() -> None:
        loop = asyncio.get_running_loop()
        ours, theirs = socket.socketpair()
        theirs.setblocking(False)
        link = RaftLink(CONFIG, loop, PendingPosts(), DEAF)
        transport, _ = await loop.create_unix_connection(lambda: link, sock=ours)
        outcomes: list[Outcome] = []
        most = proposed = 0
        while Failure.OVERLOADED not in outcomes[-1:] or len(link.pending):
            # An iteration's posts, and then time enough for them to be given up.
            for _ in range(4):
                link.propose(RECORD, outcomes.append)
                proposed += 1
            await asyncio.sleep(0.001)
            link.pending.expire(float("inf"))
            most = max(most, transport.get_write_buffer_size())
            assert most <= CONFIG.uncommitted_max_bytes + 5 * len(RECORD), "no bound"
        assert outcomes.count(Failure.UNKNOWN) * len(RECORD) >= CONFIG.uncommitted_max_bytes, "refused too early"
        assert len(outcomes) == proposed

        # It reads again: everything that was proposed arrives, and there is room once more.
        reader, arrived = FrameReader(CONFIG.ipc_frame_max_bytes), 0
        while transport.get_write_buffer_size():
            for kind, body in reader.feed(await loop.sock_recv(theirs, 1 << 20)):
                if kind != FrameType.BEGIN:
                    assert kind == FrameType.PROPOSE
                    arrived += len(frames.decode_propose(body)[1])
        outcomes.clear()
        link.propose(RECORD, outcomes.append)
        await asyncio.sleep(0)
        assert outcomes == []
        assert len(link.pending) == 1
        link.close()
        theirs.close()

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(asyncio.wait_for(scenario(), 60))


def play(scenario: Scenario, config: Config, listener: Listener | None = None) -> None:
    """Without a `listener`, a commit decides the posts up to it."""

    async def run() -> None:
        ours, theirs = socket.socketpair()
        theirs.settimeout(10)
        loop = asyncio.get_running_loop()
        pending = PendingPosts()
        deciding = DEAF._replace(commit=lambda index: pending.decide(index, lambda _: 1))
        link = RaftLink(config, loop, pending, listener or deciding)
        await loop.create_unix_connection(lambda: link, sock=ours)
        await scenario(link, theirs)
        link.close()
        theirs.close()

    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(asyncio.wait_for(run(), 60))


def batches(theirs: socket.socket) -> list[tuple[int, int]]:
    """What has arrived at the Raft process: batch number, number of records of one byte."""
    theirs.setblocking(False)
    try:
        data = theirs.recv(1 << 20)
    except BlockingIOError:
        return []
    proposed = [
        frames.decode_propose(body) for kind, body in FrameReader(1 << 20).feed(data) if kind == FrameType.PROPOSE
    ]
    return [(batch, len(records)) for batch, records in proposed]


async def run_loop() -> None:
    """What is ready is done, and no time passes to speak of."""
    for _ in range(5):
        await asyncio.sleep(0)


async def until(done: Callable[[], object]) -> None:
    while True:
        if done():
            return
        await asyncio.sleep(0)


def commit(theirs: socket.socket, batch: int, first: int, last: int) -> None:
    """The leader has accepted it, and it is committed."""
    theirs.send(frames.encode_accepted(Accepted(batch, first, 1, 0)) + frames.encode_commit(last))


def test_posts_gather_while_as_many_are_under_way_and_leave_with_those_that_follow_an_answer() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[Outcome] = []

        def post(count: int) -> None:
            for _ in range(count):
                link.propose(b"r", outcomes.append)

        post(4)
        await run_loop()
        assert batches(theirs) == [(1, 4)], "nothing was under way"
        post(3)
        await run_loop()
        assert batches(theirs) == []
        post(1)
        await run_loop()
        assert batches(theirs) == [(2, 4)], "as many as were under way"
        post(5)
        await run_loop()
        assert batches(theirs) == []
        commit(theirs, 1, 1, 4)
        await until(lambda: outcomes)
        assert outcomes == [Posted(index, outcomes[0].posted_at) for index in range(1, 5)]  # type: ignore[union-attr]
        post(2)
        await run_loop()
        assert batches(theirs) == [(3, 7)], "more than were still under way"

    # So long that no test waits for it.
    play(scenario, Config(post_gather_max_ms=100_000))


def test_batches_with_and_without_keys_leave_in_one_write_so_that_they_share_a_flush() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        written: list[bytes] = []
        link._transport = Transport(written.append)
        key = b"k" * frames.KEY_SIZE_BYTES
        for record, other in ((b"a", key), (b"b", b""), (b"c", key)):
            link.propose(record, lambda _: None, other)
        await run_loop()
        assert written == [frames.encode_propose(1, [b"b"]) + frames.encode_propose_keyed(2, [b"a", b"c"], [key, key])]

    play(scenario, Config())


async def lone_posts(link: RaftLink, theirs: socket.socket) -> None:
    for number in range(1, 17):
        link.propose(b"r", lambda _: None)
        await run_loop()
        assert batches(theirs) == [(number, 1)]
        commit(theirs, number, number, number)
        await until(lambda: not link.pending)


def test_after_lone_posts_the_next_leaves_at_once_and_the_rest_of_a_burst_is_batched() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        await lone_posts(link, theirs)
        for _ in range(5):
            link.propose(b"r", lambda _: None)
        assert link.pending.posts == 1
        await run_loop()
        assert batches(theirs) == [(17, 1), (18, 4)]

    play(scenario, Config())


def test_after_lone_posts_catching_up_starts_a_round_at_once_which_no_later_post_uses() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        await lone_posts(link, theirs)
        first: list[int] = []
        second: list[int] = []
        link.catch_up(first.append)
        assert link.rounds == 1
        link.catch_up(second.append)
        await run_loop()
        theirs.send(frames.encode_read_at(1, 7))
        await until(lambda: first)
        assert (first, second, link.rounds) == ([7], [], 2)

    play(scenario, Config())


def test_a_post_does_not_wait_for_read_marks_that_the_node_holds() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[object] = []
        for _ in range(3):
            link.propose_alone(_log.pack(KIND_MARKS, b"", b"[]"), outcomes.append)
        link.propose(b"r", outcomes.append)
        await run_loop()
        assert len(batches(theirs)) == 4
        link.pending.abandon()
        assert (len(outcomes), link._in_flight()) == (4, 0)

    play(scenario, Config(post_gather_max_ms=100_000))


def test_what_is_no_post_leaves_at_once_and_alone() -> None:
    """A full disk refuses posts, and whatever comes with them."""

    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[Outcome] = []
        link.propose(b"r", outcomes.append)
        await run_loop()
        assert batches(theirs) == [(1, 1)]
        link.propose(b"r", outcomes.append)
        link.propose_alone(b"r", outcomes.append)
        link.propose(b"r", outcomes.append)
        await run_loop()
        assert batches(theirs)[0] == (2, 1)

    play(scenario, CONFIG)


def test_of_many_that_were_answered_the_next_posts_are_waited_for() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[Outcome] = []

        def post(count: int) -> None:
            for _ in range(count):
                link.propose(b"r", outcomes.append)

        post(10)
        await run_loop()
        assert batches(theirs) == [(1, 10)]
        post(2)
        commit(theirs, 1, 1, 10)
        await until(lambda: outcomes)
        post(7)
        await run_loop()
        assert batches(theirs) == [], "ten were answered, nine wait"
        post(1)
        await run_loop()
        assert batches(theirs) == [(2, 10)]

    play(scenario, Config(post_gather_max_ms=100_000, post_return_max_ms=100_000))


def test_those_who_do_not_come_back_are_not_waited_for_long() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[Outcome] = []
        for _ in range(10):
            link.propose(b"r", outcomes.append)
        await run_loop()
        assert batches(theirs) == [(1, 10)]
        commit(theirs, 1, 1, 10)
        await until(lambda: outcomes)
        link.propose(b"r", outcomes.append)
        arrived: list[tuple[int, int]] = []
        await until(lambda: arrived.extend(batches(theirs)) or arrived)  # type: ignore[func-returns-value]
        assert arrived == [(2, 1)]

    play(scenario, Config(post_gather_max_ms=100_000))


def test_a_held_post_leaves_after_the_wait_though_no_other_follows() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[Outcome] = []
        for _ in range(4):
            link.propose(b"r", outcomes.append)
        await run_loop()
        assert batches(theirs) == [(1, 4)]
        link.propose(b"r", outcomes.append)
        arrived: list[tuple[int, int]] = []
        await until(lambda: arrived.extend(batches(theirs)) or arrived)  # type: ignore[func-returns-value]
        assert arrived == [(2, 1)]

    play(scenario, Config())


def test_posts_that_gather_count_as_waiting_for_the_quorum_and_end_with_the_connection() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        outcomes: list[Outcome] = []
        for _ in range(5):
            link.propose(RECORD, outcomes.append)
        await run_loop()
        link.pending.propose(100, [outcomes.append], CONFIG.uncommitted_max_bytes - link.pending.size_bytes, 1e9)
        link.propose(RECORD, outcomes.append)
        link.propose(RECORD, outcomes.append)
        assert outcomes == [Failure.OVERLOADED]
        theirs.close()
        await until(lambda: not link.connected)
        assert outcomes.count(Failure.NO_LEADER) == 1

    play(scenario, Config(uncommitted_max_bytes=1024 * KIB, post_gather_max_ms=100_000))


def reads(theirs: socket.socket) -> list[int]:
    """Contexts of the rounds that have arrived at the Raft process."""
    theirs.setblocking(False)
    try:
        data = theirs.recv(1 << 20)
    except BlockingIOError:
        return []
    return [frames.decode_u64(body) for kind, body in FrameReader(1 << 20).feed(data) if kind == FrameType.READ]


async def ten_reads(link: RaftLink, theirs: socket.socket) -> list[int]:
    """Asked for, and under way as one round: where their answers come."""
    answered: list[int] = []
    for _ in range(10):
        link.read(answered.append)
    await run_loop()
    assert reads(theirs) == [1]
    return answered


def test_of_many_reads_that_were_answered_the_next_are_waited_for() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        answered = await ten_reads(link, theirs)
        link.read(answered.append)
        theirs.send(frames.encode_read_at(1, 7))
        await until(lambda: answered)
        assert answered == [7] * 10
        for _ in range(9):
            link.read(answered.append)
        await run_loop()
        assert reads(theirs) == [], "ten were answered, one came meanwhile, ten wait"
        link.read(answered.append)
        await run_loop()
        assert reads(theirs) == [2]

    play(scenario, Config(read_return_max_ms=100_000))


def test_reads_that_do_not_come_back_are_not_waited_for_long() -> None:
    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        answered = await ten_reads(link, theirs)
        theirs.send(frames.encode_read_at(1, 7))
        await until(lambda: answered)
        link.read(answered.append)
        arrived: list[int] = []
        await until(lambda: arrived.extend(reads(theirs)) or arrived)  # type: ignore[func-returns-value]
        assert arrived == [2]

    play(scenario, Config())


def test_a_read_is_answered_behind_the_commit_that_it_came_with() -> None:
    """The index is what is to be applied first: then nobody need wait for it."""
    told: list[tuple[str, int]] = []
    listener = DEAF._replace(
        commit=lambda index: told.append(("committed", index)), iterate=lambda: told.append(("iteration", 0))
    )

    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        link.read(lambda index: told.append(("read", index)))
        await run_loop()
        assert reads(theirs) == [1]
        theirs.send(frames.encode_read_at(1, 7) + frames.encode_commit(7))
        await until(lambda: told)
        assert told == [("committed", 7), ("iteration", 0), ("read", 7)]

    play(scenario, Config(), listener)


def test_whoever_waits_is_told_when_the_raft_process_goes_whatever_they_asked_for() -> None:
    """What left is not known; what had not left, for want of company or of an iteration, was not posted."""

    async def scenario(link: RaftLink, theirs: socket.socket) -> None:
        ended: dict[str, Outcome | int] = {}
        for name in ("one", "two", "gathers"):
            link.propose(b"r", partial(ended.__setitem__, name))
            await run_loop()
        link.propose(b"r", partial(ended.__setitem__, "keyed"), b"o" * 16)
        link.catch_up(partial(ended.__setitem__, "catches up"))
        link.read(partial(ended.__setitem__, "read"))
        link.connection_lost(None)
        left = {"one": Failure.UNKNOWN, "two": Failure.UNKNOWN}
        assert ended == {**left, "gathers": Failure.NO_LEADER, "keyed": Failure.NO_LEADER, "catches up": 0, "read": 0}
        link.propose(b"r", partial(ended.__setitem__, "late"), b"o" * 16)
        assert ended["late"] is Failure.NO_LEADER

    play(scenario, Config(post_gather_max_ms=100_000))
