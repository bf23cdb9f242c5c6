"""Short client timeouts: the client leaves a node that hangs, but moves no caller away from a healthy node."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Coroutine
from typing import Any

import httpx2
import pytest
from websockets.asyncio.server import ServerConnection

from raftchat.client import Client, Unknown, Unreachable
from raftchat.client.nodes import Nodes
from tests.support.waiting import until
from tests.unit.client.support import Ceiling, Clock, Rest, client, created, hello, node, problem, run

Answer = Callable[[httpx2.Request], Coroutine[None, None, httpx2.Response]]
A, B, C = URLS = ("http://a", "http://b", "http://c")


async def sent(request: httpx2.Request) -> None:
    """What a real connection tells once there is one."""
    await request.extensions["trace"]("http11.send_request_headers.started", {})


def chat_with(answer: Answer, clock: Clock, **options: Any) -> Client:
    return Client(URLS, transport=httpx2.MockTransport(answer), clock=clock, **options)


def test_time_that_many_waited_at_once_counts_once() -> None:
    nodes = Nodes(URLS)
    for _ in range(25):
        nodes.gave_up(A, "read", 0.0, 0.05)
    assert nodes.current == A
    for began_s in (1.0, 2.0, 3.0):
        nodes.gave_up(A, "read", began_s, began_s + 0.4)
    assert nodes.current == B


def test_who_waited_long_is_not_made_little_of_by_who_waited_at_the_same_time() -> None:
    nodes = Nodes(URLS)
    nodes.gave_up(A, "read", 5.9, 5.95)
    nodes.gave_up(A, "read", 0.0, 6.0)
    assert nodes.current == B


def test_a_node_that_answered_others_meanwhile_does_not_hang() -> None:
    nodes = Nodes(URLS)
    nodes.gave_up(A, "read", 0.0, 0.9)
    nodes.answered(A, "read", 5.5)
    nodes.gave_up(A, "read", 1.0, 6.0)
    assert nodes.current == A
    nodes.answered(A, "change", 6.1)
    nodes.gave_up(A, "read", 6.1, 6.6)
    assert nodes.current == B


def test_what_was_waited_for_one_node_does_not_count_at_the_next() -> None:
    nodes = Nodes(URLS)
    nodes.gave_up(A, "read", 0.0, 0.9)
    nodes.failed(A)
    nodes.gave_up(B, "read", 1.0, 1.9)
    nodes.gave_up(A, "read", 0.0, 9.0)
    assert nodes.current == B
    nodes.answered(A, "read", 9.0)  # late, and says nothing of this one
    nodes.gave_up(B, "read", 9.0, 9.12)
    assert nodes.current == C


@pytest.mark.parametrize(("waited_s", "is_coming", "next_host"), [(1, False, "b"), (0.9, False, "a"), (9, True, "a")])
def test_who_is_cancelled_sends_the_others_to_the_next_node_only_if_this_one_hangs(
    waited_s: float, is_coming: bool, next_host: str
) -> None:
    async def work() -> None:
        clock = Clock()
        is_waiting = asyncio.Event()
        hosts: list[str] = []

        async def never() -> AsyncIterator[bytes]:
            clock.now += waited_s
            is_waiting.set()
            await asyncio.Event().wait()
            yield b""

        async def answer(request: httpx2.Request) -> httpx2.Response:
            await sent(request)
            hosts.append(request.url.host)
            if len(hosts) > 1:
                return httpx2.Response(200, json=[])
            return httpx2.Response(200, content=never() if is_coming else await anext(never()))

        async with chat_with(answer, clock) as chat:
            task = asyncio.create_task(chat.messages("r"))
            await is_waiting.wait()
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task
            await chat.messages("r")
        assert hosts == ["a", next_host]

    run(work())


def test_many_tasks_that_are_cancelled_together_do_not_leave_a_healthy_node() -> None:
    async def work() -> None:
        clock = Clock()
        hosts: list[str] = []
        all_wait = asyncio.Event()

        async def answer(request: httpx2.Request) -> httpx2.Response:
            await sent(request)
            hosts.append(request.url.host)
            if len(hosts) == 25:
                all_wait.set()
            if len(hosts) <= 25:
                await asyncio.Event().wait()
            return httpx2.Response(200, json=[])

        async with chat_with(answer, clock) as chat:
            tasks = [asyncio.create_task(chat.messages("r")) for _ in range(25)]
            await all_wait.wait()
            clock.now += 0.05
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
            await chat.messages("r")
        assert hosts == ["a"] * 26

    run(work())


@pytest.mark.parametrize("hangs", ["post", "messages"])
@pytest.mark.parametrize("works", ["local", "status"])
def test_a_node_that_is_cut_off_is_left_though_it_answers_what_it_can_alone(hangs: str, works: str) -> None:
    """Any answer counted for all, so whoever had less than a second for each post stayed for ever."""

    async def work() -> None:
        clock = Clock()
        hosts: list[str] = []

        async def answer(request: httpx2.Request) -> httpx2.Response:
            await sent(request)
            if request.url.path == "/raft" or request.url.params.get("consistency") == "local":
                return httpx2.Response(200, json=[])
            hosts.append(request.url.host)
            clock.now += 0.4
            raise asyncio.CancelledError

        async with chat_with(answer, clock) as chat:
            for _ in range(4):
                with pytest.raises(asyncio.CancelledError):
                    await (chat.post("r", "x", user="u") if hangs == "post" else chat.messages("r"))
                await (chat.messages("r", local=True) if works == "local" else chat.status())
        assert hosts == ["a", "a", "a", "b"]

    run(work())


def test_what_little_patience_is_left_for_the_last_attempt_says_nothing_of_its_node() -> None:
    """A node that was given 50 ms after another one had failed was left by all tasks."""

    async def work() -> None:
        clock = Clock()
        hosts: list[str] = []

        async def answer(request: httpx2.Request) -> httpx2.Response:
            await sent(request)
            hosts.append(request.url.host)
            if len(hosts) == 1:
                raise httpx2.ConnectError("refused")
            if len(hosts) == 2:
                clock.now += 0.05
                await asyncio.Event().wait()
            return created(7)

        async with chat_with(answer, clock, random=Ceiling(), patience_s=0.15) as chat:
            with pytest.raises(Unknown):
                await chat.post("r", "x", user="u")
            await chat.post("r", "y", user="u")
        assert hosts == ["a", "b", "b"]

    run(work())


def test_who_waited_for_a_free_connection_does_not_leave_the_node() -> None:
    """With more requests at once than connections, those at the end sent all away from a node that was only busy."""

    async def work() -> None:
        is_busy, may_answer = asyncio.Event(), asyncio.Event()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"\r\n\r\n")
            is_busy.set()
            await may_answer.wait()
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n[]")
            writer.close()

        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            pool = httpx2.AsyncHTTPTransport(limits=httpx2.Limits(max_connections=1))
            url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            options: Any = {"transport": pool, "clock": (clock := Clock()), "random": Ceiling()}
            urls = [url, "http://127.0.0.1:1"]
            async with (
                Client([url], transport=pool) as other,
                Client(urls, patience_s=0.2, timeout_s=0.05, **options) as hasty,
                Client(urls, **options) as chat,
            ):
                first = asyncio.create_task(other.messages("r"))
                await is_busy.wait()
                with pytest.raises(Unreachable, match=url):
                    await hasty.messages("r")
                second = asyncio.create_task(chat.messages("r"))
                for _ in range(20):
                    await asyncio.sleep(0)
                clock.now += 9
                second.cancel()
                await asyncio.wait([second])
                may_answer.set()
                await first
                await chat.messages("r")
                assert clock.slept == [0.1]  # by the hasty one

    run(work())


def test_a_node_that_says_nothing_for_its_time_is_left() -> None:
    async def work() -> None:
        asked: list[bytes] = []

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            asked.append(await reader.readuntil(b"\r\n\r\n"))
            if len(asked) > 1:
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[]")
            await reader.read()
            writer.close()

        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            urls = [f"http://{host}:{port}" for host in ("127.0.0.1", "localhost")]
            async with Client(urls, timeout_s=1) as chat:
                await chat.messages("r")
        assert [host in head for host, head in zip((b"127.0.0.1", b"localhost"), asked, strict=True)] == [True, True]

    run(work())


def test_a_node_has_all_its_time_also_if_a_connection_was_long_in_coming() -> None:
    """The wait for one counted as the node's: it was left, and the post sent again to the next."""

    async def work() -> None:
        asked = asyncio.Queue[None]()

        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.readuntil(b"\r\n\r\n")
            asked.put_nowait(None)
            await asyncio.sleep(1)
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\n[]")
            writer.close()

        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            pool = httpx2.AsyncHTTPTransport(limits=httpx2.Limits(max_connections=1))
            options: Any = {"transport": pool, "clock": (clock := Clock()), "timeout_s": 1.7}
            async with Client([url, "http://127.0.0.1:1"], **options) as chat:
                await asyncio.gather(chat.messages("r"), chat.messages("r"))
            assert (asked.qsize(), clock.slept) == (2, [])

    run(work())


def test_who_posts_too_much_does_not_leave_the_node() -> None:
    """The limit is the account's: all tasks went on to the next node, which may have been one that hangs."""
    slow_down = problem(429, "too_many_posts", retryable=True, retry_after="2")
    crowded = problem(429, "too_many_connections", retryable=True, retry_after="1")
    rest = Rest(slow_down, created(1), crowded, created(2))

    async def work() -> None:
        async with client(rest, clock := Clock()) as chat:
            await chat.post("r", "x", user="u")
            await chat.post("r", "y", user="u")
            assert clock.slept == [2.0, 1.0]

    run(work())
    assert rest.hosts == ["a", "a", "a", "b"]


@pytest.mark.parametrize("waits_s", [[0.3] * 4, [3.0]])
def test_who_enters_a_new_stream_each_time_leaves_a_node_that_hangs_too(waits_s: list[float]) -> None:
    """Each began at the first node again, whatever had become of those before."""

    async def work() -> None:
        clock = Clock()
        connected = asyncio.Queue[None]()

        async def hang(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            connected.put_nowait(None)
            await reader.read()
            writer.close()

        async def greet(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await socket.wait_closed()

        async with await asyncio.start_server(hang, "127.0.0.1", 0) as server, node(greet) as (last, _):
            middle = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            # The first refuses: that, too, is not to be found out anew each time.
            async with Client(["http://127.0.0.1:1", middle, last], clock=clock) as chat:
                for wait_s in waits_s:
                    entering = asyncio.create_task(chat.stream().__aenter__())
                    await connected.get()
                    clock.now += wait_s
                    entering.cancel()
                    await asyncio.wait([entering])
                async with asyncio.timeout(4), chat.stream() as stream:
                    assert stream.node == last

    run(work())


def test_streams_that_are_left_at_once_do_not_send_those_to_come_away() -> None:
    async def work() -> None:
        connected = asyncio.Queue[None]()

        async def say_nothing(socket: ServerConnection) -> None:
            connected.put_nowait(None)
            await socket.wait_closed()

        async def greet(socket: ServerConnection) -> None:
            await socket.send(hello(7))
            await socket.wait_closed()

        async with (
            node(*[say_nothing] * 5, greet) as (url, _),
            Client([url, "http://127.0.0.1:1"], clock=(clock := Clock())) as chat,
        ):
            entering = [asyncio.create_task(chat.stream().__aenter__()) for _ in range(5)]
            for _ in entering:
                await connected.get()
            clock.now += 0.3
            for task in entering:
                task.cancel()
            await asyncio.wait(entering)
            async with chat.stream() as stream:
                assert (stream.node, clock.slept) == (url, [])

    run(work())


@pytest.mark.slow
def test_a_stream_does_not_end_after_an_error_of_the_program() -> None:
    """A RuntimeError, as when no thread can be started to look up a name, was taken for that of a second reader."""

    class Exhausted(Clock):
        async def sleep_s(self, delay_s: float) -> None:
            await super().sleep_s(delay_s)
            if len(self.slept) == 1:
                raise RuntimeError("can't start new thread")

    async def greet(socket: ServerConnection) -> None:
        await socket.send(hello(7))

    async def work() -> None:
        async with (
            node(greet, greet) as (url, asked),
            Client([url], clock=Exhausted()) as chat,
            chat.stream() as stream,
        ):
            with pytest.raises(RuntimeError, match="thread"):
                await anext(stream)
            waiting = asyncio.ensure_future(anext(stream))
            await until("it connects again", lambda: len(asked) > 1)
            assert waiting.cancel(), "it has ended"

    run(work())
