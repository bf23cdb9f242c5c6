"""Answers the requests of a member that repairs itself. They arrive like those for files (`peers/file_transfer.py`).

| request | answer |
|---|---|
| `{"Want":"entries","First":n,"Last":n}` | `{"Last":n,"Whole":bool,"Commit":n}` and the records; or `{}` |
| `{"Want":"snapshot","First":n,"Last":n}` | `{"Name":the newest in that range or null,"Newest":its highest index}` |
| the same with `"Check":true` | only an intact one of the newest two in that range is named |
| `{"Want":"stored","Name":…,"Offset":n}` | a piece of a snapshot or a file of its table, empty at the end; or `{}` |

An answer about snapshots also has `"WholeLog"`: whether this node has opened its log, and is not recovering.

Only committed entries are given, so it does not matter whether this node leads, or has a leader.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from raftchat._log import LogError, suspects
from raftchat.datadir import segment_gaps, snapshot, table_files
from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.errors import StorageError
from raftchat.datadir.segment_files import read_header
from raftchat.datadir.segment_gaps import RecordBatch
from raftchat.maintenance.interfaces import Segment
from raftchat.peers.snapshot_protocol import BadTransfer

PIECE_BYTES = 4 * 1024 * 1024


class CommittedLog(NamedTuple):
    segments: Sequence[Segment]
    """The live ones, oldest first."""
    commit_index: int
    is_complete: bool = True
    """False: the log has not been opened, so it may have lost its oldest segments."""

    def last_index(self, segment: Segment) -> int:
        """The last committed entry of a segment. Only committed entries are sure to stay where they are."""
        return self.commit_index if segment is self.segments[-1] else min(segment.last_index, self.commit_index)


class Donor:
    def __init__(
        self,
        snapshots_directory: str,
        committed: Callable[[], CommittedLog],
        want_snapshots: Callable[[int], None],
        has_whole_log: Callable[[], bool] = lambda: False,
    ) -> None:
        """`want_snapshots(index)` has this node take snapshots that reach the index.

        `has_whole_log()`: whether this node has opened its log, and is not recovering.
        """
        self._has_whole_log = has_whole_log
        self._directory = snapshots_directory
        self._committed = committed
        self._want_snapshots = want_snapshots

    def answer(self, request: dict[str, Any]) -> tuple[dict[str, Any], bytes]:
        """The head of the answer, and its bytes. Called in the connection's thread. Raises BadTransfer, OSError."""
        match request:
            case {"Want": "entries", "First": int(first), "Last": int(last)} if 0 < first <= last:
                found = self._batch(first, last)
                if found is None:
                    return {}, b""
                # Read last, so that it is at or above every snapshot by which these records were compacted.
                commit_index = self._committed().commit_index
                return {"Last": found.last_index, "Whole": found.is_whole, "Commit": commit_index}, found.records
            case {"Want": "snapshot", "First": int(first), "Last": int(last)}:
                return self._snapshot(first, last, checks=request.get("Check") is True), b""
            case {"Want": "stored", "Name": str(name), "Offset": int(offset)} if (
                _is_stored(name) and 0 <= offset < 2**60
            ):
                path = os.path.join(self._directory, name)
                with contextlib.suppress(FileNotFoundError), open(path, "rb") as file, reading(path):
                    return {"Offset": offset}, os.pread(file.fileno(), PIECE_BYTES, offset)
                return {}, b""
        raise BadTransfer("an unknown or malformed request")

    def _batch(self, first_index: int, last_index: int) -> RecordBatch | None:
        log = self._committed()
        if first_index > log.commit_index:
            return None
        if first_index < log.segments[0].base_index:
            # These segments were dropped, because nothing in them was needed any more.
            dropped = RecordBatch(b"", min(last_index, log.segments[0].base_index - 1), False)
            return dropped if log.is_complete else None
        segment = next(each for each in reversed(log.segments) if each.base_index <= first_index)
        last_index = min(last_index, log.last_index(segment))
        try:
            found = segment_gaps.survey(
                read_header(segment.path), segment.last_index if segment.revision else last_index
            )
            if found.gaps:
                suspects.add(segment.path)
            return segment_gaps.read_batch(found, first_index, last_index, PIECE_BYTES)
        except LogError, FileNotFoundError:
            return None

    def _snapshot(self, first_index: int, last_index: int, *, checks: bool) -> dict[str, Any]:
        paths = snapshot.paths(self._directory)
        fitting = [path for path in paths if first_index <= snapshot.index_of(path) <= last_index][:2]
        names = (os.path.basename(path) for path in fitting if not (checks and snapshot_fault(path)))
        newest = snapshot.index_of(paths[0]) if paths else 0
        if newest < first_index <= self._committed().commit_index:
            self._want_snapshots(first_index)
        return {"Name": next(names, None), "Newest": newest, "WholeLog": self._has_whole_log()}


def table_fault(path: str) -> str:
    """Why this file of a table is unusable; empty: it is intact."""
    try:
        table_files.verify(path)
    except (LogError, OSError) as error:
        return str(error)
    return ""


def snapshot_fault(path: str, check_table: Callable[[str], str] = table_fault) -> str:
    """The same for a snapshot with all of its table."""
    try:
        tables = snapshot.load(path).tables
    except (StorageError, OSError) as error:
        return str(error)
    faults = (check_table(os.path.join(os.path.dirname(path), table.name)) for table in tables)
    return next(filter(None, faults), "")


def _is_stored(name: str) -> bool:
    return bool(snapshot.NAME.fullmatch(name) or table_files.NAME.fullmatch(name))
