"""Moves the files of the log off bad sectors.

Writing in place is not enough: writing a part of a sector needs a read first, and not every disk heals a sector that
is overwritten whole.
"""

from __future__ import annotations

import logging
import os
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from raftchat._log import LogError
from raftchat.datadir import hard_state
from raftchat.datadir.bad_sectors import TolerantFile, has_bad_sector
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import sync_directory
from raftchat.datadir.ownership import log_directory
from raftchat.datadir.segment_files import SegmentFile
from raftchat.datadir.segment_records import Records, check_tail
from raftchat.node.repair import closed_log
from raftchat.node.repair.donors import Unrepaired

log = logging.getLogger(__name__)


def replace_segment(file: SegmentFile, complete: Callable[[SegmentFile, set[int]], bool]) -> bool:
    """Replace a segment of a closed log by a copy of its readable pages. Raises Unrepaired, OSError.

    `complete(copy, offsets of the pages that it lacks)` fills the copy's gaps. Unless it returns True, the original
    stays, because the disk may read it again later.
    """
    copy = replace(file, path=f"{file.path}.tmp")
    try:
        with TolerantFile(file.path) as source, open(copy.path, "wb") as target:
            os.fchmod(target.fileno(), 0o600)
            target.writelines(source.pieces())
            target.flush()
            os.fsync(target)
        if 0 in source.bad_pages or has_bad_sector(copy.path):
            raise Unrepaired(f"the disk has failed again while {file.path} was copied")
        if not complete(copy, source.bad_pages):
            return False
        os.rename(copy.path, file.path)
    finally:
        with suppress(FileNotFoundError):
            os.unlink(copy.path)
    sync_directory(os.path.dirname(file.path))
    log.info("Replaced a segment that had unreadable sectors", extra={"path": file.path})
    return True


def remove_index_if_unreadable(path: str) -> bool:
    """Remove an index that has a bad sector, and return whether it did. A node rebuilds a missing index."""
    with suppress(OSError):
        if has_bad_sector(path):
            os.unlink(path)
            return True
    return False


def repair_alone(data_dir: str, suspect: str) -> bool:
    """Repair what needs no other member: an index, or the unused part of the active segment. Return whether it did."""
    if suspect.endswith(".idx"):
        return remove_index_if_unreadable(suspect)

    def lacks_nothing(copy: SegmentFile, bad_pages: set[int]) -> bool:
        with Records(copy, bad_pages=bad_pages) as records:
            return check_tail(records, hard_state.commit_hint(data_dir))[0] is None

    with suppress(Unrepaired, LogError, StorageError, OSError, IndexError):  # Opening the log reports these.
        if has_bad_sector(suspect):
            active = closed_log.live_segments(log_directory(data_dir))[-1]
            return active.path == suspect and not active.revision and replace_segment(active, lacks_nothing)
    return False
