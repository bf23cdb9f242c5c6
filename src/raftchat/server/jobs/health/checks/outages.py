"""Checks that no hanging disk or firewall stops the chat, and that the monitor of `--ping-url` would notice."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.datadir.pings import PAUSED
from raftchat.server.jobs.health.facts import Facts, Finding, listed
from raftchat.server.jobs.health.members import Member
from raftchat.server.jobs.health.obstacles import is_hanging, lacks_working_disks
from raftchat.server.jobs.reachability.routes import is_shut_out
from raftchat.server.jobs.reachability.summary import remedy, why_blocked


def _hanging_disk(facts: Facts, member: Member) -> Iterator[Finding]:
    """Report a disk whose flush hangs. While the others can do without it, that is `member_behind` instead."""
    if is_hanging(facts.config, member) and lacks_working_disks(facts.config, facts.status):
        yield Finding(
            "disk_hanging",
            member.id,
            f"The disk of node {member.id} has not finished a write for {member.flushing_ms // 1000} s.",
            "Check its storage (`journalctl -k`), or reboot that server.",
            True,
        )


def _public_access(facts: Facts) -> Iterator[Finding]:
    """Report the blocked public addresses, all in one finding, because they usually share one firewall."""
    if detail := why_blocked(facts.routes):
        running = [member.id for member in facts.status.members if not facts.is_down(member)]
        stale = {address for _, address in facts.state.domain_names.dns.stale}
        cause = "dns_wrong" if all(route.target in stale for route in facts.routes if route.is_blocked) else ""
        yield Finding("access_blocked", 0, detail, remedy(facts.routes), is_shut_out(facts.routes, running), cause)


def _pings(facts: Facts) -> Iterator[Finding]:
    """Report all members in one finding, because they usually share one URL."""
    members = facts.status.members
    if not any(member.ping.configured for member in members):
        return
    if paused := [f"node {member.id}" for member in members if member.ping.paused]:
        yield Finding(
            "pings_paused",
            0,
            "Since the restore, the monitor of --ping-url gets no pings.",
            f"If this is the real chat, delete the file `{PAUSED}` in the data directory of {' and '.join(paused)} "
            f"(for a service, usually `rm /var/lib/raft-chat/{PAUSED}`). If it is only a copy, start it without "
            "`--ping-url`.",
        )
    elif failing := [f"node {member.id}: {member.ping.error}" for member in members if member.ping.error]:
        yield Finding(
            "ping_failing",
            0,
            f"Pings to the monitor fail on {listed(failing)}",
            "Check that the monitor runs, and that the node reaches it. To change a service's URL, run "
            "`raft-chat service install --ping-url URL` and `raft-chat restart` there.",
        )


OF_MEMBER = (_hanging_disk,)
OF_CLUSTER = (_public_access, _pings)
