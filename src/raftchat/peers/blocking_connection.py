"""Blocking outgoing peer connections, with their handshake, for fetching snapshots and cluster information."""

from __future__ import annotations

import os
import socket
from collections.abc import Callable
from contextlib import closing
from urllib.parse import urlsplit

from msgspec.structs import replace

from raftchat.datadir.histories import History
from raftchat.net.dialling import create_connection
from raftchat.peers import handshake
from raftchat.peers.handshake import ClusterInfo, Dialled, Welcome
from raftchat.peers.key_proof import Mac
from raftchat.peers.key_tls import SERVER_NAME
from raftchat.peers.local_users import require_own_listener
from raftchat.peers.security import PeerSecurity

READ_SIZE_BYTES = 65536


class PeerStream:
    """An established connection. Reads raise OSError: TimeoutError, or ConnectionError if the peer closed it."""

    def __init__(self, sock: socket.socket, welcome: Welcome) -> None:
        self._sock = sock
        self._early = welcome.trailing
        session = welcome.session
        self.sending: Mac | None = session.dialled if session is not None else None
        self.receiving: Mac | None = session.accepted if session is not None else None
        """The MACs of both directions are None without a cluster key."""

    def close(self) -> None:
        self._sock.close()

    def send(self, data: bytes) -> None:
        self._sock.sendall(data)

    def read(self) -> bytes:
        """Return the available bytes, at least one."""
        if self._early:
            data, self._early = self._early, b""
            return data
        data = self._sock.recv(READ_SIZE_BYTES)
        if not data:
            raise ConnectionError("the connection was closed in the middle of an answer")
        return data

    def read_into(self, view: memoryview) -> int:
        """Read at least one byte, and return the count."""
        if self._early:
            count = min(len(view), len(self._early))
            view[:count], self._early = self._early[:count], self._early[count:]
            return count
        count = self._sock.recv_into(view)
        if not count:
            raise ConnectionError("the connection was closed in the middle of a file")
        return count


def dial(url: str, timeout_s: float, security: PeerSecurity, dialled: Callable[[str], Dialled]) -> PeerStream:
    """Connect and run the handshake that `dialled(host)` creates. Raises OSError, HandshakeFailed."""
    sock, outcome = _handshake(url, timeout_s, security, dialled)
    if not isinstance(outcome, Welcome):
        sock.close()
        raise handshake.HandshakeFailed("the answer is not a node's: no upgrade")
    return PeerStream(sock, outcome)


def ask(url: str, timeout_s: float, security: PeerSecurity, node_id: int, history: History | None = None) -> bytes:
    """Return the JSON of `GET /raft/cluster` from the node at `url`. Raises OSError, HandshakeFailed."""

    def dialled(host: str) -> Dialled:
        keys, nonce = security.keys, security.nonce()
        return Dialled("", node_id, 0, host, handshake.CLUSTER, keys=keys, nonce=nonce, history=history)

    sock, outcome = _handshake(url, timeout_s, security, dialled)
    with closing(sock):
        if not isinstance(outcome, ClusterInfo):
            raise handshake.HandshakeFailed("the answer is not a node's: an upgrade that nobody asked for")
        return outcome.body


def _handshake(
    url: str, timeout_s: float, security: PeerSecurity, make: Callable[[str], Dialled]
) -> tuple[socket.socket, Welcome | ClusterInfo]:
    parts = urlsplit(url)
    assert parts.hostname is not None, url
    sock = create_connection(parts.hostname, parts.port or 80, timeout_s)
    try:
        # Root's commands, such as `recover`, act for a node of any user.
        if not security.authenticates and os.geteuid() != 0:
            require_own_listener(sock)
        if security.wants_tls(parts.scheme):
            assert security.tls is not None
            sock = security.tls.dials.wrap_socket(sock, server_hostname=parts.hostname)
        dialled = make(parts.netloc)
        sock.sendall(dialled.request)
        while True:
            outcome = dialled.feed(sock.recv(READ_SIZE_BYTES))
            if isinstance(outcome, handshake.Continue):
                sock.sendall(outcome.data)
            elif isinstance(outcome, Welcome) and outcome.tls is not None:
                return outcome.tls.wrap_socket(sock, server_hostname=SERVER_NAME), replace(outcome, trailing=b"")
            elif outcome is not None:
                return sock, outcome
    except BaseException:
        sock.close()
        raise
