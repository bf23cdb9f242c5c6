"""Checks the certificates: those in files, and those of `--domain`."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain
from typing import NamedTuple

from raftchat.chat.cluster.domain import Name
from raftchat.server.jobs.domain.failures import OF_ADDRESSES, remedy_of
from raftchat.server.jobs.domain.schedule import is_overdue, is_recalled, is_valid, pause_end_ms
from raftchat.server.jobs.health.checks.dns import is_misdirected, lacks_https, unexplained_names
from raftchat.server.jobs.health.checks.dns_command import why_no_orders
from raftchat.server.jobs.health.facts import Facts, Finding, format_time
from raftchat.server.jobs.health.members import Member

_NO_OUTCOME = "no outcome"
"""Stands for the cause where no attempt has failed."""


class _Fault(NamedTuple):
    """A name that lacks a good certificate."""

    node: int
    name: str
    row: Name
    detail: str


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
    if (why := why_no_orders(facts)) and (faults := [*chain(*_faults_by_cause(facts).values())]):
        detail, remedy = " ".join(each.detail for each in faults), "See the problem `dns_command_failing`."
        yield Finding("certificate_failing", 0, f"{detail} {why}", remedy, lacks_https(facts))
        return
    # A code and a node identify a problem, so all causes that concern no single node share one finding.
    by_node: dict[int, list[list[_Fault]]] = {}
    for cause, faults in _faults_by_cause(facts).items():
        is_of_one_node = len(faults) == 1 and cause in (*OF_ADDRESSES, _NO_OUTCOME, "")
        by_node.setdefault(faults[0].node if is_of_one_node else 0, []).append(faults)
    for node, groups in by_node.items():
        detail = " ".join(_described(faults, facts.now_ms) for faults in groups)
        remedy = " ".join(dict.fromkeys(_remedy(faults[0].row, facts.now_ms) for faults in groups))
        is_of_address = all(
            not each.node and each.row.cause in (*OF_ADDRESSES, "") for faults in groups for each in faults
        )
        explained_by = "dns_wrong" if is_of_address and is_misdirected(facts) else ""
        yield Finding("certificate_failing", node, detail, remedy, not node and lacks_https(facts), explained_by)


def _faults_by_cause(facts: Facts) -> dict[str, list[_Fault]]:
    found: dict[str, list[_Fault]] = {}
    for node, name in unexplained_names(facts):
        row = facts.state.domain.names.get(name, Name())
        if detail := _certificate_fault(name, row, facts.now_ms):
            found.setdefault(row.cause if row.error else _NO_OUTCOME, []).append(_Fault(node, name, row, detail))
    return found


def _certificate_fault(name: str, row: Name, now_ms: int) -> str:
    """Say what is wrong with the name's certificate. Empty if nothing is."""
    if (old := row.certificate) is None:
        return f"{name} has no certificate."
    if is_valid(old, now_ms):
        if row.forced:
            return f"The certificate of {name} is not replaced yet, although an administrator has asked for that."
        if is_recalled(row, now_ms):
            return f"The certificate of {name} may be revoked: the authority wanted it replaced by now, and it is not."
        # Other attempts fail whenever a node is down, but the administrator's program should not.
        if not is_overdue(row, now_ms) and row.cause != "command":
            return ""
    ends = f"{'expires' if is_valid(old, now_ms) else 'expired'} on {format_time(old.ends_ms)}"
    return f"The certificate of {name} {ends}, and is not renewed."


def _described(faults: list[_Fault], now_ms: int) -> str:
    """Describe the faults of one cause: the first in full, and the others by their names."""
    (_, _, row, detail), *others = faults
    if others:
        detail += f" Also affected: {', '.join(each.name for each in others)}."
    if not _is_pausing(row, now_ms):
        return f"{detail} {row.error or 'No attempt has ended yet.'}"
    why = row.error or "It is still new, so the cluster waits, in order to keep within the authority's rate limits."
    return f"{detail} {why} The next attempt is on {format_time(pause_end_ms(row))}."


def _is_pausing(row: Name, now_ms: int) -> bool:
    return not row.is_under_way and now_ms < pause_end_ms(row)


def _remedy(row: Name, now_ms: int) -> str:
    if row.error:
        return remedy_of(row.cause)
    if _is_pausing(row, now_ms):
        return "Check the nodes' clocks. To replace it now, run `raft-chat certificate order`."
    return "An order takes about a minute. `raft-chat certificate list` shows how far it is."


def _revocations(facts: Facts) -> Iterator[Finding]:
    domain = facts.state.domain
    failed = [each for each in domain.revocations.values() if each.cause]
    if failed and facts.config.domain and not domain.is_paused:
        subjects = ", ".join(dict.fromkeys(each.subject for each in failed))
        detail = f"Stolen keys can still be used, because the cluster cannot revoke {subjects}. {failed[0].error}"
        remedy = remedy_of(failed[0].cause)
        if failed[0].cause == "refused":
            remedy = "Ask the authority's operator to revoke them. Then run `raft-chat certificate order`."
        yield Finding("revocation_failing", 0, detail.strip(), remedy)


OF_MEMBER = (_certificates,)
OF_CLUSTER = (_domain, _revocations)
