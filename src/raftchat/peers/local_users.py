"""Keeps the machine's other users out of a cluster that has no key or certificates.

Its nodes all listen on loopback, so the kernel tells who is at the other end. Only root and the node's own user count.
"""

from __future__ import annotations

import os
import socket

from raftchat.net.socket_owner import owner_of_listener, owner_of_peer, tells_owners
from raftchat.peers.handshake_messages import HandshakeFailed

OTHER_USER = (
    "Without a key, all nodes must be run by one user of one machine. Give them the same --cluster-key-file "
    "(`raft-chat key new`)."
)
_TCP_ESTABLISHED = 1


def is_from_stranger(sock: socket.socket) -> bool:
    """Whether another user has opened this accepted connection. One that is closed already may be anybody's."""
    return owner_of_peer(sock) not in (0, os.geteuid()) and tells_owners(sock)


def is_abandoned(sock: socket.socket) -> bool:
    """Whether the caller has closed this accepted connection, so that the kernel no longer tells who that was."""
    return (
        owner_of_peer(sock) is None and sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] != _TCP_ESTABLISHED
    )


def require_own_listener(sock: socket.socket) -> None:
    """Raises HandshakeFailed if another user has taken the port that `sock` is connected to, to be sent the log."""
    if (owner := owner_of_listener(sock)) not in (None, 0, os.geteuid()):
        raise HandshakeFailed(f"user {owner} listens on its port. {OTHER_USER}")
