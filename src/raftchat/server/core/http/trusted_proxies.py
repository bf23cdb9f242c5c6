"""Finds the client's address in `X-Forwarded-For`, as far as `--trusted-proxies` wrote it.

Each proxy appends the address that connected to it. So the list is read from its end, up to the first address that is
not a trusted proxy. Whatever stands before that one is the client's own claim. `Forwarded` and `X-Real-IP` are never
believed: a proxy that does not set them passes on what its client made up.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import NamedTuple

HOPS_MAX = 16
"""Entries that are read. No real chain of proxies is longer, and a long header must not cost time."""
_ENTRY_MAX_BYTES = 80
_NAMING_CLIENTS = (b"x-forwarded-for", b"x-real-ip", b"cf-connecting-ip", b"true-client-ip")
_WITH_PORT = re.compile(r"\[(.*)\](?::[0-9]+)?|([0-9.]+):[0-9]+")


class ForwardedClient(NamedTuple):
    """ASGI's `client` for a request through a trusted proxy. It never counts as the node's own machine."""

    host: str
    port: int = 0


class TrustedProxies:
    def __init__(self, networks: Iterable[str]) -> None:
        self._networks = [ip_network(network) for network in networks]

    def __contains__(self, host: str) -> bool:
        if not self._networks:
            return False
        address = parse_address(host)
        return address is not None and self._trusts(address)

    def named_client(self, headers: Iterable[tuple[bytes, bytes]]) -> ForwardedClient | None:
        """The client of a request, provided that a trusted proxy sent it. None if the headers name none."""
        listed = b",".join([value for name, value in headers if name == b"x-forwarded-for"])
        client = None
        for entry in reversed(listed.rsplit(b",", HOPS_MAX)[-HOPS_MAX:]):
            address = parse_address(entry.decode("latin-1")) if len(entry) <= _ENTRY_MAX_BYTES else None
            if address is None:
                break  # Such as "unknown". Nobody vouches for the entries before it.
            client = address
            if not self._trusts(address):
                break
        return None if client is None else _client(client)

    def _trusts(self, address: IPv4Address | IPv6Address) -> bool:
        return any(address in network for network in self._networks)


def claimed_addresses(headers: Iterable[tuple[bytes, bytes]]) -> Iterator[str]:
    """The addresses in the headers by which proxies name a client. Anybody may have written them."""
    listed = b",".join([value for name, value in headers if name in _NAMING_CLIENTS])
    for entry in listed.rsplit(b",", HOPS_MAX)[-HOPS_MAX:]:
        if len(entry) <= _ENTRY_MAX_BYTES and (address := parse_address(entry.decode("latin-1"))) is not None:
            yield str(address)


@lru_cache(4096)
def parse_address(entry: str) -> IPv4Address | IPv6Address | None:
    """Without the port that some proxies add, and without a zone, which may be any text."""
    entry = entry.strip()
    if with_port := _WITH_PORT.fullmatch(entry):
        entry = with_port[1] or with_port[2] or ""
    try:
        address = ip_address(entry.partition("%")[0])
    except ValueError:
        return None
    if isinstance(address, IPv6Address) and address.ipv4_mapped is not None:
        return address.ipv4_mapped
    return address


@lru_cache(4096)
def _client(address: IPv4Address | IPv6Address) -> ForwardedClient:
    return ForwardedClient(str(address))
