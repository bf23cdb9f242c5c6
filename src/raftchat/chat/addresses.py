"""Decides where the leader may send requests, such as those of outgoing hooks. Does not resolve names or connect.

Administrators list *origins* (`https://bot.example.org`). Whoever controls a name can point it at an internal machine.
So a name may lead to an address that is not public only if the list also has its *network* (`10.0.0.0/24`).
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import NamedTuple

from raftchat.chat.errors import Refused

URL_SIZE_MAX = 2000
ALLOWED_MAX = 200
EDITS_LEVEL = 7
"""From this feature level on, a command can add entries to a list and remove some, instead of replacing it."""

_PORTS = {"http": 80, "https": 443}
_URL = re.compile(
    r"(https?)://([a-z0-9_.-]{1,253}|\[[0-9a-f:.]{2,45}\])(?::([0-9]{1,5}))?([/?][!\"$-~]*)?", re.IGNORECASE | re.ASCII
)
_WILDCARD = re.compile(r"(https?://)\*\.([a-z0-9.-]+\.[a-z]+(?::[0-9]+)?)/?", re.IGNORECASE | re.ASCII)
_NAT64 = ip_network("64:ff9b::/96")
_GLOBAL_IPV6 = ip_network("2000::/3")


class Target(NamedTuple):
    scheme: str
    host: str
    """In lower case, without brackets."""
    port: int
    path: str
    """With the query."""

    @property
    def authority(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port == _PORTS[self.scheme] else f"{host}:{self.port}"

    @property
    def origin(self) -> str:
        return f"{self.scheme}://{self.authority}"


def target_of(url: str) -> Target:
    """Raises Refused `target_invalid`."""
    found = _URL.fullmatch(url) if len(url) <= URL_SIZE_MAX else None
    if found is None or not 0 < int(found[3] or 1) < 65536:
        raise Refused(
            "target_invalid",
            "Write the URL like {example}: at most {max_characters} ASCII characters, without spaces,"
            " password or fragment.",
            example="https://bot.example.org/chat",
            max_characters=URL_SIZE_MAX,
        )
    scheme, path = found[1].lower(), found[4] or ""
    return Target(scheme, found[2].lower().strip("[]"), int(found[3] or _PORTS[scheme]), "/" + path.removeprefix("/"))


def allow_list(given: list[str], *, wildcards: bool = False) -> list[str]:
    """The entries in their normal form. Raises Refused `allowed_invalid`.

    `wildcards`: an origin may be like `https://*.example.org`, for all hosts below that domain.
    """
    if len(given) > ALLOWED_MAX:
        raise Refused("allowed_invalid", "Allowed must be an array of at most {max} strings.", max=ALLOWED_MAX)
    return sorted({_normal(entry.strip(), wildcards) for entry in given})


def edited(entries: list[str], allow: Sequence[str], deny: Sequence[str]) -> list[str]:
    """Return an allow list with the entries of `allow`, and without those of `deny`."""
    return sorted({*entries, *allow} - {*deny}) if allow or deny else entries


def _normal(entry: str, wildcards: bool) -> str:
    try:
        if wildcards and (below := _WILDCARD.fullmatch(entry)):
            return target_of(below[1] + below[2]).origin.replace("://", "://*.")
        if "://" not in entry and "%" not in entry:
            return str(ip_network(entry))
        if (target := target_of(entry)).path == "/":
            return target.origin
    except ValueError:
        pass
    raise Refused(
        "allowed_invalid",
        "{entry} is neither an origin without a path ({example}) nor a network (10.0.0.0/24).",
        entry=repr(entry[:80]),
        example="https://bot.example.org",
    )


def is_allowed(allowed: Sequence[str], target: Target) -> bool:
    """Whether the list has the target's origin. Its address is checked when it is connected to."""
    below = f"{target.scheme}://*"
    return target.origin in allowed or any(
        entry.startswith(below) and target.authority.endswith(entry.removeprefix(below)) for entry in allowed
    )


def may_connect(allowed: Sequence[str], target: Target, resolved: str) -> bool:
    """`resolved`: an IP address of the target's host."""
    if not is_allowed(allowed, target):
        return False
    address = ip_address(resolved)
    if resolved == target.host or (target.host == "localhost" and address.is_loopback):
        return True
    return is_public(resolved) or any(_inner(resolved) in ip_network(entry) for entry in allowed if "://" not in entry)


def is_public(resolved: str) -> bool:
    address = _inner(resolved)
    return address.is_global and not address.is_multicast and (address.version == 4 or address in _GLOBAL_IPV6)


def _inner(resolved: str) -> IPv4Address | IPv6Address:
    """The IPv4 address that an IPv6 address stands for, or else the address itself."""
    address = ip_address(resolved)
    if isinstance(address, IPv4Address):
        return address
    inner = ip_address(address.packed[-4:]) if address in _NAT64 else address.ipv4_mapped or address.sixtofour
    return inner or address
