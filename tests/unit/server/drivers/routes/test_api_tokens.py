"""API tokens cannot extend their own lifetime or scope, for any owner and on any route. Their labels are readable."""

from __future__ import annotations

from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts import accounts
from tests.support.rest import bearer, problem
from tests.support.server.people import PASSWORD, login, member, register
from tests.support.server.worker import Worker

OTHER = "another horse battery"


def make_token(worker: Worker, token: str, path: str = "/me/tokens", **wish: Any) -> str:
    response = worker.client.post(path, json=wish, headers=bearer(token))
    assert response.status_code == 201, response.text
    made: str = response.json()["Token"]
    return made


def ask(worker: Worker, token: str, method: str, path: str, body: Any = None) -> httpx2.Response:
    return worker.client.request(method, path, json=body, headers=bearer(token))


def refused(response: httpx2.Response) -> None:
    problem(response, 403, "api_token", retryable=False)
    assert "login with a password" in response.json()["detail"]


WIDENING = [
    # What /me refuses, asked by the other way: for one's own account, however its name is written,
    ("PUT", "/users/root/password", {"Password": OTHER}),
    ("POST", "/users/root/tokens", {}),
    ("POST", "/users/ROOT/tokens", {"Rooms": ["a"]}),
    ("DELETE", "/users/root/sessions", None),
    ("DELETE", "/users/root/sessions/{login}", None),
    # and what comes to the same: tokens and administrators whose secrets the token's holder would know.
    ("POST", "/users/bob/tokens", {}),
    ("POST", "/users/deputy/tokens", {}),
    ("PUT", "/users/deputy/password", {"Password": OTHER}),
    ("POST", "/users", {"User": "eve", "Password": PASSWORD, "Role": "admin"}),
    ("PUT", "/users/bob/role", {"Role": "admin"}),
    ("POST", "/users/former/enable", None),
]


def test_an_administrators_api_token_does_not_outlive_or_widen_itself(worker: Worker) -> None:
    root = member(worker, "root", Role="admin")
    member(worker, "bob")
    for name in ("deputy", "former"):
        assert register(worker, name, token=root, Role="admin").status_code == 201
    assert ask(worker, root, "POST", "/users/former/disable").status_code == 204
    api = make_token(worker, root, Label="bot")
    (own,) = (s["ID"] for s in ask(worker, root, "GET", "/me/sessions").json() if s["Current"])
    before = worker.raft.log.last_index
    acts = [(method, path.format(login=own), body) for method, path, body in WIDENING]
    for method, path, body in acts:
        refused(ask(worker, api, method, path, body))
    assert worker.raft.log.last_index == before
    # Whoever logs in with a password may.
    for method, path, body in reversed(acts):
        response = ask(worker, login(worker, "root"), method, path, body)
        assert response.status_code in (201, 204), (method, path, response.text)


def test_an_administrators_api_token_still_administers(worker: Worker) -> None:
    """What a program does that keeps accounts in step with others of a house."""
    root = member(worker, "root", Role="admin")
    api = make_token(worker, root)
    bob = member(worker, "bob")
    assert ask(worker, api, "GET", "/me/sessions").status_code == 200
    for method, path, body in (
        ("GET", "/users", None),
        ("GET", "/users/root/sessions", None),
        ("POST", "/users", {"User": "carol", "Password": PASSWORD}),
        ("PUT", "/users/carol/password", {"Password": OTHER}),
        ("PUT", "/users/carol/role", {"Role": "member"}),
        ("POST", "/users/carol/disable", None),
        ("POST", "/users/carol/enable", None),
        ("DELETE", "/users/bob/sessions", None),
        ("GET", "/audit", None),
        ("DELETE", "/rooms/a", None),
    ):
        response = ask(worker, api, method, path, body)
        assert response.status_code in (200, 201, 204), (method, path, response.text)
    problem(ask(worker, bob, "GET", "/me"), 401, "token_invalid", retryable=False)
    # And gives itself up.
    assert ask(worker, api, "POST", "/logout").status_code == 204
    problem(ask(worker, api, "GET", "/me"), 401, "token_invalid", retryable=False)


def test_who_may_not_administer_is_told_that(worker: Worker) -> None:
    root, bob = member(worker, "root", Role="admin"), member(worker, "bob")
    for token in (make_token(worker, bob), make_token(worker, root, Rooms=["a"])):
        for method, path, body in WIDENING:
            response = ask(worker, token, method, path.format(login=1), body)
            problem(response, 403, "admin_only", retryable=False)


def test_until_there_is_an_administrator_the_machine_says_who_may_not_the_token(worker: Worker) -> None:
    """Whoever is there may do it without a token."""
    bob = member(worker, "bob")
    api = make_token(worker, bob)
    refused(ask(worker, api, "POST", "/me/tokens", {}))
    assert register(worker, "root", token=api, Role="admin").status_code == 201


def test_one_token_too_many_is_refused_and_none_ends_for_a_login(
    worker: Worker, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(accounts, "SESSIONS_MAX", 2)
    token = member(worker, "anna")
    bots = [make_token(worker, token) for _ in range(2)]
    problem(ask(worker, token, "POST", "/me/tokens", {}), 409, "too_many_tokens", retryable=False)
    for _ in range(3):
        login(worker, "anna")
    assert [ask(worker, bot, "GET", "/me").status_code for bot in bots] == [200, 200]
    assert ask(worker, token, "GET", "/me").status_code == 401


def test_a_token_for_some_rooms_does_not_see_other_sessions(worker: Worker) -> None:
    alice = member(worker, "alice")
    scoped, api = make_token(worker, alice, Rooms=["a"]), make_token(worker, alice)
    for path in ("/me/sessions", "/me/sessions?consistency=local"):
        problem(ask(worker, scoped, "GET", path), 403, "room_forbidden", retryable=False)
        assert len(ask(worker, api, "GET", path).json()) == 3
    for method, path in (("DELETE", "/me/sessions"), ("DELETE", "/me/sessions/1"), ("POST", "/me/tokens")):
        refused(ask(worker, scoped, method, path, {}))
    # Of itself it is told.
    session = ask(worker, scoped, "GET", "/me").json()["Session"]
    assert (session["Rooms"], session["Current"]) == (["a"], True)


@pytest.mark.parametrize(
    ("label", "code"),
    [
        ("a\u200bb", "label_invisible_character"),
        ("a\u202eb", "label_invisible_character"),
        ("\u3164", "label_invisible_character"),
        ("a\u2066b", "label_invisible_character"),
        ("a\x1b[2Jb", "label_control_character"),
        ("a\nb", "label_control_character"),
        ("a\x9bb", "label_control_character"),
        ("ü" * 128, "label_too_long"),
    ],
)
def test_a_label_that_cannot_be_read_is_refused(worker: Worker, label: str, code: str) -> None:
    alice = member(worker, "alice")
    before = worker.raft.log.last_index
    problem(ask(worker, alice, "POST", "/me/tokens", {"Label": label}), 422, code, retryable=False)
    assert worker.raft.log.last_index == before


@pytest.mark.parametrize("label", ["", " ", "deploy bot", "größe", "בוט", "👩\u200d👩\u200d👧", "ü" * 127])
def test_a_label_is_kept_as_it_is(worker: Worker, label: str) -> None:
    alice = member(worker, "alice")
    response = ask(worker, alice, "POST", "/me/tokens", {"Label": label})
    assert (response.status_code, response.json().get("Label")) == (201, label)
    assert label in [session["Label"] for session in ask(worker, alice, "GET", "/me/sessions").json()]


def test_the_label_of_a_login_is_what_can_be_read_of_the_programs_name(worker: Worker) -> None:
    """The header is the client's to choose, and a login is not refused for it."""
    member(worker, "alice")
    for agent, label in ((b"curl/8\x9b2J\xad\xa0\t (x)", "curl/82J (x)"), (b"x" * 150, "x" * 100), (b"", "")):
        body = {"User": "alice", "Password": PASSWORD}
        response = worker.client.post("/login", json=body, headers={"User-Agent": agent})
        worker.client.cookies.clear()
        assert response.status_code == 200
        session = ask(worker, response.json()["Token"], "GET", "/me").json()["Session"]
        assert session["Label"] == label
