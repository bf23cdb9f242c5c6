"""Decides from a survey what is wrong with the DNS records of `--domain`.

Silence at an address is no fault by itself: its node may be down, or a NAT may hide it. It takes a second sign to call
a record stale. Once it is, it stays so until it is changed, or a node or the authority finds a member at its address.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from raftchat.chat.cluster.domain import node_name
from raftchat.chat.cluster.domain_names import DnsFault, DnsVerdict
from raftchat.server.jobs.domain.probes import SILENT
from raftchat.server.jobs.domain.survey import Survey, who_is


class Members(NamedTuple):
    all: Sequence[int]
    voters: Collection[int]
    certified: Collection[int]
    """The members whose own names have a certificate."""
    urls: Mapping[int, str]
    """The peer URL of each member."""
    was_recovered: bool = False
    """After `raft-chat recover`, open pages and clients reach the survivor by its own name, so it keeps that."""

    @property
    def named(self) -> Sequence[int]:
        """The members that need a name of their own. A single node usually needs none."""
        return self.all if len(self.all) > 1 or (self.was_recovered and self.certified) else []


def judge(found: Survey, members: Members, last: DnsVerdict, checksum: int) -> DnsVerdict:
    """Return the verdict that follows `last`. The survey has to cover the names of `last.nodes` too.

    `checksum` is that of the domain's certificate.
    """
    domain = last.domain
    removed = [
        node for node in last.nodes if node not in members.all and found.addresses[node_name(domain, node)] != []
    ]
    nodes = tuple(sorted((*members.named, *removed)))
    names = [domain, *(node_name(domain, node) for node in nodes)]
    if last.faults and (not found.views or any(found.addresses[name] is None for name in names)):
        return last._replace(nodes=nodes)  # A survey that fails has mended nothing.
    if not members.named and last.stale and checksum != last.checksum:
        last = last._replace(stale=(), ip_versions=())  # The authority has reached the server, so a NAT hides it.
    reached = [
        each for each in found.at(domain) if any(view.answers[each] == node for node, view in found.views.items())
    ]
    last = last._replace(ip_versions=tuple(sorted({*last.ip_versions, *map(_ip_version, reached)})))
    urls, suspects = dict(members.urls), {address for _, address in last.stale}
    for node in last.moved(members.urls):
        name = node_name(domain, node)
        if node not in found.views or found.addresses[name] is None:
            urls[node] = dict(last.urls)[node]  # The new server's records cannot be judged yet.
        elif node not in found.at(name).values():
            suspects |= found.at(name).keys()
    records = _Records(found, last, members, removed, suspects)
    stale = tuple((name, address) for name in names for address in found.at(name) if address in records.dead)
    for former in sorted(found.addresses.keys() - names):
        stale += tuple((former, address) for address in records.dead_of_former(former))
    faults = list(records.own_faults())
    if shared := " ".join(filter(None, (*_stale_sentences(stale), records.shared_fault()))):
        faults.append(DnsFault(0, shared))
    return last._replace(
        faults=tuple(faults), stale=stale, nodes=nodes, urls=tuple(sorted(urls.items())), checksum=checksum
    )


def _ip_version(address: str) -> int:
    return 6 if ":" in address else 4


def _stale_sentences(stale: Sequence[tuple[str, str]]) -> Iterator[str]:
    for address in sorted({address for _, address in stale}):
        names, kind = [name for name, each in stale if each == address], "AAAA" if ":" in address else "A"
        records, lead = ("records", "lead") if len(names) > 1 else ("record", "leads")
        yield f"The {kind} {records} of {' and '.join(names)} {lead} to {address}, where no node of this chat answers."


class _Records:
    """Judges the records of one survey. The addresses in `were_dead` count as dead unless there is a sign of life."""

    def __init__(
        self, found: Survey, last: DnsVerdict, members: Members, removed: list[int], were_dead: set[str]
    ) -> None:
        domain = last.domain
        self._found, self._domain, self._members = found, domain, members
        self._were_dead = were_dead
        self._shared = found.at(domain)
        self._own = {node: found.at(node_name(domain, node)) for node in members.named}
        self._owned = {address for answers in self._own.values() for address in answers}
        self._may_float = self._owned.isdisjoint(self._shared)
        """Whether the shared name has none of the nodes' own addresses, as with a floating address."""
        self.dead = set(self._dead_of_members())
        """The addresses of servers that are gone."""
        self.dead |= set(self._dead_of_removed(removed))
        self.dead |= set(self._dead_of_shared())
        if not members.named and found.views:
            silent = (address for address, who in self._shared.items() if who == SILENT)
            self.dead |= {address for address in silent if _ip_version(address) in last.ip_versions}

    def _dead_of_members(self) -> Iterator[str]:
        found = self._found
        all_listen = found.views.keys() >= self._own.keys()
        # A certificate by DNS-01 proves no address. It ends a warning only where the nodes can see nothing themselves.
        may_vouch = all_listen and (found.needs_port or not any(any(each.values()) for each in self._own.values()))
        for node, answers in self._own.items():
            # A cloud may give the old address to the new server. If no node can see that, a new certificate shows it.
            is_vouched_for = may_vouch and node in self._members.certified and not any(answers.values())
            for address, who in answers.items():
                is_missed = who == SILENT and node in found.views and found.has_witness(address, node)
                if is_missed or (who <= 0 and address in self._were_dead and not is_vouched_for):
                    yield address

    def _dead_of_removed(self, removed: list[int]) -> Iterator[str]:
        is_hidden_float = self._may_float and not any(self._shared.values())
        for node in removed:
            for address, who in self._found.at(node_name(self._domain, node)).items():
                # A wildcard record may give the name an address that is in use.
                may_serve = is_hidden_float and address in self._shared and not self._found.has_witness(address)
                if who <= 0 and address not in self._owned and not may_serve:
                    yield address

    def _dead_of_shared(self) -> Iterator[str]:
        for address, who in self._shared.items():
            if who > 0 or address in self._owned:
                continue
            # The address is nobody's if each node has another one of its kind here, or would have answered.
            alike = {each for each in self._shared.keys() - self.dead if _ip_version(each) == _ip_version(address)}
            is_spare = all(
                alike & answers.keys() or (node in self._found.views and self._found.has_witness(address, node))
                for node, answers in self._own.items()
            )
            if address in self._were_dead or (who == SILENT and is_spare and not self._may_float):
                yield address

    def dead_of_former(self, name: str) -> list[str]:
        """Return the addresses of a former domain's name that the present names have shown to be dead."""
        dead = self.dead | (self._were_dead - self._owned)
        return [address for address, who in self._found.at(name).items() if who <= 0 and address in dead]

    def own_faults(self) -> Iterator[DnsFault]:
        for node, answers in self._own.items():
            name = node_name(self._domain, node)
            if self._found.addresses[name] == []:
                yield DnsFault(node, f"{self._found.why_elsewhere(name)} It needs the address of node {node}.")
            elif wrong := [
                each for each, who in answers.items() if who not in (node, SILENT) and each not in self.dead
            ]:
                other = who_is(answers[wrong[0]])
                yield DnsFault(node, f"{name} leads to {wrong[0]}, where {other} answers, not node {node}.")

    def shared_fault(self) -> str:
        domain, shared = self._domain, self._shared
        if self._found.addresses[domain] == []:
            return f"{self._found.why_elsewhere(domain)} It needs the address of each node."
        for address, who in shared.items():
            if who < 0 and address not in self.dead:
                return f"{domain} leads to {address}, where {who_is(who)} answers."
        for node, answers in self._own.items():
            own = {each: who for each, who in answers.items() if who in (node, SILENT) and each not in self.dead}
            if self._may_float or node not in self._members.voters or node in shared.values() or shared.keys() & own:
                continue
            # Ask only for an address at which the node was seen: any other may be that of its dead predecessor.
            if seen := [address for address, who in own.items() if who == node]:
                return f"{domain} lacks the address of node {node}, {seen[0]}."
            if own and node in self._found.views:
                name = node_name(domain, node)
                return f"{domain} and {name} have no address in common. Both need the present address of node {node}."
        return ""
