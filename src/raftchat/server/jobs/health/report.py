"""Assesses the cluster's health. The route, the metrics and the notices all ask `assess`."""

from __future__ import annotations

from typing import Annotated, Any, Literal, NamedTuple

import msgspec

from raftchat._log import LogError
from raftchat.chat.cluster.dismissals import DISMISSIBLE
from raftchat.chat.cluster.health import ProblemID
from raftchat.common.units import rfc3339
from raftchat.server.core.bot_endpoints.status import failing_bots
from raftchat.server.core.calls.ice_servers import relay_secret
from raftchat.server.core.calls.rosters import Rosters
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.job_failures import JobFailures
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.names import dns_faults
from raftchat.server.jobs.health.checks import CODES, findings
from raftchat.server.jobs.health.checks.histories import HISTORY_ENDED
from raftchat.server.jobs.health.facts import Facts, Finding
from raftchat.server.jobs.health.first_seen import FirstSeen
from raftchat.server.jobs.health.hints import DISMISSIBLE_RULE, HealthHint, code_rule, hints
from raftchat.server.jobs.health.members import ClusterStatus, Member
from raftchat.server.jobs.outgoing.hook_status import hook_status
from raftchat.server.jobs.reachability.summary import PublicAccess, summary
from raftchat.server.jobs.reachability.watch import Reachability

Verdict = Literal["ok", "warning", "critical"]


class HealthProblem(Shape):
    code: Annotated[str, code_rule(CODES)]
    node: Annotated[int | None, Rule("The member that it concerns; null: the whole cluster.")]
    since: Annotated[str, Rule("When it was first seen.")]
    detail: Annotated[str, Rule("Plain text.")]
    remedy: Annotated[str, Rule("Text, with commands between backticks.")]
    dismissible: Annotated[bool, DISMISSIBLE_RULE]


class LastBackup(Shape):
    node: int
    time: str
    index: Annotated[int, Rule("Its last entry.")]


class ClusterHealth(Shape):
    verdict: Annotated[Verdict, Rule("`critical`: people cannot post, or soon cannot. `warning`: any other problem.")]
    survives: Annotated[int, Rule("How many more voters may fail.")]
    problems: Annotated[list[HealthProblem], Rule("The critical ones come first.")]
    hints: Annotated[list[HealthHint], Rule("Advice that does not change the verdict.")]
    backups: Annotated[list[LastBackup], Rule("The last good one of each member, unless its server was replaced.")]
    public_access: Annotated[PublicAccess, Rule("Whether people get in. If that is unknown, the verdict may be `ok`.")]


class Assessment(NamedTuple):
    facts: Facts
    findings: list[Finding]
    first_seen: dict[ProblemID, int]
    """The log time at which each problem began."""

    @property
    def verdict(self) -> Verdict:
        if any(finding.is_critical for finding in self.findings):
            return "critical"
        return "warning" if self.findings else "ok"


def assess(services: Services, report: dict[str, Any]) -> Assessment:
    """`report`: the Raft process's status, with the other members' views."""
    status, state = msgspec.convert(report, ClusterStatus), services.replica.state
    hooks = [hook for hook in state.hooks.outgoing.values() if hook_status(services, hook) in ("active", "stopped")]
    lag_ms = {each.id: _lag_ms(services, each) for each in status.members}
    facts = Facts(
        services.config,
        status,
        state,
        services.time_ms(),
        lag_ms,
        hooks,
        dns_faults(services.replica.state),
        job_failures=JobFailures.of(services).current(),
        failing_bots=failing_bots(services),
        routes=Reachability.of(services).routes,
        has_turn_secret=relay_secret(services) is not None,
        call_failed_ms=max(Rosters.of(services).failures_ms, default=0),
    )
    found = findings(facts, services.faults)
    return Assessment(facts, found, FirstSeen.of(services).note(finding.id for finding in found))


def _lag_ms(services: Services, member: Member) -> int:
    replica, match_index = services.replica, member.match_index
    # A new leader has 0 for every voter, until that has answered.
    is_unknown = match_index == 0 and member.role == "voter" and member.snapshot is None
    if match_index is None or is_unknown or match_index >= replica.applied_index:
        return 0
    try:
        entries = replica.entries(match_index + 1, replica.applied_index, 0)
    except LogError, OSError:
        return 0  # The damage is a problem of its own.
    return int(replica.log_time_ms) - entries[0].time_ms if entries else 0


def health_of(services: Services, assessment: Assessment) -> ClusterHealth:
    facts, found, first_seen = assessment
    problems = [
        HealthProblem(
            each.code,
            each.node or None,
            rfc3339(first_seen[each.id]).decode(),
            each.detail,
            each.remedy,
            each.code in (*DISMISSIBLE, HISTORY_ENDED),
        )
        for each in found
    ]
    backups = [
        LastBackup(node, rfc3339(backup.time_ms).decode(), backup.last_index)
        for node, backup in sorted(facts.kept_backups.items())
    ]
    access = summary(services.config, facts.routes, Reachability.of(services).visit_ms)
    return ClusterHealth(assessment.verdict, facts.survives, problems, [*hints(facts, services.auth)], backups, access)
