"""The table's files on the simulated disk, in the order of steps that `datadir/table_files.py` takes on a real one.

Their bytes are those of production, which also reads and merges them.
"""

from __future__ import annotations

import errno
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from unittest import mock

import xxhash

from raftchat.datadir import snapshot as snapshots
from raftchat.datadir.table_files import TableName
from raftchat.maintenance import tables
from raftchat.table.layers import Run

from .disk import SimDisk
from .plan import stream


class SimTableWriter:
    """Implements `TableWriter`. A simulated file does not grow, so all bytes are written at the end."""

    def __init__(self, disk: SimDisk, last_index: int, purpose: str) -> None:
        self.path = f"snapshots/{last_index:020}-{purpose}.table.tmp"
        self._disk, self._last_index = disk, last_index
        self._data = b""
        disk.create(self.path, 1)

    def write(self, data: bytes) -> None:
        if self._disk.full:
            raise OSError(errno.ENOSPC, "No space left on the simulated device", self.path)
        self._data += data

    def finish(self) -> Run:
        disk, data = self._disk, self._data
        assert disk.exists(self.path), "a file of the table was deleted while it was written"
        named = TableName(self._last_index, xxhash.xxh3_64_intdigest(data), len(data))
        file = disk.create(self.path, len(data))
        file.write(0, data)
        file.sync()
        disk.rename(self.path, f"snapshots/{named.name}")
        disk.sync_directory("snapshots")
        return open_all(disk, [named])[0]

    def discard(self) -> None:
        if self._disk.exists(self.path):
            self._disk.unlink(self.path)


def open_all(disk: SimDisk, names: Sequence[TableName]) -> list[Run]:
    paths = [f"snapshots/{named.name}" for named in names]
    return [Run(disk.open(path).data, path, named.id) for path, named in zip(paths, names, strict=True)]


def snapshot_paths(disk: SimDisk) -> list[str]:
    """The oldest first."""
    return [f"snapshots/{name}" for name in disk.list_directory("snapshots") if name.endswith(".snapshot")]


def tables_of(disk: SimDisk, path: str) -> tuple[TableName, ...]:
    return snapshots._tables(disk.open(path).data, path)[0]


@contextmanager
def merges_at_random(seed: int) -> Iterator[None]:
    """Files this small are all of one size, so production would always merge all of them, and at once.

    Any choice must give the same rows. So here each node merges other files, at other times.
    """
    random = stream(seed, "merges")

    def merge_start(sizes_bytes: Sequence[int], first: int) -> int | None:
        count = len(sizes_bytes) - first
        if count < 2 or random.random() > (0.05 if count == 2 else 0.4):
            return None
        return first + max(random.randrange(count - 1), random.randrange(count - 1))

    with mock.patch.object(tables, "merge_start", merge_start):
        yield
