"""Retries of a post with an idempotency key, after its room or the message was removed.

The message is in its room once, even if the room was removed meanwhile, and in whichever form the key is sent. A
message that was deleted, or removed by retention, does not come back.
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from websockets.sync.client import connect

from raftchat import _log
from raftchat.chat.accounts.account_commands import By
from raftchat.chat.commands import Command, RoomTrim, delete_message, remove_room, trim_json, trim_rooms
from raftchat.chat.rooms import access_commands
from raftchat.config import Config
from raftchat.ipc.frames import FrameType
from tests.support.rest import problem
from tests.support.server.people import FAST, member
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for
from tests.unit.server.posting import keyed

ROOM = b"keyed"
Send = Callable[[Worker, str], int]


def by_rest(worker: Worker, key: str) -> int:
    response = keyed(worker, key)
    assert response.status_code == 201
    return int(response.json()["ID"])


def by_socket(worker: Worker, key: str) -> int:
    with connect(f"ws://127.0.0.1:{worker.port}/ws?room=other", compression=None) as stream:
        stream.send(json.dumps({"RoomName": "keyed", "User": "u", "Message": "m", "Key": key}))
        answer = json.loads(stream.recv(timeout=10))
        assert answer.get("Ack") == key, answer
        return int(answer["ID"])


@pytest.fixture
def worker(worker: Worker) -> Worker:
    worker.call(worker.raft.know_keys)
    return worker


def say(worker: Worker, command: Command) -> None:
    def run() -> None:
        worker.raft.append(_log.pack(*command))
        worker.raft.commit()

    worker.call(run)
    wait_for("applied", lambda: worker.call(lambda: worker.server._replica.applied_index) == worker.raft.committed)


def ids(worker: Worker) -> list[int]:
    return [message["ID"] for message in worker.client.get("/rooms/keyed").json()]


@pytest.mark.parametrize("send", [by_rest, by_socket])
def test_after_its_room_was_removed_it_is_posted_anew_and_once(worker: Worker, send: Send) -> None:
    found = [send(worker, "k")]
    for _ in range(3):
        say(worker, remove_room(ROOM))
        found.append(send(worker, "k"))
        assert send(worker, "k") == found[-1]
        assert ids(worker) == found[-1:]
    assert found == sorted(set(found))
    # Whoever asks by the other way is told the same.
    assert by_rest(worker, "k") == by_socket(worker, "k") == found[-1]


@pytest.mark.parametrize("send", [by_rest, by_socket])
def test_a_room_that_others_have_made_anew_gets_it_too(worker: Worker, send: Send) -> None:
    send(worker, "k")
    say(worker, remove_room(ROOM))
    worker.post("keyed", "others'")
    number = send(worker, "k")
    assert ids(worker) == [number - 1, number]


def trim(worker: Worker, first_id: int, count: int) -> Command:
    """Retention takes the oldest of the room; all, if `first_id` is 0."""
    room = worker.call(lambda: worker.server._replica.state.rooms[ROOM])
    size = room.bytes // room.count * count
    return trim_rooms([trim_json(RoomTrim(ROOM, room.floor, first_id or room.last_id + 1, count, size, first_id))])


def test_what_retention_removed_is_not_posted_again(worker: Worker) -> None:
    """Neither while there is the room nor once that is gone, whoever removed it."""
    number, kept = by_rest(worker, "k"), by_rest(worker, "kept")
    say(worker, trim(worker, kept, 1))
    assert by_rest(worker, "k") == number
    say(worker, remove_room(ROOM))
    assert by_rest(worker, "k") == number
    assert ids(worker) == []
    again = by_rest(worker, "kept")
    assert ids(worker) == [again]
    say(worker, trim(worker, 0, 1))
    say(worker, remove_room(ROOM, if_last_id=again))
    assert "keyed" not in worker.client.get("/rooms").json()
    assert by_rest(worker, "kept") == again
    assert ids(worker) == []


def test_what_was_deleted_does_not_come_back_with_its_room(worker: Worker) -> None:
    number, kept = by_rest(worker, "k"), by_rest(worker, "kept")
    say(worker, delete_message(ROOM, number, 0))
    say(worker, remove_room(ROOM))
    assert by_rest(worker, "k") == number
    assert by_rest(worker, "kept") > kept
    assert len(ids(worker)) == 1


def test_a_retry_waits_for_a_removal_that_this_worker_has_not_heard_of(worker: Worker) -> None:
    number = by_rest(worker, "k")

    def remove_elsewhere() -> None:
        worker.raft.append(_log.pack(*remove_room(ROOM)))
        worker.raft.committed = worker.raft.log.last_index  # The leader says so; this worker is told later.
        worker.server._loop.call_later(0.3, worker.raft.commit)

    worker.call(remove_elsewhere)
    assert by_rest(worker, "k") == number + 2


@pytest.mark.parametrize("send", [by_rest, by_socket])
def test_a_room_that_others_have_made_private_meanwhile_does_not_get_it(tmp_path: Path, send: Send) -> None:
    with running(tmp_path, config=FAST) as worker:
        worker.call(worker.raft.know_keys)
        member(worker, "zoe")
        (account,) = worker.call(lambda: worker.server._replica.state.accounts.by_id)
        number = send(worker, "k")

        def taken_over_elsewhere() -> None:
            for command in (remove_room(ROOM), access_commands.make_private(ROOM, By(account, "::1"))):
                worker.raft.append(_log.pack(*command))
            worker.raft.committed = worker.raft.log.last_index
            worker.server._loop.call_later(0.3, worker.raft.commit)

        worker.call(taken_over_elsewhere)
        if send is by_rest:
            problem(keyed(worker, "k"), 403, "room_private", retryable=False)
        else:
            with pytest.raises(AssertionError, match="room_private"):
                by_socket(worker, "k")
        assert worker.raft.log.last_index == number + 2


@pytest.mark.parametrize(("first", "second"), [("abc", '"abc"'), ('"abc"', "abc"), (r"a\b", r'"a\\b"')])
@pytest.mark.parametrize("send", [by_rest, by_socket])
def test_a_key_is_the_same_with_the_quotes_of_a_structured_field_and_without(
    worker: Worker, send: Send, first: str, second: str
) -> None:
    assert by_rest(worker, first) == send(worker, second) == by_rest(worker, first)
    assert len(ids(worker)) == 1
    problem(keyed(worker, first, "other"), 409, "key_reused", retryable=False)
    say(worker, remove_room(ROOM))
    assert send(worker, second) == by_rest(worker, first)
    assert len(ids(worker)) == 1


@pytest.mark.parametrize(("key", "posted"), [("Idempotency-Key: abc", 1), ("X-Nothing: abc", 2)])
def test_curl_repeats_a_post_of_unknown_outcome_and_a_key_keeps_it_from_doubling(
    tmp_path: Path, key: str, posted: int
) -> None:
    with running(tmp_path, config=Config(request_timeout_ms=300)) as worker:
        worker.call(worker.raft.know_keys)
        send, lost = worker.raft.send, []

        def lose_the_first_answer(frame: bytes) -> None:
            if frame[4] == FrameType.ACCEPTED and not lost:
                lost.append(frame)
            else:
                send(frame)

        worker.raft.send = lose_the_first_answer  # type: ignore[method-assign]
        url, body = f"http://127.0.0.1:{worker.port}/rooms/keyed", '{"Message":"m","User":"u"}'
        done = subprocess.run(
            ["curl", "-sS", "--retry", "3", url, "-H", key, "-d", body], capture_output=True, timeout=30, check=True
        )
        assert lost
        assert b'"outcome_unknown"' in done.stdout, "what came first"
        assert b'"ID"' in done.stdout
        assert len(ids(worker)) == posted
