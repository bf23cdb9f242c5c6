"""A private room on three real nodes: created on one, read on another, and enforced on the third.

A removed member is cut off within a second, also when the leader dies in between, and after restarts.
"""

from __future__ import annotations

import contextlib
import time
from typing import Any
from urllib.parse import urlsplit

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import ClientConnection, connect

from tests.nodes.frames import next_frame
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import account, asked
from tests.support.rest import bearer
from tests.support.waiting import wait_for

CUT_OFF_WITHIN_S = 1.0


def watching(node: Node, token: str) -> ClientConnection:
    return connect(f"ws://{urlsplit(node.url).netloc}/ws", additional_headers=bearer(token) if token else {})


def told(stream: ClientConnection, wait_s: float) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = []
    with contextlib.suppress(TimeoutError, ConnectionClosed):
        while True:
            found.append(next_frame(stream, wait_s))
    return found


def test_members_come_and_go_on_all_nodes(three_nodes: Cluster) -> None:
    zoe, yan, bob = (account(three_nodes[1], name) for name in ("zoe", "yan", "bob"))
    assert asked(three_nodes[1], "PUT", "/rooms/board", zoe, {"Private": True}).status_code in (200, 201)
    three_nodes.leader().kill()
    first, other = [node for node in three_nodes if node.running()]
    assert asked(other, "PUT", "/rooms/board/members/yan", zoe, {}).status_code == 200
    assert asked(first, "POST", "/rooms/board", yan, {"Message": "between us"}).status_code == 201
    for node in (first, other):
        texts = [message["Message"] for message in asked(node, "GET", "/rooms/board", zoe).json()]
        assert texts
        assert set(texts) == {"between us"}
        for token in (bob, ""):
            assert asked(node, "GET", "/rooms/board", token).json() == []
            assert asked(node, "GET", "/rooms?details=true", token).json() == []
            assert asked(node, "POST", "/rooms/board", token, {"Message": "x", "User": "bob"}).status_code == 403
    for node in three_nodes:
        if not node.running():
            node.start()
            node.wait_ready()
    # Cut off within a second on every node, on pages of this node alone, on sockets, and for posts.
    for way in (three_nodes[1], three_nodes[2], three_nodes[3]):
        assert asked(way, "PUT", "/rooms/board/members/yan", zoe, {}).status_code == 200
        for node in three_nodes:
            wait_for("let in", lambda node=node: asked(node, "GET", "/rooms/board", yan).json(), 5)  # type: ignore[misc]
        with contextlib.ExitStack() as stack:
            theirs = [stack.enter_context(watching(node, yan)) for node in three_nodes]
            others = [stack.enter_context(watching(node, bob)) for node in three_nodes]
            assert asked(way, "DELETE", "/rooms/board/members/yan", zoe).status_code == 204
            began_s = time.monotonic()
            for stream in theirs:
                assert next_frame(stream, CUT_OFF_WITHIN_S) == {"RoomName": "board", "Role": None}
            assert time.monotonic() - began_s < CUT_OFF_WITHIN_S
            for node in three_nodes:
                assert asked(node, "GET", "/rooms/board?consistency=local", yan).json() == []
                assert asked(node, "POST", "/rooms/board", yan, {"Message": "x"}).status_code == 403
            assert asked(way, "POST", "/rooms/board", zoe, {"Message": "alone"}).status_code == 201
            for stream in (*theirs, *others):
                assert [frame for frame in told(stream, 0.3) if "RoomName" in frame] == []
    for node in three_nodes:
        assert node.stop() == 0
    for node in three_nodes:
        node.start()
    for node in three_nodes:
        node.wait_ready()
        assert asked(node, "GET", "/rooms/board", yan).json() == []
        assert asked(node, "GET", "/rooms/board", zoe).json()[-1]["Message"] == "alone"
        assert [one["User"] for one in asked(node, "GET", "/rooms/board/members", zoe).json()] == ["zoe"]
