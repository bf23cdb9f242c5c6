"""Administrative actions: restricted to administrators once one exists, and audited before they are carried out."""

from __future__ import annotations

import logging
from pathlib import Path
from unittest.mock import ANY

import pytest

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role
from raftchat.chat.commands import KIND_POST, KIND_REMOVE_ROOM
from tests.support.rest import bearer, problem
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.people import FAST, member
from tests.support.server.worker import Worker, running

ACTS = [
    ("DELETE", "/rooms/a", b"", "remove room", "a"),
    ("GET", "/retention", b"", None, None),
    ("PUT", "/retention?dry_run=true", b"{}", None, None),
    ("PUT", "/retention", b'{"MaxMessages":5}', "set retention", ""),
    ("DELETE", "/retention", b"", "remove retention", ""),
    ("PUT", "/rooms/b/retention", b'{"MaxMessages":5}', "set retention", "b"),
    ("DELETE", "/rooms/b/retention", b"", "remove retention", "b"),
    ("POST", "/raft/4", b"http://127.0.0.1:42379", "add member", "4 http://127.0.0.1:42379"),
    ("POST", "/raft/4/promote", b"", "promote member", "4"),
    ("POST", "/raft/4/demote", b"", "demote member", "4"),
    ("POST", "/raft/transfer", b'{"To":2}', "transfer member", "2"),
    ("DELETE", "/raft/4", b"", "remove member", "4"),
    ("GET", "/audit", b"", None, None),
    ("GET", "/raft", b"", None, None),
    ("GET", "/raft/1", b"", None, None),
]


@pytest.mark.slow
def test_once_there_is_an_administrator_others_do_not_administer(worker: Worker) -> None:
    worker.post("a", "hello")
    bob, root = member(worker, "bob"), member(worker, "root", Role="admin")
    before = worker.raft.log.last_index
    for method, path, body, _, _ in ACTS:
        problem(worker.client.request(method, path, content=body), 401, "login_required", retryable=False)
        response = worker.client.request(method, path, content=body, headers=bearer(bob))
        problem(response, 403, "admin_only", retryable=False)
    assert (worker.raft.log.last_index, worker.raft.changes) == (before, [])
    proxied = {**bearer(root), "X-Forwarded-For": "10.0.0.1"}
    for method, path, body, _, _ in ACTS:
        response = worker.client.request(method, path, content=body, headers=proxied)
        assert response.status_code in (200, 204), (method, path, response.text)
    acts = worker.client.get("/audit", headers=bearer(root)).json()
    assert [(act["What"], act["Of"]) for act in acts] == [
        ("register admin", "root"),
        *((what, of) for _, _, _, what, of in ACTS if what),
    ]
    assert {act["By"] for act in acts[1:]} == {"root"}
    assert {act["From"] for act in acts} == {"127.0.0.1"}
    assert worker.client.get("/audit?limit=1", headers=bearer(root)).json() == acts[-1:]


def test_until_then_loopback_administers_and_that_is_written_down_too(worker: Worker) -> None:
    worker.post("a", "hello")
    assert worker.client.get("/raft", headers={"X-Forwarded-For": "10.0.0.1"}).status_code == 200
    assert worker.client.delete("/rooms/a").status_code == 204
    worker.post("a", "commits the record")
    (act,) = worker.client.get("/audit").json()
    assert act == {
        "ID": 3,
        "At": "2023-11-14T22:13:20.123Z",
        "By": "",
        "From": "127.0.0.1",
        "What": "remove room",
        "Of": "a",
    }


def test_hooks_of_a_client_without_an_account_are_audited(worker: Worker) -> None:
    worker.post("a", "hello")
    id = worker.client.post("/rooms/a/hooks", json={"Label": "erased with the hook"}).json()["ID"]
    worker.client.delete(f"/rooms/a/hooks/{id}").raise_for_status()
    assert [(act["What"], act["Of"], act.get("Values")) for act in worker.client.get("/audit").json()] == [
        ("create hook", "a", {"Outgoing": False}),
        ("remove hook", f"a {id}", {"Outgoing": False, "CreatedAt": ANY}),
    ]


def test_who_was_made_an_administrator_elsewhere_a_moment_ago_counts(worker: Worker) -> None:
    """This worker does not know of it when it is asked, so it is decided when it is applied: nothing is done."""
    worker.post("a", "hello")
    append = worker.raft.append

    def elsewhere_first(records: bytes, time_ms: int = TIME_MS) -> tuple[int, int]:
        worker.raft.append = append  # type: ignore[method-assign]
        pack = worker.server._services.pack
        append(pack(*commands.register("root", "hash", Role.ADMIN, By(LOOPBACK, "::1"))), time_ms)
        return append(records, time_ms)

    worker.raft.append = elsewhere_first  # type: ignore[method-assign]
    problem(worker.client.delete("/rooms/a"), 403, "admin_only", retryable=False)
    entries = worker.call(lambda: worker.raft.log.entries(2, worker.raft.log.last_index))
    assert KIND_REMOVE_ROOM not in [entry.kind for entry in entries]
    assert entries[0].kind == KIND_POST
    assert worker.texts("a") == ["hello"]


def test_each_act_is_a_line_in_the_nodes_log_once(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    with running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        worker.client.put("/users/root/role", json={"Role": "admin"}, headers=bearer(root))
        worker.client.delete("/retention", headers=bearer(root))
        worker.client.put("/retention", json={}, headers=bearer(root))
        lines = [vars(record) for record in caplog.records if "administrator acts" in record.getMessage()]
    assert [(line["by"], line["what"], line["of"]) for line in lines] == [
        ("loopback", "register admin", "root"),
        ("root", "role admin", "root"),
        ("root", "set retention", ""),
    ]
    assert {line["from"] for line in lines} == {"127.0.0.1"}
    caplog.clear()
    with running(tmp_path, config=FAST) as worker:
        # What is replayed was told before.
        assert not [record for record in caplog.records if "administrator acts" in record.getMessage()]
        assert len(worker.client.get("/rooms").json()) == 0


@pytest.mark.parametrize(
    ("what", "is_factor"),
    [("add TOTP", True), ("guess codes", True), ("confirm mail address", False), ("disable by sign-on", False)],
)
def test_only_records_of_second_factors_are_explained_as_two_step_login(worker, what, is_factor):
    worker.raft.append(worker.server._services.pack(*commands.record(what, "ada", By(LOOPBACK, "::1"))), TIME_MS)
    worker.post("a", "commits the record")
    (act,) = worker.client.get("/audit").json()
    assert ("Two-step login" in act.get("Detail", "")) == is_factor
