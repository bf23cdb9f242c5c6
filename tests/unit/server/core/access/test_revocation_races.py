"""A token is refused if it is revoked while its request waits, or was revoked before this node learned of it."""

from __future__ import annotations

import json
import socket
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from websockets.sync.client import connect

from raftchat import _log
from raftchat.chat.accounts.account_commands import By
from raftchat.chat.rooms.access_commands import RoomRole, set_member
from raftchat.config import Config
from raftchat.server.drivers.fast_path.posts import PostCycle
from raftchat.server.drivers.websocket.sockets import OpenSockets
from tests.support.rest import bearer, problem
from tests.support.server.changes import revocation
from tests.support.server.people import FAST, PASSWORD, login, member, register, who
from tests.support.server.sockets import closed
from tests.support.server.waits import Wait, during
from tests.support.server.worker import Worker, read_answer, running
from tests.support.waiting import later, wait_for


@pytest.fixture
def worker(tmp_path: Path) -> Iterator[Worker]:
    with running(tmp_path, config=Config(password_memory_kib=64, password_passes=1, auth="required")) as worker:
        worker.create_rooms("a")
        yield worker


@pytest.mark.parametrize("method", ["GET", "HEAD"])
@pytest.mark.parametrize(
    ("path", "headers"),
    [
        ("/rooms/a", {}),
        ("/rooms/a", {"Expect": "100-continue"}),
        ("/rooms", {}),
        ("/rooms/a/messages/ID", {}),
        ("/me", {}),
        ("/me/sessions", {}),
        ("/users/alice", {}),
    ],
)
def test_a_read_that_waited_is_not_answered_to_a_token_that_ended_meanwhile(
    worker: Worker, method: str, path: str, headers: dict[str, str]
) -> None:
    alice = member(worker, "alice", Role="admin")
    headers = {**bearer(alice), **headers}
    posted = worker.client.post("/rooms/a", json={"Message": "for those who may"}, headers=bearer(alice)).json()["ID"]
    query = f"?consistency=local&min_index={worker.raft.log.last_index + 1}"
    with during(worker, Wait.APPLYING, revocation(worker, alice)):
        answer = worker.client.request(method, path.replace("ID", str(posted)) + query, headers=headers)
    if method == "GET":
        problem(answer, 401, "token_invalid", retryable=False)
    assert answer.status_code == 401
    assert "for those who may" not in answer.text


@pytest.mark.parametrize(
    ("method", "path", "body", "headers"),
    [
        ("POST", "/rooms/a", {"Message": "m"}, {}),
        ("POST", "/rooms/a", {"Message": "m"}, {"Idempotency-Key": "k"}),
        ("PUT", "/rooms/b", {"Private": True}, {}),
        ("PATCH", "/rooms/a/messages/ID", {"Message": "m"}, {}),
        ("DELETE", "/rooms/a/messages/ID", None, {}),
        ("DELETE", "/rooms/a", None, {}),
        ("PUT", "/retention", {"MaxAge": "1d"}, {}),
        ("POST", "/users", {"User": "bob", "Password": "correct horse"}, {}),
        ("POST", "/raft/transfer", None, {}),
        ("POST", "/me/tokens", {}, {}),
    ],
)
def test_a_node_that_has_not_caught_up_with_its_leader_does_so_before_it_believes_a_token_that_changes_something(
    worker: Worker, method: str, path: str, body: Any, headers: dict[str, str]
) -> None:
    alice = member(worker, "alice", Role="admin")
    headers = {**bearer(alice), **headers}
    posted = worker.client.post("/rooms/a", json={"Message": "m"}, headers=headers).json()["ID"]
    ended_elsewhere(worker, alice)
    proposals = len(worker.raft.proposals)
    answer = later(lambda: worker.client.request(method, path.replace("ID", str(posted)), json=body, headers=headers))
    wait_for("it asks the leader", lambda: worker.raft.reads)
    worker.call(worker.raft.commit)
    problem(answer.result(20), 401, "token_invalid", retryable=False)
    assert len(worker.raft.proposals) == proposals
    assert not worker.raft.changes


def ended_elsewhere(worker: Worker, token: str) -> None:
    """A new leader leads, and has an entry that this worker is not told of yet."""
    end = _log.pack(*revocation(worker, token))

    def lead() -> None:
        worker.raft.lead(2, ready=False)
        worker.raft.append(end)
        worker.raft.committed = worker.raft.log.last_index
        worker.raft.reads = 0

    worker.call(lead)
    wait_for("it knows", lambda: worker.call(lambda: not worker.server._link.leader.ready))


def test_so_it_is_for_what_a_socket_posts(worker: Worker) -> None:
    alice = member(worker, "alice")
    with connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=bearer(alice)) as stream:
        ended_elsewhere(worker, alice)
        proposals = len(worker.raft.proposals)
        stream.send(json.dumps({"RoomName": "a", "Message": "m"}))
        wait_for("it asks the leader", lambda: worker.raft.reads)
        worker.call(worker.raft.commit)
        assert closed(stream) == 1008
    assert len(worker.raft.proposals) == proposals


def test_a_token_that_still_counts_goes_on_by_itself(worker: Worker) -> None:
    alice = member(worker, "alice")
    worker.call(lambda: worker.raft.lead(2, ready=False))
    wait_for("it knows", lambda: worker.call(lambda: not worker.server._link.leader.ready))
    for headers in ({}, {"Idempotency-Key": "k"}):
        answer = worker.client.post("/rooms/a", json={"Message": "m"}, headers={**bearer(alice), **headers})
        assert answer.status_code == 201
    # A local read asks nobody.
    worker.raft.leaderless_reads = True
    assert worker.client.get("/rooms/a?consistency=local", headers=bearer(alice)).status_code == 200
    problem(
        worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(alice)), 503, "no_leader", retryable=True
    )


SLOW = [
    ("POST", "/me/tokens", {}),
    ("PUT", "/me/password", {"Password": PASSWORD, "NewPassword": "another horse"}),
    ("POST", "/users", {"User": "mallory", "Password": PASSWORD, "Role": "admin"}),
    ("POST", "/users", {"User": "mallory", "Password": PASSWORD}),
    ("PUT", "/users/bob/role", {"Role": "admin"}),
    ("PUT", "/users/bob/password", {"Password": PASSWORD}),
    ("POST", "/users/bob/tokens", {}),
    ("PUT", "/retention", {"MaxAge": "1d"}),
    ("POST", "/raft/transfer", {}),
    ("PUT", "/rooms/b", {"Private": True}),
    ("PUT", "/rooms/own/members/bob", {"Role": "owner"}),
    ("POST", "/rooms/a", {"Message": "m"}),
    ("PATCH", "/rooms/a/messages/ID", {"Message": "m"}),
]
"""Requests with a body, by an administrator who owns the room `own` and posted message ID."""


def prepared(worker: Worker, path: str) -> tuple[str, str]:
    """The token of who asks, and the path."""
    alice = member(worker, "alice", Role="admin")
    assert register(worker, "bob", token=alice).status_code == 201
    assert worker.client.put("/rooms/own", json={"Private": True}, headers=bearer(alice)).status_code == 201
    posted = worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(alice)).json()["ID"]
    return alice, path.replace("ID", str(posted))


@pytest.mark.parametrize(("method", "path", "body"), SLOW)
def test_a_token_that_ends_before_the_body_has_come_changes_nothing(
    worker: Worker, method: str, path: str, body: Any
) -> None:
    alice, path = prepared(worker, path)
    content = json.dumps(body).encode()
    head = f"{method} {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {alice}\r\nContent-Length: {len(content)}\r\n"
    with socket.create_connection(("127.0.0.1", worker.port), timeout=10) as connection:
        connection.sendall(head.encode() + b"Expect: 100-continue\r\n\r\n")
        # It was let in, and waits for the body.
        assert connection.recv(1000).startswith(b"HTTP/1.1 100 ")
        assert worker.client.post("/logout", headers=bearer(alice)).status_code == 204
        last = worker.raft.log.last_index
        connection.sendall(content)
        answer = read_answer(connection)
    assert answer.startswith(b"HTTP/1.1 401 "), answer
    assert b'"token_invalid"' in answer
    assert worker.raft.log.last_index == last
    assert not worker.raft.changes


def test_so_it_is_for_a_post_on_the_short_way(worker: Worker) -> None:
    alice = member(worker, "alice")
    content = b'{"Message":"m"}'
    head = (
        f"POST /rooms/a HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {alice}\r\nContent-Length: {len(content)}\r\n\r\n"
    )
    with socket.create_connection(("127.0.0.1", worker.port), timeout=10) as connection:
        connection.sendall(head.encode() + content[:5])
        connections = worker.server._server.server_state.connections
        wait_for("the head", lambda: worker.call(lambda: any(isinstance(c.cycle, PostCycle) for c in connections)))  # type: ignore[union-attr]
        assert worker.client.post("/logout", headers=bearer(alice)).status_code == 204
        connection.sendall(content[5:])
        answer = read_answer(connection)
    assert answer.startswith(b"HTTP/1.1 401 "), answer


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        *(case for case in SLOW if case[1] not in ("/rooms/a", "/rooms/a/messages/ID")),
        ("POST", "/users/bob/disable", None),
        ("DELETE", "/users/bob/sessions", None),
        ("DELETE", "/rooms/a", None),
        ("DELETE", "/rooms/own", None),
    ],
)
def test_whoever_is_logged_out_an_entry_earlier_has_done_nothing(
    worker: Worker, method: str, path: str, body: Any
) -> None:
    """Not known here when it was asked for, so it is decided by the order of the entries."""
    alice, path = prepared(worker, path)
    proposals = len(worker.raft.proposals)
    state = worker.server._replica.state
    accounts, acts = len(state.accounts), len(worker.call(state.audit.records))
    with during(worker, Wait.COMMIT, revocation(worker, alice)):
        answer = worker.client.request(method, path, json=body, headers=bearer(alice))
    problem(answer, 401, "token_invalid", retryable=False)
    assert len(worker.raft.proposals) == proposals + 1, "what was written down in vain is not done"
    assert not worker.raft.changes
    assert (len(state.accounts), len(worker.call(state.audit.records)), len(state.accounts.sessions)) == (
        accounts,
        acts,
        0,
    )


def test_what_a_socket_had_sent_before_its_token_ended_is_not_posted_after_that(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, socket_posts_max=1)) as worker:
        alice = member(worker, "alice")
        end = _log.pack(*revocation(worker, alice))
        with connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=bearer(alice)) as stream:
            worker.raft.commit_at_once = False
            for text in ("first", "second"):
                stream.send(json.dumps({"RoomName": "a", "Message": text}))
            logins = OpenSockets.of(worker.server._services).logins
            # One is proposed; the other waits for that, as no more may be under way.
            wait_for("both", lambda: worker.call(lambda: [s.socket.queue.qsize() for s in logins._open] == [1]))  # type: ignore[attr-defined]
            worker.raft.commit_at_once = True
            worker.call(lambda: (worker.raft.append(end), worker.raft.commit()))
            assert closed(stream) == 1008
        wait_for("over", lambda: worker.call(lambda: worker.server._services.counted()["sockets_open"] == 0))
        assert worker.texts("a") == ["first"]


@pytest.mark.parametrize("headers", [{}, {"Idempotency-Key": "k"}, {"Expect": "100-continue"}])
def test_who_is_let_into_a_room_and_logged_out_while_a_post_waits_does_not_post(
    worker: Worker, headers: dict[str, str]
) -> None:
    """The post was not refused at once, since the membership might have been that new; and it was."""
    alice = member(worker, "alice", Role="admin")
    assert register(worker, "bob", token=alice).status_code == 201
    bob = login(worker, "bob")
    assert worker.client.put("/rooms/own", json={"Private": True}, headers=bearer(alice)).status_code == 201
    account, owner = who(worker, bob).json()["ID"], By(who(worker, alice).json()["ID"], "")
    with during(worker, Wait.READ_ROUND, set_member(b"own", account, RoomRole.MEMBER, owner), revocation(worker, bob)):
        answer = worker.client.post("/rooms/own", json={"Message": "m"}, headers={**bearer(bob), **headers})
    problem(answer, 401, "token_invalid", retryable=False)
