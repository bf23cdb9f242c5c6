"""Checks that the members' processes and background work go on."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat._log import CorruptLog
from raftchat.config import CRASH_LOOP_MIN
from raftchat.server.core.services.job_failures import Work
from raftchat.server.jobs.health.facts import READ_LOG, Facts, Finding, format_time
from raftchat.server.jobs.health.members import Crashes, Member

_OVERDUE_MS = 60_000
_ERROR_AGE_MAX_MS = 3_600_000


def _maintenance(facts: Facts, member: Member) -> Iterator[Finding]:
    if member.stalled_thread:
        yield Finding(
            "maintenance_stuck",
            member.id,
            f"On node {member.id}, the {member.stalled_thread} thread has stopped working.",
            "Run `raft-chat restart` there. If this comes back, look for errors of its disk with `dmesg`, "
            f"and {READ_LOG}.",
        )
    elif member.stuck and not member.disk_full:
        yield Finding(
            "maintenance_stuck",
            member.id,
            f"On node {member.id}, {member.stuck}.",
            f"Check its disk and the owner of its data directory, and {READ_LOG}. The node tries again by itself.",
            cause="disk_failing" if member.damage.files else "",
        )


def cause_of_crashes(crashes: Crashes) -> str:
    """Return the code of the problem that would explain these crashes, or "". A bad sector kills by SIGBUS."""
    return "disk_failing" if "SIGBUS" in crashes.last else ""


def _crashes(facts: Facts, member: Member) -> Iterator[Finding]:
    """Report a crash loop. Once administrators know of it, it lasts until there is no recent crash at all."""
    if member.crashes.count >= (1 if ("crash_loop", member.id) in facts.state.health.open else CRASH_LOOP_MIN):
        yield Finding(
            "crash_loop",
            member.id,
            f"The processes of node {member.id} keep crashing. The last time, {member.crashes.last}.",
            "If `journalctl -k` there says “Out of memory”, add memory or lower `--workers`. Otherwise "
            f"{READ_LOG}, and report the error as a bug. This ends after an hour without a crash.",
            cause=cause_of_crashes(member.crashes),
        )


def _ports(facts: Facts, member: Member) -> Iterator[Finding]:
    closed = {work: why for work in (Work.HTTP_PORT, Work.HTTPS_PORT) if (why := facts.job_failure(work, member.id))}
    if closed:
        yield Finding(
            "port_closed",
            member.id,
            f"Node {member.id} cannot listen on {' and '.join(closed)}: {next(iter(closed.values()))}.",
            "Stop the program that has taken it, which `ss -tlnp` names there. The node tries again by itself.",
            Work.HTTPS_PORT in closed,
        )


def _uploads(facts: Facts, member: Member) -> Iterator[Finding]:
    remedy = f"Check its disk and the owner of the folder `files` in its data directory, and {READ_LOG}."
    is_told = ("uploads_failing", member.id) in facts.state.health.open
    if why := facts.job_failure(Work.UPLOADS, member.id):
        detail = f"Node {member.id} cannot store uploads: {why}."
        yield Finding("uploads_failing", member.id, detail, f"{remedy} This ends with the next upload there.")
    elif (why := member.files.error) and (is_told or not any(map(facts.is_down, facts.status.members))):
        detail = f"Node {member.id} cannot keep its copies of uploaded files up to date: {why}."
        yield Finding("uploads_failing", member.id, detail, f"{remedy} The node tries again by itself.")


def _sign_on(facts: Facts) -> Iterator[Finding]:
    if why := facts.job_failure(Work.SIGN_ON):
        yield Finding(
            "sign_on_failing",
            0,
            f"Logins by single sign-on are not renewed, so people will be logged out: {why}.",
            "Check that all nodes reach the provider, and that the secret in `--oidc-client-secret-file` has not "
            "expired there. This ends with the next sign-on or renewal.",
        )


def _notices(facts: Facts) -> Iterator[Finding]:
    if why := facts.job_failure(Work.NOTICES):
        detail = f"Administrators get no notices of problems, because posting them fails: {why}."
        yield Finding("notices_failing", 0, detail, "Remove that cause. The leader tries again by itself.")


def _internal_error(facts: Facts, member: Member) -> Iterator[Finding]:
    if (error := member.internal_error) is not None and error.ago_ms < _ERROR_AGE_MAX_MS:
        yield Finding(
            "internal_error",
            member.id,
            f"Node {member.id} had an internal error: {error.summary}.",
            f"The node goes on, but somebody's request, connection or message has failed. To learn more, {READ_LOG}, "
            "look for “Internal error”, and report it as a bug. This ends after an hour without errors.",
        )


def _schedule(facts: Facts) -> Iterator[Finding]:
    """Report overdue scheduled items. This goes by the last entry's time, so a cut-off member blames no timer."""
    try:
        due_ms = facts.state.schedule.rows.next_time_ms
    except CorruptLog:
        return  # The damage is a problem of its own.
    if due_ms < facts.state.clock.due_ms(facts.state.applied_time_ms) - _OVERDUE_MS:
        yield Finding(
            "schedule_stuck",
            0,
            f"A scheduled message or reminder has been due since {format_time(int(due_ms))}.",
            f"The leader says why: {READ_LOG}. "
            + (
                "`raft-chat member transfer` lets another node try."
                if len(facts.status.voters) > 1
                else "Check its clock."
            ),
        )


OF_MEMBER = (_maintenance, _crashes, _ports, _uploads, _internal_error)
OF_CLUSTER = (_schedule, _sign_on, _notices)
