"""Lets a survivor's log skip the IDs that the lost members may have given out, and covers the gap with snapshots.

The gap is one compacted segment without records, so its length costs neither time nor space. No log can be replayed
across it. Therefore the node's two snapshots are replaced: by one at the gap's end, and one after the takeover's
entries. After a crash, each function can be called again, and the node serves nothing before all have finished.
"""

from __future__ import annotations

from contextlib import closing
from dataclasses import replace

from raftchat import _log
from raftchat.chat.apply import advance, apply_runs
from raftchat.chat.messages.keys import META_SIZE_BYTES
from raftchat.datadir import segment_files, snapshot, table_files
from raftchat.datadir.files import make_directory_durably, write_durably
from raftchat.datadir.id_gap import write_segment
from raftchat.datadir.identity import Identity
from raftchat.datadir.ownership import log_directory, snapshots_directory
from raftchat.datadir.segment_files import SMALL_BYTES, new_segment_id
from raftchat.maintenance.interfaces import InitialState

_SLICE_ENTRIES = 1 << 14


def _open_log(data_dir: str) -> closing[_log.Log]:
    path = log_directory(data_dir)
    return closing(_log.Log(path, new_segment_id=new_segment_id, segment_size_bytes=SMALL_BYTES))


def insert(data_dir: str, kept_index: int, length: int) -> None:
    """Continue the log after `kept_index + length`, unless it does already. Durable on return. Raises OSError."""
    directory, end = log_directory(data_dir), kept_index + length
    with _open_log(data_dir) as log:
        if log.last_index == kept_index:
            log.roll()
            # The successor comes first, because a log whose last segment is compacted cannot be opened.
            empty = segment_files.read_header(log.segments()[-1].path)
            sequence = empty.sequence + 1
            following = replace(
                empty,
                segment_id=new_segment_id(),
                sequence=sequence,
                prev_sequence=empty.sequence,
                base_index=end + 1,
                size_bytes=SMALL_BYTES,
            )
            content = segment_files.pack_header(following, 0).ljust(SMALL_BYTES, b"\0")
            write_durably(segment_files.path_of(directory, sequence, end + 1), content)
    with _open_log(data_dir) as log:
        plain = [each for each in log.segments() if each.base_index == kept_index + 1 and not each.revision]
    for each in plain:
        write_segment(segment_files.read_header(each.path), length)
    with _open_log(data_dir) as log:
        # A reader would take the replaced segment for one that has lost all entries of the gap.
        log.unlink([each for each in log.retired() if each.base_index == kept_index + 1])


def write_snapshot(data_dir: str, log: _log.Log, own: Identity, start: InitialState) -> None:
    """Advance `start` to the end of the last sealed segment, and store that state. Raises OSError, BadEntry."""
    assert own.takeover is not None
    sealed, state = log.segments()[:-1], start.state
    index = sealed[-1].last_index
    if state.applied_index >= index:
        return
    for segment in sealed:
        if not _log.has_index(segment):
            _log.write_index(segment)
    with closing(_log.LogReader(log_directory(data_dir))) as reader:
        for segment in sealed:
            reader.add_segment(segment.sequence, segment.base_index, segment.revision)
        _replay(start, reader, own.takeover.kept_index)
        if state.applied_index == own.takeover.kept_index:
            apply_runs(state, own.takeover.kept_index + own.takeover.gap, [])
        _replay(start, reader, index)
    make_directory_durably(directory := snapshots_directory(data_dir))
    names = (
        snapshot.SegmentName(s.sequence, s.base_index, s.revision, s.last_index, s.segment_id, s.size_bytes)
        for s in sealed
    )
    snapshot.write(
        directory,
        snapshot.Snapshot(
            index=index,
            term=log.last_term,
            time_ms=log.last_time_ms,
            cluster_id=own.cluster_id,
            epoch=own.epoch,
            membership=start.membership,
            segments=tuple(names),
            state=state.encode(whole=False),
            keys=start.keys.encode(index),
            tables=table_files.names_of(state.table.runs),
        ),
    )


def _replay(start: InitialState, reader: _log.LogReader, last_index: int) -> None:
    while (first := start.state.applied_index + 1) <= last_index:
        last = min(last_index, first + _SLICE_ENTRIES)
        advance(start.state, reader, first, last)
        for entry in reader.entries(first, last):
            if entry.kind == _log.KIND_MEMBERSHIP:
                start.membership = entry.value
            elif len(entry.meta) >= META_SIZE_BYTES:
                start.keys.add(entry.index, entry.time_ms, entry.meta[:META_SIZE_BYTES])
