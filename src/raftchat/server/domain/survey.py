"""Finds out where the domain's names lead, and what is wrong with their DNS records.

A node does not know its public address. So each address is asked who it is, on port 80 (`http_port.py`). Behind some
routers no server reaches its own public address, so silence alone is never called a fault.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from typing import NamedTuple

from raftchat import dialling
from raftchat.chat.domain import node_name
from raftchat.public_ports import HTTP_PORT
from raftchat.server.domain.http_port import PROBE_PATH

_TIMEOUT_S = 2.0
_RESOLVE_TIMEOUT_S = 10.0
_ADDRESSES_MAX = 16

SILENT, STRANGER, OTHER_CLUSTER = 0, -1, -2
"""What may answer at an address, if no member does."""


class Survey(NamedTuple):
    addresses: Mapping[str, Sequence[str] | None]
    """By name. None: the resolver has failed."""
    answers: Mapping[str, int]
    """By address: the id of the member that answers there, or one of the constants above."""

    def at(self, name: str) -> dict[str, int]:
        return {address: self.answers[address] for address in self.addresses.get(name) or ()}

    def is_reachable(self, name: str) -> bool:
        return bool(found := self.at(name)) and all(node > 0 for node in found.values())

    def diagnosis(self, name: str) -> str:
        """Why an authority might not get its answer; empty: there is no visible reason."""
        if self.addresses.get(name) == []:
            return f"{name} has no DNS record."
        for address, node in self.at(name).items():
            if node == SILENT:
                return f"Port 80 of {address} does not answer the leader either."
            if node < 0:
                return f"At {address}, {_who(node)} answers."
        return ""


class DnsFault(NamedTuple):
    node: int
    """0: it concerns the shared name."""
    detail: str


async def survey(names: Sequence[str], cluster_id: str) -> Survey:
    addresses = dict(zip(names, await asyncio.gather(*map(_resolve, names)), strict=True))
    distinct = sorted({address for found in addresses.values() for address in found or ()})
    answers = await asyncio.gather(*(_probe(address, names[0], cluster_id) for address in distinct))
    return Survey(addresses, dict(zip(distinct, answers, strict=True)))


def dns_faults(found: Survey, domain: str, voters: Sequence[int], members: Sequence[int]) -> Iterator[DnsFault]:
    """At most one for each name."""
    own = {node: found.at(node_name(domain, node)) for node in members if node_name(domain, node) in found.addresses}
    for node, answers in own.items():
        name = node_name(domain, node)
        if found.addresses[name] == []:
            yield DnsFault(node, f"{name} has no DNS record. It needs the address of node {node}.")
        elif wrong := [address for address, who in answers.items() if who not in (node, SILENT)]:
            yield DnsFault(
                node, f"{name} leads to {wrong[0]}, where {_who(answers[wrong[0]])} answers, not node {node}."
            )
    if detail := _shared_fault(found, domain, own, voters):
        yield DnsFault(0, detail)


def _shared_fault(found: Survey, domain: str, own: Mapping[int, Mapping[str, int]], voters: Sequence[int]) -> str:
    if found.addresses[domain] == []:
        return f"{domain} has no DNS record. It needs the address of each node."
    shared = found.at(domain)
    known = {address for answers in own.values() for address in answers}
    is_complete = bool(own) and all(own.values())
    for address, who in shared.items():
        if who < 0:
            return f"{domain} leads to {address}, where {_who(who)} answers."
        # A floating address is no node's own either, but it stands alone.
        if who == SILENT and is_complete and address not in known and shared.keys() & known:
            return f"{domain} leads to {address}, which is no node's address."
    if shared.keys() & known:
        for node in voters:
            # The node's own record may be wrong too.
            lacking = [address for address, who in own.get(node, {}).items() if who in (node, SILENT)]
            if lacking and shared.keys().isdisjoint(lacking) and node not in shared.values():
                return f"{domain} lacks the address of node {node}, {lacking[0]}."
    return ""


def _who(answer: int) -> str:
    return {STRANGER: "another program", OTHER_CLUSTER: "another raft-chat cluster"}.get(answer, f"node {answer}")


async def _resolve(name: str) -> list[str] | None:
    try:
        async with asyncio.timeout(_RESOLVE_TIMEOUT_S):
            # In a thread: uvloop's own lookup reports a failure that comes after the timeout as a fault.
            found = await asyncio.to_thread(dialling.lookup, name)
    except OSError:
        return None
    return found[:_ADDRESSES_MAX]


async def _probe(address: str, host: str, cluster_id: str) -> int:
    try:
        async with asyncio.timeout(_TIMEOUT_S):
            reader, writer = await asyncio.open_connection(address, HTTP_PORT)
            with closing(writer):
                writer.write(f"GET {PROBE_PATH} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
                answer = await reader.read(1024)
    except OSError:
        return SILENT
    if (found := re.search(rb"\r\n\r\nraft-chat ([0-9a-f]*) ([0-9]{1,18})\n", answer)) is None:
        return STRANGER if answer else SILENT
    if not found[1]:
        return SILENT  # That node is still starting.
    return int(found[2]) if found[1].decode() == cluster_id else OTHER_CLUSTER
