"""Posts with idempotency keys are stored exactly once, although responses are lost and leaders fail.

`EXACTLY_ONCE_POSTS` sets the number of posts. `EXACTLY_ONCE_KEYS` sets how many are repeated after a restart and after
a snapshot. A client that gets no response retries on another node with the same key.
"""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import random
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.posting import post_all
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

POSTS = int(os.environ.get("EXACTLY_ONCE_POSTS", "600"))
KEYS = int(os.environ.get("EXACTLY_ONCE_KEYS", "60"))
CLIENTS = 6
LOST_EVERY = 3
"""Of the answers, so many get lost."""
KILL_INTERVAL_S = 5.0
PATIENCE_S = 60.0
FLAGS = ("--segment-size", "512KiB", "--delete-grace", "0s")


class Client:
    """Knows one way to post a message, again and again until it is answered."""

    def __init__(self, nodes: list[Node], seed: int) -> None:
        self._nodes = nodes
        self._random = random.Random(seed)
        self._asked = 0
        self.lost = 0
        self.again = 0

    def post(self, key: str, text: str, node: Node | None = None) -> int:
        """The ID that is answered."""
        deadline_s = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline_s:
            self._asked += 1
            lose = node is None and self._asked % LOST_EVERY == 0
            answer = self._ask(node or self._random.choice(self._nodes), key, text, lose=lose)
            if answer is not None:
                return answer
            self.again += 1
            time.sleep(self._random.uniform(0, 0.1))
        raise TimeoutError(f"{key} was not answered within {PATIENCE_S:g} s")

    def _ask(self, node: Node, key: str, text: str, *, lose: bool) -> int | None:
        """None: nobody can tell what became of it."""
        parts = urlsplit(node.url)
        connection = http.client.HTTPConnection(parts.hostname or "", parts.port, timeout=15)
        try:
            body = json.dumps({"Message": text, "User": "tester"})
            connection.request("POST", "/rooms/once", body, {"Idempotency-Key": key})
            if lose:
                self.lost += 1
                return None
            response = connection.getresponse()
            answer = json.loads(response.read())
        except OSError, http.client.HTTPException, ValueError:
            return None
        finally:
            connection.close()
        if response.status == 201:
            return int(answer["ID"])
        assert answer["retryable"], answer
        return None


@pytest.mark.sampled(1, group="under load")
def test_each_post_under_a_key_is_there_once_with_the_id_it_was_first_answered_with(
    new_cluster: Callable[..., Cluster],
) -> None:
    cluster = new_cluster(3, *FLAGS).start()
    ids = post_through_kills(cluster)
    for node in cluster:
        assert {message["Message"]: message["ID"] for message in node.history("once")} == ids
        assert len(node.history("once")) == POSTS
    keys = random.Random(1).sample(sorted(ids), min(KEYS, POSTS))

    # After a restart of everything.
    for node in cluster:
        assert node.stop() == 0
    for node in cluster:
        node.start()
    for node in cluster:
        node.wait_ready()
    answers_stay(list(cluster), keys, ids)

    # After a snapshot that took the place of the log, and with the messages themselves gone.
    away = cluster[3]
    away.kill()
    others = [node for node in cluster if node is not away]
    cluster.leader()
    assert (
        httpx2.put(f"{others[0].url}/retention", json={"MaxMessages": 50}, timeout=15, verify=NO_TLS).status_code == 200
    )

    def compacted() -> bool:
        post_all(others[0], [("more", "u", "x" * 9000)] * 80)
        return all(node.get("/raft").json()["FirstIndex"] > max(ids.values()) for node in others)

    wait_for("the log begins behind what is missing", compacted, 60, interval_s=0.5)
    away.start()
    away.wait_ready(60)
    assert "Installed the received snapshot" in away.output.read_text()
    wait_for("the node that was away leads", lambda: lead(cluster, away), 60)
    answers_stay([away], keys, ids)
    assert httpx2.get(f"{away.url}/rooms/once", timeout=15, verify=NO_TLS).json() == []


def post_through_kills(cluster: Cluster) -> dict[str, int]:
    """Text (its key, too) → the ID that it was first answered with."""
    ids: dict[str, int] = {}
    numbers = iter(range(POSTS))
    lock = threading.Lock()

    def run(client: Client) -> None:
        while True:
            with lock:
                number = next(numbers, None)
            if number is None:
                return
            text = f"message-{number}"
            ids[text] = client.post(text, text)
            if number % 3 == 0:
                assert client.post(text, text) == ids[text]

    clients = [Client(list(cluster), seed) for seed in range(CLIENTS)]
    kills = 0
    with ThreadPoolExecutor(CLIENTS) as pool:
        futures = [pool.submit(run, client) for client in clients]
        try:
            # The first kill comes at once: a short run must have one as well.
            wait_for("posts go through", lambda: len(ids) > POSTS // 10, 60)
            while not all(future.done() for future in futures):
                leader = cluster.leader()
                leader.kill()
                kills += 1
                leader.start()
                wait_for("ready", leader.ready, 60)
                until_s = time.monotonic() + KILL_INTERVAL_S
                while time.monotonic() < until_s and not all(future.done() for future in futures):
                    time.sleep(0.05)
        finally:
            for future in futures:
                future.result(PATIENCE_S)
    # Neither may be missing, or this would show nothing.
    assert kills >= 1
    assert sum(client.lost for client in clients) >= POSTS // 6
    assert len(ids) == POSTS
    return ids


def answers_stay(nodes: list[Node], keys: list[str], ids: dict[str, int]) -> None:
    def ask(share: int) -> None:
        client = Client(nodes, share)
        for number, key in list(enumerate(keys))[share::CLIENTS]:
            assert client.post(key, key, nodes[number % len(nodes)]) == ids[key]

    with ThreadPoolExecutor(CLIENTS) as pool:
        for future in [pool.submit(ask, share) for share in range(CLIENTS)]:
            future.result()
    body = {"Message": "something else", "User": "tester"}
    answer = httpx2.post(
        f"{nodes[0].url}/rooms/once", json=body, headers={"Idempotency-Key": keys[0]}, timeout=15, verify=NO_TLS
    )
    assert (answer.status_code, answer.json()["code"]) == (409, "key_reused")


def lead(cluster: Cluster, node: Node) -> bool:
    leader = cluster.leader()
    if leader is not node:
        with contextlib.suppress(httpx2.TransportError):
            httpx2.post(f"{leader.url}/raft/transfer", json={"To": node.id}, timeout=15, verify=NO_TLS)
    return leader is node
