"""Chooses the addresses of the peer port, and warns if other machines cannot reach them.

A node listens on the addresses that its own URL resolves to. Some systems resolve the machine's name to loopback only
(Debian: 127.0.1.1). Then it listens on all addresses, if peers must authenticate and may be on other machines. It
does the same behind NAT, where its URL has the router's address.
"""

from __future__ import annotations

import logging
import socket
from collections.abc import Collection, Iterable
from urllib.parse import urlsplit

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.console.logs import LogThrottle
from raftchat.peers import nat
from raftchat.peers.listen import Address, AddressNotLocal, addresses_of, bind_all, is_loopback, is_name

log = logging.getLogger(__name__)

LOG_INTERVAL_S = 600.0
_WHAT = "peer port"
_REMEDY = "stop that, or change this node's URL in --cluster"
_EVERYWHERE: list[Address] = [(socket.AF_INET, ("0.0.0.0", 0)), (socket.AF_INET6, ("::", 0, 0, 0))]


def listen(
    url: str,
    others: Collection[str],
    *,
    authenticates: bool,
    shares_port: bool = False,
    joins: bool = False,
    any_port: bool = False,
    remedy: str = _REMEDY,
) -> list[socket.socket]:
    """Bind the peer port. `url` is this node's, `others` are the known members' URLs. `authenticates`: peers need a key
    or a certificate. `shares_port`: the HTTP API uses the same port on other addresses. `joins`: a cluster
    checks `url`. `any_port`: only try the addresses, on a port that the system chooses.

    Raises NodeFailed, with `remedy` if the port is taken.
    """
    host, port = _host_and_port(url)
    port = 0 if any_port else port
    addresses = addresses_of(host, port, what=_WHAT)
    loopback_only = all(is_loopback(str(address[0])) for _, address in addresses)
    if loopback_only and authenticates and not shares_port and is_name(host) and _some_elsewhere(others):
        sockets = _listen_everywhere(host, port, str(addresses[0][1][0]))
        if sockets:
            return sockets
    try:
        sockets = bind_all(addresses, host, port, what=_WHAT, remedy=remedy)
    except AddressNotLocal as error:
        own = next((other for other in others if nat.is_own(_host_and_port(other)[0])), "")
        if own or not any(nat.may_be_forwarded(str(address[0]), joins=joins) for _, address in addresses):
            hint = f", and {own} is of this machine" if own else ""
            by_id = "" if joins and not others else f". --id selects this node's URL in --cluster{hint}"
            raise NodeFailed(error.code, f"{error}{by_id}") from None
        if not authenticates:
            advice = "Correct --cluster or --id. Behind NAT, all nodes need the same --cluster-key-file"
            raise NodeFailed(error.code, f"{error}. {advice}") from None
        sockets = bind_all(_EVERYWHERE, host, port, what=_WHAT, remedy=remedy)
        log.log(logging.INFO if joins else logging.WARNING, "%s", nat_note(url))
    if not authenticates and not all(is_loopback(str(sock.getsockname()[0])) for sock in sockets):
        for sock in sockets:
            sock.close()
        raise NodeFailed(
            CANNOT_START,
            f"{_WHAT}: other machines can reach {url}, and anyone who can connect could change everything. Let the "
            "nodes prove that they belong together: `raft-chat key new cluster.key`, copy that file to every node, and "
            "start each with --cluster-key-file cluster.key; or keep to loopback addresses. If the others run "
            "already, copy their cluster.key instead, or join with a token from `raft-chat member invite`",
        )
    return sockets


def nat_note(url: str) -> str:
    """What the operator is told if the host of the node's URL is not an address of its machine."""
    host, port = _host_and_port(url)
    return (
        f"This machine has no address {host}, so the node assumes NAT, and listens for peers on all addresses. Unless "
        f"{host}:{port} is forwarded to this machine, correct --cluster or --id"
    )


def _listen_everywhere(host: str, port: int, own: str) -> list[socket.socket]:
    """Return no sockets if another program has the port on some address. It may be a tunnel for the peers."""
    try:
        sockets = bind_all(_EVERYWHERE, host, port, what=_WHAT, remedy=_REMEDY)
    except NodeFailed:
        return []
    log.info(
        "%s is %s on this machine, where no other machine can connect: listening for peers on all addresses", host, own
    )
    return sockets


def _some_elsewhere(urls: Iterable[str]) -> bool:
    """Whether a member may be on another machine. True without any URLs, since members may join later."""
    hosts = {_host_and_port(url)[0] for url in urls}
    return not hosts or not all(map(is_local, hosts))


def is_local(host: str) -> bool:
    try:
        found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    except socket.gaierror:
        return False
    return all(is_loopback(str(address[0])) for _, _, _, _, address in found)


def _host_and_port(url: str) -> tuple[str, int]:
    parts = urlsplit(url)
    assert parts.hostname is not None
    assert parts.port is not None
    return parts.hostname, parts.port


class LoopbackWarning:
    """Warns if this node listens on loopback only while a member is remote, which just sees "connection refused"."""

    def __init__(self, url: str, listens_on: Iterable[str], *, authenticates: bool) -> None:
        """`url` and `authenticates` are as in `listen`. `listens_on`: the bound addresses."""
        self._host = urlsplit(url).hostname or ""
        self._listens_on = list(listens_on)
        self._loopback_only = bool(self._listens_on) and all(map(is_loopback, self._listens_on))
        self._authenticates = authenticates
        self._throttle = LogThrottle(LOG_INTERVAL_S, 1)

    def found(self, peer: int, addresses: Collection[str], now_s: float) -> None:
        """Check the resolved addresses of another member."""
        elsewhere = [address for address in addresses if not is_loopback(address)]
        if self._loopback_only and elsewhere and self._throttle.seen(None, now_s) is not None:
            log.warning(
                "Other machines, such as that of node %d (%s), cannot connect to this node: it listens on %s only. %s",
                peer,
                elsewhere[0],
                ", ".join(self._listens_on),
                self._remedy(),
            )

    def _remedy(self) -> str:
        if not is_name(self._host):
            return (
                f"Its URL has {self._host}, which is local to each machine: give it one with a name or address "
                "that the others reach (docs/admin/cluster.md, 'Another host, address or port')"
            )
        if self._authenticates:
            return (
                f"{self._host} resolves to loopback, and another program has the port on the other addresses: stop "
                f"that, or have /etc/hosts give {self._host} the network address of this machine; then start it again"
            )
        return (
            "Start all nodes with the same --cluster-key-file (`raft-chat key new cluster.key` makes one): then it "
            "listens on all addresses"
        )
