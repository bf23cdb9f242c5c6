"""DNS timeouts: looking up a member's host name takes seconds and then fails."""

from __future__ import annotations

import os
import shutil
import socket
import time
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest

from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("unshare"), reason="needs root, and unshare"),
]

NAME_SERVER = "127.0.0.99"
LOOKING_UP_S = 4
"""By `options` below; longer than an attempt to connect may take."""


@pytest.fixture
def node(inside: None, tmp_path: Path) -> Iterator[Node]:
    """One that believes a name server which takes questions and says nothing."""
    resolver = tmp_path / "resolv.conf"
    resolver.write_text(f"nameserver {NAME_SERVER}\noptions timeout:{LOOKING_UP_S // 2} attempts:2\n")
    program = f'mount --bind {resolver} /etc/resolv.conf && exec "$@"'
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent, Cluster(1) as cluster:
        silent.bind((NAME_SERVER, 53))
        cluster[1].start("unshare", "--mount", "sh", "-c", program, "sh")
        cluster[1].wait_ready()
        yield cluster[1]


def add_member(node: Node) -> None:
    added = httpx2.post(f"{node.url}/raft/2", content="http://node-2.example:12379", timeout=15)
    assert added.status_code == 204, added.text


def test_a_node_goes_on_when_a_name_turns_out_to_be_unknown_too_late(node: Node) -> None:
    add_member(node)
    wait_for("it gave up", lambda: "no answer in time" in node.output.read_text(), 20)
    time.sleep(LOOKING_UP_S)
    node.must_post("a", "still here")


def test_a_node_ends_at_once_while_a_name_is_looked_up(node: Node) -> None:
    add_member(node)
    time.sleep(0.5)
    began_s = time.monotonic()
    assert node.stop() == 0
    assert time.monotonic() - began_s < LOOKING_UP_S / 2
