"""Backpressure on WebSocket posts that wait for a leader: a limit for each worker, and one for each socket.

A socket at its limit is not read any further.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Coroutine
from types import SimpleNamespace
from typing import Any, cast

import pytest

from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.ipc.outcome import Outcome, Posted
from raftchat.server.core.http.problems import no_leader
from raftchat.server.core.monitoring.counters import Counters
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.websocket.posts import SocketPosts, WaitingBytes
from raftchat.server.drivers.websocket.socket_login import SocketLogin
from tests.support.server.faults import strict_faults
from tests.support.server.sockets import unframed


class Worker:
    """What sockets are given of one. Who asks for a leader waits for `answer`: there is one if the worker caught up."""

    def __init__(self, config: Config) -> None:
        self.decide: list[Callable[[Outcome], None]] = []
        """Of what was proposed."""
        self.proposed: list[str] = []
        """The rooms, in order."""
        self.hidden: set[bytes] = set()
        """Rooms (keys) that a leader has to be asked about."""
        self.replica = SimpleNamespace(caught_up=True, applied_index=999, failed=False, state=ChatState())
        self._answered = asyncio.Event()
        self._waiting_bytes = WaitingBytes()
        self._services = SimpleNamespace(
            config=config,
            replica=self.replica,
            visibility=SimpleNamespace(is_hidden=lambda session, room: room in self.hidden),
            post_limit=SimpleNamespace(check=lambda client, session: None),
            counters=Counters(),
            faults=strict_faults(),
            clock_s=lambda: 0.0,
            pack=lambda kind, key, value, meta: key,
            link=SimpleNamespace(propose=self._propose),
            catch_up_to_post=self._wait_current,
            auth="open",
            watches_guests=False,
        )

    def _propose(self, record: bytes, decide: Callable[[Outcome], None]) -> None:
        self.proposed.append(record.decode())
        self.decide.append(decide)

    async def _wait_current(self) -> None:
        await self._answered.wait()
        if self.replica.caught_up:
            self.hidden.clear()
        else:
            raise no_leader()

    async def answer(self) -> None:
        self._answered.set()
        await turns()
        self._answered.clear()

    def socket(self) -> Socket:
        return Socket(cast("Services", self._services), self._waiting_bytes)


class Socket:
    """Takes one frame after another, as long as it is let."""

    def __init__(self, services: Services, waiting_bytes: WaitingBytes) -> None:
        self.codes: list[str] = []
        """Why posts were refused."""
        self.acknowledged: list[int] = []
        """IDs."""
        self.taken = 0
        login = cast("SocketLogin", SimpleNamespace(session=None, revoked=False))
        self._posts = SocketPosts(services, self, login, None, waiting_bytes)
        self.answers = self._posts.answers

    def write(self, data: bytes) -> None:
        for said in map(json.loads, unframed(data)):
            if "Error" in said:
                self.codes.append(said["Error"]["code"])
            else:
                self.acknowledged.append(said["ID"])

    async def take(self, count: int, room: str = "a") -> None:
        """Frames of 1000 bytes."""
        frame = json.dumps({"RoomName": room, "User": "u", "Message": ""}).encode()
        frame = frame.replace(b'""', b'"%b"' % (b"x" * (1000 - len(frame))))
        for _ in range(count):
            self.taken += 1
            await self._posts.take(frame)


async def turns() -> None:
    """So many that everybody has done what can be done."""
    for _ in range(50):
        await asyncio.sleep(0)


def play(scenario: Callable[[Worker], Coroutine[Any, Any, None]], **limits: int) -> None:
    async def run() -> None:
        await scenario(Worker(Config(auth="open", **limits)))  # type: ignore[arg-type]

    asyncio.run(run())


def test_earlier_posts_that_are_decided_make_no_room_for_more_than_may_wait() -> None:
    async def scenario(worker: Worker) -> None:
        socket = worker.socket()
        await socket.take(5)
        worker.replica.caught_up = False
        reading = asyncio.create_task(socket.take(10))
        await turns()
        assert socket.taken == 5 + 3
        for number, decide in enumerate(worker.decide):
            decide(Posted(number, b""))
            await turns()
        assert socket.taken == 5 + 3
        while not reading.done():
            await worker.answer()
        assert socket.codes == ["no_leader"] * 10

    play(scenario, socket_queue_max_bytes=3000)


def test_what_waits_on_all_sockets_of_a_worker_has_a_bound() -> None:
    """Beyond, posts are refused at once. What was refused, or went on, makes room again."""

    async def scenario(worker: Worker) -> None:
        worker.replica.caught_up = False
        for _ in range(2):
            one, two = worker.socket(), worker.socket()
            await one.take(2)
            await two.take(3)
            assert (one.codes, two.codes) == ([], ["overloaded"] * 2)
            await worker.answer()
            assert (one.codes, two.codes) == (["no_leader"] * 2, ["overloaded"] * 2 + ["no_leader"])

    play(scenario, leader_wait_max_bytes=3000)


def test_no_post_overtakes_one_that_waits() -> None:
    """That one is to a room of which a leader has to be asked first, the others could go at once."""

    async def scenario(worker: Worker) -> None:
        socket = worker.socket()
        worker.hidden = {b"vault"}
        for room in ("a", "vault", "b", "c"):
            await socket.take(1, room)
        await turns()
        assert worker.proposed == ["a"]
        await socket.take(1, "d")
        await worker.answer()
        assert worker.proposed == ["a", "vault", "b", "c", "d"]
        await socket.take(1, "e")
        assert worker.proposed[-1] == "e"

    play(scenario)


@pytest.mark.slow
def test_answers_that_wait_for_a_slow_stream_have_a_bound_and_make_room_once_they_leave() -> None:
    """It resumes from far away, and posts meanwhile."""

    async def scenario(worker: Worker) -> None:
        socket = worker.socket()
        socket.answers.history_sent(0)
        reading = asyncio.create_task(socket.take(300))

        decided = 0

        async def goes_on() -> int:
            """All that is proposed is committed, until no more comes: how many there were."""
            nonlocal decided
            await turns()
            while decided < len(worker.decide):
                decided += 1
                worker.decide[decided - 1](Posted(decided, b""))
                await turns()
            return decided

        first = await goes_on()
        assert 10 < first < 300
        assert socket.acknowledged == []
        socket.answers.history_sent(first - 5)
        assert socket.acknowledged == list(range(1, first - 4))
        assert first < await goes_on() < 300
        socket.answers.follows()
        assert await goes_on() == 300
        assert socket.acknowledged == list(range(1, 301))
        assert reading.done()

    play(scenario, socket_queue_max_bytes=1000)


def test_nothing_is_acknowledged_behind_a_slice_that_failed() -> None:
    """What was applied of it was sent to nobody; the socket is about to end."""

    async def scenario(worker: Worker) -> None:
        socket = worker.socket()
        await socket.take(2)
        worker.decide[0](Posted(1, b""))
        await turns()
        worker.decide[1](Posted(3, b""))
        worker.replica.failed = True
        await turns()
        assert socket.acknowledged == [1]

    play(scenario)
