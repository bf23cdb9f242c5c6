"""The peer transport of one or two nodes, on loopback sockets."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Coroutine
from random import Random
from typing import Any

import uvloop

from raftchat import _log
from raftchat.config import Config
from raftchat.peers.codec import WireMessage
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_protocol import Manifest
from raftchat.peers.transport import LocalNode, PeerEvents, Peers
from tests.support.waiting import until

CONFIG = Config(peer_redial_min_ms=5, peer_redial_max_ms=20, peer_handshake_timeout_ms=60_000, peer_handshakes_max=4)


class NoSnapshots:
    """Of a node that has none to give."""

    def manifests(self, index: int) -> list[Manifest]:
        return []

    def is_whole(self, manifest: Manifest) -> bool:
        raise AssertionError("there is none")

    def path(self, name: str) -> str:
        raise AssertionError("there is none")


class Node:
    """One node's `Peers` and what they told it."""

    def __init__(
        self,
        number: int,
        members: dict[int, str],
        config: Config = CONFIG,
        cluster: str = "c1",
        security: PeerSecurity | None = None,
    ) -> None:
        self.got: list[tuple[int, WireMessage]] = []
        self.broken: list[int] = []
        self.members = members
        self.peers = Peers(
            config,
            LocalNode(cluster, number, lambda: self.members),
            PeerEvents(
                lambda sender, message: self.got.append((sender, message)), self.broken.append, lambda *_: False
            ),
            Random(number),
            _log.parse_batch,
            NoSnapshots(),
            security=security,
        )

    def send(self, to: int, message: WireMessage) -> bool:
        sent = self.peers.send(to, message)
        self.peers.flush()
        return sent


def listen() -> socket.socket:
    sock = socket.create_server(("127.0.0.1", 0))
    sock.setblocking(False)
    return sock


def urls(sockets: dict[int, socket.socket]) -> dict[int, str]:
    return {number: f"http://127.0.0.1:{sock.getsockname()[1]}" for number, sock in sockets.items()}


def run(scenario: Coroutine[Any, Any, None]) -> None:
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(asyncio.wait_for(scenario, 60))


async def two(config: Config = CONFIG, security: PeerSecurity | None = None) -> tuple[Node, Node]:
    sockets = {1: listen(), 2: listen()}
    nodes = {number: Node(number, urls(sockets), config, security=security) for number in sockets}
    for number, node in nodes.items():
        await node.peers.start([sockets[number]])
    one, other = nodes.values()
    await until("connected", lambda: one.peers.connected(2) and other.peers.connected(1))
    return one, other
