"""Lets a backup ask the node of a data directory whether it has all committed entries.

The files cannot tell a quiet cluster from a node that is cut off. So the Raft process listens on an abstract Unix
socket that is named after the directory, and needs no address, token or certificate (`node/freshness.py`).
"""

from __future__ import annotations

import os
import socket
import struct

from raftchat.datadir import incarnation, removed

FRESH = b"fresh\n"
"""The node's only answer. Otherwise it closes the connection."""
WAIT_S = 30.0
_CREDENTIALS = struct.Struct("iII")
"""Process, user and group, as SO_PEERCRED gives them."""


def address(data_dir: str) -> str:
    status = os.stat(data_dir)
    return f"\0raft-chat-freshness/{status.st_dev}/{status.st_ino}"


def has_node(data_dir: str) -> bool:
    """Whether a node runs on this directory, in this container. Raises OSError."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as sock:
        return sock.connect_ex(address(data_dir)) == 0


def is_fresh(data_dir: str) -> bool | None:
    """Whether the log now has all that the cluster acknowledged before this call. None: unknown. Raises OSError."""
    if (answer := _ask(data_dir)) is not None:
        return answer
    is_removed = os.path.exists(os.path.join(data_dir, removed.FILE_NAME))
    return False if is_removed or incarnation.is_refilling(data_dir) else None


def _ask(data_dir: str) -> bool | None:
    """Ask the directory's running node whether it is up to date. Return None if there is no node to ask."""
    with socket.socket(socket.AF_UNIX) as sock:
        sock.settimeout(WAIT_S)
        try:
            sock.connect(address(data_dir))
            # Any user can listen on such a name.
            _, uid, _ = _CREDENTIALS.unpack(sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size))
            if uid not in (0, os.geteuid(), os.stat(data_dir).st_uid):
                return None
            return sock.recv(len(FRESH)) == FRESH
        except ConnectionRefusedError, PermissionError:
            return None
        except OSError:  # The node hangs, or has just ended.
            return False
