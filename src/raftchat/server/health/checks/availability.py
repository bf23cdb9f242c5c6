"""Checks that enough members are up and have all entries."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.server.health.facts import READ_LOG, Facts, Finding, counted
from raftchat.server.health.members import Member


def _availability(facts: Facts, member: Member) -> Iterator[Finding]:
    name, why = f"Node {member.id}", f" ({member.waiting})" if member.waiting else ""
    if facts.is_down(member):
        yield Finding(
            "member_down",
            member.id,
            f"{name} is down: it does not answer at {member.url}.",
            f"Start it again (`systemctl restart raft-chat`, if it is a service). If it stays down, {READ_LOG} and "
            "check the network. If the server is lost, run `raft-chat member invite`, and its command on a new "
            f"one. If that has another address, run `raft-chat member remove {member.id}` first.",
        )
    elif member.recovering:
        yield Finding(
            "member_recovering",
            member.id,
            f"{name} is still fetching its data from the others{why}.",
            "Keep the other nodes running, and replace no other disk until `raft-chat status --wait` returns.",
        )
    elif facts.is_behind(member):
        yield Finding(
            "member_behind",
            member.id,
            f"{name} is {facts.lag_ms[member.id] // 1000} s behind the leader{why}.",
            f"If its lag in `raft-chat status` does not shrink, {READ_LOG}, and check its disk and network.",
        )


def _quorum(facts: Facts) -> Iterator[Finding]:
    voters = facts.status.voters
    if not facts.status.leader:
        up = sum(not facts.is_down(member) for member in voters)
        yield Finding(
            "no_leader",
            0,
            f"Node {facts.status.id} has no leader, so nobody can post there. It reaches {up} of "
            f"{counted(len(voters), 'voter')}, and needs {facts.majority}.",
            "Start the missing nodes, and check the network. If they are lost, stop all nodes, and run "
            "`raft-chat verify` on each directory and backup. Restore all nodes with `raft-chat restore` from the one "
            "with the highest term, and among those the highest entry. Messages after that entry are lost.",
            True,
        )
    if len(voters) == 2:
        yield Finding(
            "two_voters",
            0,
            "The cluster has two voters, so the chat stops if either of them fails.",
            "Add a third server. `raft-chat member invite` prints the command for it.",
        )


OF_MEMBER = (_availability,)
OF_CLUSTER = (_quorum,)
