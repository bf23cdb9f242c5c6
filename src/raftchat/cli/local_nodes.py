"""Discovery of the nodes on this machine, through abstract Unix sockets.

Each node listens on a socket whose name contains its HTTP port. All users in the network namespace see the name, and it
disappears however the process ends (unix(7)). Nodes of older versions have no such socket.

Any user can create such a name, and a discovered node receives tokens and passwords. So a name can only point to a
loopback address, and the listener's user id comes from the kernel.
"""

from __future__ import annotations

import contextlib
import ipaddress
import os
import re
import socket
import struct
import threading
from collections.abc import Iterable, Iterator
from typing import NamedTuple

_PREFIX = "raft-chat"
_NAME = re.compile(rf" @({_PREFIX}/([0-9a-f]+)/([0-9]+)/(https?)/([46])/([0-9]+)/[0-9a-f]+)$", re.MULTILINE)
_LOOPBACK = {"4": "127.0.0.1", "6": "[::1]"}
_LISTING = "/proc/net/unix"
_LOGIN_DEFS = "/etc/login.defs"
_FIRST_ORDINARY_UID = 1000
"""The default if login.defs has no UID_MIN."""
_CREDENTIALS = struct.Struct("iII")
"""Process, user and group, as SO_PEERCRED gives them."""
_RETRY_S = 0.1


class LocalNode(NamedTuple):
    cluster: str
    id: int
    url: str
    uid: int
    """The user who runs the node."""

    @property
    def is_trusted(self) -> bool:
        """Whether root, a system account or the current user runs the node."""
        return self.uid == os.geteuid() or self.uid < _first_ordinary_uid()


@contextlib.contextmanager
def announced(cluster_id: str, node_id: int, scheme: str, http: Iterable[socket.socket]) -> Iterator[None]:
    """Make the node discoverable during this block, if one of its `http` sockets serves a loopback address."""
    place = _place(http)
    with contextlib.ExitStack() as stack:
        # The node also runs where abstract sockets are unavailable.
        with contextlib.suppress(OSError):
            if place is not None:
                # The end is random, so that nobody can take the name first.
                name = f"{_PREFIX}/{cluster_id}/{node_id}/{scheme}/{place}/{os.urandom(8).hex()}"
                stack.enter_context(_listening(name))
        yield


@contextlib.contextmanager
def _listening(name: str) -> Iterator[None]:
    ended = threading.Event()
    with socket.socket(socket.AF_UNIX) as sock:
        sock.bind(f"\0{name}")
        sock.listen()
        thread = threading.Thread(target=_accept, args=(sock, ended), name="local nodes", daemon=True)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            sock.shutdown(socket.SHUT_RDWR)
            thread.join()


def running() -> list[LocalNode]:
    """The nodes of all users, sorted by cluster and id."""
    try:
        with open(_LISTING, encoding="utf-8", errors="replace") as file:
            # A socket's connections are listed under its name, too.
            found = set(_NAME.findall(file.read()))
    except OSError:
        return []
    return sorted(
        LocalNode(cluster, int(id), f"{scheme}://{_LOOPBACK[version]}:{port}", uid)
        for name, cluster, id, scheme, version, port in found
        if (uid := _listener(name)) is not None
    )


def _accept(sock: socket.socket, ended: threading.Event) -> None:
    """Accept and close connections, so that the backlog stays empty. Clients connect only for SO_PEERCRED."""
    while not ended.is_set():
        try:
            sock.accept()[0].close()
        except OSError:  # `ended`, or there is no descriptor left.
            ended.wait(_RETRY_S)


def _listener(name: str) -> int | None:
    """The user id of the socket's listener, or None if connecting fails."""
    with socket.socket(socket.AF_UNIX) as sock:
        sock.setblocking(False)
        try:
            sock.connect(f"\0{name}")
        except OSError:
            return None
        _, uid, _ = _CREDENTIALS.unpack(sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size))
        return int(uid)


def _first_ordinary_uid() -> int:
    """Lower user ids belong to system accounts (login.defs(5))."""
    try:
        with open(_LOGIN_DEFS, encoding="utf-8", errors="replace") as file:
            found = re.search(r"^\s*UID_MIN\s+([0-9]+)", file.read(), re.MULTILINE)
    except OSError:
        found = None
    return int(found[1]) if found else _FIRST_ORDINARY_UID


def _place(http: Iterable[socket.socket]) -> str | None:
    """IP version and port of the first socket that serves 127.0.0.1 or ::1.

    If a socket is bound to another address, the same port on loopback may belong to another program.
    """
    for sock in http:
        host, port = sock.getsockname()[:2]
        address = ipaddress.ip_address(host)
        if address.is_unspecified or str(address) in ("127.0.0.1", "::1"):
            return f"{address.version}/{port}"
    return None
