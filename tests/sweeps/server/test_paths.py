"""Non-canonical request paths: extra slashes, and prefixes that a proxy stripped."""

from __future__ import annotations

from collections import defaultdict
from urllib.parse import urljoin

import httpx2
import pytest

from raftchat.config import Config
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.drivers.openapi import document
from tests.support.rest import bearer, links, problem
from tests.support.server.people import member, register
from tests.support.server.raw_http import GOOD, connect, post, status
from tests.support.server.raw_http import problem as code_in
from tests.support.server.sockets import HANDSHAKE
from tests.support.server.worker import Worker


def ask(worker: Worker, method: str, path: str, **headers: str) -> httpx2.Response:
    """httpx2 leaves a raw path as it is."""
    url = worker.client.base_url.copy_with(raw_path=path.encode())
    body = GOOD if method in ("POST", "PUT") else None
    return worker.client.request(method, url, content=body, headers=headers)


@pytest.mark.parametrize("path", ["/rooms/a/", "//rooms/a", "/rooms//a", "//rooms//a//", "/rooms/a"])
def test_a_slash_too_many_leads_to_the_room(worker: Worker, path: str) -> None:
    for key in ({}, {"Idempotency-Key": "k"}):
        posted = ask(worker, "POST", path, **key)
        assert posted.status_code == 201
        assert posted.headers["location"] == f"/rooms/a?around={posted.json()['ID']}&limit=1"
    page = ask(worker, "GET", f"{path}?limit=1")
    assert [message["Message"] for message in page.json()] == ["hello"]
    assert worker.client.get("/rooms").json() == ["a"]


@pytest.mark.parametrize(
    ("path", "behind"),
    [("/", "/"), ("/rooms", ""), ("/rooms/a", "/"), ("/rooms/a/messages/2", "/"), ("/web/main.js", "")],
)
def test_rooms_messages_and_the_page_are_served_with_slashes_around_them(
    worker: Worker, path: str, behind: str
) -> None:
    """`behind`: empty where a name may be missing there."""
    worker.post("a", "m")
    plain = ask(worker, "GET", path)
    assert plain.status_code == 200
    for other in (f"/{path}", path + behind, f"//{path}{2 * behind}"):
        found = ask(worker, "GET", other)
        assert (found.status_code, found.headers["content-type"]) == (200, plain.headers["content-type"])


OTHERS = sorted(
    {
        (method.upper(), path.format_map(defaultdict(lambda: "1", room="a", user="zoe")))
        for path, item in document(Config())["paths"].items()
        for method in item
        if method in ("get", "put", "post", "delete")
        and path not in ("/", "/ws", "/{room}", "/rooms", "/rooms/{room}", "/rooms/{room}/messages/{id}")
        and not path.startswith("/web/")
    }
)


@pytest.mark.sampled(50)
@pytest.mark.parametrize(("method", "path"), OTHERS)
def test_all_else_is_at_one_path_alone(shared: Worker, method: str, path: str) -> None:
    """Else `location = /metrics { deny all; }` of a proxy keeps nobody out."""
    before = shared.raft.log.last_index
    for other in (f"/{path}", f"{path}/", f"//{path}//", path.replace("/", "//")):
        answer = ask(shared, method, other)
        assert (answer.status_code, answer.json()["code"]) == (404, "not_found")
        assert "extra slash" in answer.json()["detail"]
    assert (shared.raft.log.last_index, shared.raft.changes) == (before, [])


@pytest.mark.parametrize("path", ["/general", "//general", "/general/", "//general/"])
def test_the_short_way_to_a_room_leads_there(worker: Worker, path: str) -> None:
    worker.post("general", "hello")
    for prefix in ("", "/chat"):
        answer = ask(worker, "GET", path, **({"X-Forwarded-Prefix": prefix} if prefix else {}))
        assert answer.status_code == 307
        asked = f"http://x{prefix}{path}"
        assert (
            urljoin(asked, answer.headers["location"]).replace("//rooms", "/rooms") == f"http://x{prefix}/rooms/general"
        )


@pytest.mark.parametrize(
    ("method", "path", "expected"),
    [
        ("DELETE", "/rooms/", 422),
        ("DELETE", "/rooms/retention/", 404),
        ("DELETE", "/rooms//retention", 404),
        ("PUT", "/rooms//retention", 404),
        ("GET", "/rooms//retention", 404),
        ("GET", "/rooms/", 422),
        ("GET", "/users/", 404),
        ("DELETE", "/me/sessions/", 404),
        ("DELETE", "/users/zoe/sessions/", 404),
        ("DELETE", "/rooms/retention/messages/", 404),
        ("POST", "/users//disable", 404),
        ("POST", "/raft/", 404),
        ("POST", "/rooms/", 422),
    ],
)
def test_a_name_that_was_left_out_is_no_slash_too_many(worker: Worker, method: str, path: str, expected: int) -> None:
    """`$URL/rooms/$ROOM/retention` without a ROOM is no room called retention."""
    headers = bearer(member(worker, "alice", Role="admin"))
    register(worker, "zoe")
    worker.client.post("/rooms/retention", json={"Message": "m"}, headers=headers)
    before = worker.raft.log.last_index
    answer = ask(worker, method, path, **headers)
    assert answer.status_code == expected, answer.text
    assert worker.raft.log.last_index == before


PREFIXES = [
    ("/chat", "/chat"),
    ("/chat/", "/chat"),
    ("chat", "/chat"),
    ("/a/b", "/a/b"),
    ("/a, /b/", "/a/b"),
    ("/gr%C3%BCn~1", "/gr%C3%BCn~1"),
    ("/", ""),
    ("", ""),
    ("//evil.example", "/evil.example"),
    ("/a//evil.example", ""),
    (r"/\evil.example", ""),
    ("https://evil.example", ""),
    ("/a b", ""),
    ("/a>; rel=x, <b", ""),
    ("/a?b", ""),
    ("/a#b", ""),
    ("/../a", ""),
    ("/a/..", ""),
    ("/a/./b", ""),
    ("/...", "/..."),
    ("/" + "a" * 2000, ""),
]


@pytest.mark.parametrize(("given", "prefix"), PREFIXES)
def test_a_prefix_is_a_path_on_the_same_host(given: str, prefix: str) -> None:
    assert proxy_prefix([(b"x-forwarded-prefix", given.encode())]) == prefix.encode()


def test_prefixes_of_several_proxies_are_joined() -> None:
    assert proxy_prefix([(b"x-forwarded-prefix", b"/a"), (b"x", b"y"), (b"x-forwarded-prefix", b"/b")]) == b"/a/b"


def test_links_and_locations_lead_through_the_proxy(worker: Worker) -> None:
    """On each way: heads that came before, with and without a prefix, are told apart."""
    headers = {"X-Forwarded-Prefix": "/chat"}
    for _ in range(3):
        for given, prefix in (({}, ""), (headers, "/chat")):
            posted = worker.client.post("/rooms/a<b", json={"Message": "m", "User": "u"}, headers=given)
            assert posted.headers["location"] == f"{prefix}/rooms/a%3Cb?around={posted.json()['ID']}&limit=1"
    middle = worker.client.get("/rooms/a<b?around=4&limit=1", headers=headers)
    assert {name: link.partition("?")[0] for name, link in links(middle).items()} == {
        "prev": "/chat/rooms/a%3Cb",
        "next": "/chat/rooms/a%3Cb",
    }
    worker.post("b", "m")
    assert links(worker.client.get("/rooms?limit=1", headers=headers))["next"].startswith("/chat/rooms?after=")
    register(worker, "alice", Role="admin")
    made = worker.client.post("/users", json={"User": "zoe", "Password": "12345678"}, headers=headers)
    assert made.headers["location"] == "/chat/users/zoe"


def test_a_bad_prefix_is_left_aside(worker: Worker) -> None:
    with connect(worker) as connection:
        connection.sendall(post(GOOD, b"X-Forwarded-Prefix: //evil.example/\\x"))
        answer = connection.recv(65536)
    assert status(answer) == 201
    assert b"\r\nlocation: /rooms/general?" in answer


@pytest.mark.parametrize("query", ["limit=", "prefix=&details=&all=", "consistency=", "limit"])
def test_empty_parameters_of_reads_count_as_left_out(shared: Worker, query: str) -> None:
    shared.post("a", "m")
    for path in ("/rooms/a", "/rooms", "/users", "/rooms/a/retention", "/audit"):
        assert shared.client.get(f"{path}?{query}").json() == shared.client.get(path).json()


@pytest.mark.parametrize(
    ("path", "name"),
    [
        *(("/rooms/a", name) for name in ("before", "after", "around", "min_index")),
        *((path, "min_index") for path in ("/rooms", "/users", "/rooms/a/retention", "/retention", "/audit")),
        ("/ws", "since"),
        ("/ws", "epoch"),
    ],
)
@pytest.mark.parametrize("form", ["{}=", "{}", "{}=&{}=1"])
def test_a_position_that_was_lost_is_not_the_first_one(shared: Worker, path: str, name: str, form: str) -> None:
    """`?after=$LAST` without a LAST: a script that pages would begin again, a stream leave out what was missed."""
    query = form.format(name, name)
    if path == "/ws":
        handshake = b"GET /ws?%b HTTP/1.1\r\nHost: x\r\n%b\r\n\r\n" % (query.encode(), HANDSHAKE)
        answer = shared.exchange(handshake)
        assert (status(answer), code_in(answer)) == (400, "invalid_query")
    else:
        problem(shared.client.get(f"{path}?{query}"), 400, "invalid_query", retryable=False)


def test_all_names_come_after_an_empty_one(shared: Worker) -> None:
    """Scripts that page through the rooms begin so."""
    shared.post("a", "m")
    assert shared.client.get("/rooms?after=").json() == shared.client.get("/rooms").json()


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("DELETE", "/rooms/a?dry_run="),
        ("DELETE", "/retention?dry_run"),
        ("PUT", "/rooms/a/retention?dry_run="),
        ("POST", "/raft/4?role="),
    ],
)
def test_empty_parameters_of_changes_are_refused(worker: Worker, method: str, path: str) -> None:
    worker.post("a", "m")
    answer = worker.client.request(method, path, content=b"" if method == "DELETE" else b'{"MaxMessages":0}')
    problem(answer, 400, "invalid_query", retryable=False)
    assert worker.texts("a") == ["m"]
    assert worker.raft.changes == []
