"""Sends requests about files to the other members, from threads, with the handshake of every peer connection."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from typing import Any

from raftchat.chat.files.commands import LEVEL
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
        self._timeout_s = config.transfer_timeout_ms / 1000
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

    @contextmanager
    def ask(self, peer: int, request: dict[str, Any]) -> Iterator[Answer]:
        """Raises one of `file_transfer.FAILURES`."""
        url = call_on_loop(self._loop, lambda: self._peers.url(peer) if self._peers.level(peer) >= LEVEL else None)
        if url is None:
            raise NotConnected("it is not connected")
        try:
            stream = blocking_connection.dial(url, self._timeout_s, self._security, partial(self._dialled, peer))
            with closing(stream):
                yield Answer(stream, request)
        except TimeoutError:
            self._timed_out_s[peer] = time.monotonic()
            raise

    def _dialled(self, peer: int, host: str) -> Dialled:
        identity, keys, nonce = self._identity, self._security.keys, self._security.nonce()
        return Dialled(
            identity.cluster_id, identity.member_id, peer, host, FILES, epoch=identity.epoch, keys=keys, nonce=nonce
        )
