"""The part of `serve --check` that compares the options with the data directory and the machine's ports.

The node may be running, so nothing is written, and a port that its user listens on counts as the node's own.
"""

from __future__ import annotations

import contextlib
import os
import socket
from collections.abc import Callable, Sequence

from raftchat._log import LogError
from raftchat.cli import local_nodes
from raftchat.cli.domain_options import PORT_TAKEN
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import identity, incarnation, lock, ownership
from raftchat.datadir.errors import StorageError
from raftchat.node.membership.cluster_list import ClusterList
from raftchat.node.repair.at_start import newest_membership
from raftchat.public_ports import HTTP_PORT, HTTPS_PORT


def check_directory(data_dir: str, node_id: int, cluster: Sequence[str]) -> None:
    """Raise NodeFailed if the directory belongs to another node, or does not fit --cluster."""
    with ownership.as_node_failure(data_dir):
        if (stored := identity.load(data_dir)) is None:
            return
        identity.check(stored, data_dir, node_id)
    with contextlib.suppress(StorageError, LogError, OSError, ValueError):  # A running node may replace these files.
        membership, is_recovering = newest_membership(data_dir, stored), bool(incarnation.why_recovering(data_dir))
        ClusterList(cluster, node_id, data_dir).check(stored, membership, recovering=is_recovering)


def check_free_ports(data_dir: str, port: int, domain: str, bind: Callable[[int], list[socket.socket]]) -> None:
    """Raise NodeFailed if another user's program has one of the node's ports, or --host is not of this machine.

    `bind(port)` listens on all addresses of --host, and raises NodeFailed.
    """
    uid = os.geteuid()
    with contextlib.suppress(OSError):
        uid = os.stat(os.path.join(data_dir, lock.FILE_NAME)).st_uid
    listeners = {(int(address[-4:], 16), user) for address, user in local_nodes.tcp_listeners()}
    is_low = port < 1024  # The service may bind such a port, but this process lacks its capability.
    for sock in bind(0 if is_low or (port, uid) in listeners else port):
        sock.close()
    for each in (HTTP_PORT, HTTPS_PORT) if domain else ():
        if any(taken == each and user != uid for taken, user in listeners):
            raise NodeFailed(CANNOT_START, f"--domain: port {each} {PORT_TAKEN}")
