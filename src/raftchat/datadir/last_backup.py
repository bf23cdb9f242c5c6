"""The file `last-backup`, by which a backup tells the node how it went. That also works from another container."""

from __future__ import annotations

import contextlib
import logging
import os
import re
import time
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from msgspec import UNSET, Struct, UnsetType
from msgspec.structs import replace

from raftchat.datadir import identity, lock, notes
from raftchat.datadir.disks import share_a_disk

log = logging.getLogger(__name__)

FILE_NAME = "last-backup"
UPGRADE_BACKUP_NAME = r"before-upgrade-(\d+\.\d+\.\w+|reinstalled)"
"""The package puts such a folder beside the nightly backups."""
UPGRADE_BACKUP_OLD_DAYS = 30
_ERROR_MAX_CHARACTERS = 500
_DAY_MS = 86_400_000
_PACE_KNOWN_AFTER_MS = 4 * _DAY_MS
"""A bound, or the pace would be unknown again once `--files-keep` has grown to follow it."""


class Rotation(NamedTuple):
    oldest_ms: int
    """When the oldest backup that is kept was made."""
    kept_ms: int
    """How old a backup gets at the usual pace. 0: it is too early to tell."""

    @classmethod
    def of(cls, times_ms: Sequence[int], keep: int, files_keep_ms: int) -> Rotation:
        """The pace is the median, so that neither some failed nights nor a backup by hand change it."""
        gaps_ms = sorted(later - earlier for earlier, later in pairwise(times_ms))
        is_known = sum(gaps_ms) > min(files_keep_ms / 2, _PACE_KNOWN_AFTER_MS)
        return cls(times_ms[0], gaps_ms[(len(gaps_ms) - 1) // 2] * keep if is_known else 0)


def days_to_keep(kept_ms: int, files_keep_ms: int) -> int:
    """Return the `--files-keep` that backups of this age need. 0: the present one will do, give or take a timer."""
    return round(kept_ms / _DAY_MS) + 1 if kept_ms > files_keep_ms * 17 / 16 else 0


class BackupOutcome(Struct, rename="pascal"):
    time_ms: int = 0
    """When the last good backup ended. 0: there was none."""
    index: int = 0
    """Its last entry."""
    failed_ms: int = 0
    """When a later attempt failed. 0: none did."""
    error: str = ""
    stale: bool = False
    """That attempt made a backup, but the node could not confirm that it was up to date."""
    incomplete: bool = False
    """That attempt made the last good backup, but without some uploaded files."""
    same_disk: bool = False
    """The last good backup is known to share a disk with the data directory."""
    other_disk_ms: int = 0
    """When the last good backup without `same_disk` ended. 0: there was none."""
    folder: tuple[bytes, int] | None = None
    """The path and inode of the folder of `--keep`, if the last good backup went to one on the data's disk."""
    old_upgrade_backups: tuple[bytes, ...] = ()
    """The paths of the old backups from before upgrades that lay beside the last good backup."""
    oldest_ms: int | UnsetType = UNSET
    kept_ms: int | UnsetType = UNSET
    """These two are a `Rotation`. Only a rotated backup of a team with a bucket has them."""

    def is_deleted(self) -> bool:
        """Whether that folder has no backup any more."""
        names = self._names_in_folder()
        return names is not None and all(name.startswith(b".") for name in names)

    def remaining_upgrade_backups(self) -> list[bytes]:
        """Return `old_upgrade_backups` without those that are known to be deleted since."""
        names = self._names_in_folder() if self.old_upgrade_backups else None
        return [path for path in self.old_upgrade_backups if names is None or os.path.basename(path) in names]

    def _names_in_folder(self) -> list[bytes] | None:
        """List that folder, or return None if this process cannot. In another container, its path may name another."""
        with contextlib.suppress(OSError):
            if self.folder is not None and os.stat(self.folder[0]).st_ino == self.folder[1]:
                return os.listdir(self.folder[0])
        return None


def read(data_dir: str) -> BackupOutcome:
    return notes.read(data_dir, FILE_NAME, BackupOutcome) or BackupOutcome()


def note_success(
    data_dir: str, index: int, destination: str, *, is_rotated: bool, kept: Rotation | None = None
) -> None:
    now_ms, same_disk = time.time_ns() // 1_000_000, share_a_disk(os.stat(data_dir).st_dev, os.stat(destination).st_dev)
    last = read(data_dir)
    other_disk_ms = last.other_disk_ms if same_disk else now_ms
    outcome = BackupOutcome(now_ms, index, same_disk=same_disk, other_disk_ms=other_disk_ms)
    folder = os.path.dirname(os.path.abspath(os.fsencode(destination)))
    if is_rotated:  # The backup looks, because the node may neither know this folder nor be able to read it.
        outcome = replace(outcome, old_upgrade_backups=_old_upgrade_backups(folder))
    if is_rotated and same_disk:  # Any other backup may be moved away, and a network disk may hang.
        outcome = replace(outcome, folder=(folder, os.stat(folder).st_ino))
    if kept is not None:
        outcome = replace(outcome, oldest_ms=kept.oldest_ms, kept_ms=kept.kept_ms)
    elif not is_rotated:  # A backup by hand says nothing about the nightly ones.
        outcome = replace(outcome, oldest_ms=last.oldest_ms, kept_ms=last.kept_ms)
    write_note(data_dir, FILE_NAME, outcome)


def _old_upgrade_backups(folder: bytes) -> tuple[bytes, ...]:
    limit_s = time.time() - UPGRADE_BACKUP_OLD_DAYS * 86_400
    with contextlib.suppress(OSError), os.scandir(folder) as entries:
        named = (each for each in entries if re.fullmatch(UPGRADE_BACKUP_NAME.encode(), each.name))
        return tuple(sorted(each.path for each in named if each.stat().st_mtime < limit_s))
    return ()


def note_failure(data_dir: str, error: str, *, stale: bool = False, incomplete: bool = False) -> None:
    error = error[:_ERROR_MAX_CHARACTERS].encode(errors="replace").decode()  # A path need not be UTF-8.
    last, now_ms = read(data_dir), time.time_ns() // 1_000_000
    write_note(data_dir, FILE_NAME, replace(last, failed_ms=now_ms, error=error, stale=stale, incomplete=incomplete))


def is_of_node(data_dir: str) -> bool:
    """Whether this is a node's own directory, and not a backup of one."""
    return os.path.exists(os.path.join(data_dir, identity.FILE_NAME)) and not lock.is_complete_backup(data_dir)


def write_note(data_dir: str, name: str, outcome: Struct) -> None:
    """Write an outcome into a node's directory. A backup that is copied again stays as it is."""
    try:
        if is_of_node(data_dir):
            notes.write(data_dir, name, outcome, durably=True)
    except OSError as error:
        log.warning("The cluster does not learn of this backup: cannot write to %s: %s", data_dir, error.strerror)
