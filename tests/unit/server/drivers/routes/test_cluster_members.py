"""Cluster membership routes: the requests they send to the Raft process, and how its answers become responses."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.ipc.membership_requests import Action, Change, ChangeResult
from raftchat.server.core.http.problems import KINDS
from tests.support.rest import problem
from tests.support.server.worker import Worker, running

URL = "http://127.0.0.1:42379"


@pytest.mark.parametrize(
    ("method", "path", "body", "change"),
    [
        ("POST", "/raft/4", URL, Change(Action.ADD, 4, URL)),
        ("POST", "/raft/4", f" {URL}/\n", Change(Action.ADD, 4, URL)),
        ("POST", "/raft/4", "HTTP://Node4:042379/", Change(Action.ADD, 4, "http://node4:42379")),
        ("POST", "/raft/4?role=voter", URL, Change(Action.ADD, 4, URL)),
        ("POST", "/raft/4?role=learner", URL, Change(Action.ADD, 4, URL, learner=True)),
        ("DELETE", "/raft/3", "", Change(Action.REMOVE, 3)),
        ("POST", "/raft/4/promote", "", Change(Action.PROMOTE, 4)),
        ("POST", "/raft/4/demote", "", Change(Action.DEMOTE, 4)),
        ("POST", "/raft/transfer", "", Change(Action.TRANSFER, 0)),
        ("POST", "/raft/transfer", "{}", Change(Action.TRANSFER, 0)),
        ("POST", "/raft/transfer", '{"To":2}', Change(Action.TRANSFER, 2)),
        ("POST", "/raft/transfer", '{"To":2.0}', Change(Action.TRANSFER, 2)),
    ],
)
def test_requests_become_changes(worker: Worker, method: str, path: str, body: str, change: Change) -> None:
    answer = worker.client.request(method, path, content=body)
    assert (answer.status_code, answer.content) == (204, b"")
    # Who asked for it is in the log.
    assert answer.headers["x-raft-index"] == "2"
    assert worker.raft.changes == [change]


@pytest.mark.parametrize(
    "code",
    ["member_exists", "url_in_use", "last_voter", "not_a_voter", "already_voter", "already_learner", "not_caught_up",
     "change_in_progress", "change_refused", "would_lose_quorum", "transfer_failed", "member_not_found", "no_leader",
     "not_committed", "outcome_unknown", "disk_full", "shutting_down", "url_invalid"],
)  # fmt: skip
def test_refusals_keep_their_codes(worker: Worker, code: str) -> None:
    worker.raft.ended = ChangeResult(code, "So it is.")
    answer = worker.client.delete("/raft/3")
    problem(answer, KINDS[code].status, code, retryable=KINDS[code].retryable)
    assert answer.json()["detail"] == "So it is."


def test_a_code_that_is_not_known_is_a_refusal(worker: Worker) -> None:
    worker.raft.ended = ChangeResult("of_the_future", "Because.")
    problem(worker.client.delete("/raft/3"), 409, "change_refused", retryable=False)


def test_no_answer_is_an_unknown_outcome(tmp_path: Path) -> None:
    config = Config(request_timeout_ms=100, election_timeout_ms=60, heartbeat_interval_ms=20)
    with running(tmp_path, config=config) as worker:
        worker.raft.ended = None
        problem(worker.client.delete("/raft/3"), 503, "outcome_unknown", retryable=False)


@pytest.mark.parametrize(("method", "path"), [("POST", "/raft/4"), ("DELETE", "/raft/3"), ("POST", "/raft/3/promote"),
                                              ("POST", "/raft/3/demote"), ("POST", "/raft/transfer")])  # fmt: skip
def test_only_the_own_machine_changes_members(worker: Worker, method: str, path: str) -> None:
    body = URL if path == "/raft/4" else ""
    answer = worker.client.request(method, path, content=body, headers={"X-Forwarded-For": "10.0.0.1"})
    problem(answer, 403, "loopback_only", retryable=False)
    assert worker.raft.changes == []


@pytest.mark.parametrize("body", [b"", b"  ", b"\xff", b"x" * 2000, b"node4:1", b"http://node4"])
def test_what_is_no_url_is_not_handed_on(worker: Worker, body: bytes) -> None:
    problem(worker.client.post("/raft/4", content=body), 422, "url_invalid", retryable=False)
    assert worker.raft.changes == []


def test_transfer_takes_post_only(worker: Worker) -> None:
    answer = worker.client.get("/raft/transfer")
    problem(answer, 405, "method_not_allowed", retryable=False)
    assert answer.headers["allow"] == "POST"
