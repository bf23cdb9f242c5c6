"""The order of acks and messages on a WebSocket: a client can resume from the highest ID it got in any frame."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from websockets.sync.client import ClientConnection, connect

from raftchat import _log
from raftchat.chat.commands import delete_message, edit_message
from raftchat.ipc.frames import Accepted
from tests.support.server.fake_raft import TIME_MS, record
from tests.support.server.sockets import watching
from tests.support.server.worker import Worker, running
from tests.support.timing import limits
from tests.support.waiting import wait_for


def number_of(frame: dict[str, Any]) -> int:
    """What a client takes for the position: the ID or Index of any frame."""
    return int(frame.get("Index") or frame.get("Heartbeat") or frame.get("Post", frame).get("ID", 0))


def read_until(stream: ClientConnection, *keys: str) -> list[dict[str, Any]]:
    """All frames up to the last of these acknowledgements."""
    frames, missing = [], set(keys)
    while missing:
        frames.append(json.loads(stream.recv(timeout=10)))
        missing.discard(frames[-1].get("Ack", ""))
    return frames


def assert_nothing_was_overtaken(frames: list[dict[str, Any]], expected: list[int]) -> None:
    """`expected`: IDs of all messages and changes that the socket is to get."""
    got: set[int] = set()
    for frame in frames:
        highest = max(max(got, default=0), number_of(frame))
        got |= {number_of(frame)} - {0} if "Ack" not in frame else set()
        late = [each for each in expected if each < highest and each not in got]
        assert not late, f"{frame} came before {late}"


def post(stream: ClientConnection, room: str, key: str) -> None:
    stream.send(json.dumps({"RoomName": room, "User": "bot", "Message": key, "Key": key}))


@pytest.mark.parametrize("rooms", [(), ("a",), ("a", "b"), ("b",)])
def test_an_ack_comes_behind_what_others_posted_before(worker: Worker, rooms: tuple[str, ...]) -> None:
    """Committed together, so that the worker learns of all of it in one turn."""
    worker.raft.commit_at_once = False
    with watching(worker, "?" + "&".join(f"room={room}" for room in rooms)) as stream:
        expected = []
        for number in range(5):
            for room in ("a", "b", "c"):
                index, _ = worker.call(lambda room=room: worker.raft.append(record(room, "other's")))
                expected += [index] if room in (rooms or "abc") else []
            post(stream, "a", f"k{number}")
            wait_for("proposed", lambda number=number: len(worker.raft.proposals) > number)
            expected += [worker.raft.log.last_index] if "a" in (rooms or "a") else []
        worker.call(worker.raft.commit)
        frames = read_until(stream, *(f"k{number}" for number in range(5)))
    assert_nothing_was_overtaken(frames, expected)
    assert [frame["Ack"] for frame in frames if "Ack" in frame] == [f"k{number}" for number in range(5)]


def test_edits_and_deletions_are_not_overtaken_either(worker: Worker) -> None:
    first = worker.post("a", "first").json()["ID"]
    second = worker.post("a", "second").json()["ID"]
    worker.raft.commit_at_once = False
    with watching(worker) as stream:
        for command in (edit_message(b"a", first, 0, "u", "1st", worker.config), delete_message(b"a", second, 0)):
            worker.call(lambda command=command: worker.raft.append(_log.pack(*command)))
        post(stream, "b", "k")
        wait_for("proposed", lambda: worker.raft.proposals[2:])
        worker.call(worker.raft.commit)
        frames = read_until(stream, "k")
    assert [next(iter(frame.keys() & {"Edited", "Deleted", "Ack"}), "Post") for frame in frames][:2] == [
        "Edited",
        "Deleted",
    ]
    assert_nothing_was_overtaken(frames, [4, 5, 6])


@pytest.mark.slow
@pytest.mark.parametrize("query", ["since=1", "since=1&room=a", "since=1&room=a&room=b"])
def test_who_resumes_is_told_of_a_post_behind_the_history_below_it(worker: Worker, query: str) -> None:
    """More of it than is on its way at once, to a client that posts before it reads."""
    worker.call(lambda: worker.raft.post("a", *["x" * 8000] * 1200))
    with connect(f"ws://127.0.0.1:{worker.port}/ws?{query}", compression=None, max_queue=1) as stream:
        post(stream, "a", "k")
        wait_for("posted", lambda: worker.raft.proposals)
        frames = read_until(stream, "k")
        post(stream, "a", "live")
        frames += read_until(stream, "live")
    assert_nothing_was_overtaken(frames, list(range(2, 1204)))
    assert sum("Post" in frame for frame in frames) == 1202


@pytest.mark.slow
def test_what_was_posted_before_under_its_key_is_old_and_answered_at_once(worker: Worker) -> None:
    old = worker.post("a", "old").json()["ID"]
    worker.call(lambda: worker.raft.post("a", *["x" * 8000] * 1200))
    worker.raft.known = Accepted(0, old, 0, TIME_MS)
    url = f"ws://127.0.0.1:{worker.port}/ws?since={old}"
    # The answer to its close frame is behind history that it does not read.
    with connect(url, compression=None, max_queue=1, close_timeout=0) as stream:
        post(stream, "a", "k")
        frames = read_until(stream, "k")
        assert frames[-1]["ID"] == old
        assert_nothing_was_overtaken(frames, list(range(old + 1, old + 1201)))
        assert len(frames) < 1200, "it need not wait for what has higher IDs"


def test_what_another_node_has_posted_before_waits_until_it_is_known_here(worker: Worker) -> None:
    """The leader knows the key already, this worker not even what was said before."""
    with watching(worker) as stream:
        for text in ("other's", "the bot's"):
            number, _ = worker.call(lambda text=text: worker.raft.append(record("a", text)))
        worker.raft.known = Accepted(0, number, 0, TIME_MS)
        post(stream, "a", "k")
        wait_for("proposed", lambda: worker.raft.proposals)
        worker.call(worker.raft.commit)
        frames = read_until(stream, "k")
    assert_nothing_was_overtaken(frames, [number - 1, number])


def test_a_node_that_is_behind_does_not_name_an_id_that_it_has_not_come_to(tmp_path: Path) -> None:
    """It is posted, and who asks again, there or elsewhere, is told so."""
    with running(tmp_path) as worker, watching(worker) as stream:
        number, _ = worker.call(lambda: worker.raft.append(record("a", "m")))
        worker.raft.known = Accepted(0, number, 0, TIME_MS)
        with limits(worker.config, request_timeout_ms=100):
            post(stream, "a", "k")
            answer = json.loads(stream.recv(timeout=10))
        assert (answer["Key"], answer["Error"]["code"]) == ("k", "outcome_unknown")
        assert answer["Error"]["retryable"]
        worker.call(worker.raft.commit)
        assert "Post" in json.loads(stream.recv(timeout=10))
        post(stream, "a", "k")
        assert json.loads(stream.recv(timeout=10))["ID"] == number
