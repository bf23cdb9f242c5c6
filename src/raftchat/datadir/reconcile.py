"""Makes a consistent log out of files that were copied at different times.

In a file-by-file copy of a running node, snapshots may be newer or older than the log (`backup/copies.py`). Files that
do not fit are removed. A restore could not use them either, but a node without peers must not lose them silently. So
this is for members that recover from others.
"""

from __future__ import annotations

import os
from contextlib import closing, suppress

from raftchat._log import KIND_MEMBERSHIP, CorruptLog, LogError, LogReader
from raftchat.datadir import segment_files, segment_records, snapshot, table_files
from raftchat.datadir.errors import CorruptFile
from raftchat.datadir.segment_files import SegmentFile
from raftchat.datadir.segment_records import Records


def reconcile(log_directory: str, snapshots_directory: str) -> list[str]:
    """Returns the files that it removed or truncated; none if no consistent log would result. Raises OSError."""
    snapshots = snapshot.paths(snapshots_directory)
    newest = max(map(snapshot.index_of, filter(_has_table, snapshots)), default=0)
    try:
        files = [segment_files.read_header(path) for path in segment_files.paths(log_directory)]
        # These were compacted for a snapshot that is newer than any in the copy.
        ahead = [file for file in files if file.last_index > newest]
        live, _ = segment_files.chain([file for file in files if file.last_index <= newest])
    except LogError:
        return []  # Opening the log reports the error.
    if not live or any(file.base_index < live[0].base_index for file in ahead):
        return []  # The inputs of their compaction are gone.
    last_index, cut = _end(live[-1])
    useless = [file.path for file in ahead] + [path for path in snapshots if snapshot.index_of(path) > last_index]
    for path in useless:
        os.unlink(path)
    return [*useless, *cut]


def last_membership(log_directory: str, snapshot_index: int) -> bytes | None:
    """The last readable membership after the snapshot. Unlike opening the log, this changes nothing. Raises OSError."""
    found = None
    with suppress(LogError, IndexError), closing(LogReader(log_directory)) as reader:  # Opening the log reports these.
        files = [segment_files.read_header(path) for path in segment_files.paths(log_directory)]
        live, _ = segment_files.chain([file for file in files if file.last_index <= snapshot_index])
        for file in live:
            reader.add_segment(file.sequence, file.base_index, file.revision)
        with Records(live[-1]) as records:
            records.walk()
        for run in reader.scan(snapshot_index + 1, records.place.index - 1):
            if run.kind == KIND_MEMBERSHIP:
                found = reader.entries(run.indexes[-1], run.indexes[-1])[0].value
    return found


def _has_table(snapshot_path: str) -> bool:
    try:
        table_files.open_all(os.path.dirname(snapshot_path), snapshot.tables_of(snapshot_path))
    except CorruptFile, CorruptLog:
        return False
    return True


def drop_cut_off(log_directory: str, first_needed: int) -> list[str]:
    """Remove old segments that a gap separates from the log, and return their paths. Raises OSError.

    A copy has such a gap if the node was unlinking dead segments. Removes nothing if needed entries are missing.
    `first_needed`: the newest snapshot's oldest message, or the entry after that snapshot.
    """
    cut_off: list[SegmentFile] = []
    try:
        files = [segment_files.read_header(path) for path in segment_files.paths(log_directory)]
        while True:
            try:
                live, _ = segment_files.chain(files)
                break
            except CorruptLog as error:
                sequence = next(file.sequence for file in files if file.path == error.path)
                cut_off += [file for file in files if file.sequence <= sequence]
                files = [file for file in files if file.sequence > sequence]
    except LogError:
        return []  # Opening the log reports the error.
    if not live or first_needed < live[0].base_index:
        return []
    for file in sorted(cut_off, key=lambda file: (file.sequence, file.revision)):
        os.unlink(file.path)
    return [file.path for file in cut_off]


def _end(active: SegmentFile) -> tuple[int, list[str]]:
    """The log's last index, and the file if it was truncated there: a copied page may be older than the next."""
    if active.revision:
        return active.last_index, []
    with Records(active) as records:
        fault, _ = segment_records.check_tail(records, 0)
        if fault is None:
            return records.place.index - 1, []
        if records.bad_pages:
            raise CorruptLog(active.path, fault.offset, fault.reason)  # The error may pass, so nothing is cut off.
        # The file stays short: the log then continues in a new segment.
        os.truncate(active.path, fault.offset)
        return records.place.index - 1, [active.path]
