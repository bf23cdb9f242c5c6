"""Checks the certificates: those in files, and those of `--domain`."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.chat.domain import Name
from raftchat.server.domain.schedule import is_valid, renewal_ms
from raftchat.server.health.checks.dns import unexplained_names
from raftchat.server.health.facts import Facts, Finding, format_time
from raftchat.server.health.members import Member


def _certificates(facts: Facts, member: Member) -> Iterator[Finding]:
    limit_ms = facts.now_ms + facts.config.warning_period_ms
    if ending := {option: end_ms for option, end_ms in member.certificates.items() if end_ms < limit_ms}:
        ends = (
            f"--{option} {'expired' if end_ms <= facts.now_ms else 'expires'} on {format_time(end_ms)}"
            for option, end_ms in ending.items()
        )
        yield Finding(
            "certificate_ending",
            member.id,
            f"Node {member.id} needs a new certificate: {', and '.join(ends)}.",
            "Replace the file, and run `systemctl reload raft-chat` or send the node SIGHUP.",
            min(ending.values()) <= facts.now_ms,
        )


def _domain(facts: Facts) -> Iterator[Finding]:
    name, domain = facts.config.domain, facts.state.domain
    if not name:
        return
    is_served = is_valid(domain.certificate(name), facts.now_ms)
    if domain.is_paused:
        detail = "The cluster renews no certificates, because it was restored from a backup."
        remedy = "If this is the real chat and no drill, run `raft-chat certificate order`."
        yield Finding("certificates_paused", 0, detail, remedy, not is_served)
        return
    for node, each in unexplained_names(facts):
        if detail := _certificate_fault(each, domain.names.get(each, Name()), facts.now_ms):
            remedy = (
                "The nodes must reach the authority, and it must reach port 80 at each address of that name. Remove "
                "the cause, then run `raft-chat certificate order`."
            )
            yield Finding("certificate_failing", node, detail, remedy, not node and not is_served)


def _certificate_fault(name: str, row: Name, now_ms: int) -> str:
    why = row.error or "No attempt has ended yet."
    if (old := row.certificate) is None:
        return f"{name} has no certificate. {why}"
    # While a node is down, single renewals fail. There is time for many more.
    if now_ms <= renewal_ms(old) + old.lifetime_ms // 30:
        return ""
    ends = f"{'expires' if is_valid(old, now_ms) else 'expired'} on {format_time(old.ends_ms)}"
    return f"The certificate of {name} {ends}, and is not renewed. {why}"


OF_MEMBER = (_certificates,)
OF_CLUSTER = (_domain,)
