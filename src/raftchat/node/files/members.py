"""Sends requests about files and repairs to the other members, from threads, each with a handshake."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any

from raftchat.config import Config
from raftchat.datadir.identity import Identity
from raftchat.ipc.event_loop import call_on_loop
from raftchat.node.driver import Driver
from raftchat.peers import blocking_connection
from raftchat.peers.file_transfer import Answer
from raftchat.peers.handshake import Dialled
from raftchat.peers.handshake_messages import FILES
from raftchat.peers.security import PeerSecurity
from raftchat.peers.transport import Peers
from raftchat.raft import Raft


class NotConnected(ConnectionError):
    pass


class Members:
    def __init__(
        self, config: Config, identity: Identity, raft: Raft, driver: Driver, peers: Peers, security: PeerSecurity
    ) -> None:
        self._config = config
        self._identity = identity
        self._raft = raft
        self._driver = driver
        self._peers = peers
        self._security = security
        self._loop = asyncio.get_running_loop()
        self._timed_out_s: dict[int, float] = {}

    def others(self) -> list[int]:
        """A member that timed out comes last, so that a hung one does not delay every file. The leader comes after the
        followers, because every post needs its link."""
        raft = self._raft
        others, leader = call_on_loop(self._loop, lambda: (raft.possible_members.keys() - {raft.node_id}, raft.leader))
        return sorted(others, key=lambda peer: (self._timed_out_s.get(peer, 0.0), peer == leader))

    def are_current(self) -> bool:
        """Whether `others` are today's members. A node that catches up goes through those of the past."""
        return self._driver.caught_up

    def is_in_past(self, index: int) -> bool:
        return self._driver.is_in_past(index)

    @contextmanager
    def ask(self, peer: int, request: dict[str, Any]) -> Iterator[Answer]:
        """Raises one of `file_transfer.FAILURES`."""
        url = call_on_loop(self._loop, lambda: self._peers.url(peer) if self._peers.connected(peer) else None)
        if url is None:
            raise NotConnected("it is not connected")
        try:
            with ask_at(self._config, self._identity, self._security, peer, url, request) as answer:
                yield answer
        except TimeoutError:
            self._timed_out_s[peer] = time.monotonic()
            raise


@contextmanager
def ask_at(
    config: Config, own: Identity, security: PeerSecurity, peer: int, url: str, request: dict[str, Any]
) -> Iterator[Answer]:
    """Raises one of `file_transfer.FAILURES`."""

    def dialled(host: str) -> Dialled:
        keys, nonce = security.keys, security.nonce()
        return Dialled(own.cluster_id, own.member_id, peer, host, FILES, epoch=own.epoch, keys=keys, nonce=nonce)

    with closing(blocking_connection.dial(url, config.transfer_timeout_ms / 1000, security, dialled)) as stream:
        yield Answer(stream, request)
