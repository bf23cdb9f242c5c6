"""Checks that enough members are up and have all entries."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.server.jobs.health.facts import READ_LOG, Facts, Finding, counted
from raftchat.server.jobs.health.members import Member

_EXPORT = (
    "What was posted in the second chat stays only in the moved directory: `raft-chat export lost.jsonl --data-dir "
    "DIRECTORY` writes it to a file."
)
_START_EMPTY = f"move its data directory away, and start it again: it fetches everything from the others. {_EXPORT}"


def _availability(facts: Facts, member: Member) -> Iterator[Finding]:
    name, why = f"Node {member.id}", f" ({member.waiting})" if member.waiting else ""
    if member.differs_in == "key":
        yield Finding(
            "second_chat",
            member.id,
            f"{name} has another cluster key at {member.url}, so it may be running a second chat.",
            "Stop it. If it had lost its data directory, move the contents of the new one away. Then give it the file "
            f"`cluster.key` of another node, and start it again. {_EXPORT}",
        )
    elif member.differs_in:
        yield Finding(
            "second_chat",
            member.id,
            f"{name} runs a second chat at {member.url}: people who reach it do not see this one.",
            f"Stop it, {_START_EMPTY} If you have restored it to replace this cluster, stop the other nodes instead.",
        )
    elif member.called_by:
        yield Finding(
            "second_chat",
            member.id,
            f"This may be a second chat: the cluster at {member.called_by} still has node {member.id} as its member.",
            f"To keep this chat, stop that cluster's nodes. To return to that cluster, stop this node, {_START_EMPTY}",
        )
    elif member.rejects_leader:
        return  # It looks down or behind, but `damage` has the remedy.
    elif facts.is_down(member) and _has_other_history(facts, member):
        yield Finding(
            "member_down",
            member.id,
            f"{name} is missing here, because a recovery has given it another history.",
            "If this history goes on, stop that node, move its data directory away (`mv -T DIRECTORY DIRECTORY.old`), "
            "and start it again: it fetches everything from the others.",
        )
    elif facts.is_down(member):
        # Without a leader no member can be replaced, and `no_leader` says what to do instead.
        if_lost = f" If the server is lost, {_how_to_replace(facts, member)}." if facts.status.leader else ""
        yield Finding(
            "member_down",
            member.id,
            f"{name} is down: it does not answer at {member.url}.",
            f"Start it again (`systemctl restart raft-chat`, if it is a service). If it stays down, {READ_LOG} and "
            f"check the network.{if_lost}",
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


def _has_other_history(facts: Facts, member: Member) -> bool:
    others = (other for each in facts.status.members for other in each.other_histories)
    return any(other.url == member.url and other.epoch > facts.status.epoch for other in others)


def _how_to_replace(facts: Facts, member: Member) -> str:
    remove, voters = f"`raft-chat member remove {member.id}`", facts.status.voters
    if member in voters and len(voters) > 2 and len(voters) % 2 == 0:
        return f"run {remove}: {len(voters) - 1} voters survive as many failures as {len(voters)}"
    return f"run `raft-chat member invite --replace {member.id}`, and its command on a new one"


def _quorum(facts: Facts) -> Iterator[Finding]:
    voters = facts.status.voters
    if not facts.status.leader:
        up = sum(not facts.is_down(member) for member in voters)
        remedy = (
            "Start the missing nodes, and check the network. If they are lost for good, run `raft-chat recover` as "
            "root on a server that is left. It says what may be lost, and asks before it changes anything."
        )
        if facts.rejects_leader:
            remedy = "The others have a leader, which this node rejects. Replace this node's directory."
        yield Finding(
            "no_leader",
            0,
            f"Node {facts.status.id} has no leader, so nobody can post there. It reaches {up} of "
            f"{counted(len(voters), 'voter')}, and needs {facts.majority}.",
            remedy,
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
