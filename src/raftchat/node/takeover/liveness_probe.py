"""Probes the other members' public addresses for signs of life, because a firewall may block only the peer ports.

It asks at the members' hosts, at the addresses of `--domain` and of their own names, and at `--public-urls`. It sends
no secret, and an answer can only keep a takeover from happening, so certificates are not checked.
"""

from __future__ import annotations

import socket
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import NamedTuple
from urllib.parse import urlsplit

import orjson

from raftchat.chat.cluster.domain import node_name
from raftchat.datadir.histories import Addresses
from raftchat.datadir.identity import Identity
from raftchat.net import blocking_http, dialling, probe_answer
from raftchat.net.public_ports import HTTP_PORT, HTTPS_PORT
from raftchat.node.takeover.verdict import Place, Sign
from raftchat.peers.cluster_info import TIMEOUT_S
from raftchat.peers.listen import address_text, is_loopback

_ADDRESSES_MAX = 16
_ANSWER_MAX_BYTES = 4096


class Way(NamedTuple):
    node: int
    """The member that is expected there. 0: any."""
    scheme: str
    host: str
    port: int
    name: str
    """The host name to send in the request."""
    path: str = "/readyz"


def ways_to(places: Sequence[Place], known: Addresses, usual_port: int) -> list[Way]:
    """Return the addresses at which to look for serving members. `usual_port`: assumed where a member's is unknown."""
    ways = [_way(0, url) for url in known.public_urls]
    hosts = [(0, known.domain)]
    for node, url in places:
        host = str(urlsplit(url).hostname)
        if api := known.apis.get(url):
            way = _way(node, api)
            ways.append(way._replace(host=host, name=host) if is_loopback(way.host) else way)
        elif not is_loopback(host):
            ways.append(Way(node, "http", host, usual_port, host))
        hosts += [(node, node_name(known.domain, node)), *[(node, host)] * (not is_loopback(host))]
    for node, host in hosts if known.domain else ():
        ways.append(Way(node, "https", host, HTTPS_PORT, known.domain))
        ways.append(Way(node, "http", host, HTTP_PORT, known.domain, probe_answer.PATH))
    return list(dict.fromkeys(ways))


def _way(node: int, url: str) -> Way:
    parts = urlsplit(url)
    port = parts.port or (HTTPS_PORT if parts.scheme == "https" else HTTP_PORT)
    return Way(node, parts.scheme, str(parts.hostname), port, str(parts.hostname))


def signs_of_life(ways: Sequence[Way], own: Identity) -> list[Sign]:
    """Probe all addresses in parallel, and return the signs of life. A silent address costs a few seconds."""
    with ThreadPoolExecutor(4 * len(ways) or 1) as pool:
        resolved = {way for found in pool.map(lambda way: list(_resolved(way)), ways) for way in found}
        return list(filter(None, pool.map(lambda way: _sign(way, own), sorted(resolved))))


def _resolved(way: Way) -> Iterator[Way]:
    with suppress(OSError, UnicodeError):
        for address in dialling.resolve_blocking(way.host, way.port)[:_ADDRESSES_MAX]:
            # Skip this machine's own address: its node may still name the leader that was just lost.
            if is_loopback(address) or not _is_own(address, way.port):
                yield way._replace(host=address)


def _is_own(address: str, port: int) -> bool:
    """Whether this machine has the address. Connecting a UDP socket sends nothing."""
    with (
        suppress(OSError),
        socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as sock,
    ):
        sock.connect((address, port))
        return bool(sock.getsockname()[0] == address)
    return False


def _sign(way: Way, own: Identity) -> Sign | None:
    url = f"{way.scheme}://{address_text((way.host, way.port))}"
    try:
        body = _get(way)
        if way.path == probe_answer.PATH:
            found = probe_answer.parse(body)
            is_other_member = found and found.cluster_id == own.cluster_id and found.node != own.member_id
            return Sign(found.node, url, False) if found and is_other_member and found.epoch != 0 else None
        answer = orjson.loads(body)
    except OSError, ValueError:
        return None
    if not isinstance(answer, dict):
        return None
    if answer.get("Ready") is True and "Leader" in answer:
        return Sign(way.node, url, True)
    # At an address that all members share, `not_ready` proves nothing: it may come from this node itself.
    return Sign(way.node, url, False) if way.node and answer.get("code") == "not_ready" else None


def _get(way: Way) -> bytes:
    url = f"{way.scheme}://{address_text((way.name, way.port))}{way.path}"
    sock = blocking_http.connect(url, TIMEOUT_S, blocking_http.unverified_context(), address=way.host)
    return blocking_http.request(sock, "GET", url, size_max_bytes=_ANSWER_MAX_BYTES).body
