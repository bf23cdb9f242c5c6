"""Accounts over REST: registration, login and logout, passwords, tokens, and administrators' rights."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import argon2
import orjson
import pytest

from raftchat.chat.accounts.account_commands import KIND_ACCOUNT
from raftchat.chat.accounts.names import skeletons
from raftchat.config import Config
from raftchat.ipc.frames import Refusal
from tests.support.rest import bearer, problem
from tests.support.server.clock import time_passes
from tests.support.server.fake_raft import TIME_MS, record
from tests.support.server.people import FAST, PASSWORD, login, member, register, who
from tests.support.server.worker import Worker, running

# Registering


def test_who_registers_can_log_in_and_is_known_by_the_token(worker: Worker) -> None:
    response = register(worker, "Zoë Q")
    assert response.status_code == 201, response.text
    account = response.json()
    assert account == {
        "ID": 2,
        "User": "Zoë Q",
        "Role": "member",
        "Disabled": False,
        "CreatedAt": "2023-11-14T22:13:20.123Z",
    }
    assert response.headers["location"] == "/users/Zo%C3%AB%20Q"
    response = worker.client.post("/login", json={"User": "zoë q", "Password": PASSWORD})
    assert response.status_code == 200
    assert response.headers["cache-control"] == "no-store"
    token = response.json()["Token"]
    assert response.json() == {**account, "Token": token, "ExpiresAt": "2023-12-14T22:13:20.123Z"}
    assert len(token) == 47
    cookie = response.headers["set-cookie"]
    assert cookie == f"raftchat={token}; Path=/; Max-Age=2592000; HttpOnly; SameSite=Strict"
    worker.client.cookies.clear()
    me = who(worker, token).json()
    assert {name: me[name] for name in account} == account
    assert (me["Session"]["Kind"], me["Session"]["Current"]) == ("login", True)
    # The cookie does as well.
    assert worker.client.get("/me", headers={"Cookie": f"other=1; raftchat={token}"}).json() == me


@pytest.mark.parametrize(
    ("body", "status", "code"),
    [
        (b"{", 400, "invalid_json"),
        (b"[]", 422, "body_wrong_type"),
        (b"{}", 422, "user_missing"),
        (b'{"User":"a"}', 422, "password_missing"),
        (b'{"User":1,"Password":"12345678"}', 422, "user_wrong_type"),
        (b'{"User":"a","Password":12345678}', 422, "password_wrong_type"),
        (b'{"User":"a","Password":"1234567"}', 422, "password_too_short"),
        (b'{"User":"a","Password":"%b"}' % (b"x" * 1025), 422, "password_too_long"),
        (b'{"User":"a","Password":"12345678\\ud800"}', 400, "invalid_json"),
        (b'{"User":"","Password":"12345678"}', 422, "user_empty"),
        (b'{"User":" a","Password":"12345678"}', 422, "user_space"),
        ('{"User":"\u0430lice","Password":"12345678"}'.encode(), 422, "user_mixed_scripts"),
        (b'{"User":"a","Password":"12345678","Role":"king"}', 422, "role_invalid"),
        (b'{"User":"a","Password":"%b"}' % (b"x" * 200_000), 413, "body_too_large"),
    ],
)
def test_what_cannot_be_registered_is_told_why(worker: Worker, body: bytes, status: int, code: str) -> None:
    problem(worker.client.post("/users", content=body), status, code, retryable=False)
    assert worker.raft.log.last_index == 1


def test_a_name_or_one_that_looks_like_it_is_registered_once(worker: Worker) -> None:
    member(worker, "Alice")
    for name in ("Alice", "ALICE", "AIice"):
        problem(register(worker, name), 409, "name_taken", retryable=False)


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize(("name", "other"), [("O'Neil", "O’Neil"), ("Jean‑Paul", "Jean-Paul")])
def test_a_name_typed_on_a_phone_is_the_one_that_is_there(
    worker: Worker, monkeypatch: pytest.MonkeyPatch, before: bool, name: str, other: str
) -> None:
    """`before`: it was registered when the log did not tell of this."""
    with monkeypatch.context() as patched:
        if before:
            patched.setattr("raftchat.chat.accounts.account_commands.guards", skeletons)
        member(worker, name)
    problem(register(worker, other), 409, "name_taken", retryable=False)
    problem(worker.post("general", "hello", user=other), 401, "name_registered", retryable=False)
    token = login(worker, other)
    assert who(worker, token).json()["User"] == name


def test_a_name_that_another_node_registered_first_is_taken(worker: Worker) -> None:
    """Not known here when it was asked for, so it is decided by the order of the entries."""
    append = worker.raft.append

    def another_first(records: bytes, time_ms: int = TIME_MS) -> tuple[int, int]:
        worker.raft.append = append  # type: ignore[method-assign]
        append(records, time_ms)
        return append(records, time_ms)

    worker.raft.append = another_first  # type: ignore[method-assign]
    problem(register(worker, "alice"), 409, "name_taken", retryable=False)
    # The other one was first, with the same password as it happens.
    login(worker, "alice")


def test_changes_of_accounts_end_as_posts_do(worker: Worker) -> None:
    for refusal, status, code in (
        (Refusal.NO_LEADER, 503, "no_leader"),
        (Refusal.DISK_FULL, 507, "disk_full"),
        (Refusal.LOST, 503, "outcome_unknown"),
    ):
        worker.raft.refuse = refusal
        problem(register(worker, "alice"), status, code, retryable=code != "outcome_unknown")


# Logging in and out


def test_wrong_names_and_wrong_passwords_are_told_alike(worker: Worker) -> None:
    member(worker, "alice")
    answers = []
    for name, password in (("alice", "wrong password"), ("nobody", PASSWORD), ("AIice", PASSWORD), ("alice", "x")):
        response = worker.client.post("/login", json={"User": name, "Password": password})
        problem(response, 401, "login_failed", retryable=False)
        assert response.headers["www-authenticate"] == "Bearer"
        assert "set-cookie" not in response.headers
        answers.append(response.content)
    assert len(set(answers)) == 1


MARKS = "\u0301\u0316"
"""To put many of them in order takes the square of their number."""


def test_a_name_that_is_too_long_is_told_as_an_unknown_one_and_not_normalised(worker: Worker) -> None:
    unknown = worker.client.post("/login", json={"User": "nobody", "Password": PASSWORD})
    remembered = skeletons.cache_info().currsize
    for name in ("x" * 256, "x" * 100_000, MARKS * 10_000, "\ufdfa" * 10_000):
        response = worker.client.post("/login", content=orjson.dumps({"User": name, "Password": PASSWORD}))
        problem(response, 401, "login_failed", retryable=False)
        assert response.content == unknown.content
    assert skeletons.cache_info().currsize == remembered
    assert len({account for account, _, _ in worker.raft.attempts[::2]}) == 5, "each is counted for itself"
    root = member(worker, "root", Role="admin")
    remembered = skeletons.cache_info().currsize
    for path in ("/users/", "/rooms/a/members/"):
        answer = worker.client.get(path + "x" * 10_000, headers=bearer(root))
        assert answer.status_code == 404
    assert skeletons.cache_info().currsize == remembered


def test_a_password_is_measured_before_it_is_normalised(worker: Worker) -> None:
    """So what would be short enough once it is composed is refused, too."""
    token = member(worker, "alice")
    long = "a\u0308" * 342  # 1026 bytes, and 684 composed
    for method, path, body in (
        ("POST", "/users", {"User": "bob", "Password": long}),
        ("POST", "/login", {"User": "alice", "Password": long}),
        ("PUT", "/me/password", {"Password": long, "NewPassword": PASSWORD}),
        ("PUT", "/me/password", {"Password": PASSWORD, "NewPassword": long}),
        ("PUT", "/users/alice/password", {"Password": long}),
    ):
        headers = {} if path == "/users/alice/password" else bearer(token)
        answer = worker.client.request(method, path, json=body, headers=headers)
        problem(answer, 422, "password_too_long", retryable=False)


def test_a_password_does_not_depend_on_how_its_letters_are_composed(worker: Worker) -> None:
    assert register(worker, "alice", "pässwörd").status_code == 201
    login(worker, "alice", "pa\u0308sswo\u0308rd")


def test_after_logout_a_token_is_worth_nothing(worker: Worker) -> None:
    token = member(worker, "alice")
    other = login(worker, "alice")
    response = worker.client.post("/logout", headers=bearer(token))
    assert (response.status_code, response.content) == (204, b"")
    problem(who(worker, token), 401, "token_invalid", retryable=False)
    problem(worker.client.get("/rooms", headers=bearer(token)), 401, "token_invalid", retryable=False)
    assert who(worker, other).status_code == 200
    # Once more is as good as once.
    assert worker.client.post("/logout", headers=bearer(token)).status_code == 204
    problem(worker.client.post("/logout"), 401, "login_required", retryable=False)


def test_a_cookie_goes_with_its_session(worker: Worker) -> None:
    token = member(worker, "alice")
    cookie = {"Cookie": f"raftchat={token}"}
    response = worker.client.post("/logout", headers={**cookie, "Sec-Fetch-Site": "same-origin"})
    assert response.headers["set-cookie"].startswith("raftchat=; Path=/; Max-Age=0;")
    response = worker.client.get("/rooms", headers=cookie)
    problem(response, 401, "token_invalid", retryable=False)
    assert "raftchat=; Path=/; Max-Age=0" in response.headers["set-cookie"]


def test_forged_tokens_are_refused(worker: Worker) -> None:
    token = member(worker, "alice")
    for forged in ("x", token[:-1], token + "x", token.lower(), token.swapcase(), "rct_" + "A" * 43, "ü"):
        headers = {"Authorization": f"Bearer {forged}".encode()}
        problem(worker.client.get("/me", headers=headers), 401, "token_invalid", retryable=False)
    for kind in ("Basic YTpi", token, "Bearer"):
        response = worker.client.get("/me", headers={"Authorization": kind})
        assert response.status_code == 401


def test_a_token_that_is_not_known_yet_is_waited_for(worker: Worker) -> None:
    """It was made on another node, and this one has not applied its entry: the leader knows."""
    token = member(worker, "alice")
    worker.client.post("/logout", headers=bearer(token))
    reads = worker.raft.reads
    problem(who(worker, token), 401, "token_invalid", retryable=False)
    assert worker.raft.reads > reads
    worker.raft.leaderless_reads = True
    problem(who(worker, token), 503, "no_leader", retryable=True)


def test_a_token_ends_with_its_time(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, session_age_ms=60_000)) as worker:
        token = member(worker, "alice")
        assert who(worker, token).status_code == 200
        # By the time of the log,
        worker.call(lambda: (worker.raft.append(record("a", "later"), TIME_MS + 60_000), worker.raft.commit()))
        problem(who(worker, token), 401, "token_invalid", retryable=False)
        # or, where nothing is posted, as long after.
        token = login(worker, "alice")
        assert who(worker, token).status_code == 200
        time_passes(worker, 61)
        problem(who(worker, token), 401, "token_invalid", retryable=False)


def test_what_is_in_the_log_is_of_no_use_to_a_thief(worker: Worker) -> None:
    token = member(worker, "alice")
    entries = worker.call(lambda: worker.raft.log.entries(1, worker.raft.log.last_index))
    assert [entry.kind for entry in entries[1:]] == [KIND_ACCOUNT, KIND_ACCOUNT]
    for entry in entries:
        assert PASSWORD.encode() not in entry.value
        assert token.encode() not in entry.value
    assert b"$argon2id$v=19$m=64,t=1,p=1$" in entries[1].value


def test_unknown_names_cost_what_wrong_passwords_do(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each takes one Argon2 check with the same parameters. `bench/bench_logins.py` compares the times."""
    checked: list[argon2.Parameters] = []
    verify = argon2.PasswordHasher.verify

    def recording(hasher: argon2.PasswordHasher, password_hash: str, password: str) -> bool:
        checked.append(argon2.extract_parameters(password_hash))
        return verify(hasher, password_hash, password)

    with running(tmp_path, config=Config(password_memory_kib=2048, password_passes=2)) as worker:
        member(worker, "alice")
        monkeypatch.setattr(argon2.PasswordHasher, "verify", recording)
        for name in ("alice", "nobody"):
            assert worker.client.post("/login", json={"User": name, "Password": "wrong password"}).status_code == 401
    known, unknown = checked
    assert known == unknown
    assert (known.memory_cost, known.time_cost) == (2048, 2)


def test_more_passwords_than_a_node_may_check_are_put_off(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(password_queue_max=0)) as worker:
        response = register(worker, "alice")
        problem(response, 503, "passwords_busy", retryable=True)
        assert response.headers["retry-after"] == "1"


# Passwords, sessions and tokens


def test_a_new_password_needs_the_old_one_and_ends_other_logins(worker: Worker) -> None:
    token = member(worker, "alice")
    other = login(worker, "alice")
    change = {"Password": "wrong password", "NewPassword": "another horse"}
    problem(worker.client.put("/me/password", json=change), 401, "login_required", retryable=False)
    problem(worker.client.put("/me/password", json=change, headers=bearer(token)), 401, "login_failed", retryable=False)
    change["Password"] = PASSWORD
    assert worker.client.put("/me/password", json=change, headers=bearer(token)).status_code == 204
    assert who(worker, token).status_code == 200
    problem(who(worker, other), 401, "token_invalid", retryable=False)
    response = worker.client.post("/login", json={"User": "alice", "Password": PASSWORD})
    problem(response, 401, "login_failed", retryable=False)
    login(worker, "alice", "another horse")


def test_sessions_are_listed_and_revoked(worker: Worker) -> None:
    token = member(worker, "alice")
    stranger = member(worker, "bob")
    others = [login(worker, "alice") for _ in range(3)]
    sessions = worker.client.get("/me/sessions", headers=bearer(token)).json()
    assert [session["Current"] for session in sessions] == [True, False, False, False]
    assert not [text for text in (token, *others) if text in str(sessions)]
    path = f"/me/sessions/{sessions[1]['ID']}"
    problem(worker.client.delete(path, headers=bearer(stranger)), 404, "session_not_found", retryable=False)
    assert worker.client.delete(path, headers=bearer(token)).status_code == 204
    problem(worker.client.delete(path, headers=bearer(token)), 404, "session_not_found", retryable=False)
    assert [who(worker, other).status_code for other in others] == [401, 200, 200]
    assert worker.client.delete("/me/sessions", headers=bearer(token)).status_code == 204
    assert [who(worker, other).status_code for other in others] == [401, 401, 401]
    assert who(worker, token).status_code == 200
    assert who(worker, stranger).status_code == 200
    for id in ("0", "x", "9" * 30, "0" * 5000):
        response = worker.client.delete(f"/me/sessions/{id}", headers=bearer(token))
        problem(response, 404, "session_not_found", retryable=False)


def test_api_tokens_last_as_told_and_cannot_make_others(worker: Worker) -> None:
    token = member(worker, "alice")
    body = {"Label": "deploy bot", "Rooms": ["ops", "general"], "ExpiresIn": "1d"}
    response = worker.client.post("/me/tokens", json=body, headers=bearer(token))
    assert response.status_code == 201, response.text
    made = response.json()
    assert made["ExpiresAt"] == "2023-11-15T22:13:20.123Z"
    assert (made["Kind"], made["Label"], made["Rooms"]) == ("api", "deploy bot", ["general", "ops"])
    assert who(worker, made["Token"]).json()["Session"]["ID"] == made["ID"]
    headers = bearer(made["Token"])
    problem(worker.client.post("/me/tokens", json={}, headers=headers), 403, "api_token", retryable=False)
    change = {"Password": PASSWORD, "NewPassword": PASSWORD}
    problem(worker.client.put("/me/password", json=change, headers=headers), 403, "api_token", retryable=False)
    problem(worker.client.delete("/me/sessions", headers=headers), 403, "api_token", retryable=False)
    assert worker.client.post("/me/tokens", json={}, headers=bearer(token)).json()["ExpiresAt"][:10] == "2024-02-12"


@pytest.mark.parametrize(
    ("body", "code"),
    [
        ({"Label": 1}, "label_wrong_type"),
        ({"Label": "x" * 256}, "label_too_long"),
        ({"Label": "a\nb"}, "label_control_character"),
        ({"Rooms": []}, "rooms_wrong_type"),
        ({"Rooms": "a"}, "rooms_wrong_type"),
        ({"Rooms": [1]}, "rooms_wrong_type"),
        ({"Rooms": ["a/b"]}, "room_slash"),
        ({"Rooms": [str(n) for n in range(101)]}, "rooms_too_many"),
        ({"ExpiresIn": "soon"}, "expires_in_invalid"),
        ({"ExpiresIn": 0}, "expires_in_invalid"),
        ({"ExpiresIn": True}, "expires_in_invalid"),
        ({"ExpiresIn": "3651d"}, "expires_in_invalid"),
    ],
)
def test_tokens_that_cannot_be_made(worker: Worker, body: dict[str, Any], code: str) -> None:
    token = member(worker, "alice")
    problem(worker.client.post("/me/tokens", json=body, headers=bearer(token)), 422, code, retryable=False)


# Administrators


def test_the_first_administrator_is_made_on_the_nodes_own_machine(worker: Worker) -> None:
    proxied = {"X-Forwarded-For": "10.0.0.1"}
    body = {"User": "root", "Password": PASSWORD, "Role": "admin"}
    problem(worker.client.post("/users", json=body, headers=proxied), 403, "loopback_only", retryable=False)
    assert worker.client.post("/users", json=body).json()["Role"] == "admin"
    problem(register(worker, "eve", Role="admin"), 401, "login_required", retryable=False)
    token = login(worker, "root")
    assert register(worker, "deputy", token=token, Role="admin").json()["Role"] == "admin"
    # Everybody may still register as oneself.
    bob = member(worker, "bob")
    problem(register(worker, "eve", token=bob, Role="admin"), 403, "admin_only", retryable=False)


ACTS = [
    ("GET", "/users", None),
    ("GET", "/users/bob", None),
    ("POST", "/users/bob/disable", None),
    ("POST", "/users/bob/enable", None),
    ("PUT", "/users/bob/role", {"Role": "member"}),
    ("PUT", "/users/bob/password", {"Password": "another horse"}),
    ("GET", "/users/bob/sessions", None),
    ("POST", "/users/bob/tokens", {}),
    ("DELETE", "/users/bob/sessions", None),
]


@pytest.mark.slow
def test_only_administrators_administer(worker: Worker) -> None:
    bob = member(worker, "bob")
    root = member(worker, "root", Role="admin")
    scoped = worker.client.post("/me/tokens", json={"Rooms": ["a"]}, headers=bearer(root)).json()["Token"]
    for method, path, body in ACTS:
        problem(worker.client.request(method, path, json=body), 401, "login_required", retryable=False)
        for token in (bob, scoped):
            response = worker.client.request(method, path, json=body, headers=bearer(token))
            problem(response, 403, "admin_only", retryable=False)
    for method, path, body in ACTS:
        response = worker.client.request(method, path, json=body, headers=bearer(root))
        assert response.status_code in (200, 201, 204), (method, path, response.text)
        nobody = worker.client.request(method, path.replace("bob", "nobody"), json=body, headers=bearer(root))
        assert path == "/users" or nobody.json()["code"] == "account_not_found"


def test_who_is_disabled_is_out_and_who_is_enabled_is_in_again(worker: Worker) -> None:
    bob, root = member(worker, "bob"), member(worker, "root", Role="admin")
    worker.client.post("/users/bob/disable", headers=bearer(root))
    problem(who(worker, bob), 401, "token_invalid", retryable=False)
    response = worker.client.post("/login", json={"User": "bob", "Password": PASSWORD})
    problem(response, 403, "account_disabled", retryable=False)
    response = worker.client.post("/login", json={"User": "bob", "Password": "wrong password"})
    problem(response, 401, "login_failed", retryable=False)
    assert worker.client.get("/users/bob", headers=bearer(root)).json()["Disabled"] is True
    worker.client.post("/users/bob/enable", headers=bearer(root))
    login(worker, "bob")


def test_a_reset_ends_all_sessions(worker: Worker) -> None:
    bob, root = member(worker, "bob"), member(worker, "root", Role="admin")
    api = worker.client.post("/me/tokens", json={}, headers=bearer(bob)).json()["Token"]
    worker.client.put("/users/bob/password", json={"Password": "another horse"}, headers=bearer(root))
    assert [who(worker, token).status_code for token in (bob, api, root)] == [401, 401, 200]
    login(worker, "bob", "another horse")


def test_the_last_administrator_stays_one(worker: Worker) -> None:
    root = member(worker, "root", Role="admin")
    for method, path, body in (("POST", "disable", None), ("PUT", "role", {"Role": "member"})):
        response = worker.client.request(method, f"/users/root/{path}", json=body, headers=bearer(root))
        problem(response, 409, "last_admin", retryable=False)


def test_users_are_listed_page_by_page(worker: Worker) -> None:
    root = member(worker, "root", Role="admin")
    for name in ("carol", "alice", "bob"):
        register(worker, name)
    response = worker.client.get("/users", params={"limit": 3}, headers=bearer(root))
    assert [user["User"] for user in response.json()] == ["alice", "bob", "carol"]
    assert not [user for user in response.json() if "argon2" in str(user)]
    assert response.headers["link"] == '</users?after=carol&limit=3>; rel="next"'
    response = worker.client.get("/users?after=carol&limit=3", headers=bearer(root))
    assert [(user["User"], user["Sessions"]) for user in response.json()] == [("root", 1)]
    assert "link" not in response.headers


def test_where_a_token_is_required_administrators_make_the_accounts(tmp_path: Path) -> None:
    config = Config(password_memory_kib=64, password_passes=1, auth="required")
    with running(tmp_path, config=config) as worker:
        proxied = {"X-Forwarded-For": "10.0.0.1"}
        body = {"User": "eve", "Password": PASSWORD}
        problem(worker.client.post("/users", json=body, headers=proxied), 403, "registration_closed", retryable=False)
        root = member(worker, "root", Role="admin")
        problem(register(worker, "eve"), 403, "registration_closed", retryable=False)
        assert register(worker, "bob", token=root).status_code == 201


def test_methods_and_paths(worker: Worker) -> None:
    for method, path, allow in (
        ("PUT", "/users", "GET, HEAD, POST"),
        ("GET", "/login", "POST"),
        ("GET", "/logout", "POST"),
        ("POST", "/me", "GET, HEAD"),
        ("GET", "/me/password", "PUT"),
        ("GET", "/me/tokens", "POST"),
    ):
        response = worker.client.request(method, path)
        problem(response, 405, "method_not_allowed", retryable=False)
        assert response.headers["allow"] == allow
    root = member(worker, "root", Role="admin")
    for path in ("/users/%ff", "/users/%zz"):
        problem(worker.client.get(path, headers=bearer(root)), 400, "invalid_path", retryable=False)
