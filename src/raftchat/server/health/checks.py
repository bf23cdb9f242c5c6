"""Finds the cluster's problems. Each check is a function of what one node knows now.

A detail is plain text, and may quote other programs. A remedy is only our own text, with commands between backticks.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from heapq import nlargest
from statistics import median_low
from typing import NamedTuple

from msgspec import Struct

from raftchat._log import CorruptLog
from raftchat.chat.addresses import target_of
from raftchat.chat.attention.push import Device
from raftchat.chat.domain import Name, node_name
from raftchat.chat.health import GoodBackup, ProblemID
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.state import ChatState
from raftchat.config import AUTH_MODES, FEATURE_LEVEL, Config
from raftchat.server.domain.schedule import is_valid, renewal_ms
from raftchat.server.domain.survey import DnsFault
from raftchat.server.health.members import ClusterStatus, Member
from raftchat.server.services.faults import Faults
from raftchat.units import format_size, rfc3339

CODES = {
    "no_leader": "This node knows no leader.",
    "member_down": "A member cannot be reached.",
    "member_recovering": "A member has lost its data, and fetches it from the others.",
    "member_behind": "A member lacks entries that are no longer new.",
    "two_voters": "The cluster has two voters, so neither may fail.",
    "damage": "A member has damaged files, or data that contradicts the others'.",
    "maintenance_stuck": "A member cannot write its snapshots or indexes, or cannot remove what is obsolete.",
    "internal_error": "A member has had an unexpected error within the last hour.",
    "files_gone": "No member has an intact copy of some uploaded files.",
    "disk_low": "A disk is nearly full, or will be full soon.",
    "disk_full": "A member has no space for posts.",
    "certificate_ending": "A certificate or the peers' authority expires soon, or has expired.",
    "certificate_failing": "A name of `--domain` gets no certificate.",
    "certificates_paused": "No certificates are ordered since a restore.",
    "dns_wrong": "A DNS record of `--domain` is missing, or leads elsewhere.",
    "backup_failed": "A member's last backup failed.",
    "backup_stale": "A member's last backup may lack messages.",
    "backup_overdue": "The cluster's newest backup is older than `--backup-overdue`.",
    "pushes_failing": "Most pushes to a push service fail.",
    "hooks_failing": "Outgoing hooks cannot deliver.",
    "schedule_stuck": "Scheduled messages or reminders are overdue.",
    "clocks_apart": "A member's clock differs from the others'.",
    "log_time_ahead": "A wrong clock has dated the log ahead, so new messages carry a time in the future.",
    "versions_differ": "The members run different versions.",
    "auth_differs": "A member's `--auth` is weaker than another's.",
    "sign_on_differs": "The members' options for single sign-on differ.",
    "domain_differs": "The members' `--domain` or `--acme-directory` differ.",
}
"""With their meanings, for the reference."""

_DAY_MS = 86_400_000
_SILENT_ELECTIONS = 3
"""A member that is connected, but has not answered for this many election timeouts, hangs."""
_HYSTERESIS = 1.2
"""A disk that administrators know of must recover by this factor, so that it does not keep crossing the limit."""
_RECENT_DEVICES = 10
_PUSH_AGE_MAX_MS = 2 * _DAY_MS
"""An older attempt no longer counts. The next message for that device may never come."""
_DELIVERY_AGE_MAX_MS = 600_000
"""A hook repeats a delivery at least twice as often. So the message of an older one was deleted."""
_OVERDUE_MS = 60_000
_ERROR_AGE_MAX_MS = 3_600_000
_LOG_AHEAD_MAX_MS = 600_000
_LISTED_MAX = 3
_READ_LOG = "read its log (`journalctl -u raft-chat`)"


class Finding(NamedTuple):
    code: str
    node: int
    """0: it concerns the whole cluster."""
    detail: str
    remedy: str
    is_critical: bool = False
    """People cannot post, or soon cannot."""

    @property
    def id(self) -> ProblemID:
        return self.code, self.node


class Facts(Struct, frozen=True):
    config: Config
    status: ClusterStatus
    state: ChatState
    now_ms: int
    lag_ms: Mapping[int, int]
    """By member: the age of the oldest committed entry that it lacks."""
    hooks: Sequence[Hook]
    """The outgoing hooks that nobody has turned off."""
    dns: Sequence[DnsFault]

    def is_down(self, member: Member) -> bool:
        silent_ms = member.last_contact_ms
        is_silent = silent_ms is None or silent_ms > _SILENT_ELECTIONS * self.config.election_timeout_ms
        return not member.connected or (is_silent and not member.version)

    def is_behind(self, member: Member) -> bool:
        return self.lag_ms.get(member.id, 0) > self.config.member_lag_max_ms

    @property
    def majority(self) -> int:
        return len(self.status.voters) // 2 + 1

    @property
    def survives(self) -> int:
        """How many more voters may fail."""
        able = [
            member
            for member in self.status.voters
            if not (self.is_down(member) or member.recovering or member.disk_full or self.is_behind(member))
        ]
        return max(0, len(able) - self.majority) if self.status.leader else 0

    @property
    def backups(self) -> dict[int, GoodBackup]:
        """By member. The log remembers those of members that are down, or have lost their directory."""
        reported = {member.id: member.backup for member in self.status.members if member.backup.time_ms}
        return self.state.health.backups | {node: GoodBackup(b.time_ms, b.index) for node, b in reported.items()}


def findings(facts: Facts, faults: Faults) -> list[Finding]:
    """Run all checks. The critical findings come first. A check that raises does not hide the others."""
    checks = [check(facts) for check in _OF_CLUSTER]
    checks += [check(facts, member) for check in _OF_MEMBER for member in facts.status.members]
    found: list[Finding] = []
    for check in checks:
        with faults.contained("running a check of the cluster's health"):
            found += check
    return sorted(found, key=lambda finding: (not finding.is_critical, list(CODES).index(finding.code), finding.node))


def format_time(time_ms: int) -> str:
    return f"{rfc3339(time_ms)[:16].decode().replace('T', ' ')} UTC"


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'s' * (number != 1)}"


# One member


def _availability(facts: Facts, member: Member) -> Iterator[Finding]:
    name, why = f"Node {member.id}", f" ({member.waiting})" if member.waiting else ""
    if facts.is_down(member):
        yield Finding(
            "member_down",
            member.id,
            f"{name} is down: it does not answer at {member.url}.",
            f"Start it again (`systemctl restart raft-chat`, if it is a service). If it stays down, {_READ_LOG} and "
            "check the network. If the server is lost, run `raft-chat member invite`, and its command on a new "
            f"one. If that has another address, run `raft-chat member remove {member.id}` first.",
        )
    elif member.recovering:
        yield Finding(
            "member_recovering",
            member.id,
            f"{name} is still fetching its data from the others{why}.",
            "Keep the other nodes running, and replace no other disk until `raft-chat status --wait` returns.",
        )
    elif facts.is_behind(member):
        yield Finding(
            "member_behind",
            member.id,
            f"{name} is {facts.lag_ms[member.id] // 1000} s behind the leader{why}.",
            f"If its lag in `raft-chat status` does not shrink, {_READ_LOG}, and check its disk and network.",
        )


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
        detail = f"Node {member.id} has {_count(member.damage.files, 'damaged file')}. {why}"
        yield Finding("damage", member.id, detail, remedy)


def _maintenance(facts: Facts, member: Member) -> Iterator[Finding]:
    if member.stuck and not member.disk_full:
        yield Finding(
            "maintenance_stuck",
            member.id,
            f"On node {member.id}, {member.stuck}.",
            f"Check its disk and the owner of its data directory, and {_READ_LOG}. The node tries again by itself.",
        )


def _internal_error(facts: Facts, member: Member) -> Iterator[Finding]:
    if (error := member.internal_error) is not None and error.ago_ms < _ERROR_AGE_MAX_MS:
        yield Finding(
            "internal_error",
            member.id,
            f"Node {member.id} had an internal error: {error.summary}.",
            f"The node goes on, but somebody's request, connection or message has failed. To learn more, {_READ_LOG}, "
            "look for “Internal error”, and report it as a bug. This ends after an hour without errors.",
        )


def _disk(facts: Facts, member: Member) -> Iterator[Finding]:
    config, disk = facts.config, member.disk
    remedy = "Enlarge the disk, delete old backups on it, or keep less history (Team settings › Retention)."
    if member.disk_full:
        yield Finding("disk_full", member.id, f"The disk of node {member.id} has no space for posts.", remedy, True)
    if disk is None or not disk.size_bytes:
        return
    factor = _HYSTERESIS if ("disk_low", member.id) in facts.state.health.open else 1
    is_low = 100 * disk.free_bytes < factor * config.disk_free_min_percent * disk.size_bytes
    is_filling = disk.free_bytes * _DAY_MS < factor * config.warning_period_ms * disk.bytes_per_day
    if is_low or is_filling:
        used_percent = 100 - round(100 * disk.free_bytes / disk.size_bytes)
        detail = f"The disk of node {member.id} is {used_percent} % full, with {format_size(disk.free_bytes)} free."
        if is_filling:
            detail += f" At this rate it is full within {_count(disk.free_bytes // disk.bytes_per_day + 1, 'day')}."
        yield Finding("disk_low", member.id, detail, remedy)


def _certificates(facts: Facts, member: Member) -> Iterator[Finding]:
    limit_ms = facts.now_ms + facts.config.warning_period_ms
    if ending := {option: end_ms for option, end_ms in member.certificates.items() if end_ms < limit_ms}:
        ends = (
            f"--{option} {'expired' if end_ms <= facts.now_ms else 'expires'} on {format_time(end_ms)}"
            for option, end_ms in ending.items()
        )
        yield Finding(
            "certificate_ending",
            member.id,
            f"Node {member.id} needs a new certificate: {', and '.join(ends)}.",
            "Replace the file, and run `systemctl reload raft-chat` or send the node SIGHUP.",
            min(ending.values()) <= facts.now_ms,
        )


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


# The cluster


def _quorum(facts: Facts) -> Iterator[Finding]:
    voters = facts.status.voters
    if not facts.status.leader:
        up = sum(not facts.is_down(member) for member in voters)
        yield Finding(
            "no_leader",
            0,
            f"Node {facts.status.id} has no leader, so nobody can post there. It reaches {up} of "
            f"{_count(len(voters), 'voter')}, and needs {facts.majority}.",
            "Start the missing nodes, and check the network. If they are lost, stop all nodes, and run "
            "`raft-chat verify` on each directory and backup. Restore all nodes with `raft-chat restore` from the one "
            "with the highest term, and among those the highest entry. Messages after that entry are lost.",
            True,
        )
    if len(voters) == 2:
        yield Finding(
            "two_voters",
            0,
            "The cluster has two voters, so the chat stops if either of them fails.",
            "Add a third server. `raft-chat member invite` prints the command for it.",
        )


def _files(facts: Facts) -> Iterator[Finding]:
    if gone := max(member.files.gone for member in facts.status.members):
        yield Finding(
            "files_gone",
            0,
            f"No node has an intact copy of {_count(gone, 'uploaded file')}.",
            "`raft-chat verify` names them. Copy each from a backup's folder `files` into a node's under a temporary "
            "name, give it to the node's user, and rename it. Or delete their messages.",
        )


def _domain(facts: Facts) -> Iterator[Finding]:
    name, domain = facts.config.domain, facts.state.domain
    if not name:
        return
    is_served = is_valid(domain.certificate(name), facts.now_ms)
    if domain.is_paused:
        detail = "The cluster renews no certificates, because it was restored from a backup."
        remedy = "If this is the real chat and no drill, run `raft-chat certificate order`."
        yield Finding("certificates_paused", 0, detail, remedy, not is_served)
        return
    for node, detail in facts.dns:
        yield Finding("dns_wrong", node, detail, "Correct that at your DNS provider.")
    members = facts.status.members if len(facts.status.members) > 1 else []
    # A wrong record or a dead node is the cause, and is told already.
    explained = {fault.node for fault in facts.dns} | {member.id for member in members if facts.is_down(member)}
    for node in (0, *(member.id for member in members if member.id not in explained)):
        each = node_name(name, node) if node else name
        if detail := _certificate_fault(each, domain.names.get(each, Name()), facts.now_ms):
            remedy = (
                "The nodes must reach the authority, and it must reach port 80 at each address of that name. Remove "
                "the cause, then run `raft-chat certificate order`."
            )
            yield Finding("certificate_failing", node, detail, remedy, not node and not is_served)


def _certificate_fault(name: str, row: Name, now_ms: int) -> str:
    why = row.error or "No attempt has ended yet."
    if (old := row.certificate) is None:
        return f"{name} has no certificate. {why}"
    # While a node is down, single renewals fail. There is time for many more.
    if now_ms <= renewal_ms(old) + old.lifetime_ms // 30:
        return ""
    ends = f"{'expires' if is_valid(old, now_ms) else 'expired'} on {format_time(old.ends_ms)}"
    return f"The certificate of {name} {ends}, and is not renewed. {why}"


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


def _pushes(facts: Facts) -> Iterator[Finding]:
    """A few phones always fail, so only the majority of a service's latest attempts counts."""
    push = facts.state.push
    by_origin: dict[str, list[Device]] = defaultdict(list)
    for device in push.devices.values() if push.is_on else ():
        if device.tried_ms > facts.now_ms - _PUSH_AGE_MAX_MS and push.is_live(facts.state, device, facts.now_ms):
            by_origin[target_of(device.url).origin].append(device)
    failing = []
    for origin, devices in sorted(by_origin.items()):
        recent = nlargest(_RECENT_DEVICES, devices, key=lambda device: device.tried_ms)
        if recent[0].error and 2 * sum(bool(device.error) for device in recent) > len(recent):
            failing.append(f"{origin}: “{recent[0].error.rstrip('.')}”")
    if failing:
        yield Finding(
            "pushes_failing",
            0,
            f"Pushes fail: {_listed(failing)}",
            "Check that all nodes can reach that address, through `--outgoing-proxy` if need be. "
            "Team settings › Push services shows each service. This ends with the next push that arrives.",
        )


def _hooks(facts: Facts) -> Iterator[Finding]:
    failing = [
        f"hook {hook.id} of room {hook.room}: {last.error}"
        for hook in facts.hooks
        for last in hook.deliveries[-1:]
        if last.error and (hook.stopped or last.time_ms > facts.now_ms - _DELIVERY_AGE_MAX_MS)
    ]
    if failing:
        yield Finding(
            "hooks_failing",
            0,
            f"Outgoing hooks fail: {_listed(failing)}",
            "Repair the receiver, then run `raft-chat hook retry ROOM ID`. Or run `raft-chat hook remove ROOM ID`.",
        )


def _schedule(facts: Facts) -> Iterator[Finding]:
    """By the time of the last entry, so that a member which is cut off does not blame the timer."""
    try:
        due_ms = facts.state.schedule.rows.next_time_ms
    except CorruptLog:
        return  # The damage is a problem of its own.
    if due_ms < facts.state.clock.due_ms(facts.state.applied_time_ms) - _OVERDUE_MS:
        yield Finding(
            "schedule_stuck",
            0,
            f"A scheduled message or reminder has been due since {format_time(int(due_ms))}.",
            f"The leader says why: {_READ_LOG}. `raft-chat member transfer` lets another node try.",
        )


def _listed(items: Sequence[str]) -> str:
    more = f"; and {len(items) - _LISTED_MAX} more" if len(items) > _LISTED_MAX else ""
    return f"{'; '.join(item.rstrip('.') for item in items[:_LISTED_MAX])}{more}."


def _clocks(facts: Facts) -> Iterator[Finding]:
    """The clock in the middle counts as right. Of two, that is the earlier one."""
    members = facts.status.reporting
    right_ms = median_low([member.time_ms for member in members] or [0])
    for member in members:
        if abs(skew_ms := member.time_ms - right_ms) > facts.config.clock_skew_max_ms:
            other = next(each.id for each in members if each.time_ms == right_ms)
            yield Finding(
                "clocks_apart",
                member.id,
                f"The clock of node {member.id} is {round(abs(skew_ms) / 1000)} s "
                f"{'ahead of' if skew_ms > 0 else 'behind'} that of node {other}.",
                "Run `timedatectl set-ntp true` on both servers. If that is not supported, first install the package "
                "`systemd-timesyncd`.",
            )


def _log_time(facts: Facts) -> Iterator[Finding]:
    """Report a log whose time is ahead of every member's clock. A single wrong clock is `clocks_apart`."""
    latest_ms = max((member.time_ms for member in facts.status.reporting if member.time_ms), default=facts.now_ms)
    if (log_ms := facts.state.applied_time_ms) > latest_ms + _LOG_AHEAD_MAX_MS:
        yield Finding(
            "log_time_ahead",
            0,
            f"New messages are dated {format_time(log_ms)}, which is in the future by the servers' clocks.",
            "Check the clocks with `timedatectl`. If they are right, one was ahead before, and may have ended logins, "
            "invites and external people's access. Wait until that date, or restore a backup from before the wrong "
            "clock.",
        )


def _versions(facts: Facts) -> Iterator[Finding]:
    members = facts.status.members
    versions = {each.id: "an older version" for each in members if 0 < (each.feature_level or 0) < FEATURE_LEVEL}
    versions |= {member.id: member.version for member in facts.status.reporting}
    if len(set(versions.values())) > 1:
        runs = ", ".join(f"node {node} runs {version}" for node, version in sorted(versions.items()))
        remedy = "Finish the upgrade, one node at a time. New features wait for the last node."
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
        yield Finding("sign_on_differs", node, detail, "Give all nodes the same `--oidc-…` options, and restart.")


def _domains(facts: Facts) -> Iterator[Finding]:
    domains = {member.id: member.options.domain for member in facts.status.reporting if member.options is not None}
    for node, other in _dissenters(domains):
        detail = f"Nodes {node} and {other} differ in --domain or --acme-directory, so HTTPS depends on the leader."
        yield Finding("domain_differs", node, detail, "Give all nodes the same values, and restart.")


def _dissenters(values: Mapping[int, str]) -> Iterator[tuple[int, int]]:
    """Each member whose value is not the usual one, with a member that has that."""
    counts = Counter(values.values())
    usual = max(counts, key=lambda value: (counts[value], value), default="")
    for node in (node for node, value in values.items() if value != usual):
        yield node, next(other for other in values if values[other] == usual)


_OF_MEMBER = (_availability, _damage, _maintenance, _internal_error, _disk, _certificates, _last_backup)
_OF_CLUSTER = (
    _quorum,
    _files,
    _domain,
    _backup_age,
    _pushes,
    _hooks,
    _schedule,
    _clocks,
    _log_time,
    _versions,
    _options,
    _domains,
)
