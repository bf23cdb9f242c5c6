"""Reading a whole directory keeps only one snapshot in memory at a time, and little of the log."""

from __future__ import annotations

import tracemalloc
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.backup.copies import Copy
from raftchat.backup.directory_writer import _keys_of
from raftchat.backup.verify import verify
from raftchat.chat.state import ChatState
from raftchat.config import MIB
from raftchat.datadir import snapshot
from raftchat.raft import Membership
from tests.support.storage.data_dir import DataDir

SNAPSHOTS = 12
PART_BYTES = 2 * MIB
"""Of each snapshot, the state and the keys."""


@pytest.fixture
def directory(tmp_path: Path) -> DataDir:
    """With very many keys, and a snapshot for each of its sealed segments."""
    made = DataDir(tmp_path / "node")
    for _ in range(SNAPSHOTS):
        made.post("a")
        made.log.roll()
        index, segments = made.log.last_index, made.log.segments()[:-1]
        names = tuple(
            snapshot.SegmentName(s.sequence, s.base_index, s.revision, s.last_index, s.segment_id, s.size_bytes)
            for s in segments
        )
        state = ChatState().encode().ljust(PART_BYTES)
        membership, keys = Membership(made.identity.members).encode(), [memoryview(bytes(PART_BYTES))]
        snapshot.write(
            str(made.path / "snapshots"),
            snapshot.Snapshot(index, 3, 0, made.identity.cluster_id, 1, membership, names, state, keys),
        )
    made.close()
    return made


@contextmanager
def holding(*, at_most_bytes: int) -> Iterator[None]:
    """At any time in the block, of what is allocated there."""
    tracemalloc.start()
    try:
        yield
        assert tracemalloc.get_traced_memory()[1] <= at_most_bytes
    finally:
        tracemalloc.stop()


@pytest.mark.slow
def test_verify(directory: DataDir) -> None:
    with holding(at_most_bytes=SNAPSHOTS * PART_BYTES // 2):
        assert verify(str(directory.path)).corrupt == []


@pytest.mark.slow
def test_all_ways_to_read_a_copy(directory: DataDir) -> None:
    with holding(at_most_bytes=SNAPSHOTS * PART_BYTES // 2):
        candidates = list(Copy(str(directory.path)).candidates())
    assert len(candidates) == SNAPSHOTS + 1


@pytest.mark.slow
def test_keys_of_what_follows_the_snapshot(tmp_path: Path) -> None:
    directory = DataDir(tmp_path / "node", segment_size_bytes=32 * MIB)
    for number in range(100):
        directory.post("a", size=MIB // 4, key=str(number))
    reader = _log.LogReader(str(tmp_path / "node" / "log"))
    reader.add_segment(1, 1)
    with holding(at_most_bytes=8 * MIB):
        assert _keys_of(reader, 1, 100) == directory.keys.encode(100)
    reader.close()
    directory.log.close()
