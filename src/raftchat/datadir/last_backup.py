"""The file `last-backup`, by which a backup tells the node how it went. That also works from another container."""

from __future__ import annotations

import logging
import os
import time

from msgspec import Struct
from msgspec.structs import replace

from raftchat.datadir import identity, lock, notes
from raftchat.datadir.disks import share_a_disk

log = logging.getLogger(__name__)

FILE_NAME = "last-backup"
_ERROR_MAX_CHARACTERS = 500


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


def read(data_dir: str) -> BackupOutcome:
    return notes.read(data_dir, FILE_NAME, BackupOutcome) or BackupOutcome()


def note_success(data_dir: str, index: int, destination: str) -> None:
    now_ms, same_disk = time.time_ns() // 1_000_000, share_a_disk(os.stat(data_dir).st_dev, os.stat(destination).st_dev)
    other_disk_ms = read(data_dir).other_disk_ms if same_disk else now_ms
    write_note(data_dir, FILE_NAME, BackupOutcome(now_ms, index, same_disk=same_disk, other_disk_ms=other_disk_ms))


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
            notes.write(data_dir, name, outcome)
    except OSError as error:
        log.warning("The cluster does not learn of this backup: cannot write to %s: %s", data_dir, error.strerror)
