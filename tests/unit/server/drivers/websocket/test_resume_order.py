"""Resuming a stream in pieces for a slow client while others post: every message arrives once, in order.

The test controls the client's connection and the event loop's turns. Log, chat state, hub and stream are real.
"""

from __future__ import annotations

import asyncio
import itertools
import json
from collections.abc import Callable, Coroutine
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftchat import _log
from raftchat.chat import apply
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.ipc.outcome import Posted
from raftchat.server.core.services.fanout.focus import Focuses
from raftchat.server.core.services.fanout.hub import Detail, Hub
from raftchat.server.core.services.visibility import Visibility
from raftchat.server.drivers.websocket.acks import SocketAnswers
from raftchat.server.drivers.websocket.resume import Resume
from tests.support.server.fake_raft import TIME_MS, record
from tests.support.server.faults import strict_faults
from tests.support.server.sockets import unframed

GUEST = cast("Any", SimpleNamespace(session=None))


class Client:
    """Reads as much as the test lets it; what is written beyond that waits for it."""

    is_closing = False
    conversation = Detail.NOTHING

    def __init__(self) -> None:
        self._reads = asyncio.Event()
        self._writes = 0
        self.data: list[bytes] = []

    def read(self, writes: int = 1 << 30) -> None:
        """So many writes, and no more."""
        self._writes = writes
        self._reads.set()

    async def drained(self) -> None:
        await self._reads.wait()

    def write(self, data: bytes) -> None:
        self.data.append(data)
        self._writes -= 1
        if self._writes <= 0:
            self._reads.clear()

    def frames(self) -> list[dict[str, Any]]:
        return [json.loads(payload) for payload in unframed(b"".join(self.data))]


class Node:
    """What a stream is given of a worker. It is its own `Replica`."""

    epoch = 1
    failed = False

    def __init__(self, directory: Path) -> None:
        self._log = _log.Log(str(directory), new_segment_id=itertools.count(1).__next__, segment_size_bytes=1 << 20)
        self.reader = _log.LogReader(str(directory))
        self.entries = self.reader.entries
        self._known: set[int] = set()
        self.state = ChatState()
        self._hub, self.faults = Hub(), strict_faults()
        # Pieces of some messages: a write for every few.
        config = Config(socket_chunk_bytes=300)
        replica = cast("Any", self)
        visibility = Visibility(replica, "open")
        self.services = SimpleNamespace(
            config=config, replica=self, hub=self._hub, visibility=visibility, clock_s=lambda: 0.0, features={}
        )
        self.services.signals = SimpleNamespace(on=lambda *_: None)
        self.services.focuses = Focuses(replica)
        self.ids: dict[str, list[int]] = {"a": [], "b": []}

    def subscribe(self, *_: object, **__: object) -> None:
        """No rights change here."""

    @property
    def applied_index(self) -> int:
        return self.state.applied_index

    def post(self, room: str, count: int = 1) -> int:
        """They are committed, applied and published, all in one turn. The last ID."""
        first = self._log.last_index + 1
        self._log.append(record(room, "x" * 50) * count, 1, TIME_MS)
        for segment in self._log.segments():
            if segment.sequence not in self._known:
                self._known.add(segment.sequence)
                self.reader.add_segment(segment.sequence, segment.base_index)
        last = self._log.last_index
        apply.advance(self.state, self.reader, first, last)
        self._hub.publish(self.reader, first, last)
        self.ids[room] += range(first, last + 1)
        return last

    def close(self) -> None:
        self.reader.close()
        self._log.close()


async def turns(count: int = 50) -> None:
    for _ in range(count):
        await asyncio.sleep(0)


def play(directory: Path, scenario: Callable[[Node, Client], Coroutine[Any, Any, None]]) -> None:
    async def run() -> None:
        node = Node(directory)
        try:
            await asyncio.wait_for(scenario(node, Client()), 30)
        finally:
            node.close()

    asyncio.run(run())


def resume(node: Node, client: Client, since: int, *rooms: str) -> tuple[asyncio.Task[None], SocketAnswers]:
    answers = SocketAnswers(client, node, lambda: None)
    answers.history_sent(since)
    wanted = frozenset(room.encode() for room in rooms) or None
    stream = Resume(node.services, cast("Any", client), wanted, since, GUEST, answers)
    return asyncio.get_running_loop().create_task(stream.run()), answers


@pytest.mark.parametrize("rooms", [(), ("a",)])
def test_what_is_posted_while_the_last_piece_waits_comes_behind_it(tmp_path: Path, rooms: tuple[str, ...]) -> None:
    async def scenario(node: Node, client: Client) -> None:
        node.post("a", 10)
        client.read(1)
        running, answers = resume(node, client, 0, *rooms)
        await turns()
        assert 0 < len(client.frames()) < 10, "a part has left"
        answers.acknowledge(None, Posted(node.post("a"), b""))
        await turns()
        client.read()
        await running
        await turns()
        assert [frame["Post"]["ID"] for frame in client.frames() if "Post" in frame] == list(range(1, 12))
        assert client.frames()[-1]["Ack"] is None

    play(tmp_path, scenario)


STEPS = st.lists(
    st.one_of(
        st.tuples(st.just("post"), st.sampled_from("ab"), st.integers(1, 30)),
        st.tuples(st.just("ask"), st.just("a"), st.just(1)),
        st.tuples(st.just("read"), st.just(""), st.integers(1, 5)),
    ),
    max_size=25,
)


@pytest.mark.slow
@given(STEPS, st.integers(0, 60), st.sampled_from([(), ("a",), ("a", "b")]))
def test_however_slowly_a_client_reads_it_gets_everything_once_and_in_order(
    tmp_path_factory: pytest.TempPathFactory, steps: list[tuple[str, str, int]], since: int, rooms: tuple[str, ...]
) -> None:
    """`ask`: it posts, and is acknowledged."""

    async def scenario(node: Node, client: Client) -> None:
        node.post("a", 30)
        node.post("b", 30)
        running, answers = resume(node, client, since, *rooms)
        own = []
        for step, room, count in steps:
            if step == "post":
                node.post(room, count)
            elif step == "ask":
                own.append(node.post("a"))
                answers.acknowledge(None, Posted(own[-1], b""))
            else:
                client.read(count)
            await turns(5)
        client.read()
        await running
        last = node.post("a")
        await turns()
        expected = sorted(number for room in rooms or "ab" for number in node.ids[room] if number > since)
        position, acknowledged = [], []
        for frame in client.frames():
            if "Post" in frame:
                position.append(frame["Post"]["ID"])
            else:
                acknowledged.append(frame["ID"])
                missing = [each for each in expected if each < frame["ID"] and each not in position]
                assert not missing, f"{frame} overtakes {missing}"
        assert position == expected
        assert position[-1] == last
        assert sorted(acknowledged) == own

    play(tmp_path_factory.mktemp("log"), scenario)
