"""Tells an address that a router may forward to this machine (1:1 NAT) from a mistyped one. It sends no packet."""

from __future__ import annotations

import socket
from ipaddress import ip_address, ip_network

_PRIVATE = [ip_network(each) for each in ("10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16")]


def may_be_forwarded(address: str, *, joins: bool) -> bool:
    """Whether `address`, which this machine does not have, may still lead to it.

    That holds for a public IPv4 address beyond the router of a machine with a private one. If the node `joins`, its
    cluster checks the address, so any beyond the router will do.
    """
    own = _source_for(address)
    if not own or _source_for(address, without_router=True):
        return False
    return joins or needs_nat(own, address)


def needs_nat(source: str, destination: str) -> bool:
    """Whether the first address is private, and the second one public."""
    return _is_private(source) and not _is_private(destination)


def is_own(host: str) -> bool:
    """Whether `host` is an IPv4 address of this machine, or a name for one."""
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.bind(socket.getaddrinfo(host, 0, socket.AF_INET, socket.SOCK_STREAM)[0][4][:2])
    except OSError:
        return False
    return True


def _is_private(address: str) -> bool:
    return any(ip_address(address) in network for network in _PRIVATE)


def _source_for(address: str, *, without_router: bool = False) -> str:
    """The IPv4 address from which this machine would send to `address`. Empty: it has no route there."""
    try:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_DONTROUTE, without_router)
            sock.connect((address, 9))
            return str(sock.getsockname()[0])
    except OSError:
        return ""
