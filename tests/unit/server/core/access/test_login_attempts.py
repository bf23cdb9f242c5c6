"""Login attempts: a worker checks a password only if the Raft process allows it, and reports the result."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import httpx2
import pytest

from tests.support.rest import bearer, problem
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for


@pytest.fixture
def worker(tmp_path: Path) -> Iterator[Worker]:
    with running(tmp_path, config=FAST) as worker:
        member(worker, "Zoe")
        wait_for("told", lambda: len(worker.raft.right) == 2)
        worker.raft.attempts.clear()
        worker.raft.right.clear()
        yield worker


def try_login(worker: Worker, name: str, password: str = PASSWORD) -> httpx2.Response:
    response = worker.client.post("/login", json={"User": name, "Password": password})
    worker.client.cookies.clear()
    return response


def test_each_try_is_asked_for_and_only_the_right_one_is_told(worker: Worker) -> None:
    """By digests of which two are alike if the names are one."""
    for name in ("Zoe", "ZOE", "nobody", "nobody"):
        problem(try_login(worker, name, "wrong password"), 401, "login_failed", retryable=False)
    assert try_login(worker, "zoe").status_code == 200
    zoe, nobody = worker.raft.attempts[0:2], worker.raft.attempts[4:6]
    assert worker.raft.attempts == [*zoe, *zoe, *nobody, *nobody, *zoe], "one for the name, and one for the account"
    assert len({account for account, *_ in zoe + nobody}) == 4
    assert zoe[0][1:] == nobody[0][1:], "one address, which is near"
    assert zoe[0][2] is True
    wait_for("told", lambda: worker.raft.right == zoe)


def test_tries_for_a_name_count_together_on_whatever_keyboard_it_is_typed(worker: Worker) -> None:
    for name in ("Zoe O'Neil", "zoe O’Neil", "Zoe O´Neil"):
        problem(try_login(worker, name, "wrong password"), 401, "login_failed", retryable=False)
    assert len({account for account, *_ in worker.raft.attempts[::2]}) == 1


@pytest.mark.parametrize("name", ["Zoe", "nobody"])
def test_too_many_are_refused_whatever_the_password(worker: Worker, name: str) -> None:
    worker.raft.attempt_wait_ms = 41_001
    entries = worker.raft.log.last_index
    for password in (PASSWORD, "wrong password"):
        response = try_login(worker, name, password)
        problem(response, 429, "too_many_logins", retryable=True)
        assert response.headers["retry-after"] == "42"
        assert "set-cookie" not in response.headers
    assert worker.raft.right == []
    assert worker.raft.log.last_index == entries, "nobody fills the log who cannot log in"


def test_the_old_password_is_a_try_too(worker: Worker) -> None:
    token = try_login(worker, "zoe").json()["Token"]
    change = {"Password": "wrong password", "NewPassword": "another horse"}
    worker.raft.attempts.clear()
    answer = worker.client.put("/me/password", json=change, headers=bearer(token))
    problem(answer, 401, "login_failed", retryable=False)
    assert len(worker.raft.attempts) == 2
    worker.raft.attempt_wait_ms = 1000
    for password in ("wrong password", PASSWORD):
        answer = worker.client.put("/me/password", json={**change, "Password": password}, headers=bearer(token))
        problem(answer, 429, "too_many_logins", retryable=True)
    worker.raft.attempt_wait_ms = 0
    worker.raft.right.clear()
    assert worker.client.put("/me/password", json={**change, "Password": PASSWORD}, headers=bearer(token)).is_success
    wait_for("told", lambda: worker.raft.right == worker.raft.attempts[:2])


def test_what_cannot_be_tried_is_not_asked_for(worker: Worker) -> None:
    for body, status in ((b"{", 400), (b'{"User":"zoe"}', 422), (b'{"User":"zoe","Password":1}', 422)):
        assert worker.client.post("/login", content=body).status_code == status
    worker.raft.leaderless_reads = True
    problem(try_login(worker, "zoe"), 503, "no_leader", retryable=True)
    assert worker.raft.attempts == []


def test_no_place_to_hash_is_no_try(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, password_queue_max=0)) as worker:
        problem(try_login(worker, "zoe"), 503, "passwords_busy", retryable=True)
        assert worker.raft.attempts == []


def test_a_raft_process_that_does_not_say_is_no_leave(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, request_timeout_ms=300, leader_wait_max_ms=100)) as worker:
        worker.raft.attempt_wait_ms = None
        problem(try_login(worker, "zoe"), 503, "no_leader", retryable=True)


def test_what_was_wrong_and_refused_is_in_the_metrics(worker: Worker) -> None:
    try_login(worker, "zoe", "wrong password")
    worker.raft.attempt_wait_ms = 1000
    try_login(worker, "zoe", "wrong password")
    try_login(worker, "zoe")
    wanted = {"raftchat_passwords_wrong_total 1.0", "raftchat_logins_refused_total 2.0"}
    wait_for("counted", lambda: wanted <= set(worker.client.get("/metrics").text.splitlines()))
