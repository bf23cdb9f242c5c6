"""Checks for damaged and lost files, and for failing disks."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.server.jobs.health.facts import Facts, Finding, counted, format_time
from raftchat.server.jobs.health.members import Member

_EXPORT = "Keep the moved directory: `raft-chat export lost.jsonl --data-dir DIRECTORY` writes its messages to a file."


def _damage(facts: Facts, member: Member) -> Iterator[Finding]:
    replace = (
        "replace its directory: stop it, move the directory away, and start it. All other nodes must be up, and with "
        "only two voters it must be removed first and then added again. Replace no other directory until "
        "`raft-chat status --wait` returns, or files may be lost."
    )
    if member.rejects_leader:
        detail = (
            f"Node {member.id} rejects the leader: {member.rejects_leader}. Some member's disk was rolled back or its "
            f"files were overwritten, so node {member.id} may hold the only copy of acknowledged messages."
        )
        yield Finding("damage", member.id, detail, f"On node {member.id}, {replace} {_EXPORT}")
    elif member.contradicts and not facts.rejects_leader:
        detail = f"Node {member.id} contradicts node {facts.status.id}: {member.contradicts}."
        remedy = f"Find the node that lags in `raft-chat status`, and {replace} {_EXPORT}"
        yield Finding("damage", member.id, detail, remedy)
    elif member.damage.files:
        why = f"The repair fails: {member.damage.reason}." if member.damage.reason else "The repair is under way."
        remedy = f"Start all other nodes, which have the data for the repair. If the damage stays, {replace}"
        if len(facts.status.members) == 1:
            remedy = (
                "A single node cannot repair itself. Stop it, and copy its directory into a new one with "
                "`raft-chat restore`. If that refuses, restore a backup."
            )
        detail = f"Node {member.id} has {counted(member.damage.files, 'damaged file')}. {why}"
        yield Finding("damage", member.id, detail, remedy, cause="disk_failing")


def _failing_disk(facts: Facts, member: Member) -> Iterator[Finding]:
    """Report a disk that has failed a read. The text names its consequences, which get no notice of their own."""
    if (failed := member.failed_read) is None:
        return
    detail = (
        f"The disk of node {member.id} is failing: it could not read {failed.file} at {format_time(failed.time_ms)}."
    )
    if member.damage.files:
        why = f"fails: {member.damage.reason}" if member.damage.reason else "is under way"
        detail += f" The repair of {counted(member.damage.files, 'damaged file')} {why}."
    if member.backup_met_bad_sector:
        detail += " The node's last backup has failed."
    if facts.status.voters == [member]:
        steps = (
            "Stop the node, copy its directory to a new disk with `raft-chat restore OLD --data-dir NEW --cluster "
            f"{member.url}`, and start it on the copy. If the restore refuses, restore a backup from another disk, or "
            "add `--up-to-fault`, which says what it loses."
        )
    elif len(facts.status.voters) < 3:
        steps = (
            f"Run `raft-chat member remove {member.id}`, and add the node again with `raft-chat member invite` and an "
            "empty directory on a new disk."
        )
    else:
        steps = (
            "While all other nodes are up, stop this one, and start it with an empty directory on a new disk. If it "
            "had joined by `serve --join-token`, or its options or cluster key were on the old disk, start it instead "
            f"with the command that `raft-chat member invite --replace {member.id}` prints once it is stopped. "
            "Replace no other disk until `raft-chat status --wait` returns."
        )
    remedy = (
        f"Replace the disk. {steps} Backups on the failing disk may share its bad sectors, so make a new one. If the "
        f"disk stays and fails no other read, this warning ends at {format_time(failed.until_ms)}."
    )
    yield Finding("disk_failing", member.id, detail, remedy)


def _files(facts: Facts) -> Iterator[Finding]:
    if gone := max(member.files.gone for member in facts.status.members):
        remedy = (
            "Copy each from a backup's folder `files` into a node's under a temporary name, give it to the node's "
            "user, and rename it. Or delete their messages."
        )
        if facts.state.bucket and all(member.bucket for member in facts.status.members if member.files.gone):
            remedy = (
                "If you restored a backup older than `--files-keep`, they may have been deleted since. If the bucket "
                f"has lost them, put its objects back from the store's own backup. Else: {remedy}"
            )
        elif facts.state.bucket:
            remedy = f"If they were in the bucket, give all nodes `--files-bucket` again. Else: {remedy}"
        remedy = f"`raft-chat verify` names them. {remedy}"
        yield Finding("files_gone", 0, f"No node has an intact copy of {counted(gone, 'uploaded file')}.", remedy)


OF_MEMBER = (_damage, _failing_disk)
OF_CLUSTER = (_files,)
