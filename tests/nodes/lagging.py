"""Posts until a stopped node needs a snapshot to catch up."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import Any

from tests.support.nodes.cluster import Node
from tests.support.nodes.posting import post_all
from tests.support.waiting import wait_for

TEXT = "x" * 2_400


def fill(node: Node, count: int, numbers: Iterator[int]) -> None:
    """Posts from several clients at once, each acknowledged."""
    post_all(node, [(f"room-{number % 5}", "tester", f"{number} {TEXT}") for number in islice(numbers, count)])


def status(node: Node) -> dict[str, Any]:
    return dict(node.get("/raft").json())


def leave_behind(others: list[Node], numbers: Iterator[int]) -> None:
    """Post until their logs lack what a node needs that has just stopped."""
    end = status(others[0])["LastIndex"]

    def compacted() -> bool:
        fill(others[0], 160, numbers)
        return all(status(node)["FirstIndex"] > end + 1 for node in others)

    wait_for("the others' logs begin behind its end", compacted, 120, interval_s=0.5)
