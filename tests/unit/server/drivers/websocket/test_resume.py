"""Resuming a stream after an ID: every message once and in order, from history to live, and never a silent gap."""

from __future__ import annotations

import json
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import ClientConnection, connect

from raftchat import _log
from raftchat.chat.commands import RoomTrim, remove_room, trim_json, trim_rooms
from raftchat.config import Config
from tests.support.server.fake_raft import FakeRaft, record
from tests.support.server.worker import Worker, running
from tests.unit.server.drivers.websocket.resuming import frames, posts, wait_applied


def stream(worker: Worker, query: str, **keywords: Any) -> ClientConnection:
    url = f"ws://127.0.0.1:{worker.port}/ws?{query}"
    return connect(url, compression=None, **{"max_queue": None, **keywords})


def greeted(stream: ClientConnection, since: int) -> ClientConnection:
    assert frames(stream, 1) == [{"Hello": {"Epoch": 1, "Since": since}}]
    return stream


def ids(found: list[Any]) -> list[int]:
    return [frame["Post"]["ID"] for frame in found]


def command(worker: Worker, given: tuple[int, bytes, bytes]) -> None:
    def run() -> None:
        worker.raft.append(_log.pack(*given))
        worker.raft.commit()

    worker.call(run)
    wait_applied(worker)


def test_hello_with_a_heartbeat_says_whether_the_log_has_grown_after_since(worker: Worker) -> None:
    posts(worker, "a", 2)  # IDs 2 and 3
    for since, behind in ((2, True), (3, None)):
        with stream(worker, f"since={since}&heartbeat=5") as resumed:
            assert frames(resumed, 1)[0]["Hello"].get("Behind") is behind


@pytest.mark.slow
def test_everything_after_an_id_then_what_is_new(worker: Worker) -> None:
    posts(worker, "a", 2000)  # IDs 2 to 2001
    with stream(worker, "since=500") as resumed:
        greeted(resumed, 500)
        posts(worker, "b", 300)
        assert ids(frames(resumed, 1801)) == list(range(501, 2302))


def test_the_end_of_the_log_is_a_place_to_go_on_from(worker: Worker) -> None:
    posts(worker, "a", 3)
    with stream(worker, "since=4") as resumed:
        greeted(resumed, 4)
        posts(worker, "a", 1)
        assert ids(frames(resumed, 1)) == [5]


def test_only_the_rooms_that_were_asked_for(worker: Worker) -> None:
    for _ in range(3):
        posts(worker, "a", 1)
        posts(worker, "b", 700)
    with stream(worker, "since=2&room=a") as resumed:
        greeted(resumed, 2)
        posts(worker, "b", 1)
        posts(worker, "a", 1)
        assert ids(frames(resumed, 3)) == [703, 1404, 2106]


@pytest.mark.slow
def test_history_that_comes_while_it_is_read(worker: Worker) -> None:
    """Larger than a queue, to a client that is slower than the posts."""
    posts(worker, "a", 600, 8000)
    with stream(worker, "since=0") as resumed:
        greeted(resumed, 0)
        for round in range(6):
            assert ids(frames(resumed, 150)) == list(range(2 + 150 * round, 152 + 150 * round))
            posts(worker, "a", 100, 8000)
        assert ids(frames(resumed, 300)) == list(range(902, 1202))


@pytest.fixture
def waiting(tmp_path: Path) -> Iterator[Worker]:
    with running(tmp_path, config=Config(request_timeout_ms=3000)) as worker:
        yield worker


def test_a_node_that_is_behind_waits_until_it_has_the_id(waiting: Worker) -> None:
    """Or it would send what the client had from another one."""

    def behind(raft: FakeRaft) -> None:
        raft.append(record("a", "known to the client"))
        raft.committed = raft.log.last_index  # What the leader says; this node is told later.

    waiting.call(lambda: behind(waiting.raft))
    waiting.call(lambda: waiting.server._loop.call_later(0.3, waiting.raft.commit))
    with stream(waiting, "since=2&epoch=0") as resumed:
        greeted(resumed, 2)
        posts(waiting, "a", 1)
        assert ids(frames(resumed, 1)) == [3]


def test_without_a_leader_nobody_knows_an_id_of_the_future(waiting: Worker) -> None:
    waiting.raft.leaderless_reads = True
    with pytest.raises(InvalidStatus) as caught:
        stream(waiting, "since=99")
    assert caught.value.response.status_code == 503
    assert json.loads(caught.value.response.body)["code"] == "no_leader"


@pytest.mark.parametrize(("query", "reason"), [("since=99", "ahead"), ("since=1&epoch=7", "epoch")])
def test_an_id_of_another_life_is_told(worker: Worker, query: str, reason: str) -> None:
    posts(worker, "a", 3)
    with stream(worker, query) as resumed:
        greeted(resumed, 4)
        assert frames(resumed, 1) == [{"Reset": {"Reason": reason, "Since": 4, "Epoch": 1}}]
        posts(worker, "a", 1)
        assert ids(frames(resumed, 1)) == [5]


@pytest.mark.parametrize(
    ("query", "since"),
    [
        ("since=99&epoch=7", 3),
        ("since=2&epoch=7&catch_up=true", 2),
        ("since=2&epoch=8", 4),
        ("since=2&epoch=7", 2),
    ],
)
def test_stream_resumes_only_an_epoch_that_the_restored_backup_had(worker: Worker, query: str, since: int) -> None:
    posts(worker, "a", 3)
    worker.server._replica.state.restores.kept[7] = 3
    with stream(worker, query) as resumed:
        greeted(resumed, since)
        assert frames(resumed, 1) == [{"Reset": {"Reason": "epoch", "Since": since, "Epoch": 1}}]
        posts(worker, "a", 1)
        assert ids(frames(resumed, 5 - since)) == list(range(since + 1, 6))


def test_a_client_learns_where_it_stands_before_anything_is_posted(worker: Worker) -> None:
    posts(worker, "a", 3)
    with stream(worker, "epoch=0") as first:
        greeted(first, 4)
    posts(worker, "a", 1)
    with stream(worker, "since=4&epoch=1") as second:
        greeted(second, 4)
        assert ids(frames(second, 1)) == [5]


def test_what_retention_removed_is_told_and_what_is_left_follows(worker: Worker) -> None:
    posts(worker, "a", 10)
    posts(worker, "b", 2)
    room = worker.call(lambda: worker.server._replica.state.rooms[b"a"])
    each = room.bytes // 10
    command(worker, trim_rooms([trim_json(RoomTrim(b"a", 2, 8, 6, 6 * each, 8))]))
    with stream(worker, "since=5") as resumed:
        greeted(resumed, 5)
        assert frames(resumed, 1) == [{"Reset": {"Reason": "trimmed", "Since": 5, "Epoch": 1}}]
        assert ids(frames(resumed, 6)) == [8, 9, 10, 11, 12, 13]
    for whole in ("since=7", "since=5&room=b", "since=8&room=a"):
        with stream(worker, whole) as resumed:
            assert [next(iter(frame)) for frame in frames(resumed, 2)] == ["Hello", "RoomName"], whole


def test_what_was_removed_above_the_first_message_of_all_is_not_sent(worker: Worker) -> None:
    """The log still holds it: compaction comes later."""
    posts(worker, "a", 1)
    posts(worker, "b", 10)
    posts(worker, "a", 1)
    each = worker.call(lambda: worker.server._replica.state.rooms[b"b"]).bytes // 10
    command(worker, trim_rooms([trim_json(RoomTrim(b"b", 3, 9, 6, 6 * each, 9))]))
    with stream(worker, "since=0") as resumed:
        greeted(resumed, 0)
        assert [next(iter(frame)) for frame in frames(resumed, 1)] == ["Reset"]
        assert ids(frames(resumed, 6)) == [2, 9, 10, 11, 12, 13]


def test_a_room_that_was_removed_is_told(worker: Worker) -> None:
    posts(worker, "a", 3)
    command(worker, remove_room(b"a"))
    with stream(worker, "since=2&room=a") as resumed:
        greeted(resumed, 2)
        assert frames(resumed, 1) == [{"Reset": {"Reason": "trimmed", "Since": 2, "Epoch": 1}}]
        posts(worker, "a", 1)
        assert ids(frames(resumed, 1)) == [6]


@pytest.mark.slow
def test_what_is_removed_before_it_was_sent_is_told_on_the_way(worker: Worker) -> None:
    """A client that has stopped reading for a while: there is more than the system's buffers take."""
    for _ in range(15):
        posts(worker, "a", 100, 8000)
    posts(worker, "b", 1)
    slow = socket.socket()
    slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    slow.connect(("127.0.0.1", worker.port))
    with stream(worker, "since=1", max_queue=1, sock=slow) as resumed:
        greeted(resumed, 1)
        assert ids(frames(resumed, 1)) == [2]
        command(worker, remove_room(b"a"))
        found = [2]
        while "Reset" not in (frame := frames(resumed, 1)[0]):
            if "Removed" not in frame:
                found.append(frame["Post"]["ID"])
        assert found == list(range(2, found[-1] + 1))
        assert found[-1] < 1501
        assert frame["Reset"]["Reason"] == "trimmed"
        assert frame["Reset"]["Since"] == found[-1]
        assert ids(frames(resumed, 1)) == [1502]


@pytest.mark.parametrize("query", ["since=-1", "since=x", "epoch=1.5", "since=1&since=2"])
def test_what_is_no_number_is_refused(shared: Worker, query: str) -> None:
    with pytest.raises(InvalidStatus) as caught:
        stream(shared, query)
    assert json.loads(caught.value.response.body)["code"] == "invalid_query"
