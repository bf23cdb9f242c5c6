"""Worker start-up: requests that depend on accounts or private rooms wait until these are loaded."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

from raftchat.server.core.services.applying import _slices
from tests.support.rest import problem
from tests.support.server.fake_raft import TIME_MS, FakeRaft, record
from tests.support.server.people import FAST
from tests.support.server.worker import Worker
from tests.support.waiting import later, wait_for
from tests.unit.server.earlier_life import remember

FOREIGN = {"Origin": "http://elsewhere.example"}


@pytest.fixture
def opening(tmp_path: Path) -> Iterator[Worker]:
    """Its Raft process still opens the log; `tell` lets it go on."""

    def prepare(raft: FakeRaft) -> None:
        remember(raft)
        raft.tell = raft.hello  # type: ignore[attr-defined]
        raft.hello = lambda committed=None: None  # type: ignore[method-assign]

    with Worker(tmp_path, FAST, prepare) as worker:
        wait_for("it listens", lambda: worker.client.get("/livez").is_success)
        yield worker


@pytest.fixture
def crashed(tmp_path: Path) -> Iterator[Worker]:
    """Its Raft process has opened the log, and knows of the first entry only that it was committed. `raft.commit` tells
    what the leader said."""

    def prepare(raft: FakeRaft) -> None:
        remember(raft)
        hello = raft.hello

        def hello_after_crash(committed: int | None = None) -> None:
            hello(1)
            raft.lead(0, ready=False)
            raft.committed = raft.log.last_index

        raft.hello = hello_after_crash  # type: ignore[method-assign]

    with Worker(tmp_path, FAST, prepare) as worker:
        worker.wait_serving()
        yield worker


GUARDED: list[tuple[str, str, Any, dict[str, str], int, str]] = [
    ("POST", "/rooms/a", {"User": "ZOE", "Message": "it is me"}, {}, 401, "name_registered"),
    ("POST", "/rooms/a", {"User": "ZOE", "Message": "it is me"}, {"Idempotency-Key": "k"}, 401, "name_registered"),
    ("POST", "/rooms/board", {"User": "eve", "Message": "hello"}, {}, 403, "room_private"),
    ("POST", "/rooms/a", {"User": "eve", "Message": "hello"}, FOREIGN, 403, "origin_forbidden"),
    ("POST", "/users", {"User": "eve", "Password": "correct horse", "Role": "admin"}, {}, 401, "login_required"),
    ("POST", "/users", {"User": "zoe", "Password": "correct horse"}, {}, 409, "name_taken"),
    ("DELETE", "/rooms/a", None, {}, 401, "login_required"),
    ("PUT", "/retention?dry_run=true", {"MaxMessages": 1}, {}, 401, "login_required"),
    ("GET", "/users", None, {}, 401, "login_required"),
    ("GET", "/users/zoe", None, {}, 401, "login_required"),
    ("GET", "/users/zoe/sessions", None, {}, 401, "login_required"),
    ("GET", "/audit", None, {}, 401, "login_required"),
    ("GET", "/rooms?all=true", None, {}, 401, "login_required"),
    ("GET", "/retention", None, {}, 401, "login_required"),
]
LOCAL = [
    (method, f"{path}{'&' if '?' in path else '?'}consistency=local", *rest)
    for method, path, *rest in GUARDED
    if method == "GET"
]


@pytest.mark.parametrize(("method", "path", "body", "headers", "status", "code"), [*GUARDED, *LOCAL])
def test_what_depends_on_accounts_waits_until_the_log_is_read(
    opening: Worker, method: str, path: str, body: Any, headers: dict[str, str], status: int, code: str
) -> None:
    answer = later(lambda: opening.client.request(method, path, json=body, headers=headers))
    wait_for("it waits", lambda: opening.call(lambda: opening.server._replica._has_replayed._waiters))
    opening.call(opening.raft.tell)  # type: ignore[attr-defined]
    problem(answer.result(20), status, code, retryable=False)
    assert not opening.raft.proposals


@pytest.mark.parametrize(("method", "path", "body", "headers", "status", "code"), GUARDED)
def test_after_a_crash_it_waits_for_what_the_leader_knows(
    crashed: Worker, method: str, path: str, body: Any, headers: dict[str, str], status: int, code: str
) -> None:
    """What was committed last is not known to be: how far it was is written down only now and then."""
    answer = later(lambda: crashed.client.request(method, path, json=body, headers=headers))
    wait_for("it asks the leader", lambda: crashed.raft.reads)
    crashed.call(crashed.raft.commit)
    problem(answer.result(20), status, code, retryable=False)
    assert not crashed.raft.proposals


def waiting_read(opening: Worker) -> Callable[[], httpx2.Response]:
    answer = later(lambda: opening.client.get("/rooms?consistency=local"))
    wait_for("it waits", lambda: opening.call(lambda: opening.server._replica._has_replayed._waiters))
    return answer


def test_read_at_a_starting_worker_is_answered_once_the_log_has_its_feature_level(opening: Worker) -> None:
    answer = waiting_read(opening)
    opening.call(lambda: opening.raft.tell(1))  # type: ignore[attr-defined]
    assert answer.result(20).json() == []


def test_the_wait_ends_with_the_last_slice_not_the_first(opening: Worker, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_slices, "_SLICE_MAX", 1)
    rooms = [f"r{number}" for number in range(9)]
    answer = waiting_read(opening)
    opening.call(lambda: [opening.raft.log.append(record(room, "m"), 1, TIME_MS) for room in rooms])
    opening.call(opening.raft.tell)  # type: ignore[attr-defined]
    assert answer.result(20).json() == rooms


def test_it_is_not_waited_for_without_end(tmp_path: Path) -> None:
    def prepare(raft: FakeRaft) -> None:
        raft.hello = lambda committed=None: None  # type: ignore[method-assign]

    with Worker(tmp_path, replace(FAST, request_timeout_ms=300, leader_wait_max_ms=100), prepare) as worker:
        for method, path in (("POST", "/rooms/a"), ("GET", "/rooms/a"), ("GET", "/users"), ("POST", "/login")):
            response = worker.client.request(method, path)
            problem(response, 503, "not_ready", retryable=True)
            assert response.headers["retry-after"] == "1"


@pytest.mark.slow
def test_what_depends_on_no_account_does_not_wait(opening: Worker) -> None:
    for path in ("/livez", "/", "/web/main.js", "/web/settings.json", "/openapi.json", "/metrics"):
        assert opening.client.get(path).status_code == 200
    problem(opening.client.get("/readyz"), 503, "not_ready", retryable=True)
    assert not opening.call(lambda: opening.server._replica.replayed)


def test_a_page_of_another_origin_gets_no_socket_before_it_is_known_whether_it_may(opening: Worker) -> None:
    refused: list[int] = []

    def open_one() -> None:
        try:
            connect(f"ws://127.0.0.1:{opening.port}/ws", additional_headers=FOREIGN).close()
        except InvalidStatus as error:
            refused.append(error.response.status_code)

    thread = threading.Thread(target=open_one)
    thread.start()
    wait_for("it waits", lambda: opening.call(lambda: opening.server._replica._has_replayed._waiters))
    opening.call(opening.raft.tell)  # type: ignore[attr-defined]
    thread.join(20)
    assert refused == [403]


def test_what_a_socket_posts_after_a_crash_waits_for_what_the_leader_knows(crashed: Worker) -> None:
    with connect(f"ws://127.0.0.1:{crashed.port}/ws") as stream:
        stream.send(json.dumps({"RoomName": "a", "User": "zoe", "Message": "it is me"}))
        wait_for("it asks the leader", lambda: crashed.raft.reads)
        crashed.call(crashed.raft.commit)
        assert json.loads(stream.recv(timeout=10))["Error"]["code"] == "name_registered"
    assert not crashed.raft.proposals


def test_posts_take_the_fast_path_once_a_restarted_worker_has_caught_up(crashed: Worker) -> None:
    def way() -> str:
        (connection,) = crashed.call(lambda: list(crashed.server._server.server_state.connections))
        return type(connection.cycle).__name__  # type: ignore[union-attr]

    crashed.call(crashed.raft.lead)
    crashed.call(crashed.raft.commit)
    assert crashed.post("a", "first").status_code == 201
    assert way() == "RequestResponseCycle"
    crashed.raft.reads = 0
    assert crashed.post("a", "second").status_code == 201
    assert way() == "PostCycle"
    assert crashed.raft.reads == 1, "a guest's post checks that the team is still open"
    assert crashed.texts("a") == ["first", "second"]
    assert way() == "PageCycle"
