"""A thousand connections that send a byte a second are closed, and other clients are served meanwhile."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from urllib.parse import urlsplit

import pytest

from tests.support.nodes.cluster import Cluster, Node

pytestmark = pytest.mark.process
COUNT = 1000


@contextmanager
def dribbling(node: Node) -> Iterator[None]:
    """The connections are open when the block begins. After it, waits until the node has closed them."""
    parts = urlsplit(node.url)
    command = [sys.executable, "-m", "tests.faults.slow_clients", str(parts.hostname), str(parts.port), str(COUNT)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as slow:
        assert slow.stdout is not None
        assert slow.stdout.readline() == "open\n"
        yield
        took_s = json.loads(slow.stdout.readline())
    assert len(took_s) == COUNT
    assert min(took_s) > 0, "all were let in"
    assert max(took_s) < 30, "and closed"


def test_a_thousand_dribbling_connections_are_closed_while_others_are_served(
    new_cluster: Callable[..., Cluster],
) -> None:
    node = new_cluster(1).start()[1]
    with dribbling(node):
        node.must_post("other", "meanwhile")
        assert node.texts("other") == ["meanwhile"]
        assert len(node.wait_processes().workers[0].net_connections()) >= COUNT, "served only after they were closed"
