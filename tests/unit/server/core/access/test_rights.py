"""Permissions of guests, accounts and room-limited tokens, in each access mode and on each request path."""

from __future__ import annotations

import json
import os
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import ClientConnection, connect

from raftchat.config import Config
from raftchat.server.drivers.websocket.sockets import OpenSockets
from tests.support.rest import bearer, problem
from tests.support.server.clock import time_passes
from tests.support.server.fake_raft import TIME_MS, record
from tests.support.server.people import PASSWORD, login, member, register
from tests.support.server.sockets import closed, messages, watching
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import wait_for

Start = Callable[..., Worker]


@pytest.fixture
def start(tmp_path: Path) -> Iterator[Start]:
    workers: list[Any] = []

    def begin(auth: str = "optional", **limits: Any) -> Worker:
        config = Config(password_memory_kib=64, password_passes=1, auth=auth, **limits)
        workers.append(running(tmp_path / str(len(workers)), config=config))
        (tmp_path / str(len(workers) - 1)).mkdir()
        worker: Worker = workers[-1].__enter__()
        return worker

    yield begin
    for worker in workers:
        worker.__exit__(None, None, None)


WAYS = ["short", "long"]


def post(
    worker: Worker, way: str, token: str = "", user: str | None = None, room: str = "a", **headers: str
) -> httpx2.Response:
    """`long`: with something that the short way leaves to the other."""
    body = {"Message": "m"} | ({} if user is None else {"User": user})
    key = {} if way == "short" else {"Idempotency-Key": str(time.monotonic_ns())}
    return worker.client.post(f"/rooms/{room}", json=body, headers={**bearer(token), **key, **headers})


def read(worker: Worker, way: str, token: str = "", room: str = "a") -> httpx2.Response:
    odd = {} if way == "short" else {"Expect": "100-continue"}
    return worker.client.get(f"/rooms/{room}", headers={**bearer(token), **odd})


@pytest.mark.parametrize("way", WAYS)
def test_the_name_of_an_account_is_for_its_token(start: Start, way: str) -> None:
    worker = start()
    alice = member(worker, "Alice")
    assert post(worker, way, user="guest").status_code == 201
    for name in ("Alice", "alice", "AIice", "Аlice"):
        response = post(worker, way, user=name)
        problem(response, 401, "name_registered", retryable=False)
        assert response.headers["www-authenticate"] == "Bearer"
    assert post(worker, way, alice, "Alice").status_code == 201
    # Who is logged in need not say so.
    assert post(worker, way, alice).status_code == 201
    for name in ("bob", "alice", "guest"):
        problem(post(worker, way, alice, name), 403, "user_not_yours", retryable=False)
    problem(post(worker, way, "rct_x", "Alice"), 401, "token_invalid", retryable=False)
    problem(post(worker, way, "rct_x", "guest"), 401, "token_invalid", retryable=False)
    assert [m["User"] for m in read(worker, way).json()] == ["guest", "Alice", "Alice"]


@pytest.mark.parametrize("way", WAYS)
def test_names_are_free_where_that_was_wanted(start: Start, way: str) -> None:
    worker = start("open")
    alice = member(worker, "alice")
    for token, name in (("", "alice"), (alice, "bob"), (alice, None)):
        assert post(worker, way, token, name).status_code == 201
    assert [m["User"] for m in read(worker, way).json()] == ["alice", "bob", "alice"]
    problem(post(worker, way, "rct_x", "bob"), 401, "token_invalid", retryable=False)


@pytest.mark.slow
@pytest.mark.parametrize("way", WAYS)
def test_nothing_goes_without_a_token_where_one_is_required(start: Start, way: str) -> None:
    worker = start("required")
    alice = member(worker, "alice")
    problem(post(worker, way, user="guest"), 401, "login_required", retryable=False)
    problem(read(worker, way), 401, "login_required", retryable=False)
    problem(read(worker, way, "rct_x"), 401, "token_invalid", retryable=False)
    paths = ["/rooms", "/a", "/no/such/path", "/me"]
    for path in paths:
        problem(worker.client.get(path), 401, "login_required", retryable=False)
    # Until there is an administrator, whoever is on the machine does what only they may do.
    assert worker.client.put("/users/alice/role", json={"Role": "admin"}).status_code == 204
    for path in (*paths, "/raft", "/retention", "/users/alice"):
        problem(worker.client.get(path), 401, "login_required", retryable=False)
    problem(worker.client.delete("/rooms/a"), 401, "login_required", retryable=False)
    worker.create_rooms("a")
    assert post(worker, way, alice).status_code == 201
    assert [m["User"] for m in read(worker, way, alice).json()] == ["alice"]
    assert worker.client.get("/rooms", headers=bearer(alice)).json() == ["a"]
    for path in ("/", "/web/main.js", "/livez", "/readyz", "/metrics", "/openapi.json"):
        assert worker.client.get(path).status_code == 200


@pytest.mark.parametrize("way", WAYS)
def test_a_cookie_is_as_good_for_reading(start: Start, way: str) -> None:
    worker = start("required")
    alice = member(worker, "alice")
    worker.client.cookies.set("raftchat", alice)
    assert read(worker, way).status_code == 200
    worker.client.post("/logout", headers={"Sec-Fetch-Site": "same-origin"})
    response = worker.client.get("/rooms/a", headers={"Cookie": f"raftchat={alice}"})
    problem(response, 401, "token_invalid", retryable=False)


@pytest.mark.parametrize("way", WAYS)
def test_a_token_for_some_rooms_is_for_no_others(start: Start, way: str) -> None:
    worker = start()
    alice = member(worker, "alice")
    body = {"Rooms": ["a", "größe"]}
    bot = worker.client.post("/me/tokens", json=body, headers=bearer(alice)).json()["Token"]
    for room in ("a", "gr%C3%B6%C3%9Fe"):
        assert post(worker, way, bot, room=room).status_code == 201
        assert read(worker, way, bot, room).status_code == 200
    problem(post(worker, way, bot, room="b"), 403, "room_forbidden", retryable=False)
    problem(read(worker, way, bot, "b"), 403, "room_forbidden", retryable=False)
    for path in ("/rooms", "/b"):
        problem(worker.client.get(path, headers=bearer(bot)), 403, "room_forbidden", retryable=False)
    assert worker.client.get("/a", headers=bearer(bot)).status_code == 307


def test_a_revoked_token_is_refused_on_a_connection_that_knows_it(start: Start) -> None:
    """The head comes again byte for byte; what it stands for is another matter."""
    worker = start()
    alice = member(worker, "alice")
    head = f"Host: x\r\nAuthorization: Bearer {alice}\r\n"
    requests = [
        f'POST /rooms/a HTTP/1.1\r\n{head}Content-Length: 15\r\n\r\n{{"Message":"m"}}'.encode(),
        f"GET /rooms/a HTTP/1.1\r\n{head}\r\n".encode(),
    ]
    with socket.create_connection(("127.0.0.1", worker.port), timeout=10) as connection:

        def statuses() -> list[bytes]:
            found = []
            for request in requests:
                # In one piece: only then is a head remembered.
                connection.sendall(request)
                found.append(read_answer(connection)[9:12])
            return found

        for _ in range(3):
            assert statuses() == [b"201", b"200"]
        assert worker.call(lambda: len(worker.server._server.config.http_protocol_class.head_cache)) == 2
        worker.client.post("/logout", headers=bearer(alice))
        for _ in range(2):
            assert statuses() == [b"401", b"401"]


def test_a_token_ends_by_itself_on_a_connection_that_knows_it(start: Start) -> None:
    worker = start(session_age_ms=60_000)
    alice = member(worker, "alice")
    assert post(worker, "short", alice).status_code == 201
    worker.call(lambda: (worker.raft.append(record("a", "later"), TIME_MS + 60_000), worker.raft.commit()))
    problem(post(worker, "short", alice), 401, "token_invalid", retryable=False)


@pytest.mark.slow
def test_forged_tokens_are_refused(start: Start) -> None:
    """Neighbours of a real one, and noise. (FORGED_TOKENS=10000 for more of them.)"""
    worker = start("required")
    alice = member(worker, "alice")
    accepted = 0
    for n in range(int(os.environ.get("FORGED_TOKENS", "500"))):
        at = 4 + n % (len(alice) - 4)
        letter = "ABCDEFGHabcdefgh0123456789_-"[n % 28]
        forged = alice[:at] + letter + alice[at + 1 :] if n % 2 else f"rct_{n:043}"
        if forged != alice:
            accepted += read(worker, "short", forged).status_code != 401
    assert accepted == 0
    assert read(worker, "short", alice).status_code == 200


# WebSockets


def say(stream: ClientConnection, **frame: Any) -> Any:
    """What is answered to a frame."""
    stream.send(json.dumps(frame))
    while "Post" in (answer := json.loads(stream.recv(timeout=10))):
        pass
    return answer


def say_post(stream: ClientConnection, user: str | None = None, room: str = "a") -> Any:
    frame = {"RoomName": room, "Message": "m"} | ({} if user is None else {"User": user})
    answer = say(stream, **frame)
    return answer["Error"]["code"] if "Error" in answer else "done"


def test_a_socket_may_bring_its_token_in_its_head(start: Start) -> None:
    worker = start()
    alice = member(worker, "alice")
    for headers in (bearer(alice), {"Cookie": f"raftchat={alice}"}):
        with watching(worker, additional_headers=headers) as stream:
            assert say_post(stream) == "done"
            assert say_post(stream, "alice") == "done"
            assert say_post(stream, "bob") == "user_not_yours"
    with pytest.raises(InvalidStatus) as refused:
        connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=bearer("rct_x"))
    assert refused.value.response.status_code == 401


def test_a_socket_may_bring_its_token_in_a_frame(start: Start) -> None:
    worker = start()
    alice = member(worker, "alice")
    with watching(worker) as stream:
        assert say_post(stream, "alice") == "name_registered"
        assert say_post(stream, "guest") == "done"
        assert say(stream, Token=alice) == {"Login": {"User": "alice"}}
        assert say_post(stream) == "done"
        assert say_post(stream, "guest") == "user_not_yours"
    for token in ("rct_x", 5, None, alice + "x"):
        with watching(worker) as stream:
            stream.send(json.dumps({"Token": token}))
            assert closed(stream) == 1008


def test_where_a_token_is_required_a_socket_is_silent_until_it_has_brought_one(start: Start) -> None:
    worker, hasty = start("required"), start("required", socket_login_timeout_ms=300)
    alice = member(worker, "alice")
    url = f"ws://127.0.0.1:{worker.port}/ws?since=0"
    worker.create_rooms("a")
    post(worker, "short", alice)
    with connect(url) as stream:
        assert say(stream, Token=alice) == {"Login": {"User": "alice"}}
        assert "Hello" in json.loads(stream.recv(timeout=10))
        assert messages(stream, 1) == [("a", "m")]
        assert say_post(stream) == "done"
    began = time.monotonic()
    with connect(f"ws://127.0.0.1:{hasty.port}/ws") as stream:
        assert closed(stream) == 1008
        assert time.monotonic() - began >= 0.25
    for frame in ('{"RoomName":"a","Message":"m","User":"u"}', "x", '{"Token":"rct_x"}'):
        with connect(url) as stream:
            stream.send(frame)
            with pytest.raises(Exception, match="1008"):
                stream.recv(timeout=10)
    assert [m["User"] for m in read(worker, "short", alice).json()] == ["alice", "alice"]


def test_a_token_for_some_rooms_watches_no_others(start: Start) -> None:
    worker = start("required")
    alice = member(worker, "alice")
    worker.create_rooms("a")
    bot = worker.client.post("/me/tokens", json={"Rooms": ["a"]}, headers=bearer(alice)).json()["Token"]
    for query in ("", "?room=a&room=b"):
        with pytest.raises(InvalidStatus) as refused:
            connect(f"ws://127.0.0.1:{worker.port}/ws{query}", additional_headers=bearer(bot))
        assert refused.value.response.status_code == 403
        with connect(f"ws://127.0.0.1:{worker.port}/ws{query}") as stream:
            stream.send(json.dumps({"Token": bot}))
            assert closed(stream) == 1008
    with watching(worker, "?room=a", additional_headers=bearer(bot)) as stream:
        assert say_post(stream) == "done"
        assert say_post(stream, room="b") == "room_forbidden"


def test_sockets_end_with_their_token(start: Start) -> None:
    worker = start()
    alice, bob = member(worker, "alice"), member(worker, "bob")
    kept = login(worker, "alice")
    with (
        watching(worker) as guest,
        watching(worker, additional_headers=bearer(kept)) as other,
        watching(worker, additional_headers=bearer(bob)) as stranger,
        watching(worker, additional_headers=bearer(alice)) as by_head,
        watching(worker) as by_frame,
    ):
        assert "Login" in say(by_frame, Token=alice)
        worker.client.post("/logout", headers=bearer(alice))
        assert [closed(stream) for stream in (by_head, by_frame)] == [1008, 1008]
        for stream in (guest, other, stranger):
            assert say_post(stream, {guest: "guest", other: "alice", stranger: "bob"}[stream]) == "done"
    wait_for("forgotten", lambda: worker.call(lambda: not OpenSockets.of(worker.server._services).logins._open))


def test_sockets_end_when_their_token_does_and_nothing_is_posted(start: Start) -> None:
    worker = start(session_age_ms=60_000)
    alice = member(worker, "alice")
    with watching(worker, additional_headers=bearer(alice)) as stream:
        assert say_post(stream) == "done"
        time_passes(worker, 61)
        assert closed(stream) == 1008


def test_sockets_of_a_disabled_account_end(start: Start) -> None:
    worker = start()
    root, bob = member(worker, "root", Role="admin"), member(worker, "bob")
    with watching(worker, additional_headers=bearer(bob)) as stream:
        worker.client.post("/users/bob/disable", headers=bearer(root))
        assert closed(stream) == 1008
    assert register(worker, "bob", PASSWORD).status_code == 409
