"""Client retries over failing nodes: one idempotency key, which failures are retried, and the reported outcome."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from datetime import datetime
from random import Random
from typing import Any

import httpx2
import pytest

from raftchat.client import Backoff, Client, Posted, Refused, Unknown, Unreachable
from raftchat.client.nodes import Nodes
from tests.unit.client.support import AT, Clock, Rest, client, created, problem, run


def test_a_post_is_tried_under_one_key_on_one_node_after_the_other() -> None:
    rest = Rest(
        httpx2.ConnectError("refused"),
        problem(503, "outcome_unknown", retryable=True),
        httpx2.ReadTimeout("late"),
        problem(503, "no_leader", retryable=True, retry_after="1"),
        created(7),
    )
    posted = run(client(rest, clock := Clock()).post("a/ b", "hällo", user="ada"))
    assert (posted.id, posted.key, posted.posted_at.isoformat()) == (7, "key-1", "2026-01-31T12:00:00+00:00")
    assert rest.hosts == ["a", "b", "c", "a", "b"]
    assert {request.headers["idempotency-key"] for request in rest.requests} == {"key-1"}
    assert {request.url.raw_path for request in rest.requests} == {b"/rooms/a%2F%20b"}
    assert clock.slept == [0.1, 0.2, 0.4, 0.8]


@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        ("schedule", ("hall", "hello", datetime.fromisoformat(AT))),
        ("remind", ("water", datetime.fromisoformat(AT))),
        ("start_call", ("hall",)),
        ("post_poll", ("hall", "Lunch?", ["yes", "no"])),
    ],
)
def test_call_that_creates_something_is_retried_with_the_same_idempotency_key(name, arguments):
    rest = Rest(httpx2.ReadTimeout("late"), httpx2.Response(201, json={"ID": 7, "URL": ""}))
    run(getattr(client(rest, Clock()), name)(*arguments))
    assert [request.headers.get("idempotency-key") for request in rest.requests] == ["key-1"] * 2


def test_a_repeated_post_equals_the_first() -> None:
    replayed = created(7)
    replayed.headers["Idempotent-Replayed"] = "true"

    async def work() -> list[Posted]:
        async with client(Rest(created(7), replayed), Clock()) as chat:
            return [await chat.post("r", "once", user="u", key="same") for _ in range(2)]

    first, repeated = run(work())
    assert (first.before, repeated.before) == (False, True)
    assert repeated == first
    assert hash(repeated) == hash(first)


def test_it_stays_with_the_node_that_works() -> None:
    async def work() -> Rest:
        rest = Rest(httpx2.ConnectError("refused"), created(1), created(2))
        async with client(rest, Clock()) as chat:
            await chat.post("r", "one", user="u")
            await chat.post("r", "two", user="u")
        return rest

    rest = run(work())
    assert rest.hosts == ["a", "b", "b"]
    assert [request.headers["idempotency-key"] for request in rest.requests] == ["key-1", "key-1", "key-2"]


@pytest.mark.parametrize("status", [400, 401, 403, 404, 409, 413, 422])
def test_what_every_node_would_refuse_is_not_tried_again(status: int) -> None:
    rest = Rest(problem(status, "some_code", retryable=False))
    with pytest.raises(Refused, match="about some_code") as refused:
        run(client(rest, Clock()).post("r", "x", user="u"))
    assert (refused.value.problem.status, refused.value.problem.code) == (status, "some_code")


def test_what_is_not_the_nodes_own_answer_is_tried_again() -> None:
    rest = Rest(httpx2.Response(502, text="<html>"), httpx2.Response(504, json=["odd"]), created(3))
    assert run(client(rest, Clock()).post("r", "x", user="u")).id == 3


def test_429_is_waited_out() -> None:
    rest = Rest(problem(429, "slow_down", retryable=True, retry_after="9"), created(3))
    assert run(client(rest, clock := Clock()).post("r", "x", user="u")).id == 3
    assert clock.slept == [9.0]


def test_when_patience_ends_it_says_whether_the_post_may_be_there() -> None:
    certain: list[Any] = [httpx2.ConnectError("refused"), problem(503, "no_leader", retryable=True)]
    with pytest.raises(Unreachable, match="no_leader"):
        run(client(Rest(*certain), Clock(), patience_s=0.25).post("r", "x", user="u"))
    for doubtful in (httpx2.ReadError("broke"), problem(503, "outcome_unknown", retryable=True), httpx2.Response(502)):
        rest = Rest(doubtful, problem(503, "no_leader", retryable=True))
        with pytest.raises(Unknown) as unknown:
            run(client(rest, Clock(), patience_s=0.25).post("r", "x", user="u"))
        assert unknown.value.key == "key-1"
    rest = Rest(created(5))
    assert run(client(rest, Clock()).post("r", "x", user="u", key=unknown.value.key)).key == "key-1"
    assert rest.requests[0].headers["idempotency-key"] == "key-1"


def test_a_refusal_after_an_attempt_that_may_have_posted_does_not_say_that_nothing_was_done() -> None:
    revoked = problem(401, "token_invalid", retryable=False)
    with pytest.raises(Unknown, match="token_invalid") as unknown:
        run(client(Rest(httpx2.ReadTimeout("late"), revoked), Clock()).post("r", "x", user="u"))
    assert unknown.value.key == "key-1"
    for certain in (httpx2.ConnectError("refused"), problem(503, "no_leader", retryable=True)):
        with pytest.raises(Refused):
            run(client(Rest(certain, revoked), Clock()).post("r", "x", user="u"))
    # A read does nothing that could have been done.
    with pytest.raises(Refused):
        run(client(Rest(httpx2.ReadTimeout("late"), revoked), Clock()).messages("r"))


def test_a_change_that_may_be_made_is_not_said_to_be_undone() -> None:
    gone = problem(404, "room_not_found", retryable=False)
    with pytest.raises(Unknown, match="room_not_found") as unknown:
        run(client(Rest(httpx2.ReadTimeout("late"), gone), Clock()).remove_member("board", "me"))
    assert unknown.value.key is None
    rest = Rest(httpx2.ReadError("broke"), problem(503, "no_leader", retryable=True))
    with pytest.raises(Unknown, match="no_leader"):
        run(client(rest, Clock(), patience_s=0.25).add_member("board", "bob"))
    with pytest.raises(Unreachable):
        run(client(Rest(httpx2.ConnectError("refused")), Clock(), patience_s=0.05).set_private("board"))
    with pytest.raises(Unreachable):
        run(client(Rest(httpx2.ReadError("broke")), Clock(), patience_s=0.05).members("board"))


def test_names_of_dots_stay_in_their_place_in_the_path() -> None:
    rest = Rest(*[httpx2.Response(204)] * 2, httpx2.Response(200, json=[]))

    async def work() -> None:
        async with client(rest, Clock()) as chat:
            await chat.remove_member("board", "..")
            await chat.remove_member("board", ".")
            await chat.messages("..")
            with pytest.raises(ValueError, match="name"):
                await chat.remove_member("board", "")

    run(work())
    paths = [request.url.raw_path.partition(b"?")[0] for request in rest.requests]
    assert paths == [b"/rooms/board/members/%2E%2E", b"/rooms/board/members/%2E", b"/rooms/%2E%2E"]


def test_a_token_is_taken_as_a_file_has_it_and_what_is_none_is_told_without_it() -> None:
    rest = Rest(created(1))
    run(client(rest, Clock(), token="rct_abc\n").post("r", "x"))
    assert rest.requests[0].headers["authorization"] == "Bearer rct_abc"
    for token in ("", " \n", "rct_abc def", "rct_abc\nrct_def", "rct_äbc", "rct_a\x00bc"):
        with pytest.raises(ValueError, match="token") as error:
            Client(["http://a"], token=token)
        assert "rct" not in str(error.value)


@pytest.mark.parametrize("key", ["", "a b", "ä", "a\n", "k" * 256])
def test_a_key_that_no_node_takes_is_told_before_anything_is_sent(key: str) -> None:
    with pytest.raises(ValueError, match="key"):
        run(client(Rest(), Clock()).post("r", "x", user="u", key=key))


def test_what_cannot_be_sent_was_not() -> None:
    with pytest.raises(Unreachable):
        run(client(Rest(httpx2.LocalProtocolError("odd")), Clock(), patience_s=0.05).post("r", "x", user="u"))


async def hang(request: httpx2.Request) -> httpx2.Response:
    await request.extensions["trace"]("http11.send_request_headers.started", {})
    await asyncio.Event().wait()
    raise AssertionError


async def hang_while_connecting(request: httpx2.Request) -> httpx2.Response:
    await request.extensions["trace"]("connection.connect_tcp.started", {})
    await asyncio.Event().wait()
    raise AssertionError


def test_a_node_that_hangs_takes_no_more_than_the_patience_there_is() -> None:
    async def work(answer: Any) -> None:
        async with Client(["http://a"], transport=httpx2.MockTransport(answer), patience_s=0.05) as chat:
            await chat.post("r", "x", user="u")

    with pytest.raises(Unknown, match=r"no answer within 0\.05 s"):
        run(asyncio.wait_for(work(hang), 10))
    # As long as there was no connection, nothing can have been sent.
    with pytest.raises(Unreachable):
        run(asyncio.wait_for(work(hang_while_connecting), 10))


@pytest.mark.parametrize(
    ("first", "reason"),
    [
        (httpx2.ConnectError("certificate verify failed"), "certificate verify failed"),
        (problem(507, "disk_full", retryable=True), "507 disk_full: about disk_full"),
    ],
)
def test_a_last_attempt_that_has_no_time_left_does_not_hide_why_the_others_failed(first: Any, reason: str) -> None:
    rest, clock = Rest(first), Clock()

    async def answer(request: httpx2.Request) -> httpx2.Response:
        if rest.answers:
            return await rest(request)
        return await hang_while_connecting(request)

    with pytest.raises(Unreachable) as raised:
        run(client(answer, clock, patience_s=0.11).post("r", "x", user="u"))
    assert str(raised.value) == f"http://b:1: no answer within 0 s; before that, http://a:1: {reason}"


def test_a_real_connection_tells_when_it_is_there() -> None:
    async def work() -> None:
        connected = asyncio.Event()

        async def never(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.read(1)
            connected.set()

        async with await asyncio.start_server(never, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            async with Client([f"http://127.0.0.1:{port}"], patience_s=2) as chat:
                with pytest.raises(Unknown):
                    await chat.post("r", "x", user="u")
            assert connected.is_set()

    run(work())


def test_a_post_that_waited_for_a_connection_to_become_free_was_not_sent() -> None:
    async def work() -> None:
        occupied = asyncio.Event()

        async def never(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            await reader.read(1)
            occupied.set()
            await reader.read()
            writer.close()

        pool = httpx2.AsyncHTTPTransport(limits=httpx2.Limits(max_connections=1))
        async with await asyncio.start_server(never, "127.0.0.1", 0) as server:
            url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with Client([url], transport=pool) as chat:
                first = asyncio.create_task(chat.post("r", "x", user="u"))
                await occupied.wait()
                with pytest.raises(Unreachable):
                    await Client([url], transport=pool, patience_s=0.05).post("r", "y", user="u")
                first.cancel()
                with pytest.raises(asyncio.CancelledError):
                    await first

    run(work())


def test_a_page_that_keeps_coming_is_waited_for_however_long_it_takes() -> None:
    """An attempt was cut off after `timeout_s`, and the next one began at the first byte again."""
    asked = 0

    async def slowly() -> AsyncIterator[bytes]:
        yield b"["
        await asyncio.sleep(0.1)
        yield b"]"

    async def answer(request: httpx2.Request) -> httpx2.Response:
        nonlocal asked
        asked += 1
        await request.extensions["trace"]("http11.send_request_headers.started", {})
        return httpx2.Response(200, content=slowly())

    async def work() -> None:
        async with Client(["http://a"], transport=httpx2.MockTransport(answer), patience_s=0.05) as chat:
            assert (await chat.messages("r")).messages == ()
            assert asked == 1
            # Whoever changes something is told in time that it may be done.
            with pytest.raises(Unknown):
                await chat.post("r", "x", user="u")

    run(work())


def test_a_page_may_pause_for_longer_than_there_is_patience() -> None:
    """It was given up, and `timeout_s` counted for nothing."""

    async def pause(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[")
        await asyncio.sleep(2)
        writer.write(b"]")
        await reader.read()
        writer.close()

    async def work() -> None:
        async with await asyncio.start_server(pause, "127.0.0.1", 0) as server:
            url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with Client([url], patience_s=1) as chat:
                assert (await chat.messages("r")).messages == ()

    run(work())


def test_a_page_that_stops_coming_is_given_up() -> None:
    async def begin(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n[")
        await reader.read()
        writer.close()

    async def work() -> None:
        async with await asyncio.start_server(begin, "127.0.0.1", 0) as server:
            url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
            async with Client([url], patience_s=0.05, timeout_s=0.1) as chat:
                with pytest.raises(Unreachable):
                    await chat.messages("r")

    run(asyncio.wait_for(work(), 10))


def test_limits_that_allow_nothing_are_told_at_once() -> None:
    for limits in ({"patience_s": 0}, {"timeout_s": -1}):
        with pytest.raises(ValueError, match="positive"):
            Client(["http://a"], **limits)


def test_a_post_can_be_cancelled_while_it_waits() -> None:
    class Never(Clock):
        async def sleep_s(self, delay_s: float) -> None:
            await asyncio.Event().wait()

    async def work() -> None:
        async with client(Rest(httpx2.ConnectError("refused")), Never()) as chat:
            task = asyncio.create_task(chat.post("r", "x", user="u"))
            for _ in range(20):
                await asyncio.sleep(0)
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task

    run(work())


def test_history_is_walked_by_ids_and_rooms_by_names() -> None:
    def message(id: int) -> dict[str, Any]:
        return {"ID": id, "PostedAt": AT, "User": "u", "Message": str(id)}

    def room(name: str, at: str | None) -> dict[str, Any]:
        return {"Name": name, "Messages": 1, "Bytes": 96, "FirstID": 3, "LastID": 3, "LastPostedAt": at}

    more = {"Link": '</x>; rel="prev", </y>; rel="next"'}
    rest = Rest(
        httpx2.Response(200, json=[message(3), message(9)], headers=more),
        httpx2.Response(200, json=[message(12)], headers={"Link": '</x>; rel="prev"'}),
        httpx2.Response(200, json=[room("a", AT)], headers={"Link": '</y>; rel="next"'}),
        httpx2.Response(200, json=[room("b", None)]),
    )

    async def work() -> tuple[list[int], list[str]]:
        async with client(rest, Clock(), "a") as chat:
            ids = [message.id async for message in chat.history("r")]
            return ids, [room.name async for room in chat.all_rooms()]

    assert run(work()) == ([3, 9, 12], ["a", "b"])
    assert [request.url.params.get("after") for request in rest.requests] == ["0", "9", None, "a"]


def test_reads_say_how_fresh_they_are_to_be() -> None:
    rest = Rest(httpx2.Response(200, json=[]), httpx2.Response(200, json=[]))

    async def work() -> None:
        async with client(rest, Clock()) as chat:
            page = await chat.messages("r", before=9, limit=5, min_index=4, local=True)
            assert (page.messages, page.older, page.newer) == ((), False, False)
            await chat.messages("r")

    run(work())
    assert dict(rest.requests[0].url.params) == {
        "limit": "5",
        "before": "9",
        "min_index": "4",
        "consistency": "local",
    }
    assert dict(rest.requests[1].url.params) == {"limit": "100"}


@pytest.mark.parametrize("urls", [[], ["127.0.0.1:1"], ["ftp://a"], ["http://"], ["http://a:0"]])
def test_urls_that_are_none_are_told_at_once(urls: list[str]) -> None:
    with pytest.raises(ValueError, match="node"):
        Client(urls)
    for port in ("99999", "b"):
        with pytest.raises(ValueError, match="Port"):
            Client([f"http://a:{port}"])


def test_a_url_is_taken_as_people_and_files_write_it() -> None:
    """In capitals, certificates of no authority were trusted; with its line end, no request could be made."""
    assert Nodes(["HTTPS://node:1/\n", "http://[::1]:2/at"]).urls == ("https://node:1", "http://[::1]:2/at")


def test_jitter_is_full_and_bounded() -> None:
    backoff = Backoff(Random(1), min_s=1, max_s=8)
    delays = [backoff.failed() for _ in range(2000)][4:]
    assert 0 <= min(delays) < 0.2
    assert 7.8 < max(delays) <= 8
    assert 3.5 < sum(delays) / len(delays) < 4.5
    backoff.succeeded()
    assert backoff.failed() <= 1
