"""Lets a node with an empty directory find its cluster by the calls of the other members.

They dial a missing member about once a second, and their handshake names their own URL. So the node needs no list of
them. A node on loopback, as in development, should start without waiting for such a call. Therefore whoever dials shows
the port in the name of an abstract Unix socket, which the whole machine can see at once.
"""

from __future__ import annotations

import contextlib
import os
import socket
import threading
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NoReturn
from urllib.parse import urlsplit

from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.peers.listen import is_loopback

if TYPE_CHECKING:
    from raftchat.peers.handshake_messages import Call
    from raftchat.peers.security import PeerSecurity

WAIT_S = 3.0
"""The longest pause between two packets of a member that dials: two seconds within an attempt, and one after it."""
_SIGN = "raft-chat-dials"


@contextlib.contextmanager
def showing_dial(url: str) -> Iterator[None]:
    """Show to this machine that a member is expected at the port of `url`, for the time of the block."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # Not every system has abstract sockets.
            sign = stack.enter_context(socket.socket(socket.AF_UNIX))
            sign.bind(f"\0{_SIGN}/{urlsplit(url).port}/{os.urandom(8).hex()}")
        yield


def may_be_called(listening: Sequence[socket.socket]) -> bool:
    """Whether members of a cluster may be dialling these sockets."""
    if not all(is_loopback(sock.getsockname()[0]) for sock in listening):
        return True
    with contextlib.suppress(OSError), open("/proc/net/unix", "rb") as names:
        return f" @{_SIGN}/{listening[0].getsockname()[1]}/".encode() in names.read()
    return False


class Calls:
    """Collects the calls at the peer port of a node that has not started yet."""

    def __init__(self, listening: Sequence[socket.socket], node_id: int, security: PeerSecurity) -> None:
        self._listening = listening
        self._node_id = node_id
        self._security = security
        self._has_news = threading.Event()
        self.urls: list[str] = []
        """The peer URLs of the callers that have proved the cluster key."""
        self.unproved: Call | None = None
        """The last call without that proof."""

    def listen(self, duration_s: float) -> None:
        """Take calls for this long, or until `urls` grows."""
        # Imported late: they are rarely needed, and would delay every start.
        from raftchat.peers.handshake import Accepted
        from raftchat.peers.repair_port import serving_repairs

        def accepted() -> Accepted:
            keys, nonce = self._security.keys, self._security.nonce()
            return Accepted("", self._node_id, tuple, keys=keys, nonce=nonce, on_call=self._note)

        def no_repair(*_: object) -> NoReturn:
            raise AssertionError("a handshake without a cluster id welcomes nobody")

        with serving_repairs([sock.fileno() for sock in self._listening], accepted, self._security, no_repair, WAIT_S):
            self._has_news.wait(duration_s)
        self._has_news.clear()

    def _note(self, call: Call) -> None:
        if not call.is_proved:
            self.unproved = call
        elif call.url not in self.urls:
            self.urls.append(call.url)
            self._has_news.set()


def lacks_key(call: Call, key_path: str) -> NodeFailed:
    """Return the error for an empty node that is called with another key. systemd does not restart after it."""
    place = f"to {key_path}" if key_path else "here, name it in --cluster-key-file"
    return NodeFailed(
        CORRUPT,
        f"it has no messages, and node {call.node} at {call.url} calls it as a member of a cluster whose key it lacks. "
        "So it begins no second chat.\n"
        f"To get everything back, copy cluster.key from another of your nodes {place}, and start this node again. "
        "That file is in /etc/raft-chat, or in the node's data directory.\n"
        "If you want a new chat, stop the nodes that call, or choose another port in --cluster. If you have no other "
        "nodes, the caller is a stranger: close that port in your firewall",
    )
