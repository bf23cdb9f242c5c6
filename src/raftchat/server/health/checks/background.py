"""Checks that the members' processes and background work go on."""

from __future__ import annotations

from collections.abc import Iterator

from raftchat._log import CorruptLog
from raftchat.server.health.facts import READ_LOG, Facts, Finding, format_time
from raftchat.server.health.members import Member

_OVERDUE_MS = 60_000
_ERROR_AGE_MAX_MS = 3_600_000


def _maintenance(facts: Facts, member: Member) -> Iterator[Finding]:
    if member.stuck and not member.disk_full:
        yield Finding(
            "maintenance_stuck",
            member.id,
            f"On node {member.id}, {member.stuck}.",
            f"Check its disk and the owner of its data directory, and {READ_LOG}. The node tries again by itself.",
        )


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
            f"The leader says why: {READ_LOG}. `raft-chat member transfer` lets another node try.",
        )


OF_MEMBER = (_maintenance, _internal_error)
OF_CLUSTER = (_schedule,)
