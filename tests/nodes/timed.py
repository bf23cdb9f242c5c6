"""Scenarios that a test checks and a benchmark times: logouts, lost leaders, and changes of members."""

from __future__ import annotations

import asyncio
import json
import os
import threading
import time
from collections.abc import Callable
from functools import partial
from itertools import pairwise
from urllib.parse import urlsplit

import httpx2
import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from raftchat.config import Config
from tests.nodes.frames import next_frame
from tests.support.nodes.checker import check
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.load import Load
from tests.support.plain import NO_TLS
from tests.support.timing import Span
from tests.support.waiting import until, wait_for

PASSWORD = "correct horse battery staple"
REVOKED_WITHIN_S = 1.0
ELECTION_TIMEOUT_S = Config().election_timeout_ms / 1000
KILLS = int(os.environ.get("FAILOVER_KILLS", "20"))


def revoke_tokens(three_nodes: Cluster) -> list[Span]:
    """The times from each logout until all nodes refuse the token.

    Also by local reads, which ask nobody else; and its WebSockets end with 1008, however they were given it.
    """
    clients = [httpx2.Client(base_url=node.url, timeout=15, verify=NO_TLS) for node in three_nodes]
    clients[0].post("/users", json={"User": "zoe", "Password": PASSWORD})
    took = []
    for _ in range(10):
        token = clients[1].post("/login", json={"User": "zoe", "Password": PASSWORD}).json()["Token"]
        headers = {"Authorization": f"Bearer {token}"}
        for client in clients:
            client.cookies.clear()
            assert client.get("/rooms/general", headers=headers).status_code == 200
        urls = [f"ws://{urlsplit(node.url).netloc}/ws" for node in three_nodes]
        cookie = {"Cookie": f"raftchat={token}"}
        with (
            connect(urls[0], additional_headers=headers) as by_header,
            connect(urls[1], additional_headers=cookie) as by_cookie,
            connect(urls[2]) as by_frame,
        ):
            by_frame.send(json.dumps({"Token": token}))
            assert "Login" in next_frame(by_frame, 5)
            assert clients[2].post("/logout", headers=headers).status_code == 204
            began_s = time.monotonic()
            for client in clients:
                refused = partial(_is_refused, client, headers)
                wait_for("refused", refused, 60, 0.002)
            for stream in (by_header, by_cookie, by_frame):
                with pytest.raises(ConnectionClosed) as closed:
                    next_frame(stream, 5)
                assert closed.value.rcvd is not None
                assert closed.value.rcvd.code == 1008
            took.append((began_s, time.monotonic()))
    return took


def _is_refused(client: httpx2.Client, headers: dict[str, str]) -> bool:
    return client.get("/rooms/a", params={"consistency": "local"}, headers=headers).status_code == 401


def time_to_next_201(node: Node, began: float, text: str) -> float:
    """Post until it is acknowledged, as a client that retries what is said to be retryable."""
    with httpx2.Client(timeout=10, verify=NO_TLS) as client:
        while True:
            assert time.monotonic() - began < 20, "no post went through"
            response = client.post(f"{node.url}/rooms/failover", json={"Message": text, "User": "tester"})
            if response.status_code == 201:
                return time.monotonic() - began
            assert response.status_code == 503, response.text
            time.sleep(0.01)


def kill_leaders(cluster: Cluster) -> list[float]:
    """The seconds from each kill to the next acknowledged post."""
    waits = []
    for n in range(KILLS):
        leader = cluster.leader()
        follower = cluster.followers()[n % 2]
        follower.must_post("failover", f"before {n}")
        began = time.monotonic()
        leader.kill()
        waits.append(time_to_next_201(follower, began, f"after {n}"))
        leader.start()
        leader.wait_ready()
    texts = [message["Message"] for message in cluster[1].history("failover")]
    assert set(texts) >= {f"{when} {n}" for n in range(KILLS) for when in ("before", "after")}
    return waits


def stop_the_leader_under_posts(cluster: Cluster) -> list[Span]:
    """The times between acknowledgements at a follower."""
    leader, follower = cluster.leader(), cluster.followers()[0]
    follower.must_post("general", "before")
    acknowledged = [time.monotonic()]
    stop = threading.Event()

    def keep_posting() -> None:
        with httpx2.Client(timeout=10, verify=NO_TLS) as client:
            while not stop.is_set():
                response = client.post(f"{follower.url}/rooms/general", json={"Message": "x", "User": "tester"})
                if response.status_code == 201:
                    acknowledged.append(time.monotonic())

    thread = threading.Thread(target=keep_posting)
    thread.start()
    try:
        wait_for("posts flow", lambda: len(acknowledged) > 10, 60)
        assert leader.stop() == 0
        count = len(acknowledged)
        wait_for("posts flow again", lambda: len(acknowledged) > count + 10, 60)
    finally:
        stop.set()
        thread.join()
    return list(pairwise(acknowledged))


class Growing:
    """A cluster of one that others join. Nodes are numbered as they come, and started with `--join`."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    async def settles(self, what: str, ask: Callable[[], httpx2.Response]) -> None:
        """Ask until 204. What may be repeated, is; everything else fails the test."""

        async def once() -> bool:
            answer = await asyncio.to_thread(ask)
            assert answer.status_code == 204 or answer.json()["retryable"], f"{what}: {answer.text}"
            return answer.status_code == 204

        deadline = time.monotonic() + 30
        while not await once():
            assert time.monotonic() < deadline, what
            await asyncio.sleep(0.1)

    async def role(self, at: Node, node: Node, role: str) -> None:
        async def is_so() -> bool:
            answer = await asyncio.to_thread(at.get, f"/raft/{node.id}")
            return answer.status_code == 200 and answer.json()["Role"] == role

        deadline = time.monotonic() + 30
        while not await is_so():
            assert time.monotonic() < deadline, f"node {node.id} is no {role}"
            await asyncio.sleep(0.1)


def grow_to_five_and_shrink(cluster: Cluster) -> list[Span]:
    """The times between acknowledgements.

    Leaders are removed, too: each time the one that leads goes, until one node is left, which goes on alone.
    """
    growing = Growing(cluster)
    first = cluster[1]

    async def story() -> Load:
        load = Load([first], ["general"], seed=4)
        async with load.running(posters=4, pause_s=0.01):
            await load.acknowledges(50)
            for _ in range(4):
                node = growing.cluster.new_node()
                url = cluster.peers[-1]
                await growing.settles(
                    "added",
                    lambda n=node, u=url: httpx2.post(f"{first.url}/raft/{n.id}", content=u, timeout=30, verify=NO_TLS),
                )
                await asyncio.to_thread(node.start)  # A new fork server takes seconds, and would stop the posters.
                await asyncio.to_thread(node.wait_ready)
                await growing.role(first, node, "voter")
                load.nodes.append(node)
                await load.acknowledges(20)
            stay = cluster[5]
            while len(load.nodes) > 1:
                leader = await asyncio.to_thread(cluster.leader)
                goes = leader if leader is not stay else next(node for node in load.nodes if node is not stay)
                if goes is not leader:
                    await growing.settles(
                        "handed over",
                        lambda n=goes: httpx2.post(
                            f"{stay.url}/raft/transfer", json={"To": n.id}, timeout=30, verify=NO_TLS
                        ),
                    )
                load.nodes.remove(goes)
                await growing.settles(
                    "removed", lambda n=goes: httpx2.delete(f"{stay.url}/raft/{n.id}", timeout=30, verify=NO_TLS)
                )
                assert goes.process is not None
                process = goes.process
                await until(f"node {goes.id} ends", lambda p=process: p.poll() is not None, 60)
                assert process.returncode == 0, goes.tail()
                await load.acknowledges(20)
        await load.finish()
        return load

    load = asyncio.run(story())
    assert check(load.history) == []
    members = cluster[5].get("/raft").json()
    assert [(member["ID"], member["Role"]) for member in members["Members"]] == [(5, "voter")]
    assert 5 <= members["Term"] <= 10, "one election for each leader that went, one for each that was made to"
    return list(pairwise(sorted(post.ended for post in load.history.posts if post.id)))
