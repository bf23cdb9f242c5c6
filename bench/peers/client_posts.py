"""A team for benchmarks, and its loads: posts, replies, and a mix of these with reactions.

Our clients' posts come from 20 accounts and go to 20 rooms. Each has a new idempotency key, and a text with escapes and
letters beyond ASCII, in varying lengths. Every tenth mentions somebody. Half have the head and the cookie of the web
client in Chromium, half those of the Python client.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from functools import partial
from itertools import product
from random import Random
from typing import Any, NamedTuple

import httpx2

from bench import wrk

PEOPLE = ROOMS = 20
NAMES = [f"person{number}" for number in range(PEOPLE)]
ROOM_NAMES = [f"room-{number}" for number in range(ROOMS)]
THREADS = 200
REQUESTS = 10_000
MIX = ("post", "reply", "post", "reaction")
"""The sequence of requests that the mixed load repeats."""
_ADMIN = "boss"
_PASSWORD = "a benchmark's password"
_WEB = """{target} HTTP/1.1
Host: chat.example
Connection: keep-alive
Content-Length: {size}
sec-ch-ua-platform: "Linux"
User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36
sec-ch-ua: "Chromium";v="140", "Not=A?Brand";v="24"
Content-Type: application/json
Idempotency-Key: {key}
sec-ch-ua-mobile: ?0
Accept: */*
Origin: http://chat.example
Sec-Fetch-Site: same-origin
Sec-Fetch-Mode: cors
Sec-Fetch-Dest: empty
Accept-Encoding: gzip, deflate, br, zstd
Accept-Language: en-US,en;q=0.9
Cookie: raftchat={token}

"""
_PYTHON = """{target} HTTP/1.1
Host: chat.example
Accept: */*
Accept-Encoding: gzip, deflate
Connection: keep-alive
User-Agent: python-httpx
Authorization: Bearer {token}
Idempotency-Key: {key}
Content-Type: application/json
Content-Length: {size}

"""


class Loads(NamedTuple):
    """Each is `wrk.run`, with all but the URLs and the duration."""

    of_clients: Callable[..., wrk.Rate]
    plain: Callable[..., wrk.Rate]
    of_guest: Callable[..., wrk.Rate]


def set_up_team(url: str) -> dict[str, str]:
    """Create an administrator and the accounts. Returns the token of each account."""
    with httpx2.Client(base_url=url, timeout=60) as client:

        def create(name: str, **members: str) -> str:
            account = {"User": name, "Password": _PASSWORD}
            client.post("/users", json=account | members).raise_for_status()
            token: str = client.post("/login", json=account).raise_for_status().json()["Token"]
            client.cookies.clear()
            return token

        admin = create(_ADMIN, Role="admin")
        client.headers["Authorization"] = f"Bearer {admin}"
        return {name: create(name) for name in NAMES} | {_ADMIN: admin}


def raft_status(url: str, tokens: dict[str, str]) -> Any:
    return httpx2.get(f"{url}/raft", headers={"Authorization": f"Bearer {tokens[_ADMIN]}"}).raise_for_status().json()


def post_roots(url: str, tokens: dict[str, str], message: str, *, answered: bool = False) -> list[tuple[str, int]]:
    """Post messages to reply and react to, and return their rooms and IDs. Each round needs new ones.

    `answered`: also post each message's first reply. A first reply takes two entries, so first replies would weigh more
    in a slow round than in a fast one.
    """
    random, roots = Random(2), []
    with httpx2.Client(base_url=url, timeout=60) as client:
        for room in ROOM_NAMES * (THREADS // ROOMS):
            login = {"Authorization": f"Bearer {tokens[random.choice(NAMES)]}"}
            answer = client.post(f"/rooms/{room}", json={"Message": message}, headers=login)
            roots.append((room, answer.raise_for_status().json()["ID"]))
            if answered:
                reply = {"Message": message, "ReplyTo": roots[-1][1], "ThreadOnly": True}
                client.post(f"/rooms/{room}", json=reply, headers=login).raise_for_status()
    return roots


def _texts(message: str) -> Iterator[str]:
    random = Random(3)
    for number in range(REQUESTS):
        text = f'{message[: random.randrange(len(message) // 2, len(message))]}\n"Grüße" 👋'
        yield text if number % 10 else f"@{random.choice(NAMES)} {text}"


def typical_text(message: str) -> str:
    """The text of median size among our posts, for the other systems to store."""
    return sorted(_texts(message), key=len)[REQUESTS // 2]


def _request(tokens: dict[str, str], name: str, target: str, **members: object) -> str:
    """One whole request, as this person's client sends it. `target`: method and path."""
    if NAMES.index(name) % 2:
        if members:
            members = {"Message": members["Message"], "User": name} | members
        head, body = _WEB, json.dumps(members, ensure_ascii=False, separators=(",", ":"))
    else:
        head, body = _PYTHON, json.dumps(members)
    if not members:
        head, body = re.sub("(Content-Type|Idempotency-Key).*\n", "", head), ""
    head = head.format(target=target, size=len(body.encode()), key=wrk.KEY, token=tokens[name])
    return head.replace("\n", "\r\n") + body


def requests(tokens: dict[str, str], message: str, **members: object) -> list[str]:
    """Posts for `wrk.run`, with texts of about the length of `message`."""
    pick = Random(1).choice
    return [
        _request(tokens, pick(NAMES), f"POST /rooms/{pick(ROOM_NAMES)}", Message=text, **members)
        for text in _texts(message)
    ]


def replies(tokens: dict[str, str], message: str, roots: list[tuple[str, int]]) -> list[str]:
    """Replies for `wrk.run`, by anybody in any thread. One in ten is also sent to the room."""
    random, made = Random(4), []
    for text in _texts(message):
        name, (room, root) = random.choice(NAMES), random.choice(roots)
        place = {"ThreadOnly": True} if random.randrange(10) else {}
        made.append(_request(tokens, name, f"POST /rooms/{room}", Message=text, ReplyTo=root, **place))
    return made


def mixed(tokens: dict[str, str], message: str, roots: list[tuple[str, int]]) -> list[str]:
    """Requests for `wrk.run` in the shares of `MIX`. No reaction is repeated."""
    reactions = [
        _request(tokens, name, f"PUT /rooms/{room}/messages/{root}/reactions/{wrk.EMOJI}")
        for name, (room, root) in product(NAMES, roots)
    ]
    Random(5).shuffle(reactions)
    kinds = {
        "post": iter(requests(tokens, message)),
        "reply": iter(replies(tokens, message, roots)),
        "reaction": iter(reactions),
    }
    return [next(kinds[kind]) for kind in MIX * (REQUESTS // len(MIX))]


def loads(tokens: dict[str, str], message: str) -> Loads:
    post = partial(wrk.run, method="POST", path="/rooms/bench")
    return Loads(
        partial(wrk.run, requests=requests(tokens, message)),
        partial(post, body=json.dumps({"Message": message}), headers=[f"Authorization: Bearer {tokens['person0']}"]),
        partial(post, body=json.dumps({"Message": message, "User": "guest"})),
    )
