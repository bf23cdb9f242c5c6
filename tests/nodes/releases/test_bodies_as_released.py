"""Generated bodies, most of them wrong, get the same status and code from this version as from the last release."""

from __future__ import annotations

import json
import random
from codecs import BOM_UTF8
from collections.abc import Iterator
from contextlib import ExitStack

import httpx2
import pytest

from tests.support import released
from tests.support.nodes.cluster import Cluster, Node

pytestmark = pytest.mark.deep

PASSWORD = "correct horse battery"
FLAGS = ("--post-rate", "0", "--login-attempts", "0", "--registrations", "0")
RANDOM_BODIES = 150
ROUTES: dict[str, dict[str, object]] = {
    "PUT /rooms/a/topic": {"Topic": "plans"},
    "PUT /rooms/b": {"Private": False, "Create": True},
    "PUT /rooms/board/members/zoe": {"Role": "owner"},
    "PATCH /rooms/a/messages/{id}": {"Message": "edited"},
    "PUT /me/rooms/a": {"Joined": True, "Starred": True, "Notify": "all", "ReadID": 0},
    "POST /me/notifications": {"RoomName": "a", "ID": 1},
    "POST /direct": {"Users": ["zoe"]},
    "POST /users": {"User": "zoe", "Password": PASSWORD, "Role": "member", "Setup": None, "Invite": None},
    "POST /login": {"User": "zoe", "Password": PASSWORD},
    "PUT /me/password": {"Password": "not the password", "NewPassword": PASSWORD},
    "PUT /users/zoe/role": {"Role": "member"},
    "PUT /users/nobody/password": {"Password": PASSWORD},
    "POST /me/tokens": {"Label": "bot", "Rooms": ["a"], "ExpiresIn": "1h"},
    "POST /invites": {"Address": "http://localhost", "ExpiresIn": 3600, "Uses": 2, "Rooms": ["a"]},
    "POST /team/check": {"Setup": None, "Invite": "code"},
    "PUT /team/profile": {"Name": "Team"},
    "POST /rooms/a/hooks": {"Label": "bot", "Target": "http://localhost/never-allowed", "Word": "go", "URL": ""},
    "PUT /hooks/outgoing": {"Allowed": ["127.0.0.1/32"], "Enabled": False},
    "POST /raft/transfer": {"To": 7},
}
"""The members of each route, with values that are right."""
VALUES = [
    *["null", "true", "false", "0", "-0.0", "1", "2", "2.0", "2e0", "2.5", "-1", "1e300", "1e999", "NaN"],
    *map(str, (2**62, 2**63 - 1, 2**63, 2**64, -(2**63) - 1, 10**400)),
    *map(json.dumps, ("", " ", "2", "a b", "a/b", "a\n", "http://localhost\n", "\0", "\u200b", "\ud800", "😀")),
    *map(json.dumps, ("x" * 65, "é" * 200, "x" * 2000, "admin", "Admin", "nothing", "90d", "99999d")),
    *map(json.dumps, ([], {}, [1], [None], [[]], [""], ["ada"], ["a/b"], ["zoe"] * 9, ["a"] * 1001, {"a": 1})),
]
"""As JSON text."""
NOTES = b'{"Users":["zoe"],"Users":["ada"]}'
"""A direct room with oneself, which the last release refuses."""


def bodies(members: dict[str, object]) -> Iterator[bytes]:
    def encoded(pairs: list[tuple[str, str]]) -> bytes:
        return ("{" + ",".join(f'"{name}":{value}' for name, value in pairs) + "}").encode()

    right = [(name, json.dumps(value)) for name, value in members.items()]
    yield from (b"", b"{}", b"[]", b"null", b"2", encoded(right), BOM_UTF8 + encoded(right), encoded(right) + b"x")
    for name in members:
        for value in VALUES:
            yield encoded([*right, (name, value)])  # Of two equal names, the last counts.
    draw = random.Random(0)
    for _ in range(RANDOM_BODIES):
        pairs = [
            (draw.choice([*[name] * 9, name.lower(), name[:-1], "Other"]), draw.choice([value, draw.choice(VALUES)]))
            for name, value in draw.choices(right, k=draw.randint(1, len(right) + 2))
        ]
        yield encoded(pairs)


class Administrator:
    def __init__(self, node: Node, stack: ExitStack) -> None:
        self._client = client = stack.enter_context(httpx2.Client(base_url=node.url, timeout=30))
        for name, role in (("zoe", "member"), ("ada", "admin")):
            client.post("/users", json={"User": name, "Password": PASSWORD, "Role": role}).raise_for_status()
        token = client.post("/login", json={"User": "ada", "Password": PASSWORD}).json()["Token"]
        client.headers["Authorization"] = f"Bearer {token}"
        client.put("/rooms/board", json={"Private": True}).raise_for_status()
        self._id = client.post("/rooms/a", json={"Message": "m"}).json()["ID"]

    def gets(self, route: str, body: bytes) -> tuple[int, str]:
        method, path = route.format(id=self._id).split()
        answer = self._client.request(method, path, content=body)
        # The limits of tokens and hooks would hide what else is accepted.
        if answer.status_code == 201 and path.endswith(("/tokens", "/hooks")):
            self._client.delete(f"{path.replace('tokens', 'sessions')}/{answer.json()['ID']}").raise_for_status()
        return answer.status_code, "" if answer.is_success else answer.json()["code"]


@pytest.fixture(scope="module")
def versions() -> Iterator[list[Administrator]]:
    with ExitStack() as stack:
        commands = (released.LATEST.command(), None)
        clusters = [stack.enter_context(Cluster(1, *FLAGS, command=command)).start() for command in commands]
        yield [Administrator(cluster[1], stack) for cluster in clusters]


@pytest.mark.parametrize("route", ROUTES)
def test_a_body_is_accepted_or_refused_as_by_the_last_release(versions: list[Administrator], route: str) -> None:
    old, new = versions
    answers = [(body[:200], old.gets(route, body), new.gets(route, body)) for body in bodies(ROUTES[route])]
    assert [(body, was, now) for body, was, now in answers if was != now and body != NOTES] == []
    assert len({was for _, was, _ in answers}) > 2, "something else refused them all"
