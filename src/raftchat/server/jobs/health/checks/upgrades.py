"""Checks for upgrades that have failed, or do not go on."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat.common.package_manager import package_commands
from raftchat.server.jobs.health.facts import READ_LOG, Facts, Finding, format_time
from raftchat.server.jobs.health.members import Member

_WAIT_DELAYS = 4
"""An upgrade may wait for this many times `health_delay_ms` before that is a problem."""


def _failed(facts: Facts, member: Member) -> Iterator[Finding]:
    turns = facts.state.restart_turns.failures.values()
    if versions := [each.claim.version for each in turns if each.claim.node == member.id and not each.is_reverted]:
        yield Finding(
            "upgrade_failed",
            member.id,
            f"Version {versions[-1]} did not get ready on node {member.id} at {member.url}. No other node follows.",
            f"On that server, {READ_LOG}. To bring it back, install the previous version again, for a package with "
            f"`{package_commands().go_back}`. To try the new one once more, install it on that server first.",
        )


def _waiting(facts: Facts, member: Member) -> Iterator[Finding]:
    upgrade, turns = member.upgrade, facts.state.restart_turns
    if upgrade is None or upgrade.version in turns.failures:
        return
    name = f"The upgrade of node {member.id} to version {upgrade.version}"
    resume = f"`{package_commands().resume}`"
    if upgrade.stage == "abandoned":
        remedy = f"The node runs its previous version. Remove the cause, then run {resume} on that server."
        yield Finding("upgrade_waiting", member.id, f"{name} has stopped. {upgrade.reason}", remedy)
    elif not turns.current and member.time_ms - upgrade.since_ms > _WAIT_DELAYS * facts.config.health_delay_ms:
        yield Finding(
            "upgrade_waiting",
            member.id,
            f"{name} has been waiting since {format_time(upgrade.since_ms)}. {upgrade.reason}",
            f"Remove the cause, and the upgrade goes on by itself. If it does not, run {resume} on that server.",
        )


OF_MEMBER = (_failed, _waiting)
OF_CLUSTER = ()
