"""Restoring a copy whose newest state is empty."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import DataDir, restored


@pytest.mark.parametrize("up_to_fault", [False, True])
def test_a_copy_of_which_the_newest_state_has_neither_messages_nor_segments(tmp_path: Path, up_to_fault: bool) -> None:
    """The log was copied first; until the snapshots were, everything was removed."""
    directory = DataDir(tmp_path / "node")
    (tmp_path / "copy").mkdir()
    directory.post("a", 10)
    shutil.copytree(directory.path / "log", tmp_path / "copy" / "log")
    directory.seal()
    directory.remove("a")
    directory.seal()
    (directory.path / "LOCK").write_text(f"1 {(directory.path / 'LOCK').stat().st_ino}\n")
    shutil.copytree(directory.path, tmp_path / "copy", dirs_exist_ok=True, ignore=shutil.ignore_patterns("log"))
    made = restored(tmp_path / "copy", tmp_path / "new", up_to_fault=up_to_fault)
    assert (made.last_index, made.messages) == (11, 0)
    assert open_directory(Config(), str(tmp_path / "new")).log.last_index == 12
