"""Posts many messages to a real node."""

from __future__ import annotations

import json
from collections.abc import Sequence
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from urllib.parse import urlsplit

from tests.support.nodes.cluster import Node

POSTERS = 32


def post_all(node: Node, posts: Sequence[tuple[str, str, str]]) -> None:
    """Room, user and text of each; many at once, so in no certain order.

    With the standard library's client: httpx would take several times the work of the node.
    """
    address = urlsplit(node.url).netloc
    with ExitStack() as stack:
        connections = [stack.enter_context(closing(HTTPConnection(address, timeout=30))) for _ in range(POSTERS)]
        for start in range(0, len(posts), POSTERS):
            batch = list(zip(connections, posts[start : start + POSTERS], strict=False))
            for connection, (room, user, text) in batch:
                connection.request("POST", f"/rooms/{room}", json.dumps({"Message": text, "User": user}).encode())
            for connection, _ in batch:
                response = connection.getresponse()
                body = response.read()
                assert response.status == 201, body
