"""`verify` on the directory of a running node."""

from __future__ import annotations

from pathlib import Path

from raftchat.backup.verify import verify
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from raftchat.node.missing_segments import first_message
from tests.support.storage.data_dir import DataDir


def test_snapshots_may_all_be_newer_than_the_log_that_was_read(tmp_path: Path) -> None:
    """Reading a large log takes longer than a running node keeps a snapshot."""
    directory = DataDir(tmp_path / "node")
    for _ in range(3):
        directory.post("a", 10)
        directory.seal()
    went_on = False

    def on_progress(done: int, total: int) -> None:
        nonlocal went_on
        if done > 4096 and not went_on:
            went_on = True
            for _ in range(2):
                directory.post("a", 10)
                directory.seal()
            snapshot.prune(str(directory.path / "snapshots"))

    report = verify(str(directory.path), on_progress, lambda *state: first_message(ChatState.decode(*state)))
    assert went_on
    assert report.corrupt == []
