"""Discarding the log to make room for a snapshot: when it happens, and what is left on reopening the directory."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, cast

import pytest

from raftchat.config import Config
from raftchat.datadir import incarnation
from raftchat.node.catch_up import SnapshotFetcher
from raftchat.node.open_directory import OpenDirectory, open_directory
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_protocol import Manifest, SegmentFile
from raftchat.raft import Raft
from tests.support.storage.data_dir import DataDir

THREE = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]
POSTS = 40


@dataclass
class Core:
    needs: bool = True
    asked: list[tuple[int, int]] = field(default_factory=list)

    def needs_snapshot(self, last_index: int, last_term: int) -> bool:
        self.asked.append((last_index, last_term))
        return self.needs


@pytest.fixture
def node(tmp_path: Path) -> str:
    """A member with a sealed segment and a snapshot, which knows that all it has is committed."""
    data = DataDir(tmp_path / "node", THREE)
    data.post("general", POSTS // 2)
    data.seal()
    data.post("general", POSTS // 2)
    data.close()
    path = str(data.path)
    incarnation.begin(path, incarnation.NOT_RECOVERING)
    return path


def offered(first_index: int) -> Manifest:
    """Of a leader that can send entries from there on."""
    compacted = SegmentFile("x", 5, 1, 1, first_index - 1, 1, 100)
    return Manifest(
        first_index + 9, 4, "s", 10, (compacted, SegmentFile("y", 6, first_index, 0, first_index + 9, 2, 100))
    )


def make_room(path: str, manifest: Manifest, core: Core) -> bool:
    """Whether the node starts anew for it."""
    restarts: list[bool] = []

    async def run() -> None:
        opened = open_directory(Config(), path)
        try:
            fetching = SnapshotFetcher(
                Config(),
                opened,
                path,
                cast("Raft", core),
                PeerSecurity(),
                lambda peer: None,
                lambda: restarts.append(True),
                None,
            )
            fetching._discard_log(manifest)
        finally:
            opened.log.close()

    asyncio.run(run())
    return bool(restarts)


def opened_again(path: str) -> OpenDirectory:
    opened = open_directory(Config(), path)
    opened.log.close()
    return opened


@pytest.mark.slow
def test_the_log_goes_and_the_node_recovers(node: str) -> None:
    before = opened_again(node)
    assert before.log.last_index == POSTS
    assert make_room(node, offered(POSTS + 2), Core())
    for _ in range(2):
        opened = opened_again(node)
        assert (opened.log.last_index, opened.taken) == (0, None)
        assert opened.life.recovering == incarnation.MADE_ROOM
        assert opened.life.incarnation != before.life.incarnation
        assert (opened.hard_state.term, opened.hard_state.vote) == (3, 1), "what it promised stays"
        assert opened.hard_state.commit == 0


@pytest.mark.parametrize(("first_index", "needs"), [(POSTS + 1, True), (POSTS + 2, False)])
def test_it_stays_if_entries_can_come_or_nobody_offers_the_snapshot_any_more(
    node: str, first_index: int, needs: bool
) -> None:
    assert not make_room(node, offered(first_index), Core(needs))
    opened = opened_again(node)
    assert (opened.log.last_index, opened.life.recovering) == (POSTS, incarnation.NOT_RECOVERING)


def test_a_disk_that_takes_nothing_leaves_all_as_it_was(
    node: str, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def full(*_: Any) -> None:
        raise OSError(28, "No space left on device")

    with monkeypatch.context() as patch:
        patch.setattr(incarnation, "begin", full)
        assert not make_room(node, offered(POSTS + 2), Core())
    assert "cannot make room for a snapshot" in caplog.text
    assert opened_again(node).log.last_index == POSTS
