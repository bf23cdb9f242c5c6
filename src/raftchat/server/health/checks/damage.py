"""Checks for damaged and lost files."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.server.health.facts import Facts, Finding, counted
from raftchat.server.health.members import Member


def _damage(facts: Facts, member: Member) -> Iterator[Finding]:
    replace = (
        "replace its directory: stop it, move the directory away, and start it. All other nodes must be up, and with "
        "only two voters it must be removed first and then added again. Replace no other directory until "
        "`raft-chat status --wait` returns, or files may be lost."
    )
    if member.contradicts:
        detail = f"Node {member.id} contradicts node {facts.status.id}: {member.contradicts}."
        yield Finding("damage", member.id, detail, f"Find the node that lags in `raft-chat status`, and {replace}")
    elif member.damage.files:
        why = f"The repair fails: {member.damage.reason}." if member.damage.reason else "The repair is under way."
        remedy = f"Start all other nodes, which have the data for the repair. If the damage stays, {replace}"
        if len(facts.status.members) == 1:
            remedy = (
                "A single node cannot repair itself. Stop it, and copy its directory into a new one with "
                "`raft-chat restore`. If that refuses, restore a backup."
            )
        detail = f"Node {member.id} has {counted(member.damage.files, 'damaged file')}. {why}"
        yield Finding("damage", member.id, detail, remedy)


def _files(facts: Facts) -> Iterator[Finding]:
    if gone := max(member.files.gone for member in facts.status.members):
        yield Finding(
            "files_gone",
            0,
            f"No node has an intact copy of {counted(gone, 'uploaded file')}.",
            "`raft-chat verify` names them. Copy each from a backup's folder `files` into a node's under a temporary "
            "name, give it to the node's user, and rename it. Or delete their messages.",
        )


OF_MEMBER = (_damage,)
OF_CLUSTER = (_files,)
