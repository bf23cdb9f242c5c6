"""Page tokens: how the web client authenticates to other nodes, which never get its cookie."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import httpx2
import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import SESSIONS_MAX
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.drivers.websocket.sockets import OpenSockets
from tests.support.rest import bearer, problem
from tests.support.server.people import FAST, PASSWORD, login, member, register, who
from tests.support.server.worker import Worker, running
from tests.support.waiting import wait_for

HOUR_S = 3600.0
CONFIG = replace(FAST, public_urls=("http://other.example.org:12380",), allow_origins=("https://www.example.org",))


class Clock:
    """The worker's, and what its leader stamps entries with."""

    def __init__(self) -> None:
        self._now_s = 1000.0
        self.worker: Worker | None = None

    def __call__(self) -> float:
        return self._now_s

    def pass_by(self, seconds: float) -> None:
        assert self.worker is not None
        self._now_s += seconds
        self.worker.raft.time_ms += int(seconds * 1000)


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def worker(tmp_path: Path, clock: Clock) -> Iterator[Worker]:
    with running(tmp_path, config=CONFIG, clock_s=clock) as worker:
        clock.worker = worker
        yield worker


def ask(worker: Worker, cookie: str, **headers: str) -> httpx2.Response:
    """As a page does that was loaded again."""
    own = {"Origin": f"http://127.0.0.1:{worker.port}"}
    return worker.client.post("/me/page-token", headers={"Cookie": f"raftchat={cookie}", **own, **headers})


def page_token(worker: Worker, cookie: str) -> str:
    response = ask(worker, cookie)
    assert response.status_code == 200, response.text
    assert response.headers["cache-control"] == "no-store"
    return str(response.json()["Token"])


def listed(worker: Worker, token: str) -> list[dict[str, Any]]:
    sessions: list[dict[str, Any]] = worker.client.get("/me/sessions", headers=bearer(token)).json()
    return sessions


def test_it_is_its_login_at_other_nodes(worker: Worker) -> None:
    cookie = member(worker, "ada")
    token = page_token(worker, cookie)
    assert token != cookie
    assert who(worker, token).json() == who(worker, cookie).json()
    assert worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(token)).status_code == 201
    assert worker.client.get("/rooms/a").json()[0]["User"] == "ada"
    made = worker.client.put("/rooms/b", json={"Private": True}, headers=bearer(token))
    assert made.json() == {"Name": "b", "Private": True, "Role": "owner"}


def test_it_is_in_no_list_and_ends_no_login(worker: Worker) -> None:
    cookie = member(worker, "ada")
    member(worker, "root", Role="admin")
    token = page_token(worker, cookie)
    for each in (cookie, token):
        assert [(session["Kind"], session["Current"]) for session in listed(worker, each)] == [("login", True)]
    root = login(worker, "root")
    assert worker.client.get("/users/ada", headers=bearer(root)).json()["Sessions"] == 1
    assert len(worker.client.get("/users/ada/sessions", headers=bearer(root)).json()) == 1


@pytest.mark.slow
def test_tabs_and_reloads_get_the_same_until_half_of_its_time_is_over(worker: Worker, clock: Clock) -> None:
    cookie = member(worker, "ada")
    before = worker.raft.log.last_index
    tokens = {page_token(worker, cookie) for _ in range(20)}
    assert len(tokens) == 1
    assert worker.raft.log.last_index == before + 1
    for _ in range(20):
        clock.pass_by(4 * HOUR_S)
        tokens.add(page_token(worker, cookie))
        # Whoever goes elsewhere right now has at least half of it left.
        assert who(worker, page_token(worker, cookie)).status_code == 200
    assert len(tokens) == 21
    account = worker.call(lambda: worker.server._services.replica.state.accounts.named("ada"))
    assert account is not None
    assert len(account.sessions) <= 4


def test_it_ends_by_itself(worker: Worker, clock: Clock) -> None:
    cookie = member(worker, "ada")
    token = page_token(worker, cookie)
    with connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=bearer(token)) as stream:
        clock.pass_by(8 * HOUR_S)
        problem(who(worker, token), 401, "token_invalid", retryable=False)
        with pytest.raises(ConnectionClosed) as closed:
            stream.recv(30)
        assert closed.value.rcvd is not None
        assert (closed.value.rcvd.code, closed.value.rcvd.reason) == (1008, "token_invalid")
    assert who(worker, cookie).status_code == 200


def test_near_the_end_of_its_login_it_is_as_short(worker: Worker, clock: Clock) -> None:
    cookie = member(worker, "ada")
    clock.pass_by(30 * 24 * HOUR_S - 60)
    expires = ask(worker, cookie).json()["ExpiresAt"]
    assert expires == who(worker, cookie).json()["Session"]["ExpiresAt"]


def end_by_logout(worker: Worker, cookie: str, token: str) -> None:
    assert worker.client.post("/logout", headers=bearer(cookie)).status_code == 204


def end_by_logout_elsewhere(worker: Worker, cookie: str, token: str) -> None:
    """The page has nothing else to show there, and what it wants is that nobody is logged in any more."""
    assert worker.client.post("/logout", headers=bearer(token)).status_code == 204
    assert who(worker, cookie).status_code == 401


def end_from_the_list(worker: Worker, cookie: str, token: str) -> None:
    other = login(worker, "ada")
    (session,) = (session for session in listed(worker, other) if not session["Current"])
    assert worker.client.delete(f"/me/sessions/{session['ID']}", headers=bearer(other)).status_code == 204


def end_all_others(worker: Worker, cookie: str, token: str) -> None:
    assert worker.client.delete("/me/sessions", headers=bearer(login(worker, "ada"))).status_code == 204


def end_by_password(worker: Worker, cookie: str, token: str) -> None:
    body = {"Password": PASSWORD, "NewPassword": "another one"}
    assert worker.client.put("/me/password", json=body, headers=bearer(login(worker, "ada"))).status_code == 204


def end_by_administrator(worker: Worker, cookie: str, token: str) -> None:
    root = member(worker, "root", Role="admin")
    assert worker.client.post("/users/ada/disable", headers=bearer(root)).status_code == 204


def end_by_administrators_password(worker: Worker, cookie: str, token: str) -> None:
    root = member(worker, "root", Role="admin")
    set_it = worker.client.put("/users/ada/password", json={"Password": "another one"}, headers=bearer(root))
    assert set_it.status_code == 204


def end_at_a_node_of_before(worker: Worker, cookie: str, token: str) -> None:
    """It ends the login alone, as it knows nothing of what belongs to it."""

    def end() -> None:
        accounts = worker.server._services.replica.state.accounts
        account = accounts.named("ada")
        assert account is not None
        accounts._end(min(account.sessions.values(), key=lambda session: session.id))
        OpenSockets.of(worker.server._services).logins._close_ended(Slice(1, 0, (), ()))

    worker.call(end)


@pytest.mark.parametrize(
    "end",
    [
        end_by_logout,
        end_by_logout_elsewhere,
        end_from_the_list,
        end_all_others,
        end_by_password,
        end_by_administrator,
        end_by_administrators_password,
        end_at_a_node_of_before,
    ],
)
def test_it_ends_with_its_login(worker: Worker, end: Any) -> None:
    cookie = member(worker, "ada")
    token = page_token(worker, cookie)
    with connect(f"ws://127.0.0.1:{worker.port}/ws", additional_headers=bearer(token)) as stream:
        end(worker, cookie, token)
        problem(who(worker, token), 401, "token_invalid", retryable=False)
        refused = worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(token))
        problem(refused, 401, "token_invalid", retryable=False)
        with pytest.raises(ConnectionClosed):
            stream.recv(30)


def test_whoever_ends_all_others_or_sets_a_password_keeps_it_or_gets_another(worker: Worker) -> None:
    cookie = member(worker, "ada")
    token = page_token(worker, cookie)
    assert worker.client.delete("/me/sessions", headers=bearer(cookie)).status_code == 204
    assert who(worker, token).status_code == 200
    body = {"Password": PASSWORD, "NewPassword": "another one"}
    assert worker.client.put("/me/password", json=body, headers=bearer(cookie)).status_code == 204
    assert who(worker, token).status_code == 401
    another = page_token(worker, cookie)
    assert another != token
    assert (who(worker, token).status_code, who(worker, another).status_code) == (401, 200)


@pytest.mark.parametrize("auth", ["open", "optional", "required"])
def test_only_the_page_of_that_node_with_its_cookie_gets_one(tmp_path: Path, auth: str) -> None:
    with running(tmp_path, config=replace(CONFIG, auth=auth)) as worker:
        cookie = member(worker, "root", Role="admin")
        for origin in ("http://other.example.org:12380", "https://www.example.org", "http://127.0.0.1:1", "null"):
            response = ask(worker, cookie, Origin=origin)
            problem(response, 403, "origin_forbidden", retryable=False)
        for headers in ({}, bearer(cookie), {**bearer(cookie), "Cookie": f"raftchat={cookie}"}):
            response = worker.client.post("/me/page-token", headers=headers)
            problem(response, *((403, "origin_forbidden") if headers else (401, "login_required")), retryable=False)
        assert ask(worker, cookie, **{"Origin": "https://behind.example.org", "Sec-Fetch-Site": "same-origin"}).json()
        assert worker.client.get("/me/page-token", headers={"Cookie": f"raftchat={cookie}"}).status_code == 405
        # What it gives is of no use to get more of it.
        problem(ask(worker, page_token(worker, cookie)), 403, "api_token", retryable=False)


def test_it_neither_outlives_nor_widens_itself(worker: Worker) -> None:
    cookie = member(worker, "root", Role="admin")
    token = page_token(worker, cookie)
    register(worker, "eve", token=cookie)
    for method, path, body in (
        ("POST", "/me/tokens", {}),
        ("POST", "/users/eve/tokens", {}),
        ("PUT", "/me/password", {"Password": PASSWORD, "NewPassword": "another one"}),
        ("PUT", "/users/eve/role", {"Role": "admin"}),
        ("DELETE", "/me/sessions", None),
    ):
        response = worker.client.request(
            method, path, headers=bearer(token), **({} if body is None else {"json": body})
        )
        problem(response, 403, "api_token", retryable=False)


@pytest.mark.slow
def test_an_account_with_as_many_logins_as_it_may_have_loses_none(worker: Worker) -> None:
    first = member(worker, "ada")
    for _ in range(SESSIONS_MAX - 1):
        cookie = login(worker, "ada")
    problem(ask(worker, cookie), 409, "too_many_tokens", retryable=False)
    assert len(listed(worker, first)) == SESSIONS_MAX


@pytest.mark.slow
def test_logins_take_the_places_of_pages_first(worker: Worker) -> None:
    cookies = [member(worker, "ada"), *(login(worker, "ada") for _ in range(SESSIONS_MAX // 2 - 1))]
    for cookie in cookies:
        page_token(worker, cookie)
    for _ in range(SESSIONS_MAX // 2):
        login(worker, "ada")
    assert len(listed(worker, cookies[0])) == SESSIONS_MAX


def test_nobody_can_hide_a_login_or_an_api_token_by_its_label(worker: Worker) -> None:
    """What the list leaves out is told by a label that no other session can have."""
    cookie = member(worker, "ada")
    page_token(worker, cookie)

    def label() -> str:
        account = worker.server._services.replica.state.accounts.named("ada")
        assert account is not None
        return next(s.label for s in account.sessions.values() if s.label.startswith("page"))

    label_of_page = worker.call(label)
    agent = label_of_page.encode("latin-1").decode("latin-1")
    body = {"User": "ada", "Password": PASSWORD}
    assert (
        worker.client.post("/login", json=body, headers=[(b"user-agent", agent.encode("latin-1"))]).status_code == 200
    )
    worker.client.cookies.clear()
    made = worker.client.post("/me/tokens", json={"Label": label_of_page}, headers=bearer(cookie))
    assert made.status_code == 201
    assert who(worker, made.json()["Token"]).status_code == 200
    assert sorted(session["Kind"] for session in listed(worker, cookie)) == [SessionKind.API, "login", "login"]


def test_a_socket_takes_it_as_a_frame(worker: Worker) -> None:
    token = page_token(worker, member(worker, "ada"))
    with connect(f"ws://127.0.0.1:{worker.port}/ws") as stream:
        stream.send(json.dumps({"Token": token}))
        assert json.loads(stream.recv(30)) == {"Login": {"User": "ada"}}
        wait_for("a socket", lambda: OpenSockets.of(worker.server._services).logins._open)
