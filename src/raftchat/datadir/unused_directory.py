"""Detects a data directory whose cluster never started: it has no term, vote, entry or snapshot.

Such a directory can be initialized again, so an operator can correct the flags of a first start without removing it.
"""

from __future__ import annotations

import os

from raftchat._log import RECORD_HEADER_BYTES, LogError
from raftchat.datadir import hard_state, incarnation
from raftchat.datadir.errors import StorageError
from raftchat.datadir.segment_files import is_segment, read_header


def is_unused(data_dir: str) -> bool:
    """False if in doubt."""
    try:
        with open(os.path.join(data_dir, incarnation.FILE_NAME), "rb") as file:
            if incarnation.decode(file.read()).recovering != incarnation.NEW:
                return False
        if any(slot is None or slot.term or slot.vote or slot.commit for slot in hard_state.read_slots(data_dir)):
            return False
        snapshots = os.path.join(data_dir, "snapshots")
        if os.path.isdir(snapshots) and os.listdir(snapshots):
            return False
        log = os.path.join(data_dir, "log")
        return all(_is_empty(os.path.join(log, name)) for name in os.listdir(log) if is_segment(name))
    except OSError, ValueError, StorageError, LogError:
        return False


def _is_empty(segment: str) -> bool:
    start = read_header(segment).start
    with open(segment, "rb") as file:
        file.seek(start.offset)
        return start.index == 1 and not any(file.read(RECORD_HEADER_BYTES))
