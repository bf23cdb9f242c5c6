"""Checks that the members' clocks, versions and options agree."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from statistics import median_low

from raftchat.config import AUTH_MODES, FEATURE_LEVEL
from raftchat.server.jobs.health.facts import Facts, Finding, format_time

_LOG_AHEAD_MAX_MS = 600_000
_DAY_S = 86_400


def _clocks(facts: Facts) -> Iterator[Finding]:
    """Report clocks that differ from the median one. Of two clocks, the earlier counts as right."""
    members = facts.status.reporting
    right_ms = median_low([member.time_ms for member in members] or [0])
    for member in members:
        if abs(skew_ms := member.time_ms - right_ms) > facts.config.clock_skew_max_ms:
            other = next(each.id for each in members if each.time_ms == right_ms)
            agreeing = sum(abs(each.time_ms - right_ms) <= facts.config.clock_skew_max_ms for each in members)
            where = f"the machine of node {member.id}" if 2 * agreeing > len(members) else "both servers"
            seconds = round(abs(skew_ms) / 1000)
            skew = f"{seconds} s" if seconds < 2 * _DAY_S else f"{round(seconds / _DAY_S)} days"
            yield Finding(
                "clocks_apart",
                member.id,
                f"The clock of node {member.id} is {skew} "
                f"{'ahead of' if skew_ms > 0 else 'behind'} that of node {other}.",
                f"Run `timedatectl set-ntp true` on {where}. If that is not supported, first install the package "
                "`systemd-timesyncd`.",
            )


def is_log_ahead(facts: Facts) -> bool:
    """Whether the log's time is far ahead of every member's clock. A single wrong clock is `clocks_apart`."""
    latest_ms = max((member.time_ms for member in facts.status.reporting if member.time_ms), default=facts.now_ms)
    return facts.state.applied_time_ms > latest_ms + _LOG_AHEAD_MAX_MS


def _log_time(facts: Facts) -> Iterator[Finding]:
    if is_log_ahead(facts):
        yield Finding(
            "log_time_ahead",
            0,
            f"New messages are dated {format_time(facts.state.applied_time_ms)}, but the servers' clocks show "
            f"{format_time(facts.now_ms)}. Meanwhile, logins, invites and links do not expire.",
            "If the clocks are behind, correct them: see `timedatectl`. If they are right, "
            "run `raft-chat set-time-back`.",
        )


def _versions(facts: Facts) -> Iterator[Finding]:
    members = facts.status.members
    versions = {each.id: "an older version" for each in members if 0 < (each.feature_level or 0) < FEATURE_LEVEL}
    versions |= {member.id: member.version for member in facts.status.reporting}
    if len(set(versions.values())) > 1:
        runs = ", ".join(f"node {node} runs {version}" for node, version in sorted(versions.items()))
        remedy = "Finish the upgrade, one node at a time. New features wait for the last node."
        if facts.state.restart_turns.failures.keys() & set(versions.values()):
            remedy = "Upgrade no other node while that version fails."
        yield Finding("versions_differ", 0, f"The nodes' versions differ: {runs}.", remedy)


def _options(facts: Facts) -> Iterator[Finding]:
    options = {member.id: member.options for member in facts.status.members if member.options is not None}
    modes = {node: each.auth for node, each in options.items() if each.auth in AUTH_MODES}
    strictest = max(modes.values(), key=AUTH_MODES.index, default="")
    for node, mode in modes.items():
        if mode != strictest and not facts.state.team.closed:  # A closed team overrides the option.
            detail = f"Node {node} has --auth {mode}, and another has {strictest}, so strangers can do more there."
            yield Finding("auth_differs", node, detail, f"Restart node {node} with `--auth {strictest}`.")
    for node, other in _dissenters({node: each.sign_on for node, each in options.items()}):
        detail = f"Nodes {node} and {other} have different options for single sign-on, so logins depend on the node."
        yield Finding(
            "sign_on_differs", node, detail, "Give all nodes the same `--oidc-…` options, and run `raft-chat restart`."
        )


def _domains(facts: Facts) -> Iterator[Finding]:
    domains = {member.id: member.options.domain for member in facts.status.reporting if member.options is not None}
    for node, other in _dissenters(domains):
        detail = f"Nodes {node} and {other} differ in --domain or --acme-directory, so HTTPS depends on the leader."
        yield Finding("domain_differs", node, detail, "Give all nodes the same values, and run `raft-chat restart`.")


def _dissenters(values: Mapping[int, str]) -> Iterator[tuple[int, int]]:
    """Each member whose value is not the usual one, with a member that has that."""
    counts = Counter(values.values())
    usual = max(counts, key=lambda value: (counts[value], value), default="")
    for node in (node for node, value in values.items() if value != usual):
        yield node, next(other for other in values if values[other] == usual)


OF_MEMBER = ()
OF_CLUSTER = (_clocks, _log_time, _versions, _options, _domains)
