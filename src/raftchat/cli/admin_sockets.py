"""Names, finds and connects to the admin sockets of the nodes on this machine (`datadir/admin_handshake.py`).

A socket's name contains the address of its node's HTTP port. Any user can create such a name, so a socket counts only
if its user also listens on that port. A command thus tells it nothing that it would not have sent there by HTTP.

A command must run inside the node's container to find the socket. Otherwise it asks over HTTP, as a guest.
"""

from __future__ import annotations

import contextlib
import os
import re
import socket
import struct
from collections.abc import Iterator, Sequence
from ipaddress import ip_address
from typing import NamedTuple

from raftchat.cli import local_nodes
from raftchat.cli.local_nodes import LocalNode
from raftchat.datadir.admin_handshake import NotAdmitted, credentials_of_peer, open_lock, prove_access

_PREFIX = "raft-chat-admin"
_NAME = re.compile(
    rf" @({_PREFIX}/([0-9a-f]+)/([0-9]+)/(https?)/((?:[0-9A-F]{{8}}|[0-9A-F]{{32}}):[0-9A-F]{{4}})/[0-9a-f]+)$",
    re.MULTILINE,
)
_CLUSTER_DIGITS = 16
"""How much of the cluster's ID a name holds. A name has at most 107 bytes."""


class AdminSocket(NamedTuple):
    node: LocalNode
    name: str


@contextlib.contextmanager
def listening(cluster_id: str, node_id: int, scheme: str, http: Sequence[socket.socket]) -> Iterator[list[int]]:
    """Open a node's admin socket, and yield its descriptor. The list is empty where Unix sockets are forbidden."""
    host, port = (local_nodes.on_loopback(http) or http[0]).getsockname()[:2]
    address = "".join(f"{word:08X}" for (word,) in struct.iter_unpack("=I", ip_address(host).packed))
    # The end is random, so that nobody can take the name first.
    name = f"{_PREFIX}/{cluster_id[:_CLUSTER_DIGITS]}/{node_id}/{scheme}/{address}:{port:04X}/{os.urandom(8).hex()}"
    with contextlib.ExitStack() as stack:
        fds = []
        with contextlib.suppress(OSError):
            sock = stack.enter_context(socket.socket(socket.AF_UNIX))
            sock.bind(f"\0{name}")
            sock.listen()
            fds.append(sock.fileno())
        yield fds


def find() -> list[AdminSocket]:
    """The admin sockets of all users, by cluster and node. `connect` checks that the port's user really listens."""
    names = local_nodes.listed(_NAME)
    users = _users_listening_at({address for *_, address in names})
    return sorted(
        AdminSocket(LocalNode(cluster, int(id), _url(scheme, address), users[address]), name)
        for name, cluster, id, scheme, address in names
        if address in users
    )


def running() -> list[LocalNode]:
    """The nodes that have an admin socket, including those that serve no loopback address."""
    return [node for node, _ in _connections(find())]


def node_of(data_dir: str) -> LocalNode | None:
    """The node that runs on this data directory. None if it has no admin socket, or the directory cannot be read."""
    for node, sock in _connections(find()):
        with contextlib.suppress(NotAdmitted):
            os.close(open_lock(data_dir, credentials_of_peer(sock)))
            return node
    return None


def connect(url: str, timeout_s: float) -> socket.socket | None:
    """Connect to the admin socket of the node at `url`, ready for HTTP. Return None if it has none for this user.

    Raises NotAdmitted, or OSError if the node does not answer.
    """
    refusal = None
    for _, sock in _connections([each for each in find() if each.node.url == url and may_use(each.node)]):
        sock.settimeout(timeout_s)
        try:
            prove_access(sock)
            return sock.dup()
        except NotAdmitted as error:
            refusal = error
    if refusal is not None:
        raise refusal
    return None


def may_use(node: LocalNode) -> bool:
    """Whether this process runs as root or as the node's user."""
    return os.geteuid() in (0, node.uid)


def _connections(sockets: list[AdminSocket]) -> Iterator[tuple[LocalNode, socket.socket]]:
    nodes = {name: node for node, name in sockets}
    for name, sock in local_nodes.connections(nodes):
        if credentials_of_peer(sock).uid == nodes[name].uid:
            yield nodes[name], sock


def _users_listening_at(addresses: set[str]) -> dict[str, int]:
    """The user who listens at each of these TCP addresses, which are written as the kernel lists them."""
    users: dict[str, int] = {}
    listeners = (each for each in local_nodes.tcp_listeners() if each[0] in addresses)
    # Listeners come first, and a busy server has many thousands of further lines.
    while len(users) < len(addresses) and (found := next(listeners, None)):
        users.update([found])
    return users


def _url(scheme: str, listed: str) -> str:
    digits, _, port = listed.partition(":")
    address = ip_address(b"".join(struct.pack("=I", int(word, 16)) for word in re.findall(".{8}", digits)))
    if address.is_unspecified:
        address = ip_address("127.0.0.1" if address.version == 4 else "::1")
    return f"{scheme}://{address if address.version == 4 else f'[{address}]'}:{int(port, 16)}"
