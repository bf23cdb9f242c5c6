"""Cookies of two clusters on one host: browsers send each cluster the other's cookies, because cookies ignore ports."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import replace
from http.cookies import SimpleCookie
from pathlib import Path

import httpx2
import pytest

from tests.support.rest import bearer, problem
from tests.support.server.fake_raft import FakeRaft
from tests.support.server.people import FAST, PASSWORD, login, member
from tests.support.server.worker import Worker, running

BY_TLS = {"X-Forwarded-Proto": "https"}


def of_cluster(cluster_id: str) -> Callable[[FakeRaft], None]:
    def prepare(raft: FakeRaft) -> None:
        raft.cluster_id = cluster_id

    return prepare


class Browser:
    """What it keeps for a host, whatever the port."""

    def __init__(self, **headers: str) -> None:
        self.cookies: dict[str, str] = {}
        self._headers = {"Sec-Fetch-Site": "same-origin", **headers}

    def ask(self, worker: Worker, method: str, path: str, **members: str) -> httpx2.Response:
        cookie = "; ".join(f"{name}={value}" for name, value in self.cookies.items())
        headers = {**self._headers, **({"Cookie": cookie} if cookie else {})}
        response = worker.client.request(method, path, headers=headers, **({"json": members} if members else {}))
        worker.client.cookies.clear()
        for line in response.headers.get_list("set-cookie"):
            for name, morsel in SimpleCookie(line).items():
                assert morsel["httponly"]
                assert morsel["samesite"] == "Strict"
                assert bool(morsel["secure"]) is name.startswith("__Host-")
                self.cookies[name] = morsel.value
                if morsel["max-age"] == "0":
                    del self.cookies[name]
        return response

    def log_in(self, worker: Worker, user: str) -> None:
        assert self.ask(worker, "POST", "/login", User=user, Password=PASSWORD).status_code == 200

    def who(self, worker: Worker) -> str:
        """The name of whoever it is there; empty: a guest. An answer of 401 that is another is no guest's."""
        response = self.ask(worker, "GET", "/me")
        if response.status_code == 401:
            problem(response, 401, "login_required", retryable=False)
        return str(response.json().get("User", ""))


@pytest.fixture(params=[{}, BY_TLS], ids=["http", "https"])
def browser(request: pytest.FixtureRequest) -> Browser:
    return Browser(**request.param)


@pytest.fixture
def workers(tmp_path: Path) -> Iterator[tuple[Worker, Worker]]:
    """Of two clusters, with an account each."""
    with ExitStack() as stack:
        found = []
        for cluster_id, user in (("a" * 16, "ada"), ("b" * 16, "bob")):
            (tmp_path / user).mkdir()
            found.append(stack.enter_context(running(tmp_path / user, config=FAST, prepare=of_cluster(cluster_id))))
            member(found[-1], user)
        yield found[0], found[1]


def test_each_keeps_its_login_whatever_happens_at_the_other(workers: tuple[Worker, Worker], browser: Browser) -> None:
    first, second = workers
    browser.log_in(first, "ada")
    assert browser.who(second) == ""
    browser.log_in(second, "bob")
    assert (browser.who(first), browser.who(second)) == ("ada", "bob")
    assert browser.ask(first, "POST", "/rooms/a", Message="as myself").status_code == 201
    browser.log_in(first, "ada")
    assert (browser.who(first), browser.who(second)) == ("ada", "bob")
    assert browser.ask(second, "POST", "/logout").status_code == 204
    assert (browser.who(first), browser.who(second)) == ("ada", "")
    assert browser.ask(first, "POST", "/logout").status_code == 204
    assert (browser.who(first), browser.who(second)) == ("", "")
    assert browser.cookies == {}


def test_one_may_be_reached_by_https_and_the_other_not(workers: tuple[Worker, Worker]) -> None:
    """Browsers send cookies that are Secure to http://localhost, too."""
    first, second = workers
    plain, secure = Browser(), Browser(**BY_TLS)
    secure.cookies = plain.cookies
    plain.log_in(first, "ada")
    secure.log_in(second, "bob")
    assert (plain.who(first), secure.who(second)) == ("ada", "bob")
    plain.ask(first, "POST", "/logout")
    assert (plain.who(first), secure.who(second)) == ("", "bob")
    plain.log_in(first, "ada")
    secure.ask(second, "POST", "/logout")
    assert (plain.who(first), secure.who(second)) == ("ada", "")


def test_a_logout_at_one_leaves_the_other_what_it_has_under_the_common_name(
    workers: tuple[Worker, Worker], browser: Browser
) -> None:
    first, second = workers
    browser.log_in(first, "ada")
    browser.log_in(second, "bob")
    kept = browser.cookies.copy()
    browser.ask(first, "POST", "/logout")
    assert browser.cookies == {name: value for name, value in kept.items() if not name.endswith("a" * 16)}
    assert browser.who(first) == ""
    assert browser.who(second) == "bob"


def test_a_login_that_ended_is_told_once_and_its_cookies_go(workers: tuple[Worker, Worker], browser: Browser) -> None:
    first, second = workers
    browser.log_in(second, "bob")
    browser.log_in(first, "ada")
    assert first.client.delete("/me/sessions", headers=bearer(login(first, "ada"))).status_code == 204
    problem(browser.ask(first, "GET", "/rooms/a"), 401, "token_invalid", retryable=False)
    assert browser.who(first) == ""
    assert browser.who(second) == "bob"


def test_a_login_of_before_there_were_two_names_gets_the_other_one(
    workers: tuple[Worker, Worker], browser: Browser
) -> None:
    """As a browser has it that logged in at the version before."""
    first, second = workers
    browser.log_in(first, "ada")
    own = next(name for name in browser.cookies if name.endswith("a" * 16))
    token = browser.cookies.pop(own)
    assert browser.who(first) == "ada"
    assert browser.cookies[own] == token
    browser.log_in(second, "bob")
    assert (browser.who(first), browser.who(second)) == ("ada", "bob")


@pytest.fixture
def released(workers: tuple[Worker, Worker], browser: Browser) -> dict[str, str]:
    """The browser is logged in at the first, then at the second, which is of version 0.1.0: its cookie has the common
    name alone. Those that are the second's."""
    first, second = workers
    browser.log_in(first, "ada")
    browser.log_in(second, "bob")
    del browser.cookies[next(name for name in browser.cookies if name.endswith("b" * 16))]
    return {name: token for name, token in browser.cookies.items() if not name.endswith("a" * 16)}


def test_a_logout_leaves_a_released_cluster_its_login(
    workers: tuple[Worker, Worker], browser: Browser, released: dict[str, str]
) -> None:
    first, _ = workers
    assert browser.who(first) == "ada"
    for _ in range(2):
        assert browser.ask(first, "POST", "/logout").status_code == 204
        assert released.items() <= browser.cookies.items()
        for path in ("/rooms", "/rooms/a", "/rooms/a?consistency=local"):
            assert browser.ask(first, "GET", path).status_code == 200, "it is a guest's now"
        assert browser.who(first) == ""
        assert browser.ask(first, "POST", "/rooms/a", User="guest", Message="m").status_code == 201
    browser.log_in(first, "ada")
    assert browser.who(first) == "ada"


def test_a_login_that_ended_leaves_a_released_cluster_its_own(
    workers: tuple[Worker, Worker], browser: Browser, released: dict[str, str]
) -> None:
    first, _ = workers
    assert first.client.delete("/me/sessions", headers=bearer(login(first, "ada"))).status_code == 204
    problem(browser.ask(first, "GET", "/rooms/a"), 401, "token_invalid", retryable=False)
    assert released.items() <= browser.cookies.items()
    assert browser.who(first) == ""


def test_a_first_visit_leaves_a_released_cluster_its_login(
    workers: tuple[Worker, Worker], browser: Browser, released: dict[str, str]
) -> None:
    first, _ = workers
    browser.cookies = released.copy()
    problem(browser.ask(first, "GET", "/me"), 401, "token_invalid", retryable=False)
    assert released.items() <= browser.cookies.items()
    assert browser.who(first) == ""
    for name in released:
        del browser.cookies[name]
    assert browser.who(first) == ""


def test_another_clusters_cookie_opens_nothing_where_a_login_is_required(tmp_path: Path, browser: Browser) -> None:
    config = replace(FAST, auth="required")
    with running(tmp_path, config=config, prepare=of_cluster("a" * 16)) as worker:
        member(worker, "ada", Role="admin")
        browser.cookies.update({"raftchat": "rct_x", "__Host-raftchat": "rct_y"})
        problem(browser.ask(worker, "GET", "/rooms/a"), 401, "token_invalid", retryable=False)
        for path in ("/rooms", "/rooms/a", "/rooms/a?consistency=local"):
            problem(browser.ask(worker, "GET", path), 401, "login_required", retryable=False)


def test_a_program_that_knows_the_common_name_alone_says_by_it_who_it_is(workers: tuple[Worker, Worker]) -> None:
    first, _ = workers
    program = Browser()
    program.log_in(first, "ada")
    member(first, "eve")
    program.cookies["raftchat"] = login(first, "eve")
    assert program.who(first) == "eve"
