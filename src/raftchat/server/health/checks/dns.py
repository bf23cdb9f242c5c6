"""Checks the DNS records of `--domain`."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.chat.domain import node_name, node_of
from raftchat.server.health.facts import Facts, Finding

_REMEDY = "Correct that at your DNS provider."
_STALE_REMEDY = (
    "At your DNS provider, give each such record the address of the server that has replaced the old one, or delete it "
    "if there is none. The change shows here once the record's TTL has passed. If the address is right, open its port "
    "80."
)


def unexplained_names(facts: Facts) -> list[tuple[int, str]]:
    """The names whose lack of a certificate no other finding explains, each after its node (0: the shared name)."""
    domain, members = facts.config.domain, facts.status.members if len(facts.status.members) > 1 else []
    explained = {fault.node for fault in facts.dns} | {member.id for member in members if facts.is_down(member)}
    explained |= {node_of(domain, name) for name, _ in facts.state.domain_names.dns.stale}
    return [(0, domain), *((each.id, node_name(domain, each.id)) for each in members if each.id not in explained)]


def _records(facts: Facts) -> Iterator[Finding]:
    if facts.config.domain and not facts.state.domain.is_paused:
        for node, detail in facts.dns:
            is_stale = not node and facts.state.domain_names.dns.stale
            yield Finding("dns_wrong", node, detail, _STALE_REMEDY if is_stale else _REMEDY)


OF_MEMBER = ()
OF_CLUSTER = (_records,)
