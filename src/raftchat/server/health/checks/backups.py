"""Checks that backups are made."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.server.health.facts import Facts, Finding, format_time
from raftchat.server.health.members import Member


def _last_backup(facts: Facts, member: Member) -> Iterator[Finding]:
    backup = member.backup
    # Nobody tries again after a mistyped command. So a failure ends once the cluster has a much newer backup.
    newest_ms = max((each.time_ms for each in facts.backups.values()), default=0)
    if not backup.failed_ms or newest_ms > backup.failed_ms + 2 * facts.config.backup_interval_ms:
        return
    again = (
        f"back it up again. A node with `--backup-dir` does so within {'a day' if backup.incomplete else 'an hour'}. "
        "Otherwise run `systemctl start raft-chat-backup` on its server, or your own `raft-chat backup` command."
    )
    name = f"The backup of node {member.id} on {format_time(backup.failed_ms)}"
    if backup.stale:
        detail = f"{name} may lack messages, because the node was not up to date."
        yield Finding("backup_stale", member.id, detail, f"Wait for `raft-chat status --wait`, then {again}")
    else:
        yield Finding("backup_failed", member.id, f"{name} failed: {backup.error}.", f"Remove the cause, then {again}")


def _backup_age(facts: Facts) -> Iterator[Finding]:
    newest_ms = max((backup.time_ms for backup in facts.backups.values()), default=0)
    if newest_ms and 0 < facts.config.backup_overdue_ms < facts.now_ms - newest_ms:
        yield Finding(
            "backup_overdue",
            0,
            f"A backup is overdue: the newest is from {format_time(newest_ms)}.",
            "Run `systemctl start raft-chat-backup` for one now, and `systemctl enable --now raft-chat-backup.timer` "
            "for one each night. Without systemd, start a node with `--backup-dir`. If you make backups less often or "
            "by other means, set `--backup-overdue` on all nodes.",
        )


OF_MEMBER = (_last_backup,)
OF_CLUSTER = (_backup_age,)
