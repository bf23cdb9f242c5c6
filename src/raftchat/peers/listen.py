"""Binds a node's listening sockets, and explains failures to the operator.

The supervisor binds them once, for all its children. `peer_port.py` chooses the addresses for peers.
"""

from __future__ import annotations

import errno
import ipaddress
import logging
import socket
import time
from collections.abc import Iterable, Sequence

from raftchat.console.exits import CANNOT_START, NodeFailed

log = logging.getLogger(__name__)

BACKLOG = 4096
RESOLVE_TIMEOUT_S = 30.0
"""A machine that has just started may not know its own name yet."""
RETRY_INTERVAL_S = 0.5

Address = tuple[int, tuple[object, ...]]
"""Family, and what `bind` takes."""
_NOT_LOCAL = (errno.EADDRNOTAVAIL, errno.EAFNOSUPPORT)


class AddressNotLocal(NodeFailed):
    """None of the host's addresses belongs to this machine."""


def bind(host: str, port: int, *, what: str, remedy: str) -> list[socket.socket]:
    """Listening sockets for every address of `host`, non-blocking. Raises NodeFailed with the remedy."""
    return bind_all(addresses_of(host, port, what=what), host, port, what=what, remedy=remedy)


def addresses_of(host: str, port: int, *, what: str) -> list[Address]:
    """Resolve `host`, retrying a name for some time. Raises NodeFailed."""
    give_up_s = time.monotonic() + (RESOLVE_TIMEOUT_S if is_name(host) else 0)
    warned = False
    while True:
        try:
            found = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE)
            return [(family, address) for family, _, _, _, address in dict.fromkeys(found)]
        except socket.gaierror as error:
            problem = f"{what}: {host} has no address on this machine ({error.strerror})"
        if time.monotonic() >= give_up_s:
            raise NodeFailed(CANNOT_START, f"{problem}; correct the name, or add it to /etc/hosts or DNS")
        if not warned:
            log.warning("%s yet, trying for %d s", problem, RESOLVE_TIMEOUT_S)
            warned = True
        time.sleep(RETRY_INTERVAL_S)


def bind_all(addresses: Sequence[Address], host: str, port: int, *, what: str, remedy: str) -> list[socket.socket]:
    """Listen at one port on those of the addresses that this machine has. `host` is only for error messages.

    "localhost" may stand for an IPv6 address that this machine does not have, a name for several machines' addresses.
    """
    sockets: list[socket.socket] = []
    for family, address in addresses:
        try:
            sockets.append(_bind(family, (address[0], port, *address[2:])))
        except OSError as error:
            if error.errno in _NOT_LOCAL:
                continue
            for sock in sockets:
                sock.close()
            if error.errno == errno.EADDRINUSE:
                raise NodeFailed(
                    CANNOT_START, f"{what}: {host}:{port} is in use by another program; {remedy}"
                ) from None
            raise NodeFailed(CANNOT_START, f"{what}: cannot listen on {host}:{port}: {error.strerror}") from None
        port = sockets[0].getsockname()[1]  # 0: the system's choice, the same for all addresses
    if not sockets:
        known = ", ".join(dict.fromkeys(str(address[0]) for _, address in addresses))
        resolves = f"{host} is {known}, and " if is_name(host) else ""
        advice = "; is this the machine that it names? If so, correct the name in /etc/hosts or DNS" if resolves else ""
        raise AddressNotLocal(
            CANNOT_START,
            f"{what}: {resolves}this machine has no address {known} (`ip addr` shows those it has){advice}",
        )
    return sockets


def _bind(family: int, address: tuple[object, ...]) -> socket.socket:
    sock = socket.socket(family, socket.SOCK_STREAM)
    try:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        if family == socket.AF_INET6:
            sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        sock.bind(address)
        sock.listen(BACKLOG)
        sock.setblocking(False)
    except OSError:
        sock.close()
        raise
    return sock


def is_name(host: str) -> bool:
    """Whether `host` may resolve differently on each machine: neither an IP address nor localhost (RFC 6761)."""
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return host != "localhost" and not host.endswith(".localhost")
    return False


def is_loopback(host: str) -> bool:
    """Whether nobody outside this machine can connect to it."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


def shown(sockets: Iterable[socket.socket]) -> str:
    """The sockets' addresses as text."""
    return ", ".join(address_text(sock.getsockname()) for sock in sockets)


def address_text(address: tuple[object, ...]) -> str:
    """`127.0.0.1:4711`, `[::1]:4711`."""
    host, port = str(address[0]), address[1]
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
