"""Checks that each member can run `--acme-dns-command`, long before a failover or a renewal depends on that."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.chat.cluster.domain import Name
from raftchat.server.jobs.health.facts import Facts, Finding
from raftchat.server.jobs.health.members import Member

CODE = "dns_command_failing"


def _is_used(facts: Facts) -> bool:
    """Whether a member has the program, or one that does not answer may have it.

    `uses_dns` alone does not tell: no leader turns it off without `--domain`, or while a restore has paused the orders.
    """
    members = facts.status.members
    may_be_used = bool(facts.config.domain) and facts.state.domain.uses_dns
    return any(each.dns_command or (may_be_used and not each.version) for each in members)


def why_no_orders(facts: Facts) -> str:
    """Say why the leader does not even try to get certificates by DNS-01. Empty if it does, or should not."""
    leader = next((each for each in facts.status.reporting if each.id == facts.status.leader), None)
    if leader and not leader.dns_command and facts.state.domain.uses_dns:
        return f"Node {leader.id} leads, and orders nothing without --acme-dns-command."
    return ""


def _of_member(facts: Facts, member: Member) -> Iterator[Finding]:
    if member.dns_command and member.dns_command.fault:
        detail = f"Node {member.id} cannot run --acme-dns-command: {member.dns_command.fault}."
        yield Finding(CODE, member.id, detail, "Correct that on its server. It needs no restart.")
    elif member.version and not member.dns_command and _is_used(facts):
        yield Finding(
            CODE,
            member.id,
            f"Node {member.id} lacks --acme-dns-command, so no certificate is ordered by DNS-01 while it leads.",
            "A join does not copy the program or its token. On that server, run `raft-chat service install "
            "--acme-dns-command PROGRAM --acme-dns-env-file FILE` and `raft-chat restart`. To go back to port 80, turn "
            "the option off on all nodes.",
        )


def _of_cluster(facts: Facts) -> Iterator[Finding]:
    if not _is_used(facts):
        return
    domain = facts.state.domain
    # Where `present` fails too, `certificate_failing` tells of the program.
    if left := [
        each
        for each in domain.txt_records.values()
        if each.error and domain.names.get(each.name, Name()).cause != "command"
    ]:
        names = ", ".join(dict.fromkeys(each.fqdn.removesuffix(".") for each in left))
        yield Finding(
            CODE,
            0,
            f"The program of --acme-dns-command cannot remove the TXT records of {names}. {left[-1].error}.",
            "Correct the program, or delete the records yourself. Then run `raft-chat certificate order`, which tries "
            "a last time.",
        )


OF_MEMBER = (_of_member,)
OF_CLUSTER = (_of_cluster,)
