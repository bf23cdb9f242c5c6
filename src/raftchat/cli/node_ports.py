"""Binds the ports that a node's options name: that of the HTTP API, and that for peers."""

from __future__ import annotations

import logging
import socket
from typing import NamedTuple
from urllib.parse import urlsplit

import click

from raftchat.peers import peer_port
from raftchat.peers.listen import bind, is_loopback, is_name

log = logging.getLogger(__name__)


class Addresses(NamedTuple):
    """The values of --id, --cluster, --host and --port."""

    node_id: int
    cluster: list[str]
    hosts: list[str]
    port: int

    @property
    def peer_url(self) -> str:
        return self.cluster[self.node_id - 1]


def bind_http(hosts: list[str], port: int) -> list[socket.socket]:
    """Listen on the same port of all `hosts`. Raises NodeFailed."""
    remedy = "stop that, or choose another --port"
    if len(hosts) > 1:
        remedy += "; --host must not name an address twice, nor others beside 0.0.0.0"
    sockets: list[socket.socket] = []
    # IPv6 sockets take no IPv4 here. In a longer list, the other hosts say which IPv4 addresses are meant.
    for host in ["::", "0.0.0.0"] if hosts == ["::"] else hosts:
        bound = bind(host, port, what="HTTP port", remedy=remedy)
        if is_name(host) and all(is_loopback(str(sock.getsockname()[0])) for sock in bound):
            log.warning(
                "Clients on other machines cannot connect: --host %s is %s on this machine. Give --host its network "
                "address, or correct the name in /etc/hosts",
                host,
                bound[0].getsockname()[0],
            )
        sockets += bound
        port = sockets[0].getsockname()[1]  # 0: the system's choice
    return sockets


def bind_peer(own: Addresses, *, authenticates: bool, joins: bool, any_port: bool = False) -> list[socket.socket]:
    """Listen for peers, as `peer_port.listen` does. Raises NodeFailed, or UsageError for the HTTP API's address."""
    url, parts = own.peer_url, urlsplit(own.peer_url)
    others, shares_port = [other for other in own.cluster if other not in ("", url)], parts.port == own.port
    if shares_port and parts.hostname in own.hosts:
        raise click.UsageError(f"--port {own.port} is also the port of this node's peer URL {url}: choose another one")
    return peer_port.listen(
        url, others, authenticates=authenticates, shares_port=shares_port, joins=joins, any_port=any_port
    )
