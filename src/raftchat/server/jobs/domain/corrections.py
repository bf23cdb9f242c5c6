"""Turns a survey and its verdict into a list of DNS records, each with what to do about it.

`records.py` alone decides what is wrong, so that this list agrees with health. An address is only advised if a node has
answered there, or if its peer URL has it and it is of a kind that belongs into DNS.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from ipaddress import ip_address
from typing import Annotated, Literal
from urllib.parse import urlsplit

from raftchat.chat.cluster.domain import node_name, node_of
from raftchat.chat.cluster.domain_names import DnsVerdict
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.jobs.domain.probes import SILENT
from raftchat.server.jobs.domain.records import Members
from raftchat.server.jobs.domain.survey import Survey, who_is

Action = Literal["keep", "add", "change", "delete", "check"]


class DnsRecord(Shape):
    name: str
    type: Annotated[Literal["A", "AAAA"] | None, Rule("null if no address is known.")]
    action: Annotated[Action, Rule("`check`: the nodes cannot decide, and `Note` says why.")]
    address: Annotated[str | None, Rule("What DNS has now. null: nothing, or the lookup has failed.")]
    new_address: Annotated[str | None, Rule("For `add` and `change`. null: the nodes do not know that of `Node`.")]
    node: Annotated[int | None, Rule("The node that the record leads to, or should lead to.")]
    note: str


def _type(address: str) -> Literal["A", "AAAA"]:
    return "AAAA" if ":" in address else "A"


def _record(name: str, action: Action, address: str = "", new: str = "", node: int = 0, note: str = "") -> DnsRecord:
    kind = _type(address or new) if address or new else None
    return DnsRecord(name, kind, action, address or None, new or None, node or None, note)


class Corrections:
    def __init__(self, found: Survey, members: Members, verdict: DnsVerdict, urls: dict[int, str]) -> None:
        """`verdict` is that of this survey, and `urls` has each member's peer URL."""
        self._found, self._members, self._verdict = found, members, verdict
        self._domain = domain = verdict.domain
        self._dead = {address for _, address in verdict.stale}
        self._shared = found.at(domain)
        self._own = {node: found.at(node_name(domain, node)) for node in members.named}
        self._peers = self._peer_addresses(urls)
        self._may_float = all(self._shared.keys().isdisjoint(answers) for answers in self._own.values())
        """Whether the shared name may have an address that moves between the nodes, and so is nobody's own."""
        if not all(self._own.values()):
            has_several = len(self._shared) > len(set(map(_type, self._shared)))
            self._may_float &= not has_several and self._shared.keys().isdisjoint(self._peers.values())

    def of_domain(self, domain: str) -> Iterator[DnsRecord]:
        """Yield the records of the present domain or a former one, and of its nodes' names that were surveyed."""
        for node in sorted({0, *(node_of(domain, name) for name in self._found.addresses)}):
            name = node_name(domain, node) if node else domain
            if self._found.addresses[name] is None:
                yield _record(name, "check", node=node, note="The lookup has failed. The records may still be right.")
            elif domain != self._domain and (why := self._found.why_elsewhere(name)):
                remedy = f"Point this former name at the nodes, or run `raft-chat domain drop {domain}`."
                for address in () if node else self._found.addresses[name] or [""]:
                    yield _record(name, "check", address, note=f"{why} {remedy}")
            else:
                yield from self._of_name(name, node, is_former=domain != self._domain)

    def _of_name(self, name: str, node: int, *, is_former: bool) -> Iterator[DnsRecord]:
        is_required = not is_former and node in (0, *self._members.named)
        records = [self._present(name, node, *each, is_required=is_required) for each in self._found.at(name).items()]
        kept = [each for each in records if each.action != "delete"]
        if node:
            is_wanted = node in (self._members.all if is_former else self._members.named)
            lacking = [node] if is_wanted and not kept else []
        elif not kept:
            lacking = [each for each in self._members.voters if each in self._found.views or not self._found.views]
        else:
            lacking = [] if is_former else self._lacking_in_shared(kept)
        for each in lacking:
            for new in self._addresses_of(each) or [""]:
                wrong = (old for old in records if old.action == "delete" and (not new or old.type == _type(new)))
                if old := next(wrong, None):
                    old.action, old.new_address, old.node = "change", new or None, each
                else:
                    doubt = "It may exist already: its name servers cannot be asked."
                    records.append(_record(name, "add", "", new, each, doubt * (name in self._found.unconfirmed)))
        yield from records

    def _present(self, name: str, node: int, address: str, who: int, *, is_required: bool) -> DnsRecord:
        """Judge a record that exists. `node` is the one in its name, and `who` has answered at its address."""
        is_stale = who <= 0 and (name, address) in self._verdict.stale
        peer = next((each for each, own in self._peers.items() if own == address), 0)
        if self._verdict.faults and is_required and node and who == SILENT and peer not in (0, node):
            return _record(name, "delete", address, note=f"That is the address in the peer URL of node {peer}.")
        if is_stale or (is_required and (who < 0 or (node and who not in (node, SILENT)))):
            why = f"{who_is(who).capitalize() if who else 'No node'} answers there."
            if who <= 0 and peer and node in (0, peer):
                remedy = f"If node {peer} still has this address, let port 80 through to it. If not, change the record."
                return _record(name, "check", address, node=peer, note=f"{why} {remedy}")
            if node and node not in self._members.all:
                why = f"Node {node} is no member any more."
            elif who <= 0:
                why += " If one should, open its port 80 instead."
            return _record(name, "delete", address, note=why)
        if node and node not in self._members.all:
            return _record(name, "keep", address, note=f"It is not needed: node {node} is no member any more.")
        if who > 0:
            floats = name == self._domain and self._may_float and bool(self._own)
            return _record(name, "keep", address, node=who, note="It may be a floating address." * floats)
        owner = node or next((each for each, answers in self._own.items() if address in answers), 0)
        if owner in self._verdict.moved(self._members.urls):
            note = f"Node {owner} was replaced, and does not answer yet. This must be the new server's address."
            return _record(name, "check", address, node=owner, note=note)
        why = "the nodes cannot reach it, which is normal behind NAT" + " or without IPv6" * (":" in address)
        if not self._found.needs_port:
            why = "no node answers there on port 80, which may be closed. Check the address yourself"
        if not self._found.views or (owner and owner not in self._found.views):
            why = f"node {owner} does not answer" if owner else "no node listens on port 80"
        elif not owner and self._found.views.keys() < set(self._members.all):
            why = "it may belong to a node that does not answer"
        return _record(name, "keep", address, node=owner, note=f"Not confirmed: {why}.")

    def _lacking_in_shared(self, kept: list[DnsRecord]) -> list[int]:
        """Return the running voters to which none of these records of the shared name leads."""
        if self._may_float or not self._verdict.faults:
            return []
        served, addresses = {each.node for each in kept}, {each.address for each in kept}
        return [
            node
            for node in self._members.voters
            if node not in served
            and (node in self._found.views or node in self._own[node].values())
            and addresses.isdisjoint(self._addresses_of(node))
            # A record whose owner is unknown may be that of a node whose address is unknown.
            and (None not in served or self._own[node] or self._addresses_of(node))
        ]

    def _addresses_of(self, node: int) -> list[str]:
        """Return the public addresses of a member, or none if they cannot be known."""
        if seen := [address for address, who in self._own.get(node, {}).items() if who == node]:
            return seen
        seen = [address for address, who in self._shared.items() if who == node and not self._may_float]
        if seen and len(seen) == len(set(map(_type, seen))):  # Of two addresses of one type, one may float.
            return seen
        peer = self._peers.get(node, "")
        is_taken = any(self._found.at(name).get(peer, SILENT) not in (node, SILENT) for name in self._found.addresses)
        return [peer] if peer and peer not in self._dead and not is_taken else []

    def _peer_addresses(self, urls: dict[int, str]) -> dict[int, str]:
        """Return the addresses in the peer URLs that are also fit for clients."""
        hosts = {}
        for node, url in urls.items():
            with suppress(ValueError):
                hosts[node] = ip_address(str(urlsplit(url).hostname))
        in_dns = {address for answers in (self._shared, *self._own.values()) for address in answers}
        # A private address, or one of IPv6 alone, serves only where DNS shows that clients use the peers' network.
        usual = {(host.version, host.is_global) for host in hosts.values() if str(host) in in_dns} | {(4, True)}
        return {
            node: str(host)
            for node, host in hosts.items()
            if (host.version, host.is_global) in usual and [*hosts.values()].count(host) == 1 and not host.is_loopback
        }
