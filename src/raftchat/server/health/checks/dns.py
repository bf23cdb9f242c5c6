"""Checks the DNS records of `--domain`."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.chat.domain import node_name
from raftchat.server.health.facts import Facts, Finding


def unexplained_names(facts: Facts) -> list[tuple[int, str]]:
    """The names whose lack of a certificate no other finding explains, each after its node (0: the shared name)."""
    domain, members = facts.config.domain, facts.status.members if len(facts.status.members) > 1 else []
    explained = {fault.node for fault in facts.dns} | {member.id for member in members if facts.is_down(member)}
    return [(0, domain), *((each.id, node_name(domain, each.id)) for each in members if each.id not in explained)]


def _records(facts: Facts) -> Iterator[Finding]:
    if facts.config.domain and not facts.state.domain.is_paused:
        for node, detail in facts.dns:
            yield Finding("dns_wrong", node, detail, "Correct that at your DNS provider.")


OF_MEMBER = ()
OF_CLUSTER = (_records,)
