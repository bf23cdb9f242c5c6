"""Commands that call a running node: the requests they send, and how they handle the response."""

from __future__ import annotations

import json
import socket
import threading
from typing import Any

import pytest

from tests.support.command_line import invoke
from tests.support.stand_ins.recording_node import HEALTH, STATUS, Recording, node

__all__ = ["node"]


@pytest.mark.parametrize(
    ("command", "method", "path", "body"),
    [
        ("add 4 http://d:1", "POST", "/raft/4", b"http://d:1"),
        ("add 4 http://d:1 --learner", "POST", "/raft/4?role=learner", b"http://d:1"),
        ("remove 3", "DELETE", "/raft/3", b""),
        ("promote 3", "POST", "/raft/3/promote", b""),
        ("demote 3", "POST", "/raft/3/demote", b""),
        ("transfer", "POST", "/raft/transfer", b'{"To": 0}'),
        ("transfer 2", "POST", "/raft/transfer", b'{"To": 2}'),
    ],
)
def test_a_change_of_the_members_is_one_request(
    node: type[Recording], command: str, method: str, path: str, body: bytes
) -> None:
    node.status, node.answer = 204, None
    result = invoke("member", *command.split())
    assert result.exit_code == 0, result.output
    # These commands read /raft first, for their advice on DNS and on dead voters.
    reads = [("GET", "/raft", b"")] if command in ("remove 3", "add 4 http://d:1") else []
    assert node.asked == [*reads, (method, path, body)]


@pytest.mark.parametrize(
    ("command", "done"),
    [
        ("add 4 http://d:1", {"Change": "add", "ID": 4, "URL": "http://d:1", "Role": "voter"}),
        ("add 4 http://d:1 --learner", {"Change": "add", "ID": 4, "URL": "http://d:1", "Role": "learner"}),
        ("remove 3", {"Change": "remove", "ID": 3}),
        ("promote 3", {"Change": "promote", "ID": 3, "Role": "voter"}),
        ("demote 3", {"Change": "demote", "ID": 3, "Role": "learner"}),
        ("transfer", {"Change": "transfer", "Leader": None}),
        ("transfer 2", {"Change": "transfer", "Leader": 2}),
    ],
)
def test_a_change_of_the_members_is_told_as_json(node: type[Recording], command: str, done: dict[str, Any]) -> None:
    node.status, node.answer = 204, None
    result = invoke("member", *command.split(), "--json")
    assert result.exit_code == 0, result.output
    assert json.loads(result.stdout) == done
    node.status, node.answer = 409, {"detail": "Not now.", "code": "x", "retryable": False}
    result = invoke("member", *command.split(), "--json")
    assert (result.exit_code, result.stdout) == (1, "")


@pytest.mark.parametrize("command", ["member remove 3", "member list", "room list", "status"])
@pytest.mark.parametrize(("retryable", "more"), [(True, " This may be tried again."), (False, "")])
def test_what_the_node_refuses_is_told_with_exit_code_1(
    node: type[Recording], command: str, retryable: bool, more: str
) -> None:
    node.status, node.answer = 409, {"detail": "Not now.", "code": "x", "retryable": retryable}
    result = invoke(*command.split())
    assert result.exit_code == 1
    assert result.stderr.endswith(f" answers 409: Not now.{more}\n")


@pytest.mark.parametrize("command", ["member list", "room list", "status"])
def test_what_answers_may_be_something_else(node: type[Recording], command: str) -> None:
    node.answer = "hello"
    result = invoke(*command.split())
    assert result.exit_code == 1
    assert "is not raft-chat" in result.stderr


@pytest.mark.parametrize("status", [301, 302, 303, 307, 308])
@pytest.mark.parametrize("command", ["member remove 3", "member remove 3 --json", "member transfer 2", "status"])
def test_a_proxy_that_sends_elsewhere_is_no_success(node: type[Recording], command: str, status: int) -> None:
    """A POST that is followed as a GET finds what was there anyway."""
    node.status, node.answer, node.location = status, None, "https://chat.example/"
    result = invoke(*command.split())
    assert result.exit_code == 1
    assert f"answers {status}: it redirects to https://chat.example/; use that as --url" in result.stderr
    assert len(node.asked) == (2 if command == "member remove 3" else 1)  # It also asks for its advice on DNS.


@pytest.mark.parametrize("command", ["member list", "room list", "status", "member remove 3"])
def test_nobody_may_answer(command: str) -> None:
    result = invoke(*command.split(), "--url", "http://127.0.0.1:1")
    assert result.exit_code == 1
    assert "no node answers at http://127.0.0.1:1 (Connection refused)" in result.stderr
    assert invoke(*command.split(), "--url", "127.0.0.1:1").exit_code == 2


def test_commands_ignore_the_proxy_of_the_environment(node: type[Recording], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    monkeypatch.setenv("no_proxy", "")
    assert invoke("member", "list").exit_code == 0


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (b"", "ends the connection; if that node has a certificate"),
        (b"SSH-2.0-OpenSSH\r\n\r\n", "no node answers at"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}", "no node answers at"),
        (b"HTTP/1.1 502 Bad Gateway\r\n\r\n<html>", "answers 502: Bad Gateway"),
    ],
    ids=["nothing", "other protocol", "cut short", "page of a proxy"],
)
def test_answer_of_another_kind_of_server_is_one_line_of_error(answer: bytes, words: str) -> None:
    def serve() -> None:
        with server.accept()[0] as connection:
            connection.recv(65536)
            connection.sendall(answer)

    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=serve, daemon=True).start()
        result = invoke("member", "list", "--url", f"http://127.0.0.1:{server.getsockname()[1]}")
    assert (result.exit_code, result.stderr.count("\n")) == (1, 1)
    assert words in result.stderr


def test_members_are_listed_as_a_table_and_as_json(node: type[Recording]) -> None:
    lines = invoke("member", "list").stdout.splitlines()
    assert lines[0].startswith("node 1 leads, term 7, committed 40; node 2 is follower")
    assert lines[2].split()[:2] == ["1", "leader"]
    assert lines[2].endswith("(its disk is full)")
    assert lines[3].split()[:2] == ["2", "promoting"]
    assert lines[3].endswith("(it has not answered yet)")
    assert json.loads(invoke("member", "list", "--json").stdout) == STATUS["Members"]
    assert json.loads(invoke("status", "--json").stdout) == STATUS | {"Health": HEALTH}


def test_the_status_of_a_cluster_without_a_leader_is_a_failure(node: type[Recording]) -> None:
    assert invoke("status").exit_code == 0
    node.answer = {**STATUS, "Leader": 0}
    result = invoke("status")
    assert result.exit_code == 1
    assert result.stdout.startswith("no leader is known, term 7")
