"""`raft-chat calls`."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest

from raftchat.cli import api, calls, secrets
from tests.support.command_line import invoke
from tests.support.server.calls import SECRET, STUN, TURN, calling
from tests.support.server.operator import Operator
from tests.support.server.people import FAST
from tests.support.server.team import Team
from tests.support.server.worker import running

MEETING = "https://meet.example.org/{id}"


@pytest.fixture
def office(tmp_path):
    with running(tmp_path, config=FAST) as worker, calling(Team(worker)) as office:
        yield office


@pytest.fixture
def zoe(office, tmp_path):
    operator = Operator(office.team.worker, tmp_path)
    operator.environment["RAFTCHAT_TOKEN"] = office.team.zoe
    return operator


@pytest.mark.slow
def test_an_operator_sets_and_removes_servers_and_is_told_what_is_missing(office, zoe):
    assert "Without a TURN server" in zoe.done("calls")
    assert "Add --secret-file FILE" in zoe.run("calls", "set", "--server", TURN).stderr
    given = ("--server", STUN, "--server", TURN, "--relay-only", "--meeting-url", MEETING, "--secret-file", "-")
    assert SECRET not in zoe.run("calls", "set", *given, stdin=f"{SECRET}\n").output
    expected = {"URL": MEETING, "BuiltIn": True, "Servers": [STUN, TURN], "HasSecret": True, "RelayOnly": True}
    assert json.loads(zoe.done("calls", "--json")) == expected

    office.lose_secret()
    assert "No call can begin until you give the secret" in zoe.done("calls", "status")
    assert "Secret           set" in zoe.run("calls", "set", "--secret-file", "-", stdin=SECRET).stdout
    assert "or --no-relay-only" in zoe.run("calls", "set", "--no-servers").stderr
    zoe.done("calls", "set", "--no-servers", "--no-relay-only", "--no-built-in", "--meeting-url", "")
    assert json.loads(zoe.done("calls", "--json")) == {"URL": ""}


@pytest.mark.slow
def test_operator_sets_a_fixed_login_and_is_asked_for_its_password_after_a_restore(office, zoe):
    given = ("calls", "set", "--server", TURN, "--username", "acme")
    assert "Add --password-file FILE" in zoe.run(*given).stderr
    shown = zoe.run(*given, "--password-file", "-", stdin="pears\n").output
    assert "Username         acme\nPassword         set" in shown
    assert "pears" not in shown

    office.lose_secret()
    assert "`raft-chat calls set --password-file FILE`" in zoe.done("calls")
    assert "Add --password-file FILE" in zoe.run("calls", "set", "--relay-only").stderr
    assert "Password         set" in zoe.run("calls", "set", "--password-file", "-", stdin="figs").stdout


def test_at_a_terminal_only_the_first_turn_server_asks_for_the_secret(zoe, monkeypatch):
    prompts = []
    monkeypatch.setattr(calls, "sys", SimpleNamespace(stdin=SimpleNamespace(isatty=lambda: True)))
    monkeypatch.setattr(secrets, "read_password", lambda path, **_: prompts.append(path) or SECRET)
    for server in (TURN, "turns:turn.example.org:443"):
        assert "Secret           set" in zoe.done("calls", "set", "--server", server)
    assert prompts == [None]


@pytest.mark.parametrize(
    "arguments",
    [
        ("set", "--url", "http://127.0.0.1:1"),
        ("set", "--url", "http://127.0.0.1:1", "--server", STUN, "--no-servers"),
        ("set", "--url", "http://127.0.0.1:1", "--username", "acme", "--secret-file", "-"),
        ("--url", "http://127.0.0.1:1", "set", "--built-in"),
    ],
)
def test_wrong_usage_asks_no_node(arguments, monkeypatch):
    monkeypatch.delattr(api, "ask")
    assert invoke("calls", *arguments).exit_code == 2
