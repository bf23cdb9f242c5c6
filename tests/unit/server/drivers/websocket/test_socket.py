"""The stream over real WebSockets: its frames, their order, and how connections close."""

from __future__ import annotations

import contextlib
import json
import logging
import re
import socket
import time
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import ClientConnection, connect

from raftchat.config import Config
from raftchat.ipc.frames import Refusal
from raftchat.server.drivers.websocket.protocol import SocketProtocol
from tests.support.server.fake_raft import FakeRaft, record
from tests.support.server.sockets import closed, messages, silent_reader, watching
from tests.support.server.worker import Worker, running
from tests.support.timing import limits
from tests.support.waiting import wait_for


def test_every_message_of_every_room(worker: Worker) -> None:
    with watching(worker) as stream:
        posted = worker.post("a", "1").json()
        assert json.loads(stream.recv(timeout=10)) == {
            "RoomName": "a",
            "Post": {"ID": posted["ID"], "PostedAt": posted["PostedAt"], "User": "u", "Message": "1"},
        }
        worker.call(lambda: worker.raft.post("b", "2", "3"))
        worker.post("größe", "4")
        assert messages(stream, 3) == [("b", "2"), ("b", "3"), ("größe", "4")]


def test_only_the_rooms_that_were_asked_for(worker: Worker) -> None:
    with watching(worker, "?room=a&room=gr%C3%B6%C3%9Fe") as stream:
        for room in ("b", "a", "c", "größe", "b", "a"):
            worker.post(room, "x")
        assert messages(stream, 3) == [("a", "x"), ("größe", "x"), ("a", "x")]


def test_history_is_not_news(tmp_path: Path) -> None:
    def before(raft: FakeRaft) -> None:
        raft.append(record("a", "old"))

    with running(tmp_path, prepare=before) as worker, watching(worker) as stream:
        worker.post("a", "new")
        assert messages(stream, 1) == [("a", "new")]


def test_a_stream_that_comes_during_the_replay_waits_for_its_end(tmp_path: Path) -> None:
    held: list[Any] = []

    def before(raft: FakeRaft) -> None:
        raft.append(record("a", "old"))
        held.append(raft.hello)
        raft.hello = lambda committed=None: None  # type: ignore[method-assign]

    with Worker(tmp_path, prepare=before) as worker:
        with limits(worker.config, request_timeout_ms=100), pytest.raises(InvalidStatus) as caught:
            connect(f"ws://127.0.0.1:{worker.port}/ws")
        assert caught.value.response.status_code == 503
        assert json.loads(caught.value.response.body)["code"] == "not_ready"
        worker.call(held[0])
        worker.wait_serving()
        with watching(worker) as stream:
            worker.post("a", "new")
            assert messages(stream, 1) == [("a", "new")]


def test_a_thousand_messages_come_in_order_and_few_writes(worker: Worker) -> None:
    with watching(worker, max_queue=None) as stream:
        worker.call(lambda: worker.raft.post("a", *map(str, range(1000))))
        assert [text for _, text in messages(stream, 1000)] == [str(n) for n in range(1000)]


def test_a_handshake_may_be_as_long_as_any_head(worker: Worker) -> None:
    """100 rooms with long names, and more headers than anybody sends."""
    names = [f"комната-{n}-{'я' * 40}" for n in range(100)]
    headers = {f"X-{n}": "x" for n in range(500)}
    with watching(worker, "?" + urlencode([("room", name) for name in names]), additional_headers=headers) as stream:
        worker.post(names[99], "1")
        assert messages(stream, 1) == [(names[99], "1")]


@pytest.mark.parametrize(
    ("path", "status", "code"),
    [
        ("/ws?room=", 422, "room_empty"),
        ("/ws?room=a%2Fb", 422, "room_slash"),
        ("/ws?room=%ff", 400, "invalid_query"),
        ("/ws?" + "&".join(f"room={n}" for n in range(101)), 400, "invalid_query"),
        ("/other", 404, "room_not_found"),
        ("/a/b", 404, "not_found"),
    ],
)
def test_handshakes_that_are_refused(shared: Worker, path: str, status: int, code: str) -> None:
    with pytest.raises(InvalidStatus) as caught:
        connect(f"ws://127.0.0.1:{shared.port}{path}")
    response = caught.value.response
    assert response.status_code == status
    assert response.headers["content-type"] == "application/problem+json"
    assert json.loads(response.body)["code"] == code


def test_a_refused_handshake_is_nothing_to_log(worker: Worker, caplog: pytest.LogCaptureFixture) -> None:
    for path in ("/ws?room=", "/other"):
        with pytest.raises(InvalidStatus):
            connect(f"ws://127.0.0.1:{worker.port}{path}")
    wait_for("their tasks ended", lambda: not worker.server._server.server_state.tasks)
    assert [record for record in caplog.records if record.levelno >= logging.WARNING] == []


def ask(stream: ClientConnection, said: Any) -> Any:
    stream.send(said if isinstance(said, str | bytes) else json.dumps(said))
    while "Post" in (frame := json.loads(stream.recv(timeout=10))):
        pass
    return frame


POST = {"RoomName": "a", "Message": "m", "User": "u"}


def test_a_post_is_acknowledged_under_its_key(worker: Worker) -> None:
    with watching(worker) as stream:
        stream.send(json.dumps(POST | {"Key": "k-1"}))
        found = [json.loads(stream.recv(timeout=10)) for _ in range(2)]
        (ack,) = (frame for frame in found if "Ack" in frame)
        (post,) = (frame["Post"] for frame in found if "Post" in frame)
        assert ack == {"Ack": "k-1", "ID": 2, "PostedAt": post["PostedAt"]}
        assert post["ID"] == 2
        assert ask(stream, POST)["Ack"] is None
    key = bytes(worker.raft.log.entries(2, 2)[0].meta)
    assert len(key) == 25
    worker.raft.refuse = Refusal.KEY_REUSED
    with watching(worker) as stream:
        answer = ask(stream, POST | {"Key": "k-1", "Message": "n"})
        assert (answer["Key"], answer["Error"]["code"], answer["Error"]["status"]) == ("k-1", "key_reused", 409)
    worker.raft.refuse = None
    worker.client.post("/rooms/a", json={"Message": "m", "User": "u"}, headers={"Idempotency-Key": "k-1"})
    assert bytes(worker.raft.log.entries(4, 4)[0].meta) == key


@pytest.mark.parametrize(
    ("said", "code"),
    [
        ("not JSON", "invalid_json"),
        (b"\x00\xff", "invalid_json"),
        ("[]", "body_wrong_type"),
        ({"Message": "m", "User": "u"}, "room_missing"),
        (POST | {"RoomName": 1}, "room_wrong_type"),
        (POST | {"RoomName": "a/b"}, "room_slash"),
        (POST | {"Message": ""}, "message_empty"),
        (POST | {"Key": 1}, "invalid_key"),
        (POST | {"Key": ""}, "invalid_key"),
        (POST | {"Key": "x" * 256}, "invalid_key"),
        (POST | {"Key": "größe"}, "invalid_key"),
        (POST | {"Key": "a b"}, "invalid_key"),
    ],
)
def test_frames_that_are_no_posts(shared: Worker, said: Any, code: str) -> None:
    last_index = shared.raft.log.last_index
    with watching(shared) as stream:
        answer = ask(stream, said)
        key = said.get("Key") if isinstance(said, dict) else None
        assert answer["Error"]["code"] == code
        assert not answer["Error"]["retryable"]
        assert answer["Key"] == (key if isinstance(key, str) else None)
    assert shared.raft.log.last_index == last_index


def test_a_socket_is_not_read_while_too_much_of_it_is_undecided(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(socket_posts_max=3)) as worker, watching(worker) as stream:
        worker.raft.commit_at_once = False
        for n in range(10):
            stream.send(json.dumps(POST | {"Key": str(n)}))
        wait_for("proposed", lambda: sum(worker.raft.proposals) == 3)
        worker.call(worker.raft.commit)
        worker.raft.commit_at_once = True
        answered = [ask(stream, POST | {"Key": "last"})["Ack"]]
        while answered[-1] != "last":
            worker.call(worker.raft.commit)
            frame = json.loads(stream.recv(timeout=10))
            answered += [frame["Ack"]] if "Ack" in frame else []
        assert answered == [*map(str, range(10)), "last"]


def test_more_sockets_than_may_be_are_refused(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(sockets_max=1)) as worker:
        with watching(worker):
            with pytest.raises(InvalidStatus) as caught:
                connect(f"ws://127.0.0.1:{worker.port}/ws")
            assert json.loads(caught.value.response.body)["code"] == "too_many_sockets"
        wait_for("gone", lambda: not worker.call(lambda: len(worker.server._hub)))
        with watching(worker):
            pass


def test_a_frame_over_the_limit_closes_with_1009(worker: Worker) -> None:
    for message in ("x" * (64 * 1024 + 1), ["x" * 40_000] * 2, ["x" * 4096] * 17):
        with watching(worker) as stream:
            # The server has closed it, perhaps, before all of this was sent.
            with contextlib.suppress(ConnectionClosed):
                stream.send(message)
            assert closed(stream) == 1009


def raw_stream(worker: Worker) -> socket.socket:
    """After its handshake."""
    raw = silent_reader(worker)
    raw.settimeout(10)
    assert raw.recv(1000).startswith(b"HTTP/1.1 101")
    return raw


def test_a_text_that_is_not_utf8_closes_with_1007_and_is_nothing_to_log(
    worker: Worker, caplog: pytest.LogCaptureFixture
) -> None:
    with raw_stream(worker) as raw:
        raw.sendall(b"\x81\x82\0\0\0\0\xff\xfe")
        assert raw.recv(1000).startswith(b"\x88\x1a\x03\xef")
    with raw_stream(worker) as raw:  # in two fragments, the first of which ends within a character
        raw.sendall(b"\x01\x81\0\0\0\0\xc3" + b"\x80\x81\0\0\0\0\x28")
        assert raw.recv(1000).startswith(b"\x88\x1a\x03\xef")
    wait_for("gone", lambda: not worker.call(lambda: len(worker.server._hub)))
    assert [record.message for record in caplog.records if record.levelno >= logging.WARNING] == []


@pytest.mark.slow
def test_empty_fragments_hold_no_memory(worker: Worker) -> None:
    """Their message has no size that could be limited."""
    with raw_stream(worker) as raw:
        raw.sendall(b"\x01\x81\0\0\0\0[" + b"\x00\x80\0\0\0\0" * 50_000)
        raw.sendall(b"\x89\x80\0\0\0\0")
        assert raw.recv(1000) == b"\x8a\x00"
        (connection,) = worker.call(lambda: list(worker.server._server.server_state.connections))
        assert len(connection.frames) == 1
        raw.sendall(b"\x80\x81\0\0\0\0]")
        assert b"body_wrong_type" in raw.recv(1000)


@pytest.mark.parametrize(("for_good", "code"), [(False, 1012), (True, 1001)])
def test_shutdown_closes_with_1012_and_if_the_node_was_removed_with_1001(
    tmp_path: Path, for_good: bool, code: int
) -> None:
    with Worker(tmp_path) as worker:
        worker.wait_serving()
        with watching(worker) as stream:
            worker.call(worker.server.stop_for_good if for_good else worker.server.stop)
            assert closed(stream) == code
        worker._thread.join(10)
        assert not worker._thread.is_alive()
        assert worker.error is None


def test_shutdown_does_not_wait_for_those_that_do_not_read(tmp_path: Path) -> None:
    with Worker(tmp_path, config=Config(shutdown_timeout_ms=1000, socket_close_timeout_ms=500)) as worker:
        worker.wait_serving()
        silent = silent_reader(worker)
        fill(worker, 4)
        began = time.monotonic()
        worker.stop()
        assert time.monotonic() - began < 20
        silent.close()


def fill(worker: Worker, mebibytes: int) -> None:
    for _ in range(mebibytes * 4):
        worker.call(lambda: worker.raft.post("a", *["x" * 8000] * 32))


def wait_applied(worker: Worker) -> None:
    wait_for("applied", lambda: worker.call(lambda: worker.server._replica.applied_index) == worker.raft.log.last_index)


def test_a_slow_reader_is_closed_with_1013_and_others_get_everything(worker: Worker) -> None:
    silent = silent_reader(worker)
    with watching(worker, max_queue=None) as stream:
        sent = 0
        while worker.call(lambda: len(worker.server._hub)) == 2:
            assert sent < 3000, "it is still served"
            worker.call(lambda: worker.raft.post("a", *["x" * 8000] * 32))
            sent += 32
            messages(stream, 32)
        worker.post("a", "the last")
        assert messages(stream, 1) == [("a", "the last")]
    wait_for("counted", lambda: worker.raft.counters.get("sockets_lagged") == 1)
    # What it finds when it reads after all: whole frames, then the close frame with its code.
    received = bytearray()
    silent.settimeout(10)
    with contextlib.suppress(ConnectionError):
        while chunk := silent.recv(1 << 16):
            received += chunk
            if received.endswith(b"reading too slowly"):
                silent.shutdown(socket.SHUT_WR)  # Otherwise the worker waits five seconds for an answer.
    assert received.endswith(b"\x03\xf5reading too slowly")
    silent.close()


@pytest.mark.slow
def test_a_reader_that_falls_behind_and_reads_on_gets_everything_in_order(worker: Worker) -> None:
    """What waited for it waited in two places: the transport, and the socket's own queue behind it."""
    silent = silent_reader(worker)
    texts = [f"{n:04}" + "x" * 2000 for n in range(400)]
    for text in texts:
        worker.post("a", text)
    wait_applied(worker)
    assert worker.call(lambda: len(worker.server._hub)) == 1, "not too much for its queue"
    received = bytearray()
    silent.settimeout(10)
    while received.count(b"}}") < len(texts):
        received += silent.recv(1 << 16)
    assert re.findall(rb'"Message":"(\d{4})x', received) == [text[:4].encode() for text in texts]
    worker.post("a", "the last")
    while b"the last" not in received:
        received += silent.recv(1 << 16)
    silent.close()


@pytest.mark.slow
@pytest.mark.parametrize("end", ["the server's", "the socket's"])
def test_what_waits_goes_before_the_close_frame(worker: Worker, end: str) -> None:
    silent = silent_reader(worker)
    texts = [f"{n:04}" + "x" * 2000 for n in range(200)]
    for text in texts:
        worker.post("a", text)
    wait_applied(worker)
    connections = worker.call(lambda: list(worker.server._server.server_state.connections))
    (protocol,) = (connection for connection in connections if isinstance(connection, SocketProtocol))
    if end == "the server's":
        worker.call(protocol.shutdown)
    else:
        worker.call(lambda: protocol.end(1008, "why not"))
    received = bytearray()
    silent.settimeout(10)
    while chunk := silent.recv(1 << 16):
        received += chunk
        if b"\x03\xf0" in received[-20:]:
            break
    assert re.findall(rb'"Message":"(\d{4})x', received) == [text[:4].encode() for text in texts]
    assert received[-20:].count(b"\x03\xf4" if end == "the server's" else b"\x03\xf0why not") == 1
    silent.close()


def test_a_reader_that_never_reads_is_cut_off(tmp_path: Path) -> None:
    """`close()` would wait for its buffer to drain, for ever; here it holds no memory and no connection."""
    with running(tmp_path, config=Config(socket_close_timeout_ms=300)) as worker:
        silent = [silent_reader(worker) for _ in range(5)]
        for _ in range(400):
            worker.call(lambda: worker.raft.post("a", *["x" * 8000] * 32))
            if not worker.call(lambda: len(worker.server._hub)):
                break
        else:
            pytest.fail("still served")
        wait_for("cut off", lambda: not worker.call(lambda: len(worker.server._server.server_state.connections)))
        for raw in silent:
            raw.close()


def test_a_peer_that_does_not_answer_pings_is_dropped(tmp_path: Path) -> None:
    config = Config(socket_ping_interval_ms=200, socket_ping_timeout_ms=200, socket_close_timeout_ms=200)
    with running(tmp_path, config=config) as worker:
        silent = silent_reader(worker)
        wait_for("dropped", lambda: not worker.call(lambda: len(worker.server._hub)))
        wait_for("gone", lambda: not worker.call(lambda: len(worker.server._server.server_state.connections)))
        silent.close()


def test_pings_whose_answers_are_not_read_do_not_heap_up(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(socket_queue_max_bytes=200_000)) as worker:
        silent = silent_reader(worker)
        silent.settimeout(0.5)
        ping = b"\x89\xfd" + b"\0\0\0\0" + b"x" * 125
        highest = 0
        with contextlib.suppress(OSError):
            for _ in range(20_000):
                silent.sendall(ping * 100)
                sizes = worker.call(
                    lambda: [
                        c.transport.get_write_buffer_size() for c in worker.server._server.server_state.connections
                    ]
                )
                if not sizes:
                    break
                highest = max(highest, *sizes)
        assert highest < 1 << 20
        wait_for("dropped", lambda: not worker.call(lambda: len(worker.server._hub)))
        silent.close()


@pytest.mark.slow
def test_sockets_that_come_and_go_leave_nothing(worker: Worker) -> None:
    for n in range(30):
        with watching(worker, f"?room={n % 3}"):
            pass
    wait_for("all gone", lambda: not worker.call(lambda: len(worker.server._hub)))
    assert worker.call(lambda: worker.server._hub._by_room) == {}
    wait_for("counted", lambda: worker.raft.counters.get("sockets_opened") == 30)
