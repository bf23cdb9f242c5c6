"""The login cookie is Secure and has the `__Host-` prefix when the page is reached by TLS, directly or
through a proxy.
"""

from __future__ import annotations

import json
import socket
import ssl
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import httpx2
import pytest
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

from raftchat.server.core.http import host_and_tls
from raftchat.server.core.http.host_and_tls import is_tls_at_proxy
from tests.support.certificates import Authority
from tests.support.rest import bearer, problem
from tests.support.server.people import FAST, PASSWORD, login, member
from tests.support.server.worker import Worker, read_answer, running

PLAIN, PREFIXED = "raftchat", "__Host-raftchat"
BY_TLS = {"X-Forwarded-Proto": "https"}
OWN_PAGE = {"Sec-Fetch-Site": "same-origin"}
CONFIG = replace(FAST, public_urls=("https://chat.example.org", "http://chat-2.example.org:12380"))


@pytest.fixture
def worker(tmp_path: Path) -> Iterator[Worker]:
    with running(tmp_path, config=CONFIG) as worker:
        yield worker


def cookie_given(client: httpx2.Client, headers: dict[str, str]) -> str:
    response = client.post("/login", json={"User": "alice", "Password": PASSWORD}, headers=headers)
    client.cookies.clear()
    assert response.status_code == 200, response.text
    (given,) = response.headers.get_list("set-cookie")
    return str(given).replace(response.json()["Token"], "TOKEN")


def carried(**cookies: str) -> dict[str, str]:
    """The header that a browser sends. `host`: under the prefixed name."""
    names = {"plain": PLAIN, "host": PREFIXED}
    return {"Cookie": "; ".join(f"{names[name]}={token}" for name, token in cookies.items())}


@pytest.mark.parametrize(
    ("headers", "near", "far"),
    [
        ({}, False, False),
        ({"X-Forwarded-Proto": "https"}, True, False),
        ({"X-Forwarded-Proto": " HTTPS "}, True, False),
        ({"X-Forwarded-Proto": "wss"}, True, False),
        ({"X-Forwarded-Proto": "https, http"}, True, False),
        ({"X-Forwarded-Proto": "http, https"}, False, False),
        ({"X-Forwarded-Proto": "http"}, False, False),
        ({"X-Forwarded-Proto": ""}, False, False),
        ({"Forwarded": "for=192.0.2.1;proto=https;by=10.0.0.1, for=10.0.0.2;proto=http"}, True, False),
        ({"Forwarded": 'for="[2001:db8::1]:80"; Proto="https"'}, True, False),
        ({"Forwarded": "for=192.0.2.1;proto=http"}, False, False),
        ({"Forwarded": "for=192.0.2.1"}, False, False),
        ({"X-Forwarded-Proto": "http", "Forwarded": "proto=https"}, False, False),
        ({"Host": "chat.example.org"}, True, True),
        ({"Host": "Chat.Example.org:443"}, True, True),
        ({"Host": "chat.example.org:80"}, False, False),
        ({"Host": "chat.example.org:12380"}, False, False),
        ({"Host": "chat-2.example.org:12380"}, False, False),
        ({"Host": "chat.example.org", "X-Forwarded-Proto": "http"}, False, True),
        ({"Host": "chat.example.org", "Forwarded": "for=192.0.2.1"}, True, True),
    ],
)
def test_a_proxy_is_believed_on_this_machine_and_elsewhere_what_was_configured(
    headers: dict[str, str], near: bool, far: bool
) -> None:
    head = [(name.lower().encode(), value.encode()) for name, value in headers.items()]
    assert is_tls_at_proxy(CONFIG, head, near=True) is near
    assert is_tls_at_proxy(CONFIG, head, near=False) is far


def test_over_plain_http_the_cookie_has_no_prefix(worker: Worker) -> None:
    member(worker, "alice")
    attributes = "Path=/; Max-Age=2592000; HttpOnly; SameSite=Strict"
    assert cookie_given(worker.client, {}) == f"raftchat=TOKEN; {attributes}"
    assert cookie_given(worker.client, {"X-Forwarded-Proto": "http"}) == f"raftchat=TOKEN; {attributes}"
    borrowed = {"Cookie": "raft-chat-borrowed=1"}
    assert cookie_given(worker.client, borrowed) == "raftchat=TOKEN; Path=/; HttpOnly; SameSite=Strict"


def test_by_tls_it_has_the_prefix_and_what_that_calls_for(tmp_path: Path) -> None:
    """RFC 6265bis, section 4.1.3.2: Secure, Path=/ and no Domain."""
    expected = "__Host-raftchat=TOKEN; Path=/; Max-Age=2592000; HttpOnly; SameSite=Strict; Secure"
    (tmp_path / "other").mkdir()
    with running(tmp_path, config=CONFIG) as worker:
        member(worker, "alice")
        for headers in (BY_TLS, {"Forwarded": "proto=https"}, {"Host": "chat.example.org"}):
            assert cookie_given(worker.client, headers) == expected
    authority = Authority(tmp_path)
    own = authority.issue()
    trust = ssl.create_default_context(cafile=str(authority.path))
    with (
        running(tmp_path / "other", config=CONFIG, tls=(own.cert, own.key)) as worker,
        httpx2.Client(base_url=f"https://127.0.0.1:{worker.port}", verify=trust) as client,
    ):
        assert client.post("/users", json={"User": "alice", "Password": PASSWORD}).status_code == 201
        for headers in ({}, {"X-Forwarded-Proto": "http"}):
            assert cookie_given(client, headers) == expected


def test_by_tls_the_plain_name_counts_for_nothing(worker: Worker) -> None:
    """Any page of a neighbouring host, or whoever is on the way of plain HTTP, can put a cookie of that name there."""
    alice, eve = member(worker, "alice"), member(worker, "eve")
    for arrival_headers, cookies, who in (
        ({}, {"plain": alice}, "alice"),
        ({}, {"host": alice}, "alice"),
        ({}, {"plain": eve, "host": alice}, "alice"),
        (BY_TLS, {"host": alice}, "alice"),
        (BY_TLS, {"plain": eve, "host": alice}, "alice"),
        (BY_TLS, {"host": alice, "plain": eve}, "alice"),
        (BY_TLS, {"plain": eve}, None),
        ({"Host": "chat.example.org"}, {"plain": eve}, None),
        ({"Host": "chat.example.org"}, {"plain": eve, "host": alice}, "alice"),
    ):
        response = worker.client.get("/me", headers={**arrival_headers, **carried(**cookies)})
        assert response.json().get("User") == who, (arrival_headers, cookies)
        if who is None:
            problem(response, 401, "login_required", retryable=False)


def test_a_page_of_another_origin_cannot_use_the_prefixed_one_either(worker: Worker) -> None:
    alice = member(worker, "alice")
    headers = {**BY_TLS, **carried(host=alice)}
    problem(
        worker.client.post("/rooms/a", json={"Message": "m"}, headers=headers), 403, "origin_forbidden", retryable=False
    )
    assert worker.client.post("/rooms/a", json={"Message": "m"}, headers={**headers, **OWN_PAGE}).status_code == 201


def test_logout_and_a_login_that_is_over_clear_the_one_that_came(worker: Worker) -> None:
    member(worker, "alice")
    secure = "; HttpOnly; SameSite=Strict; Secure"
    for headers, name, end in ((BY_TLS, "host", secure), ({}, "plain", secure.removesuffix("; Secure"))):
        token = login(worker, "alice")
        cookie = carried(**{name: token})
        both = carried(host=token, plain=token)
        gone = [f"{PREFIXED if name == 'host' else PLAIN}=; Path=/; Max-Age=0{end}"]
        response = worker.client.post(
            "/logout", headers={**headers, **(both if name == "host" else cookie), **OWN_PAGE}
        )
        assert response.status_code == 204
        assert response.headers.get_list("set-cookie") == gone
        response = worker.client.get("/me", headers={**headers, **cookie})
        problem(response, 401, "token_invalid", retryable=False)
        assert response.headers.get_list("set-cookie") == gone
        response = worker.client.post("/logout", headers={**headers, **cookie, **OWN_PAGE})
        assert (response.status_code, response.headers.get_list("set-cookie")) == (204, gone)
    response = worker.client.post("/logout", headers={**BY_TLS, **carried(plain=login(worker, "alice")), **OWN_PAGE})
    problem(response, 401, "login_required", retryable=False)


def test_sockets_read_the_same_cookies(worker: Worker) -> None:
    alice = member(worker, "alice")
    url = f"ws://127.0.0.1:{worker.port}/ws"
    for headers, cookies, status in (
        ({}, {"plain": "x"}, 401),
        ({}, {"host": "x"}, 401),
        (BY_TLS, {"host": "x"}, 401),
        (BY_TLS, {"host": "x", "plain": alice}, 401),
        (BY_TLS, {"plain": "x"}, None),
        (BY_TLS, {"host": alice, "plain": "x"}, None),
    ):
        given = {**headers, **carried(**cookies)}
        if status is None:
            with connect(url, additional_headers=given) as stream:
                stream.send(json.dumps({"RoomName": "a", "Message": "m", "Key": "k"}))
                while "Key" not in (said := json.loads(stream.recv(30))) and "Ack" not in said:
                    continue
                assert ("Ack" in said) is ("host" in cookies), said
        else:
            with pytest.raises(InvalidStatus) as refused:
                connect(url, additional_headers=given)
            assert refused.value.response.status_code == status


@pytest.mark.parametrize("near_first", [True, False])
def test_what_a_proxy_says_is_not_remembered_for_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, near_first: bool
) -> None:
    """Heads that came before are not parsed again, and this one means one thing here and another from elsewhere."""
    near = [near_first]
    monkeypatch.setattr(host_and_tls, "is_local_address", lambda host: near[0])
    with running(tmp_path, config=replace(CONFIG, auth="required")) as worker:
        alice = member(worker, "alice", Role="admin")
        lines = ["GET /rooms/a HTTP/1.1", "Host: x", "X-Forwarded-Proto: https", f"Cookie: raftchat={alice}", "", ""]
        with socket.create_connection(("127.0.0.1", worker.port), timeout=10) as connection:
            for is_near in (near_first, near_first, not near_first, near_first):
                near[0] = is_near
                connection.sendall("\r\n".join(lines).encode())
                assert read_answer(connection).startswith(b"HTTP/1.1 401 " if is_near else b"HTTP/1.1 200 ")
            lines[3] = f"Cookie: __Host-raftchat={alice}"
            for _ in range(3):
                connection.sendall("\r\n".join(lines).encode())
                assert read_answer(connection).startswith(b"HTTP/1.1 200 ")
        assert worker.client.get("/me", headers=bearer(alice)).status_code == 200


@pytest.mark.slow
def test_the_document_names_both(worker: Worker) -> None:
    document = worker.client.get("/openapi.json").json()
    schemes = document["components"]["securitySchemes"]
    cookies = {name: scheme["name"] for name, scheme in schemes.items() if scheme["type"] == "apiKey"}
    assert sorted(cookies.values()) == [PREFIXED, PLAIN]
    assert all({name: []} in document["security"] for name in cookies)
