"""The cost of history for an indexed reader: no memory for each message, and no descriptors."""

from __future__ import annotations

import itertools
import subprocess
import sys
from pathlib import Path

import pytest

from raftchat import _log
from tests.support.storage.log_kit import descriptors_in
from tests.unit.log.long_history import MESSAGES, SEGMENT_SIZE_BYTES, history, tell

__all__ = ["history"]


READ = """
import sys
from pathlib import Path
from raftchat import _log

def anonymous():
    status = Path("/proc/self/status").read_text()
    return int(status.split("RssAnon:")[1].split()[0]) * 1024

directory, indexed = sys.argv[1], sys.argv[2] == "indexed"
before = anonymous()
reader = _log.LogReader(directory)
names = [path.stem.split("-") for path in sorted(Path(directory).glob("*.log"))]
for sequence, base_index in names:
    reader.add_segment(int(sequence), int(base_index))
last = int(names[-1][1]) - 1
if indexed:
    assert all(reader.use_index(int(sequence)) for sequence, _ in names[:-1])
for room in range(100):
    ids = reader.below(b"room-%d" % room, last + 1, 100, 0)
    assert len(ids) == 100
    middle = reader.above(b"room-%d" % room, last // 2, 100, last)
    reader.page(ids), reader.page(middle)
    reader.trim(b"room-%d" % room, 1, last, messages=500, bytes=0, before_ms=0, below=0)
reader.nth_oldest({b"room-%d" % room: 1 for room in range(100)}, last, messages=last // 2, bytes=0)
print(anonymous() - before)
"""


def grown(directory: Path, how: str) -> int:
    """Bytes of its own memory that a process comes to by reading."""
    done = subprocess.run(
        [sys.executable, "-c", READ, str(directory), how], capture_output=True, text=True, timeout=60, check=True
    )
    return int(done.stdout)


@pytest.mark.slow
def test_nothing_stays_in_memory_for_each_message(history: Path) -> None:
    assert grown(history, "indexed") < 1 << 20
    # What the notes of so many messages cost, if there is no index: else nothing was measured above.
    assert grown(history, "unindexed") > 8 * MESSAGES * 0.8


def test_segments_and_indexes_hold_no_descriptor(history: Path) -> None:
    reader = _log.LogReader(str(history))
    tell(reader, history)
    assert len(reader.below(b"room-1", MESSAGES // 2, 100, 0)) == 100
    assert descriptors_in(history) == []
    maps = Path("/proc/self/maps").read_text()
    assert maps.count(str(history)) > 20
    reader.close()
    assert Path("/proc/self/maps").read_text().count(str(history)) == 0


@pytest.mark.slow
def test_what_was_let_go_is_unmapped(history: Path) -> None:
    """Files that were unlinked keep their space as long as somebody has them mapped."""
    reader = _log.LogReader(str(history))
    names = tell(reader, history)
    segments = []
    for (sequence, base_index), after in itertools.pairwise(names):
        path = history / f"{sequence:08}-{base_index:020}.log"
        segment_id = int.from_bytes(path.read_bytes()[8:16], "little")
        segments.append(_log.Segment(sequence, base_index, segment_id, str(path), 0, after[1] - 1, SEGMENT_SIZE_BYTES))
    compacted = _log.compact(str(history), segments, {b"room-1": MESSAGES - 5000}, new_segment_id=lambda: 1 << 40)
    path = Path(f"{history}/{compacted.sequence:08}-{compacted.base_index:020}-{compacted.revision:04}.log")
    Path(compacted.path).rename(path)

    def mapped() -> int:
        return Path("/proc/self/maps").read_text().count(str(history))

    gone = reader.add_segment(compacted.sequence, compacted.base_index, compacted.revision)
    assert len(gone) == len(segments)
    while gone:
        # Each goes when it is dropped, with its index, and not all at once: whoever has to answer meanwhile can.
        before = mapped()
        gone.pop()
        assert mapped() == before - 2
    assert mapped() == 2
    assert len(reader.below(b"room-1", names[-1][1], 10_000, 0)) == compacted.records
