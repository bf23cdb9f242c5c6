"""Finds the hints of health: advice that does not change the verdict, and of which nobody gets a notice."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations, pairwise
from math import ceil
from typing import Annotated

from raftchat.common.units import format_duration
from raftchat.datadir.last_backup import UPGRADE_BACKUP_OLD_DAYS
from raftchat.server.core.access.proxy_check import advice_for
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.jobs.health.facts import COPY_AGE_MAX_INTERVALS, DAY_MS, Facts, format_time

DISMISSIBLE_RULE = Rule("Whether `POST /team/health/dismiss` takes its code.")
_ROUND_TRIPS_MIN, _ROUND_TRIPS_ADVISED = 10, 12
"""The election timeout, in round trips. The advice has a margin, so that the hint does not come back."""
_ROOMS_CHECKED, _ROOMS_NAMED = 1000, 10
HINT_CODES = {
    "no_backup": "No member has a backup.",
    "backups_on_same_disk": "A single server's backups are on the disk of its data, and none was copied lately.",
    "no_notices": "Nobody can be told of problems.",
    "no_alarm": "Nobody would be told of an outage.",
    "options_differ": "Members differ in options that should be equal.",
    "proxy_misconfigured": "An administrator came through a proxy that does not fit `--trusted-proxies`.",
    "restart_needed": "A member runs a Python or OpenSSL that was updated since.",
    "clock_not_synchronized": "No time service keeps any member's clock.",
    "metrics_public": "A public URL serves `/metrics`.",
    "election_timeout_short": f"`--election-timeout` is less than {_ROUND_TRIPS_MIN} round trips between two voters.",
    "old_upgrade_backup": f"A backup from before an upgrade is over {UPGRADE_BACKUP_OLD_DAYS} days old.",
    "room_is_person": "A public room is named `@` and an account.",
    "calls_failing": "Participants of a built-in call could not connect within the last day.",
    "bucket_versioned": "The bucket keeps deleted files as former versions.",
    "offsite_lacks_files": "The copies of `--after-backup` lack the bucket's files.",
}


def code_rule(meanings: dict[str, str]) -> Rule:
    """Describe the field that holds the code of a problem or a hint."""
    return Rule(" ".join(["Later versions may add more.", *(f"`{code}`: {text}" for code, text in meanings.items())]))


class HealthHint(Shape):
    code: Annotated[str, code_rule(HINT_CODES)]
    detail: str
    remedy: str
    dismissible: Annotated[bool, DISMISSIBLE_RULE]


def hints(facts: Facts, auth: str) -> Iterator[HealthHint]:
    """Yield the hints that hold and were not dismissed. `auth`: the mode that is in force."""
    if not facts.kept_backups and facts.config.backup_overdue_ms:
        detail = "This cluster has no backup yet."
        if facts.backups:
            detail = "The last backup may be lost: it was deleted, or its node was removed or has a new directory."
        remedy = "The installed service makes one each night. Otherwise start a node with `--backup-dir FOLDER`."
        yield HealthHint("no_backup", detail, remedy, False)
    if _is_all_on_one_disk(facts) and "backups_on_same_disk" not in facts.state.dismissals.hints:
        yield HealthHint(
            "backups_on_same_disk",
            "The backups are on the same disk as the chat, so both are lost if that disk fails.",
            "Copy them to another machine with `--after-backup COMMAND`. If you do that by other means, run "
            "`raft-chat dismiss backups_on_same_disk`.",
            True,
        )
    if _would_miss_outage(facts) and "no_alarm" not in facts.state.dismissals.hints:
        yield HealthHint(
            "no_alarm",
            "If the chat stops, no administrator's device and no monitor is told.",
            "Turn on notifications on your phone, and set `--ping-url`. If a monitor asks `/team/check`, run "
            "`raft-chat dismiss no_alarm`.",
            True,
        )
    yield from _options(facts)
    yield from _proxy(facts)
    yield from _clock(facts)
    yield from _metrics(facts)
    yield from _election_timeout(facts)
    yield from _upgrade_backups(facts)
    yield from _rooms_named_like_people(facts)
    yield from _failed_calls(facts)
    yield from _bucket_versions(facts)
    yield from _offsite_without_files(facts)
    if outdated := [each for each in facts.status.members if each.replaced_code]:
        detail = " ".join(f"Node {each.id} still runs the old {each.replaced_code}." for each in outdated)
        yield HealthHint("restart_needed", detail, "Run `raft-chat restart` there, to load the system's update.", False)
    if not facts.state.accounts.admins:
        detail = "There is no administrator who could be told of problems."
        yield HealthHint("no_notices", detail, "Open the setup link in the node's log.", False)
    elif auth == "open":
        detail = "With --auth open there are no direct messages, so administrators are not told of problems."
        yield HealthHint(
            "no_notices", detail, "Restart the nodes without that option, or run `raft-chat team close`.", False
        )


def _options(facts: Facts) -> Iterator[HealthHint]:
    """Yield a hint if the members that report their shared options differ in one."""
    members = facts.status.members
    shared = {each.id: each.options.shared_digests for each in members if each.options and each.options.shared}
    for (node, own), (other, theirs) in pairwise(shared.items()):
        if flags := [flag for flag, digest in own.items() if theirs.get(flag, digest) != digest]:
            detail = f"Nodes {node} and {other} differ in {', '.join(flags)}, so the chat depends on which one answers."
            remedy = "Give all nodes the same values, and run `raft-chat restart`."
            yield HealthHint("options_differ", detail, remedy, False)
            return


def _proxy(facts: Facts) -> Iterator[HealthHint]:
    advice = next(filter(None, map(advice_for, facts.job_failures)), None)
    if advice and "proxy_misconfigured" not in facts.state.dismissals.hints:
        remedy = f"{advice.remedy} To leave it as it is, run `raft-chat dismiss proxy_misconfigured`."
        yield HealthHint("proxy_misconfigured", advice.detail, remedy, True)


def _clock(facts: Facts) -> Iterator[HealthHint]:
    """Yield a hint if no member's clock is synchronized. If one is, `clocks_apart` reports those that drift."""
    members = facts.status.members
    is_adrift = members and all(each.clock_unsynchronized for each in members)
    if is_adrift and "clock_not_synchronized" not in facts.state.dismissals.hints:
        clocks = "this server's clock" if len(members) == 1 else "the servers' clocks"
        yield HealthHint(
            "clock_not_synchronized",
            f"No time service keeps {clocks}, so messages may be misdated, and expire at the wrong time.",
            "Run `timedatectl set-ntp true`. If that is not supported, first install the package `systemd-timesyncd`. "
            "If the time is kept by other means, run `raft-chat dismiss clock_not_synchronized`.",
            True,
        )


def _metrics(facts: Facts) -> Iterator[HealthHint]:
    urls = [f"{route.target}/metrics" for route in facts.routes if route.serves_metrics]
    if urls and "metrics_public" not in facts.state.dismissals.hints:
        yield HealthHint(
            "metrics_public",
            f"The chat's metrics can be read without a login at {' and '.join(urls)}.",
            "Let a proxy refuse `/metrics`; the nodes look again within ten minutes. If strangers cannot get there, "
            "run `raft-chat dismiss metrics_public`.",
            True,
        )


def _rooms_named_like_people(facts: Facts) -> Iterator[HealthHint]:
    """Yield a hint for public rooms such as `@bob`. Releases before 0.6.0 made one of a message to that person."""
    state = facts.state
    names = [
        room.name
        for room in state.rooms.after(_ROOMS_CHECKED, prefix="@")[0]
        if room.name.encode() not in state.access.rooms and state.accounts.resolve(room.name[1:])
    ]
    if names:
        yield HealthHint(
            "room_is_person",
            f"Programs that write to {', '.join(names[:_ROOMS_NAMED])} post in a public room of that name, and send no "
            "direct message.",
            "Change any secrets that these rooms show, and then delete the rooms.",
            False,
        )


def _failed_calls(facts: Facts) -> Iterator[HealthHint]:
    """Only a hint: any member's browser can report a failure, and one person's network may be its only cause."""
    settings, is_recent = facts.state.built_in_calls.settings, facts.call_failed_ms > max(0, facts.now_ms - DAY_MS)
    if not (settings.is_on and is_recent) or "calls_failing" in facts.state.dismissals.hints:
        return
    if not settings.relays:
        why = "A STUN server is set, but no TURN server" if settings.servers else "No STUN or TURN server is set"
        why += ", and some networks allow no direct connection."
        remedy = "Install a TURN server, such as coturn, and enter it under Team settings › Features."
    elif facts.has_turn_secret:
        why = "A TURN server may be down or have another secret, or their network blocks it."
        remedy = "Run the check under Team settings › Features, if possible from their network."
    else:  # `calls_lack_relay` explains it.
        return
    yield HealthHint(
        "calls_failing",
        f"People in a call could not connect to each other, last at {format_time(facts.call_failed_ms)}. {why}",
        f"{remedy} This ends after a day, or when these settings change. To leave it as it is, run "
        "`raft-chat dismiss calls_failing`.",
        True,
    )


def _bucket_versions(facts: Facts) -> Iterator[HealthHint]:
    """Also after a move out, until the prefix is deleted or the nodes no longer name it."""
    buckets = (each.bucket for each in facts.status.members if each.bucket)
    is_versioned = any(each.is_versioned and each.team == facts.state.bucket.use.team for each in buckets)
    if is_versioned and "bucket_versioned" not in facts.state.dismissals.hints:
        yield HealthHint(
            "bucket_versioned",
            "The bucket keeps former versions of objects, so deleted files stay in it.",
            "Add a lifecycle rule that expires former versions, and then run `raft-chat dismiss bucket_versioned`. "
            "Turning versioning off deletes none of them.",
            True,
        )


def _offsite_without_files(facts: Facts) -> Iterator[HealthHint]:
    """Only a hint: no node can see how long `--after-backup` keeps its copies, or whether the bucket has a backup."""
    state = facts.state
    if state.files.objects and facts.offsite.copying and "offsite_lacks_files" not in state.dismissals.hints:
        yield HealthHint(
            "offsite_lacks_files",
            "The copies of --after-backup lack the files that are in the bucket. The bucket keeps a deleted file for "
            f"{format_duration(state.bucket.use.keep_ms)}, so an older copy may restore without it.",
            "Back up the bucket too, or keep `--files-keep` longer than these copies. Then run "
            "`raft-chat dismiss offsite_lacks_files`.",
            True,
        )


def _election_timeout(facts: Facts) -> Iterator[HealthHint]:
    """Yield a hint if two voters are too far apart. Of their two measurements, the shorter counts."""
    measured = []
    for one, other in combinations(facts.status.voters, 2):
        both = one.round_trips_ms.get(str(other.id)), other.round_trips_ms.get(str(one.id))
        measured.append((min((each for each in both if each is not None), default=0), one.id, other.id))
    trip_ms, first, second = max(measured, default=(0, 0, 0))
    if _ROUND_TRIPS_MIN * trip_ms > facts.config.election_timeout_ms:
        yield HealthHint(
            "election_timeout_short",
            f"A round trip between nodes {first} and {second} takes at least {trip_ms} ms, so a short delay can start "
            "a needless election.",
            f"Give all nodes `--election-timeout {ceil(_ROUND_TRIPS_ADVISED * trip_ms / 1000)}s`, and run "
            "`raft-chat restart`.",
            False,
        )


def _upgrade_backups(facts: Facts) -> Iterator[HealthHint]:
    if keeping := [each for each in facts.status.members if each.old_upgrade_backups]:
        where = " ".join(f"Node {each.id} still has {each.old_upgrade_backups}." for each in keeping)
        yield HealthHint(
            "old_upgrade_backup",
            f"A backup from before an upgrade is over {UPGRADE_BACKUP_OLD_DAYS} days old, and holds the messages that "
            f"were deleted since. {where}",
            "Delete it, or move it elsewhere to keep it. This hint then ends by the next backup.",
            False,
        )


def _would_miss_outage(facts: Facts) -> bool:
    """Whether a chat with a public name has neither pings, nor an administrator whom the alarm would reach."""
    is_public = facts.config.domain or any(url.startswith("https://") for url in facts.config.public_urls)
    if not (is_public and facts.state.accounts.admins) or any(each.ping.configured for each in facts.status.members):
        return False
    state = facts.state
    return not (state.push.of_administrators(state, facts.now_ms) or state.mailboxes.of_administrators(state))


def _is_all_on_one_disk(facts: Facts) -> bool:
    if len(facts.status.members) != 1:
        return False
    (member,) = facts.status.members
    if not member.backup.same_disk or member.offsite.failed_ms or facts.offsite.lost:  # These are problems already.
        return False
    elsewhere_ms = max(member.backup.other_disk_ms, member.offsite.time_ms)
    return member.backup.time_ms - elsewhere_ms > COPY_AGE_MAX_INTERVALS * facts.config.backup_interval_ms
