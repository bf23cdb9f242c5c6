"""Finds out from sysfs whether two file systems lie on the same disk."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path

_DEVICES = Path("/sys/dev/block")


def share_a_disk(one: int, other: int) -> bool:
    """Return whether the file systems with these values of `st_dev` are known to have a disk in common.

    False proves nothing: sysfs does not show what lies below Btrfs, ZFS, a network file system or a virtual disk.
    """
    first, second = (_disks_below(_DEVICES / f"{os.major(each)}:{os.minor(each)}") for each in (one, other))
    return bool(first & second)


def _disks_below(device: Path) -> set[Path]:
    """Follow partitions, and volumes of LVM, RAID or encryption. Any other device counts as a disk itself."""
    with suppress(OSError):
        device = device.resolve()
        if lower := [device.parent] if (device / "partition").exists() else list(device.glob("slaves/*")):
            return {disk for each in lower for disk in _disks_below(each)}
    return {device}
