"""Invalid tokens are refused by three real nodes: forged, expired, revoked, or from another cluster."""

from __future__ import annotations

import os
import random
import time
from collections import Counter
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

import httpx2
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import PASSWORD
from tests.support.plain import NO_TLS
from tests.support.rest import bearer

ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
TRIES = int(os.environ.get("WORTHLESS_TOKENS", "400"))


def login(client: httpx2.Client, node: Node) -> str:
    answer = client.post(f"{node.url}/login", json={"User": "zoe", "Password": PASSWORD})
    client.cookies.clear()
    assert answer.status_code == 200, answer.text
    token: str = answer.json()["Token"]
    return token


def api_token(client: httpx2.Client, node: Node, own: str, **wish: Any) -> str:
    token: str = client.post(f"{node.url}/me/tokens", json=wish, headers=bearer(own)).json()["Token"]
    return token


def forged(rng: random.Random, real: str) -> str:
    """A neighbour of a real one, or noise of its shape."""
    if rng.random() < 0.5:
        return "rct_" + "".join(rng.choices(ALPHABET, k=43))
    at = rng.randrange(4, len(real) - 1)
    return real[:at] + rng.choice(ALPHABET.replace(real[at], "")) + real[at + 1 :]


def tried(client: httpx2.Client, node: Node, token: str, number: int) -> int:
    """The status of one of the ways to use a token."""
    headers = {"Cookie": f"raftchat={token}"} if number % 5 == 0 else bearer(token)
    headers |= {"Sec-Fetch-Site": "same-origin"}
    match number % 7:
        case 0 | 1:
            path = "/rooms/general" if number % 2 else "/rooms/general?consistency=local"
            return client.get(node.url + path, headers=headers).status_code
        case 2 | 3:
            return client.post(f"{node.url}/rooms/general", json={"Message": "worthless"}, headers=headers).status_code
        case 4:
            return client.get(f"{node.url}/me", headers=headers).status_code
        case 5:
            return client.post(f"{node.url}/me/tokens", json={}, headers=headers).status_code
        case _:
            try:
                connect(f"ws://{urlsplit(node.url).netloc}/ws", additional_headers=headers).close()
            except InvalidStatus as refused:
                return refused.response.status_code
            return 101


def test_no_worthless_token_is_accepted(new_cluster: Callable[..., Cluster], figure: Callable[[str], None]) -> None:
    """`WORTHLESS_TOKENS` says how many are tried."""
    cluster, other = new_cluster(3).start(), new_cluster(1).start()
    rng, client = random.Random(7), httpx2.Client(timeout=15, verify=NO_TLS)
    for node in (cluster[1], other[1]):
        assert client.post(f"{node.url}/users", json={"User": "zoe", "Password": PASSWORD}).status_code == 201
    real = login(client, cluster[1])
    worthless = {
        "of another cluster": [login(client, other[1]) for _ in range(3)],
        "expired": [api_token(client, cluster[1], real, ExpiresIn="1s") for _ in range(3)],
        "revoked": [login(client, cluster[2]) for _ in range(3)],
    }
    for token in worthless["revoked"]:
        assert tried(client, cluster[3], token, 3) == 201
        assert client.post(f"{cluster[3].url}/logout", headers=bearer(token)).status_code == 204
    assert tried(client, other[1], worthless["of another cluster"][0], 3) == 201
    time.sleep(1.5)
    before = len(client.get(f"{cluster[1].url}/rooms/general").json())
    answers: Counter[tuple[str, int]] = Counter()
    for number in range(TRIES):
        kind = ("forged", *worthless)[number % 4]
        token = forged(rng, real) if kind == "forged" else rng.choice(worthless[kind])
        node = cluster[1 + number // 4 % 3]
        answers[kind, tried(client, node, token, rng.randrange(35))] += 1
        client.cookies.clear()
    figure(f"{TRIES} worthless tokens: " + ", ".join(f"{k} {s}: {n}" for (k, s), n in sorted(answers.items())))
    assert {status for _, status in answers} == {401}
    assert len(client.get(f"{cluster[2].url}/rooms/general").json()) == before
    for node in cluster:
        assert [tried(client, node, real, number) for number in (0, 1, 3, 4)] == [200, 200, 201, 200]
