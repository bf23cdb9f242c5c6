"""Checks the free space on the members' disks."""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil

from raftchat.common.units import format_size
from raftchat.config import MIB
from raftchat.server.jobs.health.facts import DAY_MS, Facts, Finding, counted
from raftchat.server.jobs.health.members import Member

_HYSTERESIS = 1.2
"""A disk that administrators know of must recover by this factor, so that it does not keep crossing the limit."""


def _disk(facts: Facts, member: Member) -> Iterator[Finding]:
    config, disk = facts.config, member.disk
    remedy = "Enlarge the disk, delete old backups on it, or keep less history (Team settings › Rooms)."
    if disk is not None and disk.lacks_inodes:
        remedy = "Delete small files on it, such as old backups. `du --inodes -x / | sort -n | tail` finds them."
    elif disk is not None and disk.size_bytes and not disk.free_bytes:
        remedy += " Go on until `df` shows space as available: ext4 first refills its reserve for root, usually 5 %."
    if member.bucket and facts.state.files.objects and member.bucket.cache_bytes >= MIB:
        if (over_bytes := member.bucket.cache_bytes - member.bucket.cache_max_bytes) >= MIB:
            remedy += f" The cache is {format_size(over_bytes)} over its limit, and shrinks once the bucket works and"
            remedy += " uploads pause."
        else:
            remedy += f" Or lower `--files-cache`: the cache takes {format_size(member.bucket.cache_bytes)}."
    if member.bucket and (waiting_bytes := facts.state.files.waiting_for_bucket[1]) >= MIB:
        remedy += f" Files of {format_size(waiting_bytes)} wait for the bucket: see `raft-chat bucket`."
    if member.disk_full:
        yield Finding("disk_full", member.id, f"The disk of node {member.id} has no space for posts.", remedy, True)
    if disk is None or not disk.size_bytes:
        return
    if disk.lacks_inodes:
        detail = f"The disk of node {member.id} has hardly any inodes left, so no more files can be made."
        yield Finding("disk_low", member.id, detail, remedy)
        return
    factor = _HYSTERESIS if ("disk_low", member.id) in facts.state.health.open else 1
    is_low = 100 * disk.free_bytes < factor * config.disk_free_min_percent * disk.size_bytes
    is_filling = disk.free_bytes * DAY_MS < factor * config.warning_period_ms * disk.bytes_per_day
    needed_bytes = disk.reserve_bytes + disk.upload_max_bytes
    is_small = disk.free_bytes < disk.reserve_bytes + factor * disk.upload_max_bytes
    if is_low or is_filling or is_small:
        used_percent = 100 - round(100 * disk.free_bytes / disk.size_bytes)
        detail = f"The disk of node {member.id} is {used_percent} % full, with {format_size(disk.free_bytes)} free."
        if is_filling:
            detail += f" At this rate it is full within {counted(disk.free_bytes // disk.bytes_per_day + 1, 'day')}."
        if disk.free_bytes < needed_bytes:
            fits_bytes = disk.free_bytes - disk.reserve_bytes
            detail += f" It refuses {f'uploads over {format_size(fits_bytes)}' if fits_bytes > 0 else 'all uploads'}."
        if is_small:
            # Rounded up, and beyond the hysteresis, so that freeing exactly this much ends the problem.
            wanted_bytes = ceil((disk.reserve_bytes + _HYSTERESIS * disk.upload_max_bytes) / MIB) * MIB
            remedy += f" Uploads need {format_size(wanted_bytes)} free, or less with a lower `--max-upload`."
        yield Finding("disk_low", member.id, detail, remedy)


OF_MEMBER = (_disk,)
OF_CLUSTER = ()
