"""Checks the DNS records of `--domain`."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.chat.cluster.domain import Name, node_name, node_of
from raftchat.server.jobs.domain.schedule import is_recalled, is_valid
from raftchat.server.jobs.health.facts import Facts, Finding

_REMEDY = "Correct that at your DNS provider."
_STALE_REMEDY = (
    "At your DNS provider, give each such record the address of the server that has replaced the old one, or delete it "
    "if there is none. The change shows here once the record's TTL has passed. If the address is right, open its port "
    "80."
)
_HIDDEN_REMEDY = (
    " If a router only keeps the server from reaching its own address, run `raft-chat certificate order --force`."
)
_MOVED_REMEDY = "Give its records the address of the new server. They are checked once that listens on port 80."


def lacks_https(facts: Facts) -> bool:
    """Whether the certificate of the shared name is missing, has expired, or may be revoked."""
    # During a change of the domain, people still use the one that all nodes had.
    rows = (
        facts.state.domain.names.get(name, Name()) for name in (facts.config.domain, facts.state.domain_names.present)
    )
    return all(not is_valid(row.certificate, facts.now_ms) or is_recalled(row, facts.now_ms) for row in rows)


def is_misdirected(facts: Facts) -> bool:
    """Whether the shared name has no record, or one that leads to no member. That makes its orders fail."""
    verdict = facts.state.domain_names.dns
    return facts.config.domain in dict((*verdict.lost, *verdict.stale))


def _moved(facts: Facts) -> list[int]:
    """Return the members that were replaced at another address, and whose records are not checked since."""
    return facts.state.domain_names.dns.moved({member.id: member.url for member in facts.status.members})


def unexplained_names(facts: Facts) -> list[tuple[int, str]]:
    """The names whose lack of a certificate no other finding explains, each after its node (0: the shared name)."""
    domain, members = facts.config.domain, facts.status.members if len(facts.status.members) > 1 else []
    explained = {fault.node for fault in facts.dns} | {member.id for member in members if facts.is_down(member)}
    explained |= {node_of(domain, name) for name, _ in facts.state.domain_names.dns.stale} | {*_moved(facts)}
    return [(0, domain), *((each.id, node_name(domain, each.id)) for each in members if each.id not in explained)]


def _records(facts: Facts) -> Iterator[Finding]:
    if not facts.config.domain or facts.state.domain.is_paused:
        return
    for node, detail in facts.dns:
        remedy = _REMEDY
        if not node and facts.state.domain_names.dns.stale:
            remedy = _STALE_REMEDY + _HIDDEN_REMEDY * (len(facts.status.members) == 1)
        yield Finding("dns_wrong", node, detail, remedy, not node and is_misdirected(facts) and lacks_https(facts))
    unchecked = set(_moved(facts)) - {fault.node for fault in facts.dns}
    for member in facts.status.members:
        if member.id in unchecked and not (facts.is_down(member) or member.recovering):
            detail = f"Node {member.id} was replaced at another address, and its DNS records are not checked yet."
            yield Finding("dns_wrong", member.id, detail, _MOVED_REMEDY)


OF_MEMBER = ()
OF_CLUSTER = (_records,)
