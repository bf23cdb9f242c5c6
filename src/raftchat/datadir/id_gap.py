"""The range of IDs that a takeover or a restore skips, so that those of lost messages are not used again.

Only streams know of epochs. Without this gap, a program that polls with `after` would skip new messages, and a reply,
edit or read mark that waits in a client could meet another message than it meant.

A restore that knows of later gaps skips as many more. Its first server chooses that with the epoch, and the cluster id
hashes it, so members that disagree refuse each other.
"""

from __future__ import annotations

import contextlib
import os
from dataclasses import replace

from raftchat.datadir import hard_state, segment_files
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import write_durably
from raftchat.datadir.segment_files import SegmentFile

SKIPPED_IDS = 10**10
"""Each gap is a multiple of this. No lost log is that long: its record headers would fill 480 GB."""
INDEX_MAX = 2**43
"""Half of the IDs that fit into the rows of `log/authors.pyx`, which is enough for 879 gaps."""


def gap_after(last_index: int, used_id: int = 0) -> int:
    """Return how many IDs to skip after `last_index`: fewer or none where too few would be left for messages.

    `used_id`: an ID of a later history. Its whole range of SKIPPED_IDS is passed, because higher ones may exist.
    """
    needed = 1 + max(0, used_id // SKIPPED_IDS - last_index // SKIPPED_IDS)
    return SKIPPED_IDS * min(needed, max(0, INDEX_MAX - last_index) // SKIPPED_IDS)


def used_id_in(directory: str) -> int:
    """Return an ID from the newest range that a data directory or backup has, even a damaged one. 0: none is known."""
    indexes = [0]
    with contextlib.suppress(OSError):
        indexes += [segment_files.base_index_of(path) - 1 for path in segment_files.paths(f"{directory}/log")]
    with contextlib.suppress(OSError, StorageError):
        indexes.append(hard_state.commit_hint(directory))
    return max(indexes)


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
