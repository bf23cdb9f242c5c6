"""Repeatedly failed snapshot transfers: the sender checks its own files and acts on the result."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.datadir import snapshot as snapshots
from raftchat.maintenance.io_throttle import FlushTimes, transfer_throttle
from raftchat.node.catch_up import FailedTransfers
from raftchat.peers.snapshot_files import SnapshotFiles
from tests.support.storage.data_dir import DataDir

CONFIG = Config(transfer_attempts_max=2)


class Leader:
    """A directory with a compacted segment and a plain one, and what was done for whom."""

    def __init__(self, path: Path) -> None:
        self.data = DataDir(path)
        self.data.post("gone", 20)
        self.data.post("kept", 10)
        self.data.seal()
        self.data.remove("gone")
        self.data.seal()
        self.data.compact(0, 1)
        self.data.post("kept", 5)
        self.data.seal()
        self.sent_entries: list[int] = []
        self.relieved = 0
        self.stopping = threading.Event()
        self.files = SnapshotFiles(str(path / "log"), str(path / "snapshots"), self.data.log.segments)
        self.vain = FailedTransfers(
            CONFIG,
            self.files,
            lambda: transfer_throttle(CONFIG, FlushTimes()),
            self.stopping,
            self.sent_entries.append,
            self.step_down,
        )

    def step_down(self) -> None:
        self.relieved += 1

    def flip(self, segment: int) -> Path:
        """One bit in the last record of that segment."""
        path = Path(self.data.log.segments()[segment].path)
        data = bytearray(path.read_bytes())
        data[len(data.rstrip(b"\0")) - 3] ^= 1
        path.write_bytes(data)
        return path

    def ask(self, times: int, peer: int = 4) -> None:
        async def run() -> None:
            for _ in range(times):
                if (work := self.vain.asked(peer)) is not None:
                    await work

        asyncio.run(run())


@pytest.fixture
def leader(tmp_path: Path) -> Iterator[Leader]:
    leader = Leader(tmp_path / "node")
    assert [segment.revision > 0 for segment in leader.data.log.segments()[:2]] == [True, False]
    yield leader
    leader.data.log.close()


def test_some_attempts_are_nothing_to_look_into(leader: Leader) -> None:
    leader.ask(2)
    leader.ask(2, peer=5)
    assert leader.sent_entries == []


def test_if_all_is_whole_entries_are_sent(leader: Leader, caplog: pytest.LogCaptureFixture) -> None:
    leader.ask(3)
    assert leader.sent_entries == [4]
    assert leader.relieved == 0
    assert [record.levelname for record in caplog.records] == ["WARNING"]
    leader.ask(2)
    assert leader.sent_entries == [4], "it is counted anew"


@pytest.mark.parametrize("segment", [0, 1])
def test_a_damaged_file_is_named_and_another_node_is_to_lead(
    leader: Leader, caplog: pytest.LogCaptureFixture, segment: int
) -> None:
    path = leader.flip(segment)
    leader.ask(3)
    assert leader.relieved == 1
    assert leader.sent_entries == [], "they would come from the same file"
    (record,) = caplog.records
    assert record.levelname == "ERROR"
    assert f"{path}, byte " in record.getMessage()


def test_a_file_that_is_gone_or_cannot_be_read(leader: Leader) -> None:
    path = Path(leader.data.log.segments()[1].path)
    manifest = leader.files.manifests(1)[0]
    path.unlink()
    assert leader.files.damage(manifest, lambda count: None) is None, "it was compacted meanwhile"
    path.mkdir()
    assert "cannot be read" in str(leader.files.damage(manifest, lambda count: None))


def test_a_snapshot_that_is_pruned_while_it_is_listed_is_passed_over(
    leader: Leader, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Maintenance prunes in its own thread, which once crashed the leader."""
    newest, *older = leader.files.manifests(1)
    assert older
    listed = snapshots.paths(str(leader.data.path / "snapshots"))
    monkeypatch.setattr(snapshots, "paths", lambda directory: listed)
    Path(leader.files.path(newest.snapshot_name)).unlink()
    assert leader.files.manifests(1) == older


def test_what_was_found_whole_is_not_read_again(leader: Leader) -> None:
    read: list[int] = []
    manifest = leader.files.manifests(1)[0]
    assert leader.files.damage(manifest, read.append) is None
    assert sum(read) > 0
    read.clear()
    assert leader.files.damage(manifest, read.append) is None
    assert read == []


def test_a_node_that_stops_does_not_wait_for_it(leader: Leader) -> None:
    leader.stopping.set()
    leader.ask(3)
    assert (leader.sent_entries, leader.relieved) == ([], 0)
