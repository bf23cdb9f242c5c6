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

SKIPPED_IDS = 10**10
"""How many IDs a takeover or a restore skips. No lost log is that long: its record headers would fill 480 GB."""
_INDEX_MAX = 2**43
"""Half of the IDs that fit into the rows of `log/authors.pyx`, which is enough for 879 gaps."""


def gap_after(last_index: int) -> int:
    """Return how many IDs to skip after this one: none once further gaps could leave too few for messages."""
    return SKIPPED_IDS if last_index + SKIPPED_IDS <= _INDEX_MAX else 0


def write_segment(empty: SegmentFile, length: int) -> SegmentFile:
    """Durably write the segment that skips `length` IDs, at the place that the header `empty` names. Raises OSError."""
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
