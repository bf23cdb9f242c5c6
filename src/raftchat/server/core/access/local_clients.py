"""Decides whether a request comes from the operator: from root or the node's own user, directly, on this machine.

A proxy on this machine connects from loopback for any visitor, and need not add a header. But it runs as a user of its
own, and the kernel tells which. Does not know what a local client may do (`administration.py`).
"""

from __future__ import annotations

import contextlib
import os
import pwd
from functools import cache, lru_cache
from ipaddress import IPv6Address, ip_address
from pathlib import Path
from urllib.parse import urlsplit

from starlette.types import Scope

from raftchat.net.socket_owner import PEER
from raftchat.server.core.access.caller import Place, SocketClient
from raftchat.server.core.http.host_and_tls import is_tls

_PROXY_HEADERS = (b"forwarded", b"via", b"x-forwarded-", b"x-real-ip")
"""Prefixes of the headers that reveal a proxy (RFC 7239, RFC 9110, and convention)."""
_PROXY_ACCOUNTS = frozenset(("www-data", "caddy", "haproxy", "nginx", "apache", "http", "wwwrun"))
"""The users as which distributions run web servers."""
_UID_MAP = Path("/proc/self/uid_map")
_OVERFLOW_UID = Path("/proc/sys/kernel/overflowuid")
_ALL_USERS_MAPPED = ["0", "0", "4294967295"]


def place_of(scope: Scope) -> Place:
    """Host is examined even over TLS. That detects a proxy which passes on its client's Host and adds no header."""
    if isinstance(scope.get("client"), SocketClient):
        return Place.ADMIN_SOCKET
    if not is_local_client(scope):
        return Place.ELSEWHERE
    hosts = [value for name, value in scope["headers"] if name == b"host"]
    return Place.LOCAL_BY_NAME if len(hosts) == 1 and is_loopback_host(hosts[0]) else Place.LOCAL


def is_local_client(scope: Scope) -> bool:
    """Whether root or the node's user sent the request from loopback, and no header reveals a client behind them.

    They may run a proxy, too. And their browser connects from loopback for a page of any origin, whose name may resolve
    to 127.0.0.1 (DNS rebinding). The node's other addresses do not count: port forwarders of rootless containers
    connect from there for any client.

    Browsers send no Origin with same-origin reads, so Host is checked for these. Over TLS any Host is accepted, because
    the browser has verified it against the certificate.
    """
    client = scope.get("client")
    if client is None or not _is_loopback(client[0]):
        return False
    check_host = scope.get("method", "GET") in ("GET", "HEAD") and not is_tls(scope.get("scheme"))
    if any(
        name.startswith(_PROXY_HEADERS)
        or (name == b"origin" and not is_loopback_origin(value))
        or (name == b"host" and check_host and not is_loopback_host(value))
        for name, value in scope["headers"]
    ):
        return False
    return PEER in scope and scope[PEER].uid in operators(os.geteuid())


@cache
def operators(own_uid: int) -> frozenset[int]:
    """Root and the node's user, unless a connection of that user could be a stranger's."""
    return frozenset((0,) if _runs_proxies(own_uid) or _stands_for_unknown_users(own_uid) else (0, own_uid))


def _runs_proxies(uid: int) -> bool:
    with contextlib.suppress(KeyError):  # A container's user may have no name.
        return pwd.getpwuid(uid).pw_name in _PROXY_ACCOUNTS
    return False


def _stands_for_unknown_users(uid: int) -> bool:
    """In a user namespace, all users outside of it appear as one, usually nobody (user_namespaces(7))."""
    with contextlib.suppress(OSError):
        return uid == int(_OVERFLOW_UID.read_text()) and _UID_MAP.read_text().split() != _ALL_USERS_MAPPED
    return False


@lru_cache(maxsize=256)
def _is_loopback(host: str) -> bool:
    try:
        address = ip_address(host)
    except ValueError:
        return False
    if isinstance(address, IPv6Address) and address.ipv4_mapped is not None:
        address = address.ipv4_mapped
    return address.is_loopback


def is_loopback_origin(origin: bytes) -> bool:
    try:
        host = urlsplit(origin.decode("latin-1")).hostname
    except ValueError:
        return False
    return host is not None and (host == "localhost" or _is_loopback(host))


def is_loopback_host(host: bytes) -> bool:
    """`host`: the header's value, with or without a port."""
    return is_loopback_origin(b"http://" + host)
