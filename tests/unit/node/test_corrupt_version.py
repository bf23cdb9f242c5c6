"""A damaged version byte in a segment is reported as corruption, not as a newer format, by every reader."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from raftchat.backup.verify import verify
from raftchat.config import Config
from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import DataDir, flip


@pytest.mark.parametrize("compacted", [False, True])
@pytest.mark.parametrize("bit", range(8))
def test_a_flipped_bit_in_the_version_of_a_segment_is_rot(tmp_path: Path, bit: int, compacted: bool) -> None:
    directory = DataDir(tmp_path / "node")
    for _ in range(3):
        directory.post("a", 10)
        directory.seal()
    if compacted:
        for retired in directory.compact(0, 1):
            os.unlink(retired)
    segment = directory.log.segments()[0].path
    directory.close()
    flip(segment, 0, bit)
    report = verify(str(directory.path))
    assert segment in {finding.path for finding in report.corrupt}
    assert not report.unreadable
    with pytest.raises(NodeFailed, match="the checksum of the segment header does not match") as refused:
        open_directory(Config(), str(directory.path))
    assert refused.value.code == CORRUPT
