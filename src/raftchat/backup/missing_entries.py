"""Checks that a log has all entries that its snapshots, hard state and later segments refer to.

In a node's own directory every missing entry is a fault. In a file-by-file copy of a running node, the files copied
last may refer to later entries (`backup/copies.py`). There it is a fault only if copying cannot explain it. Reads only
the records after a snapshot.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from raftchat._log import Segment
from raftchat.backup.copies import Copy, Loss, RecoveryCandidate
from raftchat.datadir import missing_segments
from raftchat.datadir.segment_files import INDEX_MAX, SegmentFile
from raftchat.datadir.snapshot import Snapshot

LISTED_AT_ONCE = 400
"""Up to this many names are listed in one read, so a listing cannot have a segment without its predecessors."""


@dataclass(slots=True)
class Contents:
    """What `verify` found in the directory."""

    log_directory: str
    files: Sequence[SegmentFile] = ()
    """All segments with a readable header."""
    live: Sequence[SegmentFile] = ()
    """The live segments, oldest first; empty if they cannot be determined."""
    holes: dict[str, int] = field(default_factory=dict)
    """Name of a segment → the first entry in it that cannot be read."""
    snapshots: dict[str, tuple[Snapshot, int]] = field(default_factory=dict)
    """Path → each readable snapshot, without state and keys, and the ID of its oldest message."""
    hint: int = 0
    """The hard state's commit hint."""
    last_index: int = 0
    """Where the log ends."""

    @property
    def newest(self) -> tuple[str, Snapshot, int] | None:
        """The newest snapshot, with its path and the ID of its oldest message."""
        found = max(self.snapshots.items(), key=lambda item: item[1][0].index, default=None)
        return None if found is None else (found[0], *found[1])


def in_original(found: Contents) -> Iterator[Loss]:
    """Losses in a node's own directory, running or not, that the segments alone do not show."""
    if not found.live:
        return
    base_index, newest = found.live[0].base_index, found.newest
    first_index = max((file.last_index + 1 for file in found.live if file.revision), default=base_index)
    if (newest[1].index if newest else 0) < first_index - 1:
        gone = f"the log holds all entries only from {first_index} on, and no snapshot is there with what came before"
        yield Loss(found.log_directory, gone)
        return
    if newest is None:
        return
    path, state, first_message = newest
    if reason := missing_segments.describe(found.log_directory, base_index, first_message, state.segments):
        yield Loss(found.log_directory, reason)
    if state.index > found.last_index:
        yield Loss(path, f"is of entry {state.index}, but the log ends with entry {found.last_index}")


@dataclass(slots=True)
class Extent:
    """Where a copy's log ends."""

    last_index: int
    last_term: int
    lost: list[Loss]
    """Evidence that files were skipped by the copy, or lost or truncated later."""
    later_references: list[Loss]
    """References to later entries. They are normal if the node was writing during the copy."""


def in_copy(copy: Copy, found: Contents) -> Extent | None:
    """Find how far the copy reaches, and what it lacks. Return None if it has no restorable state. Raises OSError."""
    candidate = next((candidate for candidate in copy.candidates() if _has_its_records(candidate, found)), None)
    if candidate is None:
        return None
    segments, end = [*candidate.base, *candidate.tail], candidate.last_index
    sequence = max((segment.sequence for segment in segments), default=0)
    later = [file for file in found.files if file.sequence > sequence and file.base_index > end + 1]
    extent = Extent(end, candidate.last_term, [], [])
    if later:
        following = min(later, key=lambda file: file.sequence)
        extent.later_references.append(Loss(following.path, f"goes on at entry {following.base_index}"))
        extent.lost += _lost_before(following, segments[-1] if segments else None, len(found.files))
    if (newest := found.newest) is not None and newest[1].index > end:
        extent.later_references.append(Loss(newest[0], f"is of entry {newest[1].index}"))
    if found.hint > end:
        extent.later_references.append(
            Loss(os.path.join(copy.directory, "hard-state"), f"says that entry {found.hint} was committed")
        )
    return extent


def _has_its_records(candidate: RecoveryCandidate, found: Contents) -> bool:
    """Whether all records that the candidate's snapshot needs are readable."""
    if candidate.snapshot is None:
        return True
    segments = [*candidate.base, *candidate.tail]
    base_index = segments[0].base_index if segments else candidate.snapshot.index + 1
    _, first_message = found.snapshots.get(candidate.snapshot_path, (None, 0))
    return not 0 < first_message < base_index and all(
        found.holes.get(os.path.basename(segment.path), INDEX_MAX) > segment.last_index for segment in candidate.base
    )


def _lost_before(following: SegmentFile, last: Segment | None, files: int) -> Iterator[Loss]:
    """Losses before `following` that writes during the copy cannot explain."""
    if last is None or following.prev_sequence != last.sequence:
        if files < LISTED_AT_ONCE:
            yield Loss(following.path, f"segment {following.prev_sequence}, which comes before it, is missing")
    elif (size_bytes := os.stat(last.path).st_size) < last.size_bytes:
        # A segment has its full size from the beginning.
        yield Loss(last.path, f"the file was cut: it has {size_bytes} bytes, its header says {last.size_bytes}")
