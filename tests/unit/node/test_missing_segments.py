"""A log that lost its oldest segments is refused. One that dropped them on purpose opens, after a kill at any point."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import incarnation, snapshot
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import DataDir, flip

THREE = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]


def last_index(path: Path) -> int:
    """After opening it."""
    opened = open_directory(Config(), str(path))
    opened.log.close()
    return opened.log.last_index


def filled(path: Path, rooms: str, urls: list[str] = THREE) -> DataDir:
    """A sealed segment for each letter, with messages in the room of that name, each with its snapshot."""
    directory = DataDir(path, urls)
    for room in rooms:
        directory.post(room, 10)
        directory.seal()
    directory.post("z", 10)
    return directory


def remove_oldest(directory: DataDir, count: int) -> dict[str, bytes]:
    """By name."""
    segments = sorted((directory.path / "log").glob("*.log"))[:count]
    removed = {segment.name: segment.read_bytes() for segment in segments}
    for segment in segments:
        segment.with_suffix(".idx").unlink()
        segment.unlink()
    return removed


@pytest.mark.parametrize("why", [incarnation.NOT_RECOVERING, incarnation.COPIED])
@pytest.mark.parametrize("count", [1, 2])
def test_a_log_that_lost_its_oldest_segments_is_refused_by_name(tmp_path: Path, count: int, why: str) -> None:
    directory = filled(tmp_path / "node", "abcd")
    directory.close()
    incarnation.begin(str(directory.path), why)
    assert last_index(directory.path) == directory.log_last_index
    removed = remove_oldest(directory, count)
    with pytest.raises(NodeFailed, match=f"{', '.join(removed)}.*put the file back.*empty directory") as refused:
        last_index(directory.path)
    assert refused.value.code == CORRUPT
    for name, data in removed.items():
        (directory.path / "log" / name).write_bytes(data)
    assert last_index(directory.path) == directory.log_last_index


def test_what_was_dropped_is_not_missed_whichever_of_its_files_are_gone(tmp_path: Path) -> None:
    """They are unlinked one after the other, and a kill may come between any two."""
    directory = filled(tmp_path / "node", "ggg")
    directory.remove("g")
    for _ in range(2):
        directory.post("a", 10)
        directory.seal()
    directory.close()
    for _ in range(3):
        remove_oldest(directory, 1)
        assert last_index(directory.path) == directory.log_last_index
    remove_oldest(directory, 1)
    with pytest.raises(NodeFailed, match="put the file back"):
        last_index(directory.path)


@pytest.mark.parametrize("urls", [THREE, THREE[:1]])
def test_a_copy_may_have_come_too_late_for_the_newer_ones_of_what_was_dropped(tmp_path: Path, urls: list[str]) -> None:
    """The oldest is unlinked first, and may have been copied before. Nothing links to it any more."""
    directory = filled(tmp_path / "node", "ggab", urls)
    directory.remove("g")
    for _ in range(2):
        directory.post("a", 10)
        directory.seal()
    directory.close()
    incarnation.begin(str(directory.path), incarnation.COPIED)
    first, second, third, *_ = sorted((directory.path / "log").glob("*.log"))
    second.unlink()
    data = third.read_bytes()
    third.unlink()
    with pytest.raises(NodeFailed, match="a segment is missing"):
        last_index(directory.path)
    assert first.exists()
    third.write_bytes(data)
    assert last_index(directory.path) == directory.log_last_index
    assert not first.exists()


def test_a_copy_without_messages_keeps_what_its_log_needs(tmp_path: Path) -> None:
    """Not even a snapshot without a message makes what came after it superfluous."""
    directory = filled(tmp_path / "node", "g")
    directory.remove("g")
    directory.remove("z")
    directory.seal()
    for _ in range(3):
        directory.post("a", 10)
        directory.log.roll()
    directory.close()
    incarnation.begin(str(directory.path), incarnation.COPIED)
    before = sorted((directory.path / "log").glob("*.log"))
    before.pop(3).unlink()
    with pytest.raises(NodeFailed, match="a segment is missing"):
        last_index(directory.path)
    assert sorted((directory.path / "log").glob("*.log")) == before


def test_an_older_snapshot_may_show_what_was_dropped_by_newer_ones(tmp_path: Path) -> None:
    """Those cannot be read; the log tells that it went."""
    directory = filled(tmp_path / "node", "gab")
    directory.remove("g")
    for _ in range(2):
        directory.post("a", 10)
        directory.seal()
    directory.close()
    remove_oldest(directory, 1)
    for path in snapshot.paths(str(directory.path / "snapshots"))[:2]:
        flip(path, 100)
    assert last_index(directory.path) == directory.log_last_index
    assert len(os.listdir(directory.path / "snapshots")) == 3


def test_a_log_without_messages_needs_none(tmp_path: Path) -> None:
    directory = filled(tmp_path / "node", "gg")
    directory.remove("g")
    directory.remove("z")
    directory.seal()
    directory.close()
    remove_oldest(directory, 3)
    assert last_index(directory.path) == directory.log_last_index
