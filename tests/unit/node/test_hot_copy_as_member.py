"""A hot copy of a node's directory, put back as a member: the other members supply what it lacks."""

from __future__ import annotations

import os
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.config import Config
from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import incarnation
from raftchat.node.open_directory import OpenDirectory, open_directory
from raftchat.raft import Membership
from tests.support.storage.data_dir import DataDir

THREE = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]
SEGMENT_SIZE_BYTES = 65536
PAGE_BYTES = 4096


class Copying:
    """`cp -a` of a node's directory, one of its parts after the other, while the node goes on."""

    def __init__(self, tmp_path: Path, urls: list[str] = THREE) -> None:
        self.node = DataDir(tmp_path / "node", urls, SEGMENT_SIZE_BYTES)
        self.path = tmp_path / "copy"
        self.path.mkdir()

    def copy(self, part: str) -> None:
        shutil.copytree(self.node.path / part, self.path / part)

    def end(self, why: str = incarnation.COPIED) -> str:
        """The small files come last. Where it is put back."""
        self.node.close()
        for name in ("hard-state", "identity"):
            shutil.copy2(self.node.path / name, self.path / name)
        incarnation.begin(str(self.path), why)
        return str(self.path)

    def files(self) -> dict[str, int]:
        """Segments and snapshots, with their sizes."""
        return {
            f"{part}/{name}": (self.path / part / name).stat().st_size
            for part in ("log", "snapshots")
            for name in os.listdir(self.path / part)
            if not name.endswith(".idx")
        }


@pytest.fixture
def copying(tmp_path: Path) -> Copying:
    return Copying(tmp_path)


def opened(path: str) -> tuple[OpenDirectory, int, int]:
    """With the entry of the snapshot that it begins with, and the last one of its log."""
    directory = open_directory(Config(), path)
    directory.log.close()
    return directory, directory.taken.index if directory.taken else 0, directory.log.last_index


def log_first(copying: Copying) -> None:
    """Two segments are sealed between log and snapshots."""
    copying.node.post("a", 10)
    copying.node.seal()
    copying.node.post("a", 10)
    copying.copy("log")
    for _ in range(2):
        copying.node.post("a", 10)
        copying.node.seal()
    copying.copy("snapshots")


def snapshots_first(copying: Copying) -> None:
    """Between snapshots and log, segments are compacted by what newer snapshots cover."""
    for _ in range(2):
        copying.node.post("a", 10)
        copying.node.seal()
    copying.copy("snapshots")
    for _ in range(2):
        copying.node.post("a", 10)
        copying.node.seal()
    copying.node.compact(1, 2)
    copying.node.post("a", 5)
    copying.copy("log")


def written_meanwhile(copying: Copying) -> None:
    """A page of the segment that is being written is older than the one behind it."""
    for _ in range(3):
        copying.node.post("a", 30)
    copying.copy("log")
    copying.copy("snapshots")
    (name,) = os.listdir(copying.path / "log")
    with (copying.path / "log" / name).open("r+b") as file:
        file.seek(PAGE_BYTES)
        file.write(bytes(PAGE_BYTES))


def test_snapshots_that_reach_beyond_the_log_give_way_to_an_older_one(copying: Copying) -> None:
    log_first(copying)
    directory, snapshot_index, last_index = opened(copying.end())
    assert (snapshot_index, last_index, directory.hard_state.commit) == (10, 20, 20)
    assert directory.start.state.applied_index == 10


def test_without_an_older_one_all_of_the_log_does(copying: Copying) -> None:
    copying.node.post("a", 10)
    copying.copy("log")
    copying.node.post("a", 10)
    copying.node.seal()
    copying.copy("snapshots")
    _, snapshot_index, last_index = opened(copying.end())
    assert (snapshot_index, last_index) == (0, 10)


def test_segments_that_were_compacted_beyond_the_snapshots_give_way_to_what_they_were_made_of(
    copying: Copying,
) -> None:
    snapshots_first(copying)
    _, snapshot_index, last_index = opened(copying.end())
    assert (snapshot_index, last_index) == (20, 45)


@pytest.mark.slow
def test_the_log_ends_before_a_page_that_is_older_than_its_successor(copying: Copying) -> None:
    written_meanwhile(copying)
    path = copying.end()
    _, _, last_index = opened(path)
    assert 10 < last_index < 30
    assert opened(path)[2] == last_index, "and stays like that"


def test_others_that_only_a_newer_snapshot_knows_of_are_others(tmp_path: Path) -> None:
    """What is left of the copy is from when this was the only voter; it does not go on alone."""
    copying = Copying(tmp_path, THREE[:1])
    copying.node.post("a", 10)
    copying.copy("log")
    copying.node.identity = replace(copying.node.identity, members=dict(enumerate(THREE, 1)))
    copying.node.post("a", 10)
    copying.node.seal()
    copying.copy("snapshots")
    directory, _, last_index = opened(copying.end())
    assert last_index == 10
    assert (directory.life.recovering, directory.identity.epoch) == (incarnation.COPIED, copying.node.identity.epoch)


@pytest.mark.parametrize(("later_posts", "later_terms", "commit_index"), [(5, 0, 12), (0, 1, 10)])
def test_others_that_only_the_log_knows_of_are_others(
    tmp_path: Path, later_posts: int, later_terms: int, commit_index: int
) -> None:
    """The first node of a cluster that has grown since its last snapshot."""
    copying = Copying(tmp_path, THREE[:1])
    node, grown = copying.node, Membership(dict(enumerate(THREE, 1)))
    node.post("a", 10)
    node.seal()
    node.log.append(_log.pack(_log.KIND_MEMBERSHIP, b"", grown.encode()), node.term, 0)
    node.post("a")
    copying.copy("log")
    copying.copy("snapshots")
    node.post("a", later_posts)
    node.term += later_terms
    directory, _, _ = opened(copying.end())
    assert (directory.life.recovering, directory.hard_state.commit) == (incarnation.COPIED, commit_index)


@pytest.mark.parametrize("happened", [log_first, snapshots_first, written_meanwhile])
def test_of_a_member_that_does_not_recover_nothing_is_left_aside(copying: Copying, happened: object) -> None:
    assert callable(happened)
    happened(copying)
    path = copying.end(incarnation.NOT_RECOVERING)
    before = copying.files()
    with pytest.raises(NodeFailed) as refused:
        open_directory(Config(), path)
    assert refused.value.code == CORRUPT
    assert copying.files() == before


def test_a_copy_that_lacks_what_was_compacted_is_refused_as_it_is(copying: Copying) -> None:
    """It took longer than the grace."""
    snapshots_first(copying)
    path = copying.end()
    os.unlink(copying.path / "log" / f"00000002-{11:020}.log")
    before = copying.files()
    with pytest.raises(NodeFailed, match="with an empty directory") as refused:
        open_directory(Config(), path)
    assert refused.value.code == CORRUPT
    assert copying.files() == before


def test_a_commit_hint_that_may_be_of_another_leaders_log_is_not_believed(copying: Copying) -> None:
    """Copied after the log, whose end may have been cut in between."""
    copying.node.post("a", 10)
    copying.node.seal()
    copying.node.post("a", 10)
    copying.copy("log")
    copying.copy("snapshots")
    copying.node.term += 1
    directory, _, last_index = opened(copying.end())
    assert (last_index, directory.hard_state.commit) == (20, 10)
