"""Detects that the oldest segments of a log were lost, and not dropped by retention.

A missing oldest segment breaks no link between files. But segments with live messages are never dropped
(`maintenance/reclaim.py`), so some segment must hold the oldest message of the state.
"""

from __future__ import annotations

import os
from collections.abc import Sequence

from raftchat.datadir import segment_files
from raftchat.datadir.snapshot import SegmentName

REMEDY = (
    "put the file back; if it is gone for good and there are other members, start this one with an empty directory: it "
    "recovers from them; otherwise restore a backup with `raft-chat restore`"
)


def describe(log_directory: str, base_index: int, first_message: int, segments: Sequence[SegmentName]) -> str | None:
    """Describe the missing segments for the user; None if no live message is missing.

    `base_index`: the first entry that the live segments cover. `first_message`: ID of a snapshot's oldest message, 0 if
    there is none. `segments`: those that the snapshot references.
    """
    if not 0 < first_message < base_index:
        return None
    paths = [
        segment_files.path_of(log_directory, name.sequence, name.base_index, name.revision)
        for name in segments
        if name.base_index < base_index
    ]
    names = [os.path.basename(path) for path in paths if not os.path.lexists(path)]
    which = f" ({', '.join(names[:3])}{f' and {len(names) - 3} more' if len(names) > 3 else ''})" if names else ""
    return (
        f"the log begins at entry {base_index}, but there are messages from entry {first_message} on: "
        f"their segments are missing{which}"
    )
