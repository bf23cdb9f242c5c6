"""Finds out where names lead. A node does not know its public address, so each address is asked who it is."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from importlib import import_module
from typing import NamedTuple

from raftchat.net import dialling
from raftchat.server.jobs.domain.probes import OTHER_CLUSTER, SILENT, STRANGER, Probes, View

_RESOLVE_TIMEOUT_S = 10.0
_ADDRESSES_MAX = 16


class Survey(NamedTuple):
    addresses: Mapping[str, Sequence[str] | None]
    """The addresses of each name, or None if the resolver has failed."""
    views: Mapping[int, View]
    """What each node that listens on port 80 has found at these addresses."""
    unconfirmed: Collection[str] = ()
    """The names that the resolver calls missing, and whose own name servers could not be asked."""
    needs_port: bool = True
    """Whether port 80 has to be open. With DNS-01 it need not be, and a certificate proves no address."""

    def at(self, name: str) -> dict[str, int]:
        """Return who answers at each address of the name. An answer of a member counts most, and silence least."""
        seen = {each: [view.answers[each] for view in self.views.values()] for each in self.addresses.get(name) or ()}
        return {address: max(filter(None, answers), default=SILENT) for address, answers in seen.items()}

    def has_witness(self, address: str, owner: int = 0) -> bool:
        """Whether silence there means anything: a node other than `owner` reaches another by that version of IP.

        Where port 80 may be closed between the nodes, it is enough that another node reaches itself, as `owner` should.
        """
        return any(
            who > 0 and (who != node or (owner > 0 and not self.needs_port)) and (":" in other) == (":" in address)
            for node, view in self.views.items()
            for other, who in view.answers.items()
            if node != owner
        )

    def is_reachable(self, name: str) -> bool:
        return bool(self.addresses.get(name)) and not self.diagnosis(name)

    def diagnosis(self, name: str) -> str:
        """Say why an authority might not get its answer. Empty if there is no visible reason."""
        if elsewhere := self.why_elsewhere(name):
            return elsewhere
        for address, who in self.at(name).items():
            is_reached = any(view.answers[address] > 0 for node, view in self.views.items() if node != who)
            if not is_reached and self.has_witness(address, who):
                return f"Port 80 of {address} does not answer the other nodes either."
            if who == SILENT:
                return f"Port 80 of {address} does not answer the leader either, which can be normal behind NAT."
        return ""

    def why_elsewhere(self, name: str) -> str:
        """Say that the name has no record, or leads to somebody else. Empty if neither is known."""
        if self.addresses.get(name) == []:
            doubt = ", unless it is new and the leader's resolver still remembers it as missing"
            return f"{name} has no DNS record{doubt * (name in self.unconfirmed)}."
        # Sorted so that another cluster is named before an unrelated server: health searches this sentence for it.
        foreign = sorted((who, address) for address, who in self.at(name).items() if who < 0)
        return next((f"At {address}, {who_is(who)} answers." for who, address in foreign), "")


async def survey(probes: Probes, names: Sequence[str], nodes: Collection[int], *, needs_port: bool = True) -> Survey:
    """Resolve the names, and have all nodes probe their addresses. Wait a few seconds for the replies of `nodes`."""
    addresses = dict(zip(names, await asyncio.gather(*map(resolve, names)), strict=True))
    unconfirmed = set()
    # Where the system's resolver has addresses, they count: under split DNS, only these may be reachable from here.
    if missing := [name for name in names if addresses[name] == []]:
        await asyncio.to_thread(import_module, "raftchat.server.jobs.domain.name_servers")
        from raftchat.server.jobs.domain.name_servers import lookup

        for name, found in zip(missing, await asyncio.gather(*map(lookup, missing)), strict=True):
            addresses[name] = sorted(found or ())[:_ADDRESSES_MAX]
            if found is None:
                unconfirmed.add(name)
    distinct = sorted({address for found in addresses.values() for address in found or ()})
    return Survey(addresses, await probes.views(distinct, nodes), unconfirmed, needs_port)


def who_is(answer: int) -> str:
    return {STRANGER: "another program", OTHER_CLUSTER: "another raft-chat cluster"}.get(answer, f"node {answer}")


async def resolve(name: str) -> list[str] | None:
    """Return the addresses of a name, or None if the resolver has failed."""
    try:
        async with asyncio.timeout(_RESOLVE_TIMEOUT_S):
            # In a thread: uvloop's own lookup reports a failure that comes after the timeout as a fault.
            found = await asyncio.to_thread(dialling.lookup, name)
    except OSError:
        return None
    return sorted(found)[:_ADDRESSES_MAX]
