"""WebSocket posts while no leader is known: they all wait together, and the socket is still read."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from websockets.sync.client import ClientConnection, connect

from tests.support.server.people import FAST, member
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for


@pytest.fixture
def stream(worker: Worker) -> Iterator[ClientConnection]:
    """Of a room where nothing is posted: only answers come. Its leader is gone."""
    with connect(f"ws://127.0.0.1:{worker.port}/ws?room=other", compression=None) as stream:
        lose_leader(worker)
        yield stream


def lose_leader(worker: Worker) -> None:
    worker.raft.answer_reads = False
    worker.raft.reads = 0
    worker.call(lambda: worker.raft.lead(0, ready=False))
    wait_for("it knows", lambda: worker.call(lambda: not worker.server._link.leader.ready))


def post(stream: ClientConnection, key: str, **members: Any) -> None:
    stream.send(json.dumps({"RoomName": "a", "Message": key, "User": "u", "Key": key, **members}))


def answers(stream: ClientConnection, count: int) -> list[dict[str, Any]]:
    return [json.loads(stream.recv(timeout=10)) for _ in range(count)]


def test_posts_without_a_leader_are_refused_together_and_pings_answered_meanwhile(
    worker: Worker, stream: ClientConnection
) -> None:
    keys = [str(number) for number in range(20)]
    for key in keys:
        post(stream, key)
    wait_for("it asks for a leader", lambda: worker.raft.reads)
    assert stream.ping().wait(5), "the socket is not read"
    worker.call(lambda: worker.raft.end_reads(0))
    found = answers(stream, 20)
    assert [(answer["Key"], answer["Error"]["code"]) for answer in found] == [(key, "no_leader") for key in keys]
    assert worker.raft.reads == 1
    assert not worker.raft.proposals


def test_once_there_is_a_leader_posts_go_on_in_order(worker: Worker, stream: ClientConnection) -> None:
    post(stream, "0")
    wait_for("it asks for a leader", lambda: worker.raft.reads)
    for number in range(1, 20):
        post(stream, str(number))
    assert stream.ping().wait(5)
    worker.raft.answer_reads = True
    worker.call(lambda: (worker.raft.lead(), worker.raft.end_reads(worker.raft.committed)))
    assert [answer["Ack"] for answer in answers(stream, 20)] == [str(number) for number in range(20)]
    assert worker.texts("a") == [str(number) for number in range(20)]


def test_what_was_sent_before_a_token_is_a_guests(worker: Worker) -> None:
    token = member(worker, "zoe")
    with connect(f"ws://127.0.0.1:{worker.port}/ws?room=other", compression=None) as stream:
        lose_leader(worker)
        post(stream, "guests")
        stream.send(json.dumps({"Token": token}))
        post(stream, "zoes", User="zoe")
        wait_for("it asks for a leader", lambda: worker.raft.reads)
        worker.raft.answer_reads = True
        worker.call(lambda: (worker.raft.lead(), worker.raft.end_reads(worker.raft.committed)))
        found = answers(stream, 3)
    assert [answer.get("Ack") for answer in found if "Login" not in answer] == ["guests", "zoes"]
    assert [message["User"] for message in worker.client.get("/rooms/a").json()] == ["u", "zoe"]


def test_what_a_client_sent_before_it_went_is_posted_once_there_is_a_leader(
    worker: Worker, stream: ClientConnection
) -> None:
    post(stream, "last")
    stream.close()
    wait_for("it asks for a leader", lambda: worker.raft.reads)
    worker.raft.answer_reads = True
    worker.call(lambda: (worker.raft.lead(), worker.raft.end_reads(worker.raft.committed)))
    wait_for("posted", lambda: worker.raft.proposals)
    assert worker.texts("a") == ["last"]


@pytest.mark.parametrize("limit", ["socket_posts_max", "socket_queue_max_bytes"])
def test_what_waits_has_a_bound(tmp_path: Path, limit: str) -> None:
    """Beyond, nothing more is read: neither posts nor pings."""
    config = replace(FAST, **{limit: 3 if limit == "socket_posts_max" else 3 * 1000})
    with (
        running(tmp_path, config=config) as worker,
        connect(f"ws://127.0.0.1:{worker.port}/ws?room=other", compression=None) as stream,
    ):
        lose_leader(worker)
        for number in range(10):
            post(stream, f"{number:01000}", Key=str(number))
        wait_for("it asks for a leader", lambda: worker.raft.reads)
        worker.call(lambda: worker.raft.end_reads(0))
        assert [answer["Key"] for answer in answers(stream, 3)] == ["0", "1", "2"]
        for _ in range(3):
            wait_for("it asks again", lambda: worker.raft.unanswered_reads)
            worker.call(lambda: worker.raft.end_reads(0))
        assert [answer["Key"] for answer in answers(stream, 7)] == [str(number) for number in range(3, 10)]
