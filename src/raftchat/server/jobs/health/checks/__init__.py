"""Finds the cluster's problems. Each check is a function of what one node knows now.

Each module has one subject, and lists its checks in `OF_MEMBER` and `OF_CLUSTER`.
"""

from __future__ import annotations

from raftchat.server.core.services.faults import Faults
from raftchat.server.jobs.health.checks import (
    agreement,
    availability,
    background,
    backups,
    bucket,
    calls,
    certificates,
    damage,
    deliveries,
    dns,
    dns_command,
    former_domains,
    histories,
    outages,
    sign_on,
    space,
    upgrades,
)
from raftchat.server.jobs.health.facts import Facts, Finding

CODES = {
    "no_leader": "This node knows no leader.",
    "upgrade_failed": "A new version did not get ready on a member, so no other member follows.",
    "member_down": "A member cannot be reached.",
    "two_histories": "Another history of this chat runs, or another cluster answers at its public address.",
    "history_ended": "Another history of this chat has ended or fallen silent, and may hold what this one lacks.",
    "second_chat": "The node at a member's address belongs to another cluster, or has another cluster key.",
    "member_recovering": "A member has lost its data, and fetches it from the others.",
    "member_behind": "A member lacks entries that are no longer new.",
    "two_voters": "The cluster has two voters, so neither may fail.",
    "damage": "A member has damaged files, or data that contradicts the others'.",
    "disk_failing": "A member's disk has failed to read a file within the last two weeks.",
    "maintenance_stuck": "A member cannot write its snapshots or indexes, cannot remove old data, or a thread hangs.",
    "crash_loop": "A member's processes keep crashing or hanging.",
    "port_closed": "A member with `--domain` cannot listen on port 80 or 443.",
    "access_blocked": "A public address or URL of the chat does not answer, although its node runs.",
    "uploads_failing": "A member cannot store uploaded files, or cannot copy them from the others.",
    "sign_on_failing": "The provider of single sign-on does not renew logins.",
    "sign_on_issuer_changed": "Most accounts of single sign-on belong to an issuer that the nodes' options lack.",
    "sign_on_admits_all": "A public provider of single sign-on lets anybody into a closed chat.",
    "sign_on_unchecked": "`--oidc-disable-leavers` lacks a refresh token for somebody with a password or API token.",
    "notices_failing": "Notices cannot be posted to the administrators.",
    "internal_error": "A member has had an unexpected error within the last hour.",
    "bucket_failing": "Requests to the bucket of `--files-bucket` fail.",
    "bucket_missing": "A member lacks `--files-bucket`.",
    "bucket_foreign": "The prefix of a member's `--files-bucket` belongs to another team, or has lost its marker.",
    "bucket_unclaimed": "This cluster only reads its bucket: it is a copy, or a copy has claimed the bucket.",
    "files_gone": "No member has an intact copy of some uploaded files.",
    "disk_low": "A disk is nearly full, will be full soon, or has no space for the largest upload.",
    "disk_full": "A member has no space for posts.",
    "disk_hanging": "A member's disk does not finish a write, and the cluster cannot do without it.",
    "certificate_ending": "A certificate or the peers' authority expires soon, or has expired.",
    "certificate_failing": "A name of `--domain` gets no certificate.",
    "revocation_failing": "A certificate or an ACME account whose key was stolen cannot be revoked.",
    "dns_command_failing": "A member lacks `--acme-dns-command` or cannot run it, or it leaves records behind.",
    "certificates_paused": "No certificates are ordered since a restore.",
    "off_since_restore": "Hooks, pushes, mail, link previews or bots are still off after a restore.",
    "paused_since_recover": "Retention or the trash removes nothing since a recovery, restore or import.",
    "dns_wrong": "A DNS record of `--domain` is missing, or leads elsewhere.",
    "former_domain": "`--domain` was changed, or a hook or program has used a former one, within the last week.",
    "former_domain_failing": "A former domain that is not dropped leads elsewhere, or gets no certificate.",
    "backup_failed": "A member's last backup failed.",
    "backup_stale": "A member's last backup may lack messages.",
    "backup_overdue": "The cluster's newest backup is older than `--backup-overdue`.",
    "backups_outlive_files": "A member keeps its backups for longer than `--files-keep`.",
    "offsite_failed": "A member's command of `--after-backup` failed, hung, or does not run.",
    "offsite_ended": "The only member with `--after-backup` was removed, or was replaced or restored without it.",
    "options_lost": "A restored member lacks options of the copied node, such as those of single sign-on.",
    "pushes_failing": "Most pushes to a push service fail.",
    "mail_failing": "The mail server is down, or refuses or keeps deferring mails.",
    "mail_suspended": "The mail server's maker left or was reset, and nobody has confirmed it.",
    "hooks_failing": "Outgoing hooks cannot deliver.",
    "bots_failing": "Bots do not take the requests at their URLs.",
    "calls_lack_relay": "Built-in calls lack the secret of their TURN servers, as after a restore or an import.",
    "ping_failing": "A member's requests of `--ping-url` fail.",
    "pings_paused": "`--ping-url` is not requested since a restore.",
    "schedule_stuck": "Scheduled messages or reminders are overdue.",
    "clocks_apart": "A member's clock differs from the others'.",
    "log_time_ahead": "A wrong clock has dated the log ahead, so new messages carry a time in the future.",
    "upgrade_waiting": "A member's upgrade has waited long for its turn, or has stopped before the restart.",
    "versions_differ": "The members run different versions.",
    "auth_differs": "A member's `--auth` is weaker than another's.",
    "sign_on_differs": "The members' options for single sign-on differ.",
    "domain_differs": "The members' `--domain` or `--acme-directory` differ.",
}
"""The codes of all problems with their meanings, for the reference."""

_SUBJECTS = (
    availability,
    histories,
    damage,
    space,
    bucket,
    background,
    sign_on,
    certificates,
    dns,
    dns_command,
    former_domains,
    backups,
    deliveries,
    calls,
    outages,
    upgrades,
    agreement,
)


def findings(facts: Facts, faults: Faults) -> list[Finding]:
    """Run all checks. The critical findings come first. A check that raises does not hide the others."""
    checks = [check(facts) for subject in _SUBJECTS for check in subject.OF_CLUSTER]
    for member in facts.status.members:
        checks += [check(facts, member) for subject in _SUBJECTS for check in subject.OF_MEMBER]
    found: list[Finding] = []
    for check in checks:
        with faults.contained("running a check of the cluster's health"):
            found += check
    return sorted(found, key=lambda finding: (not finding.is_critical, list(CODES).index(finding.code), finding.node))
