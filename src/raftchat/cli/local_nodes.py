"""Discovery of the nodes on this machine, through abstract Unix sockets.

Each node listens on a socket whose name contains its HTTP port. All users in the network namespace see the name, and it
disappears however the process ends (unix(7)).

Any user can create such a name, and a discovered node receives tokens and passwords. So a name can only point to a
loopback address, and the listener's user id comes from the kernel.
"""

from __future__ import annotations

import contextlib
import ipaddress
import math
import os
import re
import socket
import struct
import threading
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from raftchat.datadir.admin_handshake import credentials_of_peer

_PREFIX = "raft-chat"
_NAME = re.compile(rf" @({_PREFIX}/([0-9a-f]+)/([0-9]+)/(https?)/([46])/([0-9]+)/[0-9a-f]+)$", re.MULTILINE)
_LOOPBACK = {"4": "127.0.0.1", "6": "[::1]"}
_LISTING = "/proc/net/unix"
_TCP_TABLES = ("/proc/net/tcp", "/proc/net/tcp6")
_LISTEN_STATE = "0A"
_LOGIN_DEFS = "/etc/login.defs"
_FIRST_ORDINARY_UID = 1000
"""The default if login.defs has no UID_MIN."""
_BUSY_WAIT_S = 2.0
"""How long a command waits, in all, for sockets whose backlog is full."""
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
    sock = on_loopback(http)
    with contextlib.ExitStack() as stack:
        # The node also runs where abstract sockets are unavailable.
        with contextlib.suppress(OSError):
            if sock is not None:
                place = f"{4 if sock.family == socket.AF_INET else 6}/{sock.getsockname()[1]}"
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
    found = listed(_NAME)
    users = _listeners(name for name, *_ in found)
    return sorted(
        LocalNode(cluster, int(id), f"{scheme}://{_LOOPBACK[version]}:{port}", users[name])
        for name, cluster, id, scheme, version, port in found
        if name in users
    )


def listed(name: re.Pattern[str]) -> set[tuple[str, ...]]:
    """The groups of each match of `name` in the kernel's list of Unix sockets."""
    try:
        with open(_LISTING, encoding="utf-8", errors="replace") as file:
            # A socket's connections are listed under its name, too.
            return set(name.findall(file.read()))
    except OSError:
        return set()


def tcp_listeners() -> Iterator[tuple[str, int]]:
    """Yield the address of each listening TCP socket, as the kernel writes it, and the id of its user."""
    for path in _TCP_TABLES:
        with contextlib.suppress(OSError), open(path, encoding="ascii") as table:
            yield from ((fields[1], int(fields[7])) for fields in map(str.split, table) if fields[3] == _LISTEN_STATE)


def connections(names: Iterable[str]) -> Iterator[tuple[str, socket.socket]]:
    """Connect to each of these abstract sockets that accepts. A connection is closed when the next is asked for.

    Any user can fill a node's backlog, so busy sockets are waited for. They come last and share one time limit, because
    any user can also create sockets that never accept.
    """
    busy = []
    for name in names:
        with socket.socket(socket.AF_UNIX) as sock:
            sock.setblocking(False)
            if not (error := _connect(sock, name)):
                yield name, sock
            elif isinstance(error, BlockingIOError):
                busy.append(name)
    for name in busy:
        with socket.socket(socket.AF_UNIX) as sock:
            # With `settimeout`, a Unix socket would not wait for a place in the backlog.
            wait = struct.pack("ll", *divmod(math.ceil(_BUSY_WAIT_S * 1e6 / len(busy)), 10**6))
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, wait)
            if not _connect(sock, name):
                yield name, sock


def _connect(sock: socket.socket, name: str) -> OSError | None:
    try:
        sock.connect(f"\0{name}")
    except OSError as error:
        return error
    return None


def _accept(sock: socket.socket, ended: threading.Event) -> None:
    """Accept and close connections, so that the backlog stays empty. Clients connect only for SO_PEERCRED."""
    while not ended.is_set():
        try:
            sock.accept()[0].close()
        except OSError:  # `ended`, or there is no descriptor left.
            ended.wait(_RETRY_S)


def _listeners(names: Iterable[str]) -> dict[str, int]:
    """The user id of the listener of each socket that accepts a connection."""
    return {name: credentials_of_peer(sock).uid for name, sock in connections(names)}


def _first_ordinary_uid() -> int:
    """Lower user ids belong to system accounts (login.defs(5))."""
    try:
        with open(_LOGIN_DEFS, encoding="utf-8", errors="replace") as file:
            found = re.search(r"^\s*UID_MIN\s+([0-9]+)", file.read(), re.MULTILINE)
    except OSError:
        found = None
    return int(found[1]) if found else _FIRST_ORDINARY_UID


def on_loopback(http: Iterable[socket.socket]) -> socket.socket | None:
    """The socket that serves 127.0.0.1, or else ::1. IPv4 comes first, because the commands' default URL has it.

    If a socket is bound to another address, the same port on loopback may belong to another program.
    """
    for sock in sorted(http, key=lambda each: each.family != socket.AF_INET):
        address = ipaddress.ip_address(sock.getsockname()[0])
        if address.is_unspecified or str(address) in ("127.0.0.1", "::1"):
            return sock
    return None
