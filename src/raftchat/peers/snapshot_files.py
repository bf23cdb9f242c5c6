"""Lists and verifies the files that this node offers to a lagging member: a snapshot, its table and its segments."""

from __future__ import annotations

import contextlib
import logging
import os
from collections.abc import Callable, Sequence

from raftchat import _log
from raftchat._log import CorruptLog, LogError
from raftchat.datadir import snapshot as snapshots
from raftchat.datadir import table_files
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.segment_files import read_header
from raftchat.datadir.segment_records import Records, check_sealed
from raftchat.peers.snapshot_protocol import Manifest, SegmentFile

log = logging.getLogger(__name__)


class SnapshotFiles:
    def __init__(
        self, log_directory: str, snapshots_directory: str, segments: Callable[[], Sequence[_log.Segment]]
    ) -> None:
        self._log_directory = log_directory
        self._snapshots_directory = snapshots_directory
        self._segments = segments
        self._whole: set[int] = set()
        """Ids of the segments and of the table's files that `damage` found intact."""

    def manifests(self, index: int) -> list[Manifest]:
        """Manifests of the snapshots that reach `index` and whose segments are all here, the newest first."""
        found = []
        # Older snapshots are kept only for backups: their messages may be in no live segment any more.
        for path in snapshots.paths(self._snapshots_directory)[:2]:
            name = os.path.basename(path)
            its_index, its_term = map(int, name.removesuffix(".snapshot").split("-"))
            # Skip the active segment: it is written to, even if it is empty now.
            segments = [segment for segment in self._segments()[:-1] if segment.last_index <= its_index]
            if its_index >= index and segments and segments[-1].last_index == its_index:
                tables: tuple[table_files.TableName, ...] = ()
                try:
                    size_bytes = os.stat(path).st_size
                    with contextlib.suppress(CorruptFile, PermissionError):  # `is_whole` reports it.
                        tables = snapshots.tables_of(path)
                except FileNotFoundError:
                    continue  # Maintenance pruned it meanwhile.
                found.append(Manifest(its_index, its_term, name, size_bytes, tuple(map(_file, segments)), tables))
        return found

    def is_whole(self, manifest: Manifest) -> bool:
        """Whether the snapshot can be loaded. Takes a while if it is large."""
        try:
            table_files.check_newest(snapshots.load_state(self.path(manifest.snapshot_name))[1])
        except (OSError, StorageError, CorruptLog) as error:
            log.error("Cannot offer an unreadable snapshot to peers: %s", error)
            return False
        return True

    def damage(self, manifest: Manifest, on_bytes: Callable[[int], None]) -> LogError | None:
        """Read the manifest's table and segments, and return the first fault. Files found intact earlier are skipped.
        `on_bytes(count)` reports progress, and may block or raise."""
        for table in manifest.tables:
            path = self.path(table.name)
            try:
                if table.id not in self._whole:
                    table_files.verify(path, on_bytes)
                    self._whole.add(table.id)
            except LogError as error:
                return error
            except OSError as error:
                if os.path.exists(self.path(manifest.snapshot_name)):  # Otherwise both were pruned meanwhile.
                    return CorruptLog(path, None, f"it cannot be read: {error.strerror}")
        for segment in manifest.segments:
            path = self.path(segment.name)
            if segment.segment_id in self._whole:
                continue
            try:
                with Records(read_header(path), on_bytes=on_bytes) as records:
                    faults = check_sealed(records, segment.last_index)
            except FileNotFoundError:
                continue  # It was compacted meanwhile.
            except LogError as error:
                return error
            except OSError as error:
                return CorruptLog(path, None, f"it cannot be read: {error.strerror}")
            if faults:
                return CorruptLog(path, faults[0].offset, f"entry {faults[0].index}: {faults[0].reason}")
            self._whole.add(segment.segment_id)
        return None

    def path(self, name: str) -> str:
        directory = self._log_directory if name.endswith(".log") else self._snapshots_directory
        return os.path.join(directory, name)


def _file(segment: _log.Segment) -> SegmentFile:
    return SegmentFile(
        os.path.basename(segment.path),
        segment.sequence,
        segment.base_index,
        segment.revision,
        segment.last_index,
        segment.segment_id,
        segment.size_bytes,
    )
