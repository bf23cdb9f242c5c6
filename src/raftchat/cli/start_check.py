"""The part of `serve --check` that compares the options with the data directory and the machine's ports.

The node may be running, so nothing is written, and the ports that it has count as free.
"""

from __future__ import annotations

import contextlib
import os
import socket
from collections.abc import Sequence
from urllib.parse import urlsplit

import click

from raftchat import __version__
from raftchat._log import LogError
from raftchat.cli import admin_sockets, local_nodes, output
from raftchat.cli.domain_options import PORT_TAKEN
from raftchat.cli.join_options import needs_new_key
from raftchat.cli.node_ports import Addresses, bind_http, bind_peer
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import identity, incarnation, joined, lock_file, ownership, writable
from raftchat.datadir.errors import StorageError
from raftchat.net.public_ports import HTTP_PORT, HTTPS_PORT
from raftchat.node.membership.cluster_list import ClusterList
from raftchat.node.repair.at_start import newest_membership
from raftchat.peers.security import PeerFiles

_PRIVILEGED_PORTS = range(1024)
"""The service may bind these, but a check that runs as its user lacks that capability."""


def check(data_dir: str, own: Addresses, domain: str, *, authenticates: bool, joins: bool) -> None:
    """Print the version if the node could start, or raise NodeFailed.

    `authenticates`: the options name a cluster key or peer certificates.
    """
    _check_directory(data_dir, own.node_id, own.cluster, authenticates=authenticates)
    nodes, others = _ports_in_use(data_dir)
    untried = {*nodes, *_PRIVILEGED_PORTS}
    authenticates = authenticates or _would_have_key(data_dir, own.cluster)
    peer_port = urlsplit(own.peer_url).port
    peer = _hosts_of(bind_peer(own, authenticates=authenticates, joins=joins, any_port=peer_port in untried))
    http = _hosts_of(bind_http(own.hosts, 0 if own.port in untried else own.port))
    if own.port == peer_port and any(_overlap(one, other) for one in peer for other in http):
        raise NodeFailed(CANNOT_START, f"--port {own.port} is also the port of this node's peer URL {own.peer_url}")
    if domain and (taken := others & {HTTP_PORT, HTTPS_PORT}):
        raise NodeFailed(CANNOT_START, f"--domain: port {min(taken)} {PORT_TAKEN}")
    click.echo(f"The options are valid for raft-chat {__version__}")


def warn_of_bucket_keys(path: str) -> None:
    """Warn if the bucket's keys are missing or unusable. It is no error: a node starts without its bucket."""
    from raftchat.bucket import faults, keys  # Imported late: a node without the option has none of that package.

    try:
        keys.load(path)
    except faults.BucketFailed as failure:
        output.say(f"Warning: the node cannot use the bucket: {failure}. Correct --files-bucket-keys.", err=True)


def _hosts_of(sockets: list[socket.socket]) -> list[str]:
    """Close the sockets, and return the addresses that they were bound to."""
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(sock).getsockname()[0] for sock in sockets]


def _overlap(one: str, other: str) -> bool:
    """Whether listeners on these two addresses cannot share a port."""
    return one == other or ((":" in one) == (":" in other) and not {one, other}.isdisjoint(("0.0.0.0", "::")))


def _check_directory(data_dir: str, node_id: int, cluster: Sequence[str], *, authenticates: bool) -> None:
    """Raise NodeFailed if the directory belongs to another node, cannot be written, or does not fit --cluster."""
    with ownership.as_node_failure(data_dir):
        if (stored := identity.load(data_dir)) is None:
            return
        identity.check(stored, data_dir, node_id)
        writable.require_writable(data_dir)
        lacks_key = not (authenticates or os.path.exists(os.path.join(data_dir, joined.KEY_NAME)))
        if cluster[node_id - 1] != stored.own_url or (lacks_key and needs_new_key(data_dir, cluster)):
            writable.require_room_for_file(data_dir)
    with contextlib.suppress(StorageError, LogError, OSError, ValueError):  # A running node may replace these files.
        membership, is_recovering = newest_membership(data_dir, stored), bool(incarnation.why_recovering(data_dir))
        ClusterList(cluster, node_id, data_dir).check(stored, membership, recovering=is_recovering)


def _would_have_key(data_dir: str, cluster: Sequence[str]) -> bool:
    """Whether the directory has a cluster key, or a start would make one. Raises NodeFailed if it is unusable."""
    if not os.path.exists(path := os.path.join(data_dir, joined.KEY_NAME)):
        return needs_new_key(data_dir, cluster)
    # Only its owner may load the key, and root may be checking another user's node.
    return os.geteuid() != _user_of(data_dir) or PeerFiles(cluster_key=path).load().authenticates


def _user_of(data_dir: str) -> int:
    """Return the id of the user who last ran the node, or else this process's."""
    with contextlib.suppress(OSError):
        return os.stat(os.path.join(data_dir, lock_file.FILE_NAME)).st_uid
    return os.geteuid()


def _ports_in_use(data_dir: str) -> tuple[set[int], set[int]]:
    """Return the ports that the running node listens on, and those of other users' programs.

    If no admin socket tells the node's ports, as with a stopped node, all those of its user count.
    """
    uid, nodes, others = _user_of(data_dir), set[int](), set[int]()
    for address, user in local_nodes.tcp_listeners():
        (nodes if user == uid else others).add(int(address[-4:], 16))
    if (node := admin_sockets.node_of(data_dir)) and (stored := identity.load(data_dir)):
        nodes &= {urlsplit(node.url).port, urlsplit(stored.own_url).port}
    return nodes, others
