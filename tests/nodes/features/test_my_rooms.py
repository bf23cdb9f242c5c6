"""An account's rooms on three real nodes: shared entries, a killed leader, and its restart."""

from __future__ import annotations

import json
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from websockets.sync.client import ClientConnection, connect

from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import account, asked
from tests.support.rest import bearer
from tests.support.waiting import wait_for


def watching(node: Node, token: str, query: str = "") -> ClientConnection:
    return connect(f"{node.url.replace('http', 'ws')}/ws?me=true{query}", additional_headers=bearer(token))


def next_record(stream: ClientConnection) -> dict[str, Any]:
    while "MyRoom" not in (frame := json.loads(stream.recv(timeout=30))):
        pass
    return dict(frame["MyRoom"], Index=frame["Index"])


@pytest.mark.sampled(3, group="features in a failover")
def test_records_follow_the_account_to_every_node(three_nodes: Cluster) -> None:
    wait_for("level 2", lambda: all(node.get("/raft").json()["FeatureLevel"] >= 2 for node in three_nodes), 30)
    leader = three_nodes.leader()
    first, second = (node for node in three_nodes if node is not leader)
    zoe = account(first, "zoe")

    def post(room: str) -> int:
        return int(asked(first, "POST", f"/rooms/{room}", body={"User": "guest", "Message": "hi @zoe"}).json()["ID"])

    def read(room: str, message: int) -> int:
        answer = asked(first, "PUT", f"/me/rooms/{room}", zoe, {"ReadID": message})
        assert answer.json()["ReadID"] == message
        return int(answer.headers["x-raft-index"])

    hall = [post("hall") for _ in range(3)]
    last = {f"r{number}": post(f"r{number}") for number in range(20)}
    began_s = time.monotonic()
    with ThreadPoolExecutor(len(last)) as pool:
        entries = max(pool.map(read, last, last.values())) - max(last.values())
    assert entries <= 1 + (time.monotonic() - began_s), "at most one entry a second"

    assert asked(second, "PUT", "/rooms/empty", zoe, {"Create": True}).is_success
    with watching(leader, zoe) as stream:
        read("hall", hall[0])
        while (told := next_record(stream))["Name"] != "hall":
            pass
        assert (told["Unread"], told["Mentions"]) == (2, 2)
        leader.kill()
    read("hall", hall[1])
    with watching(second, zoe, f"&since={told['Index']}") as stream:
        assert next_record(stream)["Unread"] == 1
    assert asked(second, "POST", "/rooms/new", zoe, {"Message": "mine"}).status_code == 201
    leader.start()
    leader.wait_ready()
    lists = [asked(node, "GET", "/me/rooms", zoe).json() for node in three_nodes]
    assert lists[0] == lists[1] == lists[2]
    found = [(room["Name"], room["Joined"], room["Unread"]) for room in lists[0][:4]]
    assert found == [("empty", True, 0), ("hall", True, 1), ("new", True, 0), ("r0", True, 0)]
