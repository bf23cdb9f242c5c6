"""Asks the kernel which user owns the other end of a TCP connection within this machine.

sock_diag(7) finds one socket in constant time. Where it is missing or forbidden, the tables in /proc/net are read
instead. Neither needs a privilege. Does not know what a user may do.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import socket
import struct
from functools import cached_property
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NamedTuple

PEER = "raftchat.peer"
"""Key in the scope: the `Peer` of the request's connection."""

_NETLINK_SOCK_DIAG = 4
_SOCK_DIAG_BY_FAMILY = 20
_NLM_F_REQUEST = 1
_ALL = 0xFFFFFFFF
"""Every state, and any cookie."""
_REQUEST = struct.Struct("=IHH8x BB2xI 36s4xII")
"""nlmsghdr: size, type, flags. inet_diag_req_v2: family, protocol, states, ports and addresses, cookie."""
_ENDS = struct.Struct("!HH16s16s")
_ANSWER = struct.Struct("=4xH10x xB2x48x12xII")
"""nlmsghdr: type. inet_diag_msg: state, user, inode."""
_TABLES = {4: "/proc/net/tcp", 6: "/proc/net/tcp6"}
_CONNECTED = frozenset((1, 4, 5))
"""ESTABLISHED, FIN_WAIT1 and FIN_WAIT2. A client may shut down its sending side and still wait for the answer."""


class End(NamedTuple):
    address: IPv4Address | IPv6Address
    port: int


class _Found(NamedTuple):
    state: int
    uid: int
    inode: int


class Peer:
    """The other end of one connection. The kernel is asked at most once, and only if somebody wants to know."""

    def __init__(self, transport: asyncio.BaseTransport) -> None:
        self._transport = transport

    @cached_property
    def uid(self) -> int | None:
        """As `owner_of_peer`."""
        sock = None if self._transport.is_closing() else self._transport.get_extra_info("socket")
        return None if sock is None else owner_of_peer(sock)


def owner_of_peer(sock: socket.socket) -> int | None:
    """The user who opened the other end. None if that is elsewhere or closed, or the kernel does not tell."""
    try:
        theirs, ours = _end(sock.getpeername()), _end(sock.getsockname())
        found = _ask_sock_diag(theirs, ours) or _read_tables(theirs, ours)
        # This fails after a reset. Another user may then have got the same port already.
        sock.getpeername()
    except OSError:
        return None
    # A socket that its process has closed has no inode, and the kernel reports it as root's.
    return found.uid if found is not None and found.inode and found.state in _CONNECTED else None


def owner_of_listener(sock: socket.socket) -> int | None:
    """The user who listens where `sock` is connected to. None if that is elsewhere, or is not known.

    The connection's other end would not do: it has no owner until it is accepted.
    """
    try:
        theirs = _end(sock.getpeername())
    except OSError:
        return None
    anywhere = type(theirs.address)(0)
    nobody, everywhere = End(anywhere, 0), End(anywhere, theirs.port)
    found = _ask_sock_diag(theirs, nobody) or _read_tables(theirs, nobody) or _read_tables(everywhere, nobody)
    return found.uid if found is not None and theirs.address.is_loopback else None


def tells_owners(sock: socket.socket) -> bool:
    """Whether the kernel answers at all, as some sandboxes do not. It is asked for this end of the connection."""
    try:
        theirs, ours = _end(sock.getpeername()), _end(sock.getsockname())
    except OSError:
        return True
    return os.path.exists(_TABLES[4]) or _ask_sock_diag(ours, theirs) is not None


def _end(name: tuple[str, int]) -> End:
    address = ip_address(name[0].partition("%")[0])
    if isinstance(address, IPv6Address) and address.ipv4_mapped is not None:
        address = address.ipv4_mapped
    return End(address, name[1])


def _ask_sock_diag(local: End, remote: End) -> _Found | None:
    family = socket.AF_INET if local.address.version == 4 else socket.AF_INET6
    ends = _ENDS.pack(local.port, remote.port, local.address.packed, remote.address.packed)
    header = (_REQUEST.size, _SOCK_DIAG_BY_FAMILY, _NLM_F_REQUEST)
    try:
        with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, _NETLINK_SOCK_DIAG) as kernel:
            kernel.send(_REQUEST.pack(*header, family, socket.IPPROTO_TCP, _ALL, ends, _ALL, _ALL))
            # The kernel has answered before `send` returns.
            answer = kernel.recv(4096, socket.MSG_DONTWAIT)
    except OSError:
        return None
    if len(answer) < _ANSWER.size:
        return None
    kind, *found = _ANSWER.unpack_from(answer)
    return _Found(*found) if kind == _SOCK_DIAG_BY_FAMILY else None


def _read_tables(local: End, remote: End) -> _Found | None:
    # An IPv6 socket can connect to an IPv4 address, as Java's do.
    for version in (4, 6) if local.address.version == 4 else (6,):
        wanted = f": {_as_listed(local, version)} {_as_listed(remote, version)} "
        with contextlib.suppress(OSError), open(_TABLES[version], encoding="ascii") as table:
            for line in table:
                if wanted in line:
                    fields = line.split()
                    return _Found(int(fields[3], 16), int(fields[7]), int(fields[9]))
    return None


def _as_listed(end: End, version: int) -> str:
    """The tables show an address as 32-bit numbers in the machine's byte order."""
    address = end.address if end.address.version == version else IPv6Address(f"::ffff:{end.address}")
    words = "".join(f"{word:08X}" for (word,) in struct.iter_unpack("=I", address.packed))
    return f"{words}:{end.port:04X}"
