"""`--local-admin`: only a client on the node's own machine can restore administrators' access."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import httpx2
import pytest

from tests.support.rest import bearer, problem
from tests.support.server.people import FAST, login, member
from tests.support.server.worker import Worker, running
from tests.unit.server.posting import delete, page, posted

NEW = "another horse"


@pytest.fixture(params=["optional", "required"])
def worker(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Worker]:
    """With an administrator whose password nobody knows any more."""
    with running(tmp_path, config=replace(FAST, local_admin=True, auth=request.param)) as worker:
        member(worker, "root", Role="admin")
        yield worker


def reset(worker: Worker, **headers: str) -> httpx2.Response:
    return worker.client.put("/users/root/password", json={"Password": NEW}, headers=headers)


def test_the_only_administrator_gets_another_password_and_it_is_written_down(worker: Worker) -> None:
    assert reset(worker).status_code == 204
    (*_, last) = worker.client.get("/audit", headers=bearer(login(worker, "root", NEW))).json()
    assert (last["By"], last["From"], last["What"], last["Of"]) == ("", "127.0.0.1", "password", "root")


@pytest.mark.parametrize(
    "headers",
    [
        {"X-Forwarded-For": "192.0.2.7"},
        {"Forwarded": "for=127.0.0.1"},
        {"Host": "chat.example.org"},
        {"Host": "127.0.0.1.example.org:80"},
        {"Host": ""},
    ],
    ids=str,
)
def test_a_proxys_clients_are_not_on_the_machine(worker: Worker, headers: dict[str, str]) -> None:
    problem(reset(worker, **headers), 401, "login_required", retryable=False)


@pytest.mark.parametrize("origin", ["http://rebound.example:12380", "null", "http://localhost:1"])
def test_pages_of_others_do_nothing_in_its_name(worker: Worker, origin: str) -> None:
    problem(reset(worker, Origin=origin), 403, "origin_forbidden", retryable=False)


def test_who_has_a_login_is_that_account_and_no_more(worker: Worker) -> None:
    body = {"User": "ben", "Password": NEW}
    assert worker.client.post("/users", json=body).status_code == 201
    problem(reset(worker, **bearer(login(worker, "ben", NEW))), 403, "admin_only", retryable=False)


def test_it_is_no_token_for_rooms(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, local_admin=True, auth="required")) as worker:
        member(worker, "root", Role="admin")
        for path in ("/rooms", "/rooms/general"):
            problem(worker.client.get(path), 401, "login_required", retryable=False)


def test_where_guests_post_it_does_what_administrators_do(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, local_admin=True)) as worker:
        member(worker, "root", Role="admin")
        number, kept = posted(worker, User="guest"), posted(worker, User="guest")
        assert delete(worker, number).status_code == 204
        assert [message["ID"] for message in page(worker)] == [kept]
        assert worker.client.put("/retention", json={"MaxMessages": 5}).status_code == 200
        assert worker.client.delete("/rooms/r").status_code == 204


def test_without_it_nobody_gets_in(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        member(worker, "root", Role="admin")
        problem(reset(worker), 401, "login_required", retryable=False)


SETTING_UP = [
    ("GET", "/raft", None, 200),
    ("POST", "/raft/0", None, 404),  # Whoever is let in is told that there is no node 0.
    ("PUT", "/retention", {"MaxMessages": 5}, 200),
    ("GET", "/users", None, 200),
    ("PUT", "/users/ben/role", {"Role": "member"}, 204),
    ("GET", "/audit", None, 200),
]


def test_a_closed_cluster_is_set_up_on_a_nodes_machine_before_there_is_an_administrator(tmp_path: Path) -> None:
    with running(tmp_path, config=replace(FAST, auth="required")) as worker:
        member(worker, "ben")
        for method, path, body, status in SETTING_UP:
            far = worker.client.request(method, path, json=body, headers={"X-Forwarded-For": "192.0.2.7"})
            assert far.status_code in (401, 403), path
            # A browser sends no Origin when a page reads from where it came from, which may lead here by now.
            name = "rebound.example:12380"
            headers = {"Host": name} if method == "GET" else {"Host": name, "Origin": f"http://{name}"}
            rebound = worker.client.request(method, path, json=body, headers=headers)
            assert rebound.status_code in (401, 403), path
            assert worker.client.request(method, path, json=body).status_code == status, path
        for path in ("/rooms", "/rooms/general", "/me", "/rafting"):
            problem(worker.client.get(path), 401, "login_required", retryable=False)
        member(worker, "root", Role="admin")
        for method, path, body, _ in SETTING_UP:
            problem(worker.client.request(method, path, json=body), 401, "login_required", retryable=False)
