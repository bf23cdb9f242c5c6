"""Verify distinguishes an incomplete directory from a complete one, and from a copy made while the node was writing."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat.backup.verify import Report, verify
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from raftchat.node.missing_segments import first_message
from tests.support.storage.data_dir import DataDir, as_copy


def verified(path: Path) -> Report:
    return verify(str(path), oldest_message=lambda *state: first_message(ChatState.decode(*state)))


def filled(path: Path, rooms: str = "abcd") -> DataDir:
    """A sealed segment of 64 KiB for each letter, with messages in the room of that name, each with its snapshot; of
    these there are two."""
    directory = DataDir(path, segment_size_bytes=65536)
    for room in rooms:
        directory.post(room, 200)
        directory.seal()
    directory.post("z", 10)
    snapshot.prune(str(path / "snapshots"))
    return directory


def segments(path: Path) -> list[Path]:
    """The oldest first."""
    return sorted((path / "log").glob("*.log"))


def remove(segment: Path) -> None:
    segment.with_suffix(".idx").unlink(missing_ok=True)
    segment.unlink()


def without_snapshots(path: Path) -> None:
    shutil.rmtree(path / "snapshots")


def compacted(directory: DataDir) -> None:
    for retired in directory.compact(0, 1):
        os.unlink(retired)


@pytest.mark.parametrize("copied", [False, True])
def test_without_its_oldest_segment(tmp_path: Path, copied: bool) -> None:
    directory = filled(tmp_path / "node")
    directory.close()
    path = as_copy(directory, tmp_path) if copied else directory.path
    report = verified(path)
    assert (report.corrupt, report.warnings) == ([], [])
    oldest = segments(path)[0]
    remove(oldest)
    (finding,) = verified(path).corrupt
    assert copied or oldest.name in finding.reason


@pytest.mark.parametrize("copied", [False, True])
def test_the_oldest_segments_may_have_been_dropped(tmp_path: Path, copied: bool) -> None:
    directory = filled(tmp_path / "node", "ggab")
    directory.remove("g")
    for _ in range(2):
        directory.post("a", 10)
        directory.seal()
    directory.close()
    path = as_copy(directory, tmp_path) if copied else directory.path
    for left in (1, 0):
        # A copy may have come too late for the newer one of two that go, though it got the older one.
        remove(segments(path)[left if copied else 0])
        report = verified(path)
        assert (report.corrupt, report.warnings, report.last_index) == ([], [], directory.log_last_index)


@pytest.mark.parametrize("copied", [False, True])
def test_without_snapshots_a_compacted_log_is_worth_nothing(tmp_path: Path, copied: bool) -> None:
    directory = filled(tmp_path / "node")
    compacted(directory)
    directory.close()
    path = as_copy(directory, tmp_path) if copied else directory.path
    report = verified(path)
    assert (report.corrupt, report.warnings) == ([], [])
    without_snapshots(path)
    (finding,) = verified(path).corrupt
    assert "snapshot" in finding.reason


def test_a_log_that_ends_before_the_newest_snapshot(tmp_path: Path) -> None:
    directory = filled(tmp_path / "node")
    directory.close(commit=0)
    for segment in segments(directory.path)[-2:]:
        remove(segment)
    (finding,) = verified(directory.path).corrupt
    assert "is of entry 800, but the log ends with entry 600" in finding.reason


def cut_to_half(segment: Path) -> None:
    os.truncate(segment, segment.stat().st_size // 2)


@pytest.mark.parametrize("number", [1, 3])
@pytest.mark.parametrize("spoil", [remove, cut_to_half])
def test_a_copy_that_lost_a_sealed_segment_or_half_of_one(
    tmp_path: Path, spoil: Callable[[Path], None], number: int
) -> None:
    """None is made without its full size, nor listed without those before it."""
    directory = filled(tmp_path / "node")
    directory.close()
    path = as_copy(directory, tmp_path)
    spoil(segments(path)[number])
    report = verified(path)
    assert len(report.corrupt) == 1
    assert 200 * number <= report.last_index < 200 * (number + 1)


def test_a_copy_with_zeros_where_a_sealed_segment_had_records(tmp_path: Path) -> None:
    """It was made while they were written, or lost them since: that is told, with how far it goes."""
    directory = filled(tmp_path / "node")
    directory.close()
    path = as_copy(directory, tmp_path)
    with open(segments(path)[3], "r+b") as file:
        file.seek(16384)
        file.write(bytes(4096))
    report = verified(path)
    assert not report.corrupt
    assert 600 < report.last_index < 800
    (warning,) = report.warnings
    assert f"ends with entry {report.last_index}" in warning.reason
    for more in ("goes on at entry 801", "is of entry 800", "entry 810 was committed"):
        assert more in warning.reason


def test_a_copy_without_the_segment_that_was_written(tmp_path: Path) -> None:
    """It may have come to be after the files were listed."""
    directory = filled(tmp_path / "node")
    directory.close()
    path = as_copy(directory, tmp_path)
    remove(segments(path)[-1])
    report = verified(path)
    assert (report.corrupt, report.last_index) == ([], 800)
    (warning,) = report.warnings
    assert "entry 810 was committed" in warning.reason
