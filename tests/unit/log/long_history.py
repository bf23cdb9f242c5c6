"""A long, indexed log, for a test and a benchmark of what its indexes cost."""

from __future__ import annotations

import itertools
from pathlib import Path
from typing import Any

import pytest

from raftchat import _log

MESSAGES, ROOMS, SEGMENT_SIZE_BYTES = 200_000, 100, 1 << 20


@pytest.fixture
def history(fast_directory: Path) -> Path:
    """200,000 messages in 100 rooms, all but the last segment indexed."""
    ids = itertools.count(1)
    directory = fast_directory / "log"
    log = _log.Log(str(directory), new_segment_id=lambda: next(ids), segment_size_bytes=SEGMENT_SIZE_BYTES)
    batch = b"".join(_log.pack(16, b"room-%d" % (number * 7 % ROOMS), b'"Message":"hello"') for number in range(1000))
    for number in range(MESSAGES // 1000):
        log.append(batch, 1, number)
    for segment in log.segments()[:-1]:
        _log.write_index(segment)
    log.close()
    return directory


def tell(reader: Any, directory: Path) -> list[tuple[int, int]]:
    """Of all segments and indexes: (sequence, base index) of each segment."""
    names = []
    for path in sorted(directory.glob("*.log")):
        sequence, base_index = path.stem.split("-")
        names.append((int(sequence), int(base_index)))
        reader.add_segment(*names[-1])
    assert all(reader.use_index(sequence) for sequence, _ in names[:-1])
    return names
