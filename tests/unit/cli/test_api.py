"""Commands that call a running node: the requests they send, and how they handle the response."""

from __future__ import annotations

import json
import socket
import socketserver
import threading
from collections.abc import Callable
from typing import Any

import pytest

from raftchat.peers.handshake import Accepted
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


def error_of(command: str, reply: Callable[[bytes], bytes]) -> str:
    """Run a command against a server that answers each request with `reply(request)`. Its address is shown as URL."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            self.request.sendall(reply(self.request.recv(65536)))
            while self.request.recv(65536):  # Closing before the body is read would reset the connection.
                pass

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        url = f"http://127.0.0.1:{server.server_address[1]}"
        result = invoke(*command.split(), "--url", url)
        server.shutdown()
    assert result.exit_code == 1
    return result.stderr.replace(url, "URL")


@pytest.mark.parametrize("command", ["status", "room list", "post general x --user a", "tail general", "tail"])
def test_a_command_says_that_its_url_is_the_peer_port(command: str) -> None:
    error = error_of(command, lambda request: Accepted("c1", 1, lambda: {1}).feed(request).reply)
    assert error.startswith("Error: URL answers 4")
    assert error.endswith(": This is the peer port, for the members of the cluster; the HTTP API is on --port.\n")


@pytest.mark.parametrize("command", ["status", "post general x --user a", "tail"])
@pytest.mark.parametrize(
    ("rest", "shown"),
    [
        (b"\r\nContent-Length: 0\r\n\r\n", "no reason given"),
        (b"Not Found\r\nContent-Type: text/html\r\nContent-Length: 3\r\n\r\n<p>", "Not Found"),
        (b"\r\nContent-Type: text/plain\r\nContent-Length: 7\r\n\r\nNo.\nAnd", "No."),
        (b"\r\nContent-Type: text/plain\r\nContent-Length: 999\r\n\r\n" + b"x" * 999, "x" * 200),
    ],
    ids=["nothing", "page", "two lines", "long line"],
)
def test_refusal_by_another_server_has_its_status_and_a_short_reason(command: str, rest: bytes, shown: str) -> None:
    rest = rest.replace(b"\r\n", b"\r\nConnection: close\r\n", 1)
    assert error_of(command, lambda _: b"HTTP/1.1 404 " + rest) == f"Error: URL answers 404: {shown}\n"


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
