"""Posts until a stopped node needs a snapshot to catch up."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpx2

from tests.support.nodes.cluster import Node
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

TEXT = "x" * 2_400


def fill(node: Node, count: int, numbers: Iterator[int]) -> None:
    """Posts from several clients at once, each acknowledged."""

    def some(share: int) -> None:
        with httpx2.Client(base_url=node.url, timeout=20, verify=NO_TLS) as client:
            for _ in range(share):
                number = next(numbers)
                body = {"Message": f"{number} {TEXT}", "User": "tester"}
                assert client.post(f"/rooms/room-{number % 5}", json=body).status_code == 201

    with ThreadPoolExecutor(8) as pool:
        for future in [pool.submit(some, count // 8) for _ in range(8)]:
            future.result()


def status(node: Node) -> dict[str, Any]:
    return dict(node.get("/raft").json())


def leave_behind(others: list[Node], numbers: Iterator[int]) -> None:
    """Post until their logs lack what a node needs that has just stopped."""
    end = status(others[0])["LastIndex"]

    def compacted() -> bool:
        fill(others[0], 160, numbers)
        return all(status(node)["FirstIndex"] > end + 1 for node in others)

    wait_for("the others' logs begin behind its end", compacted, 120, interval_s=0.5)
