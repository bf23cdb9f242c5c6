"""The cluster key on real nodes: the cluster works as usual, and connections without the key change nothing."""

from __future__ import annotations

import contextlib
import random
import socket
import time
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import httpx2
import psutil
import pytest

from raftchat.datadir import identity
from raftchat.peers.codec import encode
from raftchat.peers.handshake import Continue, Dialled
from raftchat.peers.key_proof import ClusterKeys
from raftchat.raft.messages import RequestVote, TimeoutNow
from tests.support.nodes.cluster import Cluster, Node, new_key
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for


@pytest.fixture
def cluster(tmp_path: Path) -> Any:
    with Cluster(3, "--cluster-key-file", new_key(tmp_path)) as cluster:
        yield cluster.start()


def test_a_cluster_with_a_key_fails_over_grows_and_lets_nobody_else_in(cluster: Cluster, tmp_path: Path) -> None:
    texts = [f"message {number}" for number in range(20)]
    for number, text in enumerate(texts):
        cluster[1 + number % 3].must_post("general", text)
    leader = cluster.leader()
    leader.kill()
    after = next(node for node in cluster if node is not leader)
    wait_for("a new leader", lambda: after.post("general", "after").status_code == 201, 60)
    leader.start()
    leader.wait_ready()
    assert cluster.leader().get("/raft").status_code == 200

    stranger = cluster.new_node("--cluster-key-file", new_key(tmp_path, "other.key"))
    stranger.start()
    wait_for("it waits", lambda: "another key than this cluster" in stranger.output.read_text(), 60)
    stranger.kill()
    cluster.nodes.remove(stranger)
    cluster.peers.pop()

    member = cluster.new_node(*after.command[after.command.index("--cluster-key-file") :])
    assert httpx2.post(f"{after.url}/raft/4", content=cluster.peers[3], timeout=30, verify=NO_TLS).status_code == 204
    member.start()
    member.wait_ready()
    for node in cluster:
        assert node.texts("general")[:20] == texts
    key = Path(after.command[-1]).read_text().strip()
    for path in cluster.directory.rglob("*"):
        if path.is_file():
            assert key.encode() not in path.read_bytes(), f"the key is in {path}"


def _rss(node: Node) -> int:
    raft = node.wait_processes().raft
    assert raft is not None
    return int(psutil.Process(raft.pid).memory_info().rss)


def _send(address: tuple[str, int], *sent: bytes) -> bytes:
    came = b""
    with contextlib.suppress(OSError), socket.create_connection(address, 5) as sock:
        for data in sent:
            sock.sendall(data)
        while data := sock.recv(65536):
            came += data
    return came


def _wrong_key(address: tuple[str, int], cluster_id: str, frames: bytes) -> None:
    dialled = Dialled(cluster_id, 2, 1, "h", keys=ClusterKeys([b"w" * 32]), nonce=b"n" * 32)
    with contextlib.suppress(OSError), socket.create_connection(address, 5) as sock:
        sock.sendall(dialled.request)
        challenge = dialled.feed(sock.recv(65536))
        assert isinstance(challenge, Continue)
        sock.sendall(challenge.data + frames)
        assert b"401" in sock.recv(65536)


def test_random_and_forged_frames_change_nothing_and_cost_a_line_each(cluster: Cluster) -> None:
    node = cluster[1]
    cluster[2].must_post("general", "before")
    parts = urlsplit(cluster.peers[0])
    address = (str(parts.hostname), int(parts.port or 0))
    own = identity.load(str(node.data_dir))
    assert own is not None
    cluster_id = own.cluster_id
    before = node.get("/raft").json()
    rng = random.Random(11)
    frames = b"".join(b"".join(encode(m)) for m in (TimeoutNow(2, 7), RequestVote(2, 1 << 61, 99, 99, False, False)))
    # Term 2⁶³ no node would encode.
    frames += frames.replace((1 << 61).to_bytes(8, "little"), (1 << 63).to_bytes(8, "little"))

    def attack() -> None:
        _send(address, Dialled(cluster_id, 2, 1, "h").request + frames)
        _send(address, Dialled("another", 2, 1, "h").request)
        _send(address, rng.randbytes(3000) + b"\r\n\r\n")
        _send(address, frames + b"\r\n\r\n")
        _wrong_key(address, cluster_id, frames)

    began = time.monotonic()
    for _ in range(20):
        attack()
    told = node.output.read_text()
    for _ in range(600):
        # What is no HTTP leaves cycles behind, which the collector takes some hundreds of at a time.
        _send(address, b"no HTTP\r\n\r\n")
    rss = _rss(node)
    for _ in range(100):
        attack()
    assert _rss(node) - rss < 2 << 20
    again = node.get("/raft").json()
    assert (again["Term"], again["Leader"]) == (before["Term"], before["Leader"])
    assert cluster[3].must_post("general", "after") == cluster[2].get("/rooms/general").json()[-1]["ID"]
    lines = [line for line in node.output.read_text().splitlines() if "Refused a connection" in line]
    assert told.count("Refused a connection") >= 3
    minutes = 1 + int((time.monotonic() - began) / 60)
    assert len(lines) <= 5 * minutes + 3, "each kind at most once a minute"
