"""HTTP `Upgrade` headers that the server ignores: the request and those pipelined behind it are answered in full."""

from __future__ import annotations

import json
import socket
import time

import pytest

from tests.support.server.raw_http import GOOD, chunked, connect, post, problem, status
from tests.support.server.sockets import HANDSHAKE
from tests.support.server.worker import Worker, read_answer

H2C = b"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAEAAEAAAAIAAAAA"
"""As curl and Java send it."""
OTHERS = [
    H2C,
    b"Upgrade: h2c\r\nConnection: keep-alive\r\nConnection: upgrade",
    b"Connection: Upgrade\r\nUpgrade: TLS/1.3, HTTP/1.1",
    HANDSHAKE,
]
KEYED = b"Idempotency-Key: "


def answers(connection: socket.socket, count: int) -> list[bytes]:
    """So many, each with its Content-Length, as they come."""
    found, rest = [], b""
    while len(found) < count:
        head, separator, body = rest.partition(b"\r\n\r\n")
        lengths = [line for line in head.lower().split(b"\r\n") if line.startswith(b"content-length:")]
        size = int(lengths[0].split(b":")[1]) if lengths else 0
        if separator and len(body) >= size:
            found.append(head + separator + body[:size])
            rest = body[size:]
            continue
        chunk = connection.recv(65536)
        assert chunk, f"closed after {len(found)} answers: {rest!r}"
        rest += chunk
    assert rest == b""
    return found


@pytest.mark.parametrize("upgrade", OTHERS)
@pytest.mark.parametrize("way", ["short", "long", "chunked"])
def test_a_post_that_asks_for_another_protocol_is_posted_whole(worker: Worker, upgrade: bytes, way: str) -> None:
    request = {
        "short": post(GOOD, upgrade),
        "long": post(GOOD, KEYED + b"k", upgrade),
        "chunked": chunked(GOOD[:10], GOOD[10:]).replace(b"Host: x", b"Host: x\r\n" + upgrade),
    }[way]
    with connect(worker) as connection:
        connection.sendall(request)
        assert [status(answer) for answer in answers(connection, 1)] == [201]
        connection.sendall(b"GET /rooms/general HTTP/1.1\r\nHost: x\r\n%b\r\n\r\n" % upgrade)
        (page,) = answers(connection, 1)
    assert [message["Message"] for message in json.loads(page.partition(b"\r\n\r\n")[2])] == ["hello"]


@pytest.mark.parametrize("cut", [5, 60, 150, -len(GOOD) - 2, -len(GOOD), -len(GOOD) + 3, -1])
def test_it_may_come_in_pieces(worker: Worker, cut: int) -> None:
    request = post(GOOD, H2C)
    with connect(worker) as connection:
        for part in (request[:cut], request[cut:]):
            connection.sendall(part)
            time.sleep(0.01)
        assert status(read_answer(connection)) == 201
    assert worker.texts("general") == ["hello"]


@pytest.mark.slow
def test_pipelined_ones_are_answered_in_order(worker: Worker) -> None:
    """Some thousand in one write: neither the stack nor the time grows with what is behind each."""
    numbers = range(1500)
    requests = [
        post(
            b'{"Message":"%d","User":"u"}' % n, *([H2C] if n % 3 else []), *([KEYED + b"%d" % n] if n % 50 == 0 else [])
        )
        for n in numbers
    ]
    with connect(worker) as connection:
        connection.sendall(b"".join(requests))
        assert {status(answer) for answer in answers(connection, len(requests))} == {201}
    seen = worker.texts("general", after=0, limit=1000) + worker.texts("general", limit=500)
    assert seen == [str(n) for n in numbers]


def test_a_head_with_such_a_wish_is_recognised_when_it_comes_again(worker: Worker) -> None:
    """Java's client sends it with each request."""
    parsed = 0
    with connect(worker) as connection:
        for number in range(10):
            connection.sendall(post(b'{"Message":"%d","User":"u"}' % number, H2C))
            assert status(read_answer(connection)) == 201
        parsed = worker.call(lambda: len(worker.server._server.config.http_protocol_class.head_cache))
    assert parsed == 1
    assert worker.texts("general") == [str(n) for n in range(10)]


@pytest.mark.parametrize("method", [b"PUT", b"DELETE", b"PATCH", b"GET"])
def test_every_route_gets_its_body(shared: Worker, method: bytes) -> None:
    """Told apart by what is wrong with the body, which was empty to them."""
    body = b"[1]"
    path = {b"PUT": b"/retention", b"PATCH": b"/rooms/a/messages/1", b"DELETE": b"/rooms/a"}.get(method, b"/rooms/a")
    request = post(body, H2C, path=path).replace(b"POST", method)
    plain = post(body, path=path).replace(b"POST", method)
    with connect(shared) as connection:
        connection.sendall(request + plain)
        first, second = answers(connection, 2)
    assert first.partition(b"\r\n\r\n")[2] == second.partition(b"\r\n\r\n")[2]


def test_a_transfer_goes_to_the_member_that_was_named(worker: Worker) -> None:
    assert status(worker.exchange(post(b'{"To":2}', H2C, path=b"/raft/transfer"))) == 204
    assert [change.node for change in worker.raft.changes] == [2]


def test_a_request_that_is_cut_off_behind_its_wish_is_told_so(worker: Worker) -> None:
    answer = worker.exchange(post(GOOD, H2C)[:-5], shut=True)
    assert problem(answer) == "incomplete_request"
    assert worker.texts("general") == []


def test_http_1_0_cannot_ask_for_an_upgrade(worker: Worker) -> None:
    """RFC 9110 section 7.8."""
    handshake = b"GET /ws HTTP/1.0\r\nHost: x\r\n%b\r\n\r\n" % HANDSHAKE
    assert problem(worker.exchange(handshake)) == "upgrade_required"


@pytest.mark.parametrize("path", [b"/ws", b"//ws", b"/ws/", b"/ws?since=0", b"http://x/ws"])
def test_a_websocket_is_opened_at_its_path(shared: Worker, path: bytes) -> None:
    with connect(shared) as connection:
        connection.sendall(b"GET %b HTTP/1.1\r\nHost: x\r\n%b\r\n\r\n" % (path, HANDSHAKE))
        assert status(connection.recv(65536)) == 101


HOSTS = {
    b"": 400,
    b"Host: x": 200,
    b"Host: x\r\nHost: x": 400,
    b"Host: x\r\nhost: y": 400,
    b"Host: x, y": 400,
    b"Host: http://x/": 400,
    b"Host:": 200,
    b"Host: [::1]:12380": 200,
    b"Host: chat_server.local:80": 200,
}


@pytest.mark.parametrize("path", [b"/rooms/general", b"/rooms", b"/livez", b"/ws"])
@pytest.mark.parametrize("host", HOSTS)
def test_a_request_names_one_host(shared: Worker, host: bytes, path: bytes) -> None:
    """RFC 9112 section 3.2, on the short ways and the long one."""
    answer = shared.exchange(b"GET %b HTTP/1.1\r\n%bX: y\r\n\r\n" % (path, host + b"\r\n" if host else b""))
    expected = 426 if path == b"/ws" and HOSTS[host] == 200 else HOSTS[host]
    assert status(answer) == expected
    if expected == 400:
        assert problem(answer) == "bad_request"
        assert b"Host" in answer.partition(b"\r\n\r\n")[2]


def test_a_post_without_host_posts_nothing(worker: Worker) -> None:
    answer = worker.exchange(post(GOOD).replace(b"Host: x\r\n", b""))
    assert (status(answer), problem(answer)) == (400, "bad_request")
    assert b"proxy_set_header Host $host" in answer
    assert worker.texts("general") == []


def test_http_1_0_may_lack_a_host(worker: Worker) -> None:
    request = post(GOOD).replace(b"Host: x\r\n", b"").replace(b"HTTP/1.1", b"HTTP/1.0")
    assert status(worker.exchange(request)) == 201
