"""Checks that backups are made, and copied off the machine."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.datadir.last_backup import days_to_keep
from raftchat.datadir.saved_options import FORMER
from raftchat.server.jobs.health.facts import Facts, Finding, format_time
from raftchat.server.jobs.health.members import Member


def _last_backup(facts: Facts, member: Member) -> Iterator[Finding]:
    backup = member.backup
    # Nobody tries again after a mistyped command. So a failure ends once the cluster has a much newer backup.
    newest_ms = max((each.time_ms for each in facts.kept_backups.values()), default=0)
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
        detail, cause = f"{name} failed: {backup.error}.", "disk_failing" if member.backup_met_bad_sector else ""
        yield Finding("backup_failed", member.id, detail, f"Remove the cause, then {again}", cause=cause)


def _backup_age(facts: Facts) -> Iterator[Finding]:
    """Report that the newest backup is too old. If all were lost, the next is due as if they were still there."""
    newest_ms = max((backup.time_ms for backup in (facts.kept_backups or facts.backups).values()), default=0)
    lost = "" if facts.kept_backups else ", and it was deleted, or its node was removed or has a new directory"
    if newest_ms and 0 < facts.config.backup_overdue_ms < facts.now_ms - newest_ms:
        yield Finding(
            "backup_overdue",
            0,
            f"A backup is overdue: the newest is from {format_time(newest_ms)}{lost}.",
            "Run `systemctl start raft-chat-backup` for one now, and `systemctl enable --now raft-chat-backup.timer` "
            "for one each night. Without systemd, start a node with `--backup-dir`. If you make backups less often or "
            "by other means, set `--backup-overdue` on all nodes.",
        )


def _kept_longer_than_files(facts: Facts) -> Iterator[Finding]:
    """Report backups that are kept for longer than the bucket keeps the deleted files that they refer to."""
    state, members = facts.state, facts.status.members
    if not (members and state.files.objects) or "backups_outlive_files" in state.dismissals.hints:
        return
    # The longest option counts, but the state learns of it only with the next period.
    keep_ms = max([state.bucket.use.keep_ms, *(each.bucket.keep_ms for each in members if each.bucket)])
    member = max(members, key=lambda each: each.backup.kept_ms)
    if days := days_to_keep(member.backup.kept_ms, keep_ms):
        yield Finding(
            "backups_outlive_files",
            0,
            f"Node {member.id} keeps its backups for longer than the bucket keeps deleted files, so the older ones may "
            f"restore without some files. Its oldest is from {format_time(member.backup.oldest_ms)}.",
            f"Give all nodes `--files-keep {days}d` and run `raft-chat restart`, or keep fewer backups. To leave it as "
            "it is, run `raft-chat dismiss backups_outlive_files`.",
        )


def _offsite_failure(facts: Facts, member: Member) -> Iterator[Finding]:
    offsite = member.offsite
    # A command that was tried once by hand is never repeated. So its failure ends when backups go on without it.
    is_given_up = member.backup.time_ms > offsite.failed_ms + 2 * facts.config.backup_interval_ms
    if not offsite.failed_ms or (is_given_up and not (offsite.expected_ms or offsite.started_ms)):
        return
    detail = (
        f"The backup of node {member.id} was not copied off its machine on {format_time(offsite.failed_ms)}: the "
        f"command of --after-backup {offsite.error}."
    )
    remedy = (
        "Remove the cause, then run `systemctl start raft-chat-backup` on that server. A node with `--backup-dir` "
        "tries again each hour, and at a restart. To do without these copies, remove the option, and restart the node."
        if offsite.expected_ms
        else "Remove the cause or the option, then repeat your `raft-chat backup` command on that server."
    )
    said = f" Its output ends with: “{offsite.output}”" if offsite.output else ""
    yield Finding("offsite_failed", member.id, detail + said, remedy)


def _offsite_age(facts: Facts, member: Member) -> Iterator[Finding]:
    """Report a node's command that nothing runs, unless a missing backup explains that."""
    offsite, is_told = member.offsite, ("offsite_failed", member.id) in facts.state.health.open
    latest_ms = facts.now_ms + facts.config.clock_leap_max_ms  # A later time is from a wrong clock, and proves nothing.
    since_ms = max(
        (each for each in (offsite.expected_ms, offsite.time_ms) if 0 < each <= latest_ms), default=facts.now_ms
    )
    if not offsite.expected_ms or offsite.failed_ms or not 0 < facts.config.backup_overdue_ms < facts.now_ms - since_ms:
        return
    if is_told or not (offsite.started_ms or any(_last_backup(facts, member)) or any(_backup_age(facts))):
        yield Finding(
            "offsite_failed",
            member.id,
            f"No backup of node {member.id} was copied off its machine since {format_time(since_ms)}: nothing has run "
            "the command of --after-backup.",
            "On that server, run `raft-chat service install --after-backup COMMAND`, "
            "`systemctl enable --now raft-chat-backup.timer` and `systemctl start raft-chat-backup`. Without systemd, "
            "start the node with `--backup-dir`. To do without these copies, remove the option, and restart the node.",
        )


def _offsite_end(facts: Facts) -> Iterator[Finding]:
    if lost := facts.offsite.lost:
        yield Finding(
            "offsite_ended",
            0,
            f"No backup is copied off its machine any more: node {lost[0]} did that, and was removed, replaced or "
            "restored.",
            "On a server, run `raft-chat service install --after-backup COMMAND` and `systemctl start "
            "raft-chat-backup`. Or give that option to a node with `--backup-dir`, or to your own `raft-chat backup` "
            "command. To do without these copies, as in a drill, run `raft-chat dismiss offsite_ended`.",
        )


def _missed_options(facts: Facts, member: Member) -> Iterator[Finding]:
    if member.missed_options:
        flags = ", ".join(f"--{name}" for name in member.missed_options)
        yield Finding(
            "options_lost",
            member.id,
            f"Node {member.id} lacks options that the copied node had before the restore: {flags}.",
            f"The file `{FORMER}` in its data directory has their values. Give them again, for a service with "
            "`raft-chat service install` and `raft-chat restart`. To do without them, delete that file.",
        )


OF_MEMBER = (_last_backup, _offsite_failure, _offsite_age, _missed_options)
OF_CLUSTER = (_backup_age, _kept_longer_than_files, _offsite_end)
