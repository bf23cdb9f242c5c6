"""The file `last-backup`, by which a backup tells the node how it went. That also works from another container."""

from __future__ import annotations

import logging
import os
import time

from msgspec import Struct

from raftchat.datadir import identity, lock, notes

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


def read(data_dir: str) -> BackupOutcome:
    return notes.read(data_dir, FILE_NAME, BackupOutcome) or BackupOutcome()


def note_success(data_dir: str, index: int) -> None:
    _write(data_dir, BackupOutcome(time.time_ns() // 1_000_000, index))


def note_failure(data_dir: str, error: str, *, stale: bool = False, incomplete: bool = False) -> None:
    error = error[:_ERROR_MAX_CHARACTERS].encode(errors="replace").decode()  # A path need not be UTF-8.
    last = read(data_dir)
    _write(data_dir, BackupOutcome(last.time_ms, last.index, time.time_ns() // 1_000_000, error, stale, incomplete))


def _write(data_dir: str, outcome: BackupOutcome) -> None:
    """Only a node's directory gets the file. A backup that is copied again stays as it is."""
    try:
        if os.path.exists(os.path.join(data_dir, identity.FILE_NAME)) and not lock.is_complete_backup(data_dir):
            notes.write(data_dir, FILE_NAME, outcome)
    except OSError as error:
        log.warning("The cluster does not learn of this backup: cannot write to %s: %s", data_dir, error.strerror)
