"""Holds many slow connections open to a node, by running `slow_clients.py`."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from urllib.parse import urlsplit

from tests.support.nodes.cluster import Node

COUNT = 1000


@contextmanager
def dribbling(node: Node) -> Iterator[None]:
    """The connections are open when the block begins. After it, waits until the node has closed them."""
    parts = urlsplit(node.url)
    command = [
        sys.executable,
        "-m",
        "tests.nodes.faults.slow_clients",
        str(parts.hostname),
        str(parts.port),
        str(COUNT),
    ]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as slow:
        assert slow.stdout is not None
        assert slow.stdout.readline() == "open\n"
        yield
        took_s = json.loads(slow.stdout.readline())
    assert len(took_s) == COUNT
    assert min(took_s) > 0, "all were let in"
    assert max(took_s) < 30, "and closed"
