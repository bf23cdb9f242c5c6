"""Cross-origin requests: limited to the allowed origins, except with `--auth open`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

from raftchat.config import Config
from tests.support.rest import bearer, problem
from tests.support.server import changes
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.worker import Worker, running

FRIEND, NODE, STRANGER = "https://friend.example", "http://10.0.0.2:12380", "https://evil.example"
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
JSON = {"Content-Type": "application/json"}


@pytest.fixture(params=["open", "optional", "required"])
def worker(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Worker]:
    config = Config(
        password_memory_kib=64, password_passes=1, auth=request.param, allow_origins=(FRIEND,), public_urls=(NODE,)
    )
    with running(tmp_path, config=config) as worker:
        if config.auth == "required":
            worker.create_rooms("a")
        yield worker


def is_open(worker: Worker) -> bool:
    return worker.config.auth == "open"


def own(worker: Worker) -> str:
    return f"http://127.0.0.1:{worker.port}"


@pytest.fixture
def token(worker: Worker) -> str:
    return member(worker, "alice")


def test_with_auth_open_any_page_may_do_what_its_user_may(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(auth="open")) as worker:
        body = json.dumps({"Message": "m", "User": "u"})
        response = worker.client.post("/rooms/a", content=body, headers={"Origin": STRANGER, **FORM})
        assert response.status_code == 201
        response = worker.client.get("/rooms/a", headers={"Origin": STRANGER})
        assert (response.status_code, response.headers["access-control-allow-origin"]) == (200, "*")
        with connect(f"ws://127.0.0.1:{worker.port}/ws", origin=STRANGER):  # type: ignore[arg-type]
            pass


def preflight(worker: Worker, path: str, method: str = "POST", origin: str = STRANGER) -> httpx2.Response:
    asked = {"Access-Control-Request-Method": method, "Access-Control-Request-Headers": "content-type,idempotency-key"}
    return worker.client.options(path, headers={"Origin": origin, **asked})


@pytest.mark.slow
def test_with_auth_open_any_page_may_post_under_a_key_and_nothing_else(tmp_path: Path) -> None:
    """As raftchat.js does, whose posts are no simple requests."""
    with running(tmp_path, config=Config(auth="open")) as worker:
        answer = preflight(worker, "/rooms/a%2Fb")
        assert (answer.status_code, answer.headers["access-control-allow-origin"]) == (204, "*")
        assert "content-length" not in answer.headers
        assert answer.headers["access-control-allow-methods"] == "POST"
        assert answer.headers["access-control-allow-headers"] == "Content-Type, Idempotency-Key"
        # With this a browser would send cookies.
        assert "access-control-allow-credentials" not in answer.headers
        body = json.dumps({"Message": "m", "User": "u"})
        response = worker.client.post(
            "/rooms/a", content=body, headers={"Origin": STRANGER, "Idempotency-Key": "k", **JSON}
        )
        assert (response.status_code, response.headers["access-control-allow-origin"]) == (201, "*")
        for method, path in (
            ("DELETE", "/rooms/a"),
            ("PUT", "/rooms/a"),
            ("PUT", "/rooms/a/retention"),
            ("POST", "/rooms/a/messages/5"),
            ("POST", "/rooms"),
            ("POST", "/users"),
            ("POST", "/login"),
            ("POST", "/raft/2"),
            ("DELETE", "/raft/2"),
            ("PUT", "/retention"),
        ):
            refused = preflight(worker, path, method)
            assert refused.status_code == 405, path
            assert "access-control-allow-methods" not in refused.headers
        assert worker.exchange(b"OPTIONS * HTTP/1.1\r\nHost: x\r\nOrigin: http://x\r\n\r\n").startswith(b"HTTP/1.1 404")
        worker.call(lambda: worker.raft.append(worker.server._services.pack(*changes.closing())))
        worker.create_rooms("a")
        assert preflight(worker, "/rooms/a").status_code == 405
        # A browser may remember for ten minutes what it was allowed.
        response = worker.client.post(
            "/rooms/a", content=body, headers={"Origin": STRANGER, "Idempotency-Key": "l", **JSON}
        )
        problem(response, 403, "origin_forbidden", retryable=False)


def test_a_strangers_page_changes_and_reads_nothing(worker: Worker, token: str) -> None:
    body = json.dumps({"Message": "m", "User": "alice"})
    before = worker.raft.log.last_index
    for method, path in (("POST", "/rooms/a"), ("POST", "/users"), ("POST", "/login"), ("DELETE", "/rooms/a")):
        headers = {"Origin": STRANGER, **FORM, **bearer(token)}
        response = worker.client.request(method, path, content=body, headers=headers)
        if is_open(worker):
            assert response.headers["access-control-allow-origin"] == "*"
        else:
            problem(response, 403, "origin_forbidden", retryable=False)
            assert "access-control-allow-origin" not in response.headers
    assert is_open(worker) or worker.raft.log.last_index == before
    response = worker.client.get("/rooms", headers={"Origin": STRANGER, **bearer(token)})
    assert response.status_code == 200
    assert response.headers.get("access-control-allow-origin") == ("*" if is_open(worker) else None)
    assert is_open(worker) or response.headers["vary"] == "Origin"
    response = worker.client.get("/rooms/a", headers={"Origin": "null", **bearer(token)})
    assert response.headers.get("access-control-allow-origin") == ("*" if is_open(worker) else None)


@pytest.mark.parametrize("host", [None, "chat.example.org", "chat.example.org:443", "127.0.0.1:12380"])
def test_behind_a_proxy_the_host_says_whose_page_it_is(tmp_path: Path, host: str | None) -> None:
    """nginx sends none over HTTP/3 if it is told to send $http_host, and speaks HTTP/1.0 unless told otherwise."""
    with running(tmp_path, config=FAST) as worker:
        member(worker, "alice")
        body = json.dumps({"User": "alice", "Password": PASSWORD}).encode()
        line = f"Host: {host}\r\n" if host else ""
        for origin in ("https://chat.example.org", "null"):
            head = f"POST /login HTTP/1.0\r\n{line}Origin: {origin}\r\nContent-Length: {len(body)}\r\n\r\n"
            answer = worker.exchange(head.encode() + body)
            if origin != "null" and host and host.startswith("chat."):
                assert answer.startswith(b"HTTP/1.1 200 ")
                continue
            assert answer.startswith(b"HTTP/1.1 403 ")
            told = json.loads(answer.partition(b"\r\n\r\n")[2])["detail"]
            for part in (origin, host or "none", "proxy_set_header Host $host", "--allow-origins"):
                assert part in told


def test_pages_that_are_allowed_post_and_read(worker: Worker, token: str) -> None:
    body = json.dumps({"Message": "m", "User": "alice"})
    for origin in (FRIEND, NODE, own(worker), own(worker).replace("http:", "https:")):
        headers = {"Origin": origin, **bearer(token)}
        response = worker.client.post("/rooms/a", content=body, headers=headers)
        assert response.status_code == 201, response.text
        response = worker.client.get("/rooms/a", headers=headers)
        assert response.status_code == 200
        if origin in (FRIEND, NODE) and not is_open(worker):
            assert response.headers["access-control-allow-origin"] == origin
            assert {"Link", "X-Layout"} <= set(response.headers["access-control-expose-headers"].split(", "))
    asked = {"Access-Control-Request-Method": "POST", "Access-Control-Request-Headers": "authorization"}
    # Everything that a page may ask, logging in included: it goes on at another node when its own fails.
    for path in (
        "/rooms/a",
        "/rooms",
        "/login",
        "/logout",
        "/me",
        "/me/password",
        "/users/x/role",
        "/raft",
        "/retention",
    ):
        for origin in (FRIEND, NODE):
            answer = worker.client.options(path, headers={"Origin": origin, **asked})
            assert (answer.status_code, answer.headers["access-control-allow-origin"]) == (204, origin), path
            assert "Authorization" in answer.headers["access-control-allow-headers"]
            assert "PUT" in answer.headers["access-control-allow-methods"]
        refused = worker.client.options(path, headers={"Origin": "http://evil.example", **asked})
        if is_open(worker) and path == "/rooms/a":
            assert "Authorization" not in refused.headers["access-control-allow-headers"]
        else:
            assert refused.status_code == 405


@pytest.mark.parametrize("worker", ["required"], indirect=True)
def test_the_answer_to_an_edit_is_shared_only_with_the_allowed_page_that_sent_it(worker: Worker, token: str) -> None:
    posted = worker.client.post("/rooms/a", json={"Message": "m"}, headers=bearer(token)).json()
    for origin, shared_with in ((FRIEND, FRIEND), (own(worker), None)):
        headers = {"Origin": origin, **bearer(token)}
        edited = worker.client.patch(f"/rooms/a/messages/{posted['ID']}", json={"Message": "new"}, headers=headers)
        assert (edited.status_code, edited.headers.get("access-control-allow-origin")) == (200, shared_with)


def test_a_cookie_changes_something_only_as_json_from_an_own_page(worker: Worker, token: str) -> None:
    cookie = {"Cookie": f"raftchat={token}"}
    body = json.dumps({"Message": "m", "User": "alice"})
    before = worker.raft.log.last_index
    for headers, status, code in (
        (JSON, 403, "origin_forbidden"),
        ({**JSON, "Sec-Fetch-Site": "same-site"}, 403, "origin_forbidden"),
        ({**FORM, "Origin": own(worker)}, 415, "json_required"),
        ({"Content-Type": "text/plain", "Origin": own(worker)}, 415, "json_required"),
        ({"Origin": own(worker)}, 415, "json_required"),
    ):
        response = worker.client.post("/rooms/a", content=body, headers={**cookie, **headers})
        problem(response, status, code, retryable=False)
    chunked = worker.client.post("/rooms/a", content=iter([body.encode()]), headers={**cookie, "Origin": own(worker)})
    problem(chunked, 415, "json_required", retryable=False)
    assert worker.raft.log.last_index == before
    for headers in (
        {"Content-Type": "application/json; charset=utf-8", "Origin": own(worker)},
        {**JSON, "Sec-Fetch-Site": "same-origin"},
    ):
        assert worker.client.post("/rooms/a", content=body, headers={**cookie, **headers}).status_code == 201
    # Reading changes nothing, and a token in a header is sent by nobody else.
    assert worker.client.get("/rooms/a", headers=cookie).status_code == 200
    assert worker.client.post("/rooms/a", content=body, headers={**FORM, **bearer(token)}).status_code == 201
    problem(worker.client.post("/logout", headers=cookie), 403, "origin_forbidden", retryable=False)
    assert worker.client.post("/logout", headers={**cookie, "Origin": own(worker)}).status_code == 204


@pytest.mark.parametrize("path", ["/logout", "/raft/transfer", "/users/alice/disable"])
def test_a_strangers_page_that_sends_no_body_changes_nothing_with_a_cookie_either(
    worker: Worker, token: str, path: str
) -> None:
    headers = {"Cookie": f"raftchat={token}", "Origin": STRANGER}
    problem(worker.client.post(path, headers=headers), 403, "origin_forbidden", retryable=False)
    assert not worker.raft.changes


def test_a_strangers_page_opens_no_socket(worker: Worker, token: str) -> None:
    url = f"ws://127.0.0.1:{worker.port}/ws"
    cookie = {"Cookie": f"raftchat={token}"}
    for origin in (STRANGER, "null"):
        if is_open(worker):
            with connect(url, origin=origin, additional_headers=cookie):  # type: ignore[arg-type]
                pass
            continue
        with pytest.raises(InvalidStatus) as refused:
            connect(url, origin=origin, additional_headers=cookie)  # type: ignore[arg-type]
        assert refused.value.response.status_code == 403
    for origin in (FRIEND, NODE, own(worker)):
        with connect(url, origin=origin, additional_headers=cookie):  # type: ignore[arg-type]
            pass


def test_whoever_logs_in_on_a_strangers_page_is_not_given_a_cookie(worker: Worker, token: str) -> None:
    body = json.dumps({"User": "alice", "Password": PASSWORD})
    response = worker.client.post("/login", content=body, headers={"Origin": STRANGER, "Content-Type": "text/plain"})
    worker.client.cookies.clear()
    assert is_open(worker) or "set-cookie" not in response.headers
