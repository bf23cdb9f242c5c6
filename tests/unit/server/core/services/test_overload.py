"""Expensive reads wait in a bounded queue, finish in order, and are dropped when their clients have gone."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat.chat.commands import remove_room
from raftchat.config import Config
from raftchat.search.find import Search
from raftchat.server.core.http.body import ClientGone, ClientState
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.monitoring.counters import Counters
from raftchat.server.core.services.read_queue import ReadQueue, Requester
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.websocket.sockets import OpenSockets
from tests.support.rest import problem
from tests.support.server.people import FAST
from tests.support.server.team import Team
from tests.support.server.worker import read_answer, running
from tests.support.waiting import wait_for


class Bench:
    """A queue with a clock that only work moves."""

    def __init__(self, length_max: int = 100) -> None:
        self.now_s = 0.0
        self.steps: list[str] = []
        self.clients: dict[str, ClientState] = {}
        self.counters = Counters()
        self.queue = ReadQueue(Config(), self.counters, lambda: self.now_s, length_max, "lists_busy")

    def read(self, name: str, steps: int = 1, step_s: float = 0.002) -> asyncio.Task[str]:
        async def work(slices: TimeSlices) -> str:
            for _ in range(steps):
                self.steps.append(name)
                self.now_s += step_s
                await slices.pause_if_due()
            return name

        return asyncio.create_task(
            self.queue.run(Requester(name, lambda: self.clients.get(name, ClientState.WAITING)), work)
        )

    async def until_steps(self, count: int) -> None:
        for _ in range(100):
            if len(self.steps) < count:
                await asyncio.sleep(0)

    async def beside(self, other_s: float, *reads: asyncio.Task[str]) -> list[str]:
        """The steps of each turn of the loop, in which other work takes `other_s`."""
        while not all(read.done() for read in reads):
            self.steps.append(" ")
            self.now_s += other_s
            await asyncio.sleep(0)
        return "".join(self.steps).split()


def in_a_loop(test: Callable[[], Awaitable[None]]) -> Callable[[], None]:
    return lambda: asyncio.run(test())


@in_a_loop
async def test_reads_finish_one_after_the_other_and_share_one_slice_in_each_turn_of_the_loop() -> None:
    bench = Bench()
    assert await bench.beside(0, bench.read("a", 3), bench.read("b", 3)) == list("aaabbb")


@in_a_loop
async def test_a_busy_worker_gives_reads_a_third_of_its_time() -> None:
    bench = Bench()
    turns = await bench.beside(0.019, *(bench.read(name) for name in "abcdefghijk"))
    assert turns == ["a", "bcdef", "ghijk"]


@in_a_loop
async def test_a_queue_that_stands_refuses_new_reads_at_once_and_old_ones_unread() -> None:
    bench = Bench()
    slow, waiting = bench.read("a", 6, 1), bench.read("b")
    await bench.until_steps(3)
    with pytest.raises(Problem) as refused:
        await bench.read("c")
    assert not slow.done()
    assert [int(value) for name, value in refused.value.headers() if name == b"retry-after"] in ([4], [5])
    with pytest.raises(Problem):
        await waiting
    assert await bench.read("d") == "d"
    assert ("".join(bench.steps), bench.counters.reads_refused) == ("aaaaaad", 2)


@in_a_loop
async def test_clients_take_turns_and_one_that_fills_the_queue_makes_room_for_the_others() -> None:
    bench = Bench(length_max=6)
    reads = [bench.read(name) for name in "aaaaaaabbbc"]
    results = await asyncio.gather(*reads, return_exceptions=True)
    assert "".join("-" if isinstance(each, Problem) else each for each in results) == "aa-----bbbc"
    assert ("".join(bench.steps), bench.queue.length) == ("abcabb", 0)


@in_a_loop
async def test_a_client_whose_own_reads_wait_long_is_refused_alone() -> None:
    bench = Bench()
    flood = [bench.read("a", 1, 0.1) for _ in range(40)]
    await bench.until_steps(30)
    with pytest.raises(Problem):
        await bench.read("a")
    assert await asyncio.gather(bench.read("b"), bench.read("c")) == ["b", "c"]
    assert not flood[-1].done()
    await asyncio.gather(*flood)


@in_a_loop
async def test_a_read_ends_when_its_client_goes_or_its_work_fails_and_the_next_one_runs() -> None:
    async def fail(_: TimeSlices) -> None:
        raise KeyError

    bench = Bench()
    gone, cancelled = bench.read("a", 100), bench.read("b")
    failing = asyncio.create_task(bench.queue.run(Requester("", lambda: ClientState.WAITING), fail))
    last = bench.read("c")
    await bench.until_steps(1)
    bench.clients["a"] = ClientState.GONE
    cancelled.cancel()
    assert await last == "c"
    assert (type(gone.exception()), type(failing.exception())) == (ClientGone, KeyError)
    assert (bench.steps, bench.counters.reads_dropped, bench.queue.length) == (["a", "c"], 2, 0)


@in_a_loop
async def test_a_half_closed_client_is_served_unless_others_wait() -> None:
    bench = Bench()
    bench.clients["a"] = ClientState.HALF_CLOSED
    assert await bench.read("a", 3, 1) == "a"
    in_the_way, other = bench.read("a", 3, 1), bench.read("b")
    assert await other == "b"
    assert isinstance(in_the_way.exception(), Problem)


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Team]:
    with running(tmp_path, config=replace(FAST, lists_max=4, searches_max=4)) as worker:
        team = Team(worker)
        yield team


@contextlib.contextmanager
def held(team: Team, queue: ReadQueue) -> Iterator[None]:
    """A read runs for as long as this lasts."""
    ended = asyncio.Event()
    holding = queue.run(Requester("", lambda: ClientState.WAITING), lambda _: ended.wait())
    task = team.worker.call(lambda: asyncio.ensure_future(holding))
    try:
        yield
    finally:
        team.worker.call(ended.set)
        wait_for("the end of the read", task.done)


def asking(team: Team, queue: ReadQueue, path: str) -> socket.socket:
    length = team.worker.call(lambda: queue.length)
    connection = socket.create_connection(("127.0.0.1", team.worker.port), timeout=10)
    connection.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {team.yan}\r\n\r\n".encode())
    wait_for("its place in the queue", lambda: queue.length == length + 1)
    return connection


@pytest.mark.parametrize(
    ("code", "paths"),
    [
        ("lists_busy", ("/me/people", "/me/rooms", "/rooms?details=true")),
        ("search_busy", ("/me/mentions", "/search?q=between", "/search?q=us")),
    ],
)
def test_a_full_queue_refuses_reads_while_posts_go_on(team: Team, code: str, paths: tuple[str, ...]) -> None:
    services = team.worker.server._services
    queue = services.lists if code == "lists_busy" else services.searches
    assert all("vault" in team.ask("GET", path, team.yan).text for path in paths[1:])
    with contextlib.ExitStack() as stack:
        with held(team, queue):
            gone, *staying = [stack.enter_context(asking(team, queue, path)) for path in paths]
            for path in paths:
                refused = team.ask("GET", path, team.yan)
                problem(refused, 503, code, retryable=True)
                assert int(refused.headers["retry-after"]) >= 1
            assert team.post(team.zoe).status_code == 201
            assert team.ask("GET", "/me/rooms" if code == "search_busy" else "/search?q=a", team.yan).is_success
            gone.close()
            wait_for("the gauge", lambda: "raftchat_reads_waiting 4" in team.ask("GET", "/metrics").text)
            wait_for("the grace", lambda: services.clock_s() - queue._reads[team.account("yan")][0].since_s > 0.3)
            team.commit(remove_room(b"vault"))
        for connection in staying:
            answer = read_answer(connection)
            assert (answer[9:12], answer[-2:]) == (b"200", b"[]")
    metrics = team.ask("GET", "/metrics").text
    assert "raftchat_reads_refused_total 3" in metrics
    assert "raftchat_reads_dropped_total 1" in metrics


def test_a_long_resume_waits_for_its_turn_and_a_short_one_does_not(team: Team) -> None:
    turns, last = OpenSockets.of(team.worker.server._services).resumes, team.say("hall", *["x"] * 100)

    async def take_all() -> None:
        while not turns.locked():
            await turns.acquire()

    asyncio.run_coroutine_threadsafe(take_all(), team.worker._loop).result(10)
    with team.socket(team.yan, "?since=0") as long, team.socket(team.yan, f"?since={last - 2}"):
        team.wait_subscribed(1)
        assert team.post(team.zoe).status_code == 201
        team.wait_subscribed(1)
        team.worker.call(turns.release)
        while f'"ID":{last},' not in str(long.recv(timeout=10)):
            pass
        team.wait_subscribed(2)


@pytest.mark.slow
def test_a_slow_search_ends_its_page_early_if_others_wait(team: Team, monkeypatch: pytest.MonkeyPatch) -> None:
    services = team.worker.server._services
    lasted_s: list[float] = []

    def endless(_: Search) -> Iterator[None]:
        began_s = services.clock_s()
        try:
            while len(lasted_s) < 2:
                yield
        finally:
            lasted_s.append(services.clock_s() - began_s)

    monkeypatch.setattr(Search, "steps", endless)
    monkeypatch.setattr(Search, "has_advanced", True, raising=False)
    with contextlib.ExitStack() as stack:
        with held(team, services.searches):
            connections = [stack.enter_context(asking(team, services.searches, "/search?q=a")) for _ in range(3)]
        assert [read_answer(connection)[9:12] for connection in connections] == [b"200"] * 3
    assert lasted_s[0] < services.config.search_time_max_ms / 1000


def test_connections_that_wait_are_accepted_many_in_each_turn_of_the_loop(team: Team) -> None:
    connections = team.worker.server._server.server_state.connections

    async def accepted_in_ten_turns(stack: contextlib.ExitStack) -> int:
        before = len(connections)
        for _ in range(64):
            stack.enter_context(socket.create_connection(("127.0.0.1", team.worker.port)))
        for _ in range(10):
            await asyncio.sleep(0)
        return len(connections) - before

    with contextlib.ExitStack() as stack:
        assert asyncio.run_coroutine_threadsafe(accepted_in_ten_turns(stack), team.worker._loop).result(10) == 64
