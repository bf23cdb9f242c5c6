"""Finds the members that keep their backups for longer than the bucket keeps deleted files."""

from __future__ import annotations

from raftchat.datadir.last_backup import days_to_keep
from raftchat.server.jobs.health.facts import Facts, format_time

CODE = "backups_outlive_files"


def outliving_backups(facts: Facts) -> tuple[str, str] | None:
    """Return the detail and remedy of that hint, if it holds."""
    state = facts.state
    # The state learns of a longer option only with the next period.
    keep_ms = max(state.bucket.use.keep_ms, facts.config.files_keep_ms)
    member = max(facts.status.members, key=lambda each: each.backup.kept_ms, default=None)
    if member is None or not state.files.objects or not (days := days_to_keep(member.backup.kept_ms, keep_ms)):
        return None
    return (
        f"Node {member.id} keeps its backups for longer than the bucket keeps deleted files, so the older ones may "
        f"restore without some files. Its oldest is from {format_time(member.backup.oldest_ms)}.",
        f"Give all nodes `--files-keep {days}d`, or keep fewer backups. To leave it as it is, run "
        f"`raft-chat dismiss {CODE}`.",
    )
