"""The range of IDs that a takeover or a restore skips, so that those of lost messages are not used again.

Only streams know of epochs. Without this gap, a program that polls with `after` would skip new messages, and a reply,
edit or read mark that waits in a client could meet another message than it meant.
"""

from __future__ import annotations

import os
from dataclasses import replace

from raftchat.datadir import segment_files
from raftchat.datadir.files import write_durably
from raftchat.datadir.segment_files import SegmentFile

SKIPPED_IDS = 10**12
"""How many IDs are skipped. To use as many, the lost entries' record headers alone would have filled 48 TB."""


def write_segment(empty: SegmentFile, length: int) -> SegmentFile:
    """Write a compacted segment without records that begins like `empty`. Durable on return. Raises OSError."""
    gap = replace(
        empty,
        path=segment_files.path_of(os.path.dirname(empty.path), empty.sequence, empty.base_index, 1),
        segment_id=segment_files.new_segment_id(),
        revision=1,
        last_index=empty.base_index - 1 + length,
        last_term=empty.prev_term,
        last_time_ms=empty.prev_time_ms,
        records=0,
        edits=0,
    )
    gap = replace(gap, size_bytes=gap.start.offset)
    write_durably(gap.path, segment_files.pack_header(gap, 0))
    return gap
