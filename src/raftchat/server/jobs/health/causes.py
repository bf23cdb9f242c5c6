"""Says which problems follow from another, so that one cause gives administrators one notice."""

from __future__ import annotations

from collections.abc import Sequence

from raftchat.server.jobs.health.facts import Finding

_CAUSES = {
    "member_down": ("upgrade_failed",),
    "crash_loop": ("upgrade_failed",),
    "versions_differ": ("upgrade_failed", "upgrade_waiting"),
    "disk_low": ("disk_full",),
    "member_behind": ("disk_full",),
    "uploads_failing": ("disk_full", "disk_low", "member_recovering", "maintenance_stuck"),
    "files_gone": ("bucket_foreign",),
    "bucket_unclaimed": ("bucket_foreign", "bucket_missing"),
    "backup_failed": ("disk_full", "damage", "upgrade_waiting"),
    "backup_stale": ("member_recovering", "member_behind"),
    "backup_overdue": ("backup_failed", "backup_stale"),
    "schedule_stuck": ("disk_full", "damage"),
    "certificate_failing": ("port_closed",),
    "former_domain_failing": ("port_closed", "certificate_failing"),
    "dns_wrong": ("port_closed",),
}
"""By a problem's code, the codes of the problems that explain it."""
AFTER_RESTORE = (
    "certificates_paused",
    "off_since_restore",
    "offsite_ended",
    "options_lost",
    "pings_paused",
    "calls_lack_relay",
    "bucket_missing",
    "bucket_unclaimed",
)
"""The health problems that a restore causes. When one is due for a notice, all are announced with it."""


def is_consequence(finding: Finding, findings: Sequence[Finding]) -> bool:
    """Whether one of `findings` explains `finding`. A member's problem is explained only by another of that member."""
    causes = (finding.cause, *_CAUSES.get(finding.code, ()))
    return any(
        each.code in causes and finding.node in (0, each.node) and each.is_critical >= finding.is_critical
        for each in findings
    )
