"""Reads what a repair has to know of a log that cannot be opened. Changes nothing."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import replace

from raftchat import _log
from raftchat.datadir import segment_files, segment_gaps
from raftchat.datadir.bad_sectors import UNREADABLE
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile
from raftchat.datadir.segment_gaps import Gap
from raftchat.datadir.segment_records import Records, check_tail
from raftchat.node.repair.donor import CommittedLog


def header(path: str) -> SegmentFile:
    """Like `read_header`, but a damaged magic or version raises CorruptLog too."""
    try:
        return segment_files.read_header(path)
    except _log.LogError as error:
        if segment_files.is_damaged_header(error):
            raise _log.CorruptLog(path, 0, segment_files.BAD_CHECKSUM) from error
        raise


def live_segments(directory: str) -> list[SegmentFile]:
    """Oldest first. Raises CorruptLog if a whole segment is lost."""
    return segment_files.chain([header(path) for path in segment_files.paths(directory)])[0]


def committed(directory: str, commit_index: int) -> CommittedLog:
    """For answering another member. Without a readable chain of segments, it has no entries."""
    try:
        live = live_segments(directory)
    except _log.LogError, OSError:
        live = []
    ends = [*(file.base_index - 1 for file in live[1:]), commit_index]
    segments = [
        _log.Segment(f.sequence, f.base_index, f.segment_id, f.path, f.revision, f.last_index or end, f.size_bytes)
        for f, end in zip(live, ends, strict=False)
    ]
    return CommittedLog(segments, commit_index if segments else 0, is_complete=False)


def gaps_of_active(file: SegmentFile, commit_index: int, bad_pages: Iterable[int] = ()) -> list[Gap]:
    """Return the gaps that keep a start from opening the active segment. `bad_pages`: as for `Records`."""
    with Records(file, bad_pages=bad_pages) as records:
        if check_tail(records, commit_index)[0] is None:
            return []  # At most a torn tail, which a start cuts off.
    *gaps, end = segment_gaps.survey(file, INDEX_MAX).gaps
    return [*gaps, replace(end, last_index=commit_index)] if end.first_index <= commit_index else gaps


def ends_in_bad_page(copy: SegmentFile, bad_pages: set[int]) -> bool:
    """Whether the pages that a copy of the active segment lacks may have held entries after its last valid one."""
    end = segment_gaps.survey(copy, INDEX_MAX).gaps[-1]
    with Records(copy, bad_pages=bad_pages) as records:
        records.place = records.place._replace(offset=end.offset)
        return records.is_unreadable()


def used_bytes(file: SegmentFile, gap: Gap) -> int:
    """From the start of the gap to the last byte of the file that is not zero."""
    with Records(file) as records:
        records.place = records.place._replace(offset=gap.offset)
        return records.used_bytes()


def last_index_max(directory: str, commit_index: int) -> int | None:
    """No entry that this node has acknowledged is above it. None: the end of the log is lost."""
    paths = segment_files.paths(directory)
    try:
        file = header(paths[-1])
    except IndexError, _log.CorruptLog:
        return None
    last_index = file.last_index
    if not file.revision:
        end = segment_gaps.survey(file, INDEX_MAX).gaps[-1]
        if end.reason == UNREADABLE:
            return None
        # Damaged bytes at the end count as records of the smallest size.
        last_index = end.first_index - 1 + math.ceil(used_bytes(file, end) / _log.RECORD_HEADER_BYTES)
    return last_index if last_index >= commit_index else None
